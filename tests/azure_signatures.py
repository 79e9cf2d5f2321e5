# SPDX-License-Identifier: Apache-2.0
"""Azure Storage's Shared Key and SAS signatures, for the test account. Azurite accepts both."""

import base64
import hmac
import urllib.parse

ACCOUNT, CONTAINER, VERSION = "shop", "chronik", "2021-08-06"
ACCOUNT_KEY = base64.b64encode(b"the key of the test account").decode()
SIGNED_HEADERS = ("content-encoding", "content-language", "content-length", "content-md5", "content-type", "date",
                  "if-modified-since", "if-match", "if-none-match", "if-unmodified-since", "range")


def sign(lines):
    return base64.b64encode(hmac.digest(base64.b64decode(ACCOUNT_KEY), "\n".join(lines).encode(), "sha256")).decode()


def shared_key_authorization(method, path, query, headers):
    """The names of `headers` are in lower case."""
    return f"SharedKey {ACCOUNT}:" + sign([
        method, *(headers.get(name, "") for name in SIGNED_HEADERS),
        *(f"{name}:{headers[name]}" for name in sorted(headers) if name.startswith("x-ms-")),
        f"/{ACCOUNT}{path}", *(f"{name}:{query[name]}" for name in sorted(query))])


def sas_signature(expiry, permissions="rwdl"):
    return sign([permissions, "", expiry, f"/blob/{ACCOUNT}/{CONTAINER}", "", "", "", VERSION, "c", *[""] * 7])


def container_sas(expiry="2099-01-01T00:00:00Z", permissions="rwdl"):
    return urllib.parse.urlencode({"sv": VERSION, "sr": "c", "sp": permissions, "se": expiry,
                                   "sig": sas_signature(expiry, permissions)})

# SPDX-License-Identifier: Apache-2.0
"""Azurite, Microsoft's emulator of Azure Storage, as a snapshot sink on loopback."""

import contextlib
import email.utils
import http.client
import ssl
import subprocess
import unittest
import urllib.parse
from xml.etree import ElementTree

from azure_signatures import ACCOUNT, ACCOUNT_KEY, CONTAINER, VERSION, shared_key_authorization
from chronik_process import STALL_SECONDS, free_ports
from peer_programs import SOURCE, Server


class Azurite(Server):
    def __init__(self, authority=None):
        """With a certificate authority it serves https, and also accepts access tokens."""
        installed = subprocess.run([SOURCE / "tests/peers/install_azurite.sh"], capture_output=True, text=True, check=False)
        if installed.returncode:
            raise unittest.SkipTest(installed.stderr.strip())
        super().__init__()
        self.program, self.authority = installed.stdout.strip(), authority
        [self.port] = free_ports(1)
        self.url = f"{'https' if authority else 'http'}://127.0.0.1:{self.port}/{ACCOUNT}"
        (self.root / "key").write_text(ACCOUNT_KEY)
        self.config = (f'[plugins.snapshot_sink]\nplugin = "snapshot_azure"\nendpoint = "{self.url}"\naccount = "{ACCOUNT}"\n'
                       f'container = "{CONTAINER}"\ncredentials_file = "{self.root / "key"}"\n')

    def command(self):
        command = ["env", f"AZURITE_ACCOUNTS={ACCOUNT}:{ACCOUNT_KEY}", self.program, "--disableTelemetry", "--silent",
                   "--skipApiVersionCheck", "--blobHost", "127.0.0.1", "--blobPort", self.port, "--location", self.root]
        if self.authority:
            cert, key = self.authority.issue("azurite")
            command += ["--oauth", "basic", "--cert", cert, "--key", key]
        return command

    def call_container(self, method, **query):
        path, query = f"/{ACCOUNT}/{CONTAINER}", {"restype": "container", **query}
        headers = {"x-ms-date": email.utils.formatdate(usegmt=True), "x-ms-version": VERSION}
        headers["authorization"] = shared_key_authorization(method, path, query, headers)
        if self.authority:
            context = ssl.create_default_context(cafile=self.authority.cert)
            connection = http.client.HTTPSConnection("127.0.0.1", self.port, timeout=STALL_SECONDS, context=context)
        else:
            connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=STALL_SECONDS)
        with contextlib.closing(connection):
            connection.request(method, f"{path}?{urllib.parse.urlencode(query)}", headers=headers)
            response = connection.getresponse()
            return response.status, response.read()

    def ready(self):
        """Also creates the container."""
        try:
            return self.call_container("PUT")[0] in (201, 409)
        except OSError:
            return False

    def blobs(self, prefix):
        """The ETag of each blob, by name."""
        listing = ElementTree.fromstring(self.call_container("GET", comp="list", prefix=prefix)[1])
        assert listing.tag == "EnumerationResults" and not listing.findtext("NextMarker")
        return {blob.findtext("Name"): blob.findtext("Properties/Etag") for blob in listing.iter("Blob")}

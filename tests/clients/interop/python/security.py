# SPDX-License-Identifier: Apache-2.0
"""The TLS and SASL settings of the environment (../README.md), in the terms of each library."""

import os
import time

CA, CERT, KEY, MECHANISM, USER, SECRET = (
    os.environ.get(f"INTEROP_{name}") for name in ("CA", "CERT", "KEY", "MECHANISM", "USER", "SECRET"))
PROTOCOL = ("SASL_" if MECHANISM else "") + ("SSL" if CA else "PLAINTEXT")


def given(settings):
    return {key: value for key, value in settings.items() if value}


def for_librdkafka():
    settings = {"security.protocol": PROTOCOL, "ssl.ca.location": CA, "ssl.certificate.location": CERT, "ssl.key.location": KEY,
                "sasl.mechanism": MECHANISM}
    if MECHANISM == "OAUTHBEARER":
        return given(settings | {"oauth_cb": lambda _: (SECRET, time.time() + 3600)})
    return given(settings | {"sasl.username": USER, "sasl.password": SECRET})


def for_kafka_python(token_provider):
    return given({"security_protocol": PROTOCOL, "ssl_cafile": CA, "ssl_certfile": CERT, "ssl_keyfile": KEY,
                  "sasl_mechanism": MECHANISM, "sasl_plain_username": USER, "sasl_plain_password": SECRET,
                  "sasl_oauth_token_provider": token_provider})

# SPDX-License-Identifier: Apache-2.0
"""Scenarios about SASL exchanges, each on a connection of its own."""

import base64
import contextlib
import hashlib
import hmac

from secured_target import ITERATIONS, PASSWORD, SALT, SUPER_USER, USER

SCRAM = {"SCRAM-SHA-256": "sha256", "SCRAM-SHA-512": "sha512"}


def authenticate(s, connection, message):
    """Returns the broker's message, or None after a failure. Messages hold nonces, so only their presence is compared."""
    received = []

    def without_message(response):
        received.append(response["auth_bytes"].decode() if response["error_code"] == 0 else None)
        response["auth_bytes"] = bool(response["auth_bytes"])

    s.ask("SaslAuthenticate", over=connection, keep=without_message, auth_bytes=message.encode())
    s.steps[-1][2]["auth_bytes"] = message.partition(",r=")[0]
    return received[0] if received else None


def plain(s, connection, user, password):
    message = s.usually(f"\0{user}\0{password}", f"{user}\0{user}\0{password}", f"other\0{user}\0{password}", user, "\0\0")
    return authenticate(s, connection, message) is not None


def scram(s, connection, digest, user, password):
    header, first = s.usually("n,,", f"n,a={user},", "n,a=other,", "nonsense"), f"n={user},r=nonce"
    challenge = authenticate(s, connection, header + first)
    if challenge is None:
        return False
    final = f"c={base64.b64encode(header.encode()).decode()},{challenge.split(',')[0]}"
    key = hmac.digest(hashlib.pbkdf2_hmac(digest, password.encode(), SALT, ITERATIONS), b"Client Key", digest)
    signature = hmac.digest(hashlib.new(digest, key).digest(), f"{first},{challenge},{final}".encode(), digest)
    proof = base64.b64encode(bytes(a ^ b for a, b in zip(key, signature, strict=True))).decode()
    return authenticate(s, connection, f"{final},p={proof}") is not None


def login(s, connection):
    mechanism = s.usually(s.pick("PLAIN", *SCRAM), "GSSAPI", "plain", "")
    if s.ask("SaslHandshake", 1, over=connection, mechanism=mechanism).get("error_code") != 0:
        return
    user, password = s.pick(USER, SUPER_USER), s.usually(PASSWORD, "wrong")
    if mechanism == "PLAIN":
        accepted = plain(s, connection, s.usually(user, "nobody"), password)
    else:
        accepted = scram(s, connection, SCRAM[mechanism], user, password)
    if accepted:  # the response tells the two users apart
        s.ask("ListPartitionReassignments", over=connection)


def too_early(s, connection):
    if s.pick(False, True):
        s.ask("SaslHandshake", 1, over=connection, mechanism="PLAIN")
    s.ask("ListPartitionReassignments", over=connection)


def without_handshake(s, connection):
    authenticate(s, connection, f"\0{USER}\0{PASSWORD}")


def exchanges(s):
    for _ in range(5):
        with contextlib.closing(s.target.new_connection()) as connection:
            s.usually(login, too_early, without_handshake)(s, connection)
    with contextlib.closing(s.target.new_connection(sasl=False)) as connection:
        s.ask("SaslHandshake", over=connection, mechanism="PLAIN")
        without_handshake(s, connection)

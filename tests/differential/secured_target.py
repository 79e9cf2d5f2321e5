# SPDX-License-Identifier: Apache-2.0
"""A broker with authorization and a SASL listener. The clients of its plain listener are super users."""

import hashlib

import target
from chronik_process import deadline_for
from wire import Connection

USER, SUPER_USER = "alice", "root"
PASSWORD, SALT, ITERATIONS = "secret", b"salt", 4096
DIGESTS = {1: "sha256", 2: "sha512"}  # by SCRAM mechanism
KAFKA_CONFIG = (
    *target.KAFKA_CONFIG,
    "auto.create.topics.enable=true",
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    f"super.users=User:ANONYMOUS;User:{SUPER_USER}",
    "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
    "connection.failed.authentication.delay.ms=0",
    "listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required "
    f'user_{USER}="{PASSWORD}" user_{SUPER_USER}="{PASSWORD}";',
    *(
        f"listener.name.sasl_plaintext.scram-sha-{bits}.sasl.jaas.config="
        "org.apache.kafka.common.security.scram.ScramLoginModule required;"
        for bits in (256, 512)
    ),
)


def chronik_config(sasl_address):
    return target.CHRONIK_CONFIG.replace("auto_create_topics = false", "auto_create_topics = true") + (
        f'[[broker.listeners]]\nname = "SASL_PLAINTEXT"\nlisten = "{sasl_address}"\n'
        f'[security]\nauthorization = true\nsuper_users = ["User:ANONYMOUS", "User:{SUPER_USER}"]\n'
    )


def credential(user, mechanism):
    salted = hashlib.pbkdf2_hmac(DIGESTS[mechanism], PASSWORD.encode(), SALT, ITERATIONS)
    return {"name": user, "mechanism": mechanism, "iterations": ITERATIONS, "salt": SALT, "salted_password": salted}


class SecuredTarget(target.Target):
    """A user's connection outlives the sequences, so it also shows that a deleted ACL no longer counts."""

    NOT_COMPARED = ("DelegationToken",)

    def __init__(self, address, sasl_address, lags):
        super().__init__(address, lags)
        self.address, self.sasl_address = address, sasl_address
        self.users = {user: self.new_connection() for user in (USER, SUPER_USER)}
        for mechanism in DIGESTS:
            response = self.ask("AlterUserScramCredentials", 0, upsertions=[credential(user, mechanism) for user in self.users])
            assert [result["error_code"] for result in response["results"]] == [0, 0], response
        self.settle()

    def new_connection(self, sasl=True):
        return Connection(self.sasl_address if sasl else self.address, deadline_for(10))

    def connection_of(self, user):
        connection = self.users[user] if user else self.connection
        if user and connection.socket is None:
            assert connection.ask("SaslHandshake", 1, mechanism="PLAIN")["error_code"] == 0
            assert connection.ask("SaslAuthenticate", 2, auth_bytes=f"\0{user}\0{PASSWORD}".encode())["error_code"] == 0
        return connection

    def versions(self, user=USER):
        return super().versions(user)

    def close(self):
        for connection in self.users.values():
            connection.close()
        super().close()

# SPDX-License-Identifier: Apache-2.0
"""Kafka clients and single requests against one broker with TLS, SASL, ACLs and quotas."""

import http.server
import os
import shutil
import socket
import ssl
import struct
import subprocess
import threading
import time
import unittest

import confluent_kafka
import kafka
import kafka.net.sasl.oauth
from broker_metrics import total
from chronik_process import CHRONIKD, deadline_for, seeded_random, wait_until
from cluster_nodes import ctl, read_all
from secure_nodes import (ALL, READ, TOPIC, WRITE, Authority, IdentityProvider, SecureNode, allow, authenticate, connect, login,
                          openssl, revoke_all, set_password)

PASSWORD = "correct horse, battery = staple"
MECHANISMS = ("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER")
AUTHENTICATION_FAILED, TOPIC_DENIED = 58, 29


def bearer(token):
    return f"n,,\x01auth=Bearer {token}\x01\x01".encode()


def produce(config, topic, values):
    """The errors of the deliveries."""
    errors = []
    producer = confluent_kafka.Producer({"log_level": 0, "enable.idempotence": True, "message.timeout.ms": 0} | config)
    producer.poll(0)  # fetches the token
    for value in values:
        producer.produce(topic, value, partition=0, on_delivery=lambda error, _: errors.append(error))
    assert producer.flush(deadline_for(30)) == 0
    return [error.code() for error in errors if error]


def topic_error(connection, topic):
    return connection.ask("Metadata", 12, topics=[{"name": topic}], allow_auto_topic_creation=False)["topics"][0]["error_code"]


def is_closed(connection):
    try:
        return connection.ask("Metadata", 12, topics=[]) is None
    except OSError:
        return True
    finally:
        connection.close()


class NodeTest(unittest.TestCase):
    AUTHORIZATION, SECURITY = False, ""

    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(SecureNode(cls.AUTHORIZATION, cls.SECURITY))
        cls.admin = connect(cls.node.address)
        cls.addClassCleanup(cls.admin.close)
        set_password(cls.admin, "alice", PASSWORD)

    def open(self, listener, certificate=None):
        connection = connect(self.node.address_of(listener), self.node.authority if "SSL" in listener else None, certificate)
        self.addCleanup(connection.close)
        return connection

    def login(self, user="alice"):
        connection = login(self.node.address_of("SASL_PLAINTEXT"), user, PASSWORD)
        self.addCleanup(connection.close)
        return connection

    def create(self, topic):
        new = {"name": topic, "num_partitions": 1, "replication_factor": 1}
        self.assertEqual(self.admin.ask("CreateTopics", 7, topics=[new], timeout_ms=60000)["topics"][0]["error_code"], 0)

    def librdkafka(self, mechanism, listener="SASL_SSL"):
        config = {"bootstrap.servers": self.node.address_of(listener), "security.protocol": listener,
                  "ssl.ca.location": str(self.node.authority.cert), "sasl.mechanism": mechanism}
        if mechanism == "OAUTHBEARER":
            return config | {"oauth_cb": lambda _: (self.node.provider.token("alice"), time.time() + 3600)}
        return config | {"sasl.username": "alice", "sasl.password": PASSWORD}

    def await_audit(self, **fields):
        wait_until(lambda: any(fields.items() <= event.items() for event in self.node.audit()), 10, f"audit event {fields}")


class Authentication(NodeTest):
    def test_librdkafka_connects_by_every_mechanism(self):
        self.create("librdkafka")
        written = []
        for listener in ("SASL_PLAINTEXT", "SASL_SSL"):
            for mechanism in MECHANISMS:
                written.append(f"{listener} {mechanism}".encode())
                self.assertEqual(produce(self.librdkafka(mechanism, listener), "librdkafka", written[-1:]), [])
        self.assertEqual(read_all(self.node.address, "librdkafka"), written)

    def test_kafka_python_connects_by_every_mechanism_with_the_first_handshake(self):
        self.create("python")
        provider = type("Provider", (kafka.net.sasl.oauth.AbstractTokenProvider,),
                        {"token": lambda _: self.node.provider.token("alice")})()
        for mechanism in MECHANISMS:  # Kafka 0.11 has only SaslHandshake 0, after which the tokens have no request header
            producer = kafka.KafkaProducer(
                bootstrap_servers=self.node.address_of("SASL_SSL"), security_protocol="SASL_SSL", api_version=(0, 11),
                ssl_cafile=str(self.node.authority.cert), sasl_mechanism=mechanism, sasl_plain_username="alice",
                sasl_plain_password=PASSWORD, sasl_oauth_token_provider=provider, max_block_ms=deadline_for(30) * 1000)
            producer.send("python", mechanism.encode()).get(deadline_for(30))
            producer.close()
        self.assertEqual(read_all(self.node.address, "python"), [mechanism.encode() for mechanism in MECHANISMS])

    def test_bulk_crosses_tls_unchanged(self):
        self.create("bulk")
        random = seeded_random()
        values = [random.randbytes(random.choice((1, 100, 16384, 70000, 900000))) for _ in range(120)]
        config = self.librdkafka("SCRAM-SHA-512")
        self.assertEqual(produce(config, "bulk", values), [])
        slow_socket = config | {"socket.receive.buffer.bytes": 1 << 17}
        self.assertTrue(read_all(config["bootstrap.servers"], "bulk", more=slow_socket) == values)

    def test_clients_are_told_the_address_of_their_listener(self):
        certificate = self.node.authority.issue("carol")
        for connection, port in ((self.admin, self.node.port), (self.login(), self.node.ports["SASL_PLAINTEXT"]),
                                 (self.open("SSL", certificate), self.node.ports["SSL"])):
            self.assertEqual(connection.ask("Metadata", 12, topics=[])["brokers"][0]["port"], port)
            self.assertEqual(connection.ask("DescribeCluster", 1, endpoint_type=1)["brokers"][0]["port"], port)
            wait_until(lambda c=connection, p=port: c.ask("FindCoordinator", 3, key="g")["port"] == p, 20, "a coordinator")

    def test_wrong_credentials_get_one_answer_and_no_second_try(self):
        messages = set()
        for message in (b"\0alice\0wrong", b"\0nobody\0wrong", f"bob\0alice\0{PASSWORD}".encode()):
            connection = self.open("SASL_SSL")
            response = authenticate(connection, "PLAIN", message)
            self.assertEqual(response["error_code"], AUTHENTICATION_FAILED)
            messages.add(response["error_message"])
            self.assertTrue(is_closed(connection))
        self.assertEqual(len(messages), 1, "the answer shows whether a user exists")
        self.await_audit(event="authentication_failed", principal="alice", request="PLAIN", detail="wrong password")

    def test_nothing_is_served_before_authentication(self):
        self.assertTrue(is_closed(self.open("SASL_PLAINTEXT")))
        half = self.open("SASL_PLAINTEXT")
        half.ask("SaslHandshake", 1, mechanism="SCRAM-SHA-256")
        self.assertEqual(half.ask("SaslAuthenticate", 2, auth_bytes=b"n,,n=alice,r=abc")["error_code"], 0)
        self.assertTrue(is_closed(half))
        large = self.open("SASL_PLAINTEXT")
        large.socket.sendall(struct.pack(">i", 17 << 10))
        self.assertEqual(large.socket.recv(1), b"")
        offered = self.open("SASL_PLAINTEXT").ask("SaslHandshake", 1, mechanism="GSSAPI")
        self.assertEqual((offered["error_code"], tuple(offered["mechanisms"])), (33, MECHANISMS))

    def test_tokens_are_checked(self):
        provider = self.node.provider
        forger = IdentityProvider(self.node.root, "forger")
        forger.key_id = provider.key_id
        for token in (provider.token("alice", -60), provider.token("alice", aud="other"), provider.token("alice", iss="other"),
                      forger.token("alice"), provider.token("alice").rsplit(".", 1)[0] + "."):
            connection = self.open("SASL_SSL")
            self.assertEqual(authenticate(connection, "OAUTHBEARER", bearer(token))["auth_bytes"], b'{"status":"invalid_token"}')
            self.assertEqual(connection.ask("SaslAuthenticate", 2, auth_bytes=b"\1")["error_code"], AUTHENTICATION_FAILED)
        response = authenticate(self.open("SASL_SSL"), "OAUTHBEARER", bearer(provider.token("alice", 600)))
        self.assertEqual(response["error_code"], 0)
        self.assertTrue(0 < response["session_lifetime_ms"] <= 630000, response)

    def test_a_deleted_user_loses_its_connections_and_a_new_password_ends_none(self):
        set_password(self.admin, "dave", PASSWORD)
        connection = self.login("dave")
        set_password(self.admin, "dave", "another")
        self.assertIsNotNone(connection.ask("Metadata", 12, topics=[]))
        self.admin.ask("AlterUserScramCredentials", 0, deletions=[{"name": "dave", "mechanism": m} for m in (1, 2)])
        self.assertTrue(is_closed(connection))

    def test_mutual_tls_admits_only_certificates_of_the_authority(self):
        stranger = Authority(self.node.root, "other-ca").issue("stranger")
        for certificate in (None, stranger):
            self.assertTrue(is_closed(self.open("SSL", certificate)))
        self.await_audit(request="TLS", detail="TLS: the client's certificate: unable to get local issuer certificate")
        self.assertTrue(is_closed(connect(self.node.address_of("SSL"))))
        self.await_audit(request="TLS", detail="TLS: wrong version number; the client probably does not use TLS")

    def test_a_replaced_certificate_is_used_and_a_broken_one_is_not(self):
        def presented():
            return ssl.get_server_certificate(("127.0.0.1", self.node.ports["SASL_SSL"]))
        before, old = login(self.node.address_of("SASL_SSL"), "alice", PASSWORD, self.node.authority), presented()
        cert, key = self.node.authority.issue("renewed")
        shutil.copy(cert, self.node.cert)
        self.node.await_log("The former TLS files stay in use")
        self.assertEqual(presented(), old)
        shutil.copy(key, self.node.key)
        wait_until(lambda: presented() == cert.read_text(), 10, "the new certificate")
        self.assertFalse(is_closed(before))
        expiry = ssl.cert_time_to_seconds(openssl("x509", "-in", cert, "-noout", "-enddate").decode().strip().split("=")[1])
        self.assertEqual(total([self.node], "chronik_tls_certificate_expiry_timestamp_seconds", listener="SASL_SSL"), expiry)


class ShortSessions(NodeTest):
    SECURITY = 'max_session_lifetime = "300ms"'

    def test_a_session_ends_unless_the_client_authenticates_again(self):
        connection = self.login()
        for _ in range(3):
            response = authenticate(connection, "PLAIN", f"\0alice\0{PASSWORD}".encode())
            self.assertEqual((response["error_code"], response["session_lifetime_ms"]), (0, 300))
        wait_until(lambda: connection.ask("Metadata", 12, topics=[]) is None, 10, "the session ends")
        self.node.await_log("has expired")


class Deadlines(unittest.TestCase):
    def test_a_silent_stranger_is_closed_and_a_plain_client_is_not(self):
        with SecureNode(security='authentication_timeout = "200ms"') as node:
            plain = connect(node.address)
            for port in node.ports.values():
                with socket.create_connection(("127.0.0.1", port), deadline_for(10)) as silent:
                    self.assertEqual(silent.recv(1), b"")
            self.assertIn("did not authenticate within", node.log)
            self.assertFalse(is_closed(plain))


class KeyServer(http.server.BaseHTTPRequestHandler):
    jwks = None

    def do_GET(self):
        self.send_response(200 if self.jwks else 503)
        self.end_headers()
        self.wfile.write((self.jwks or "").encode())

    def log_message(self, *_):
        pass


class Jwks(unittest.TestCase):
    def test_no_token_is_valid_without_keys_and_new_keys_are_found(self):
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), KeyServer)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        variables = {"CHRONIK_SECURITY_OAUTH_JWKS_URL": f"http://127.0.0.1:{server.server_port}/keys", "no_proxy": "*"}
        with SecureNode(more='refresh_interval = "1s"', env=variables) as node:
            def admitted(provider):
                connection = connect(node.address_of("SASL_PLAINTEXT"))
                response = authenticate(connection, "OAUTHBEARER", bearer(provider.token("alice")))
                connection.close()
                return response is not None and response["error_code"] == 0
            self.assertFalse(admitted(node.provider))
            KeyServer.jwks = node.provider.jwks()
            wait_until(lambda: admitted(node.provider), 10, "the keys are read")
            KeyServer.jwks = None
            node.await_log("the former keys stay in use")
            self.assertTrue(admitted(node.provider))
            second = IdentityProvider(node.root, "second")
            KeyServer.jwks = second.jwks()
            wait_until(lambda: admitted(second), 10, "the new key is read")
            self.assertFalse(admitted(node.provider))
            self.assertEqual(node.terminate(), 0)


class Authorization(NodeTest):
    AUTHORIZATION = True
    SECURITY = "principal_mapping_rules = 'RULE:^CN=(.*),OU=Apps$/$1/L,RULE:(.*O=Raw.*)/$1/'"

    def test_a_producer_needs_write_and_the_denial_is_audited(self):
        self.create("orders")
        config = self.librdkafka("SCRAM-SHA-256") | {"enable.idempotence": False}
        allow(self.admin, "User:alice", READ, TOPIC, "orders")
        self.assertEqual(produce(config, "orders", [b"denied"]), [TOPIC_DENIED])
        self.await_audit(event="denied", principal="User:alice", listener="SASL_SSL", address="127.0.0.1", request="Produce",
                         detail="write topic 'orders'")
        allow(self.admin, "User:alice", WRITE, TOPIC, "orders")
        self.assertEqual(produce(config | {"enable.idempotence": True}, "orders", [b"allowed"]), [])
        self.assertEqual(read_all(self.node.address, "orders"), [b"allowed"])
        self.await_audit(event="change", request="CreateAcls", detail="allow User:alice from * to write literal topic 'orders'",
                         result="ok")

    def test_certificates_name_principals_as_in_kafka(self):
        self.create("certified")
        raw = "1.2.840.113549.1.9.1=#160361407a,CN=Zo\u00eb\\, Ltd,O=Raw"
        for name, subject, principal in (("mapped", "/OU=Apps/CN=Billing", "billing"),
                                         ("raw", "/O=Raw/CN=Zo\u00eb, Ltd/emailAddress=a@z", raw)):
            connection = self.open("SSL", self.node.authority.issue(name, subject))
            self.assertEqual(topic_error(connection, "certified"), TOPIC_DENIED)
            allow(self.admin, f"User:{principal}", ALL, TOPIC, "certified")
            wait_until(lambda c=connection: topic_error(c, "certified") == 0, 10, "the right applies")
            revoke_all(self.admin, f"User:{principal}")
            wait_until(lambda c=connection: topic_error(c, "certified") == TOPIC_DENIED, 10, "the right ends")
        self.assertTrue(is_closed(self.open("SSL", self.node.authority.issue("unmapped"))))

    def test_no_secret_is_shown(self):
        token = self.node.provider.token("alice", aud="other")
        authenticate(self.open("SASL_SSL"), "OAUTHBEARER", bearer(token))
        authenticate(self.open("SASL_SSL"), "PLAIN", f"\0alice\0{PASSWORD}!".encode())
        self.await_audit(detail="wrong password")
        bundle = self.node.root / "bundle.txt"
        result = ctl(self.node, "support-bundle", "--out", bundle)
        self.assertEqual(result.returncode, 0, result.stderr)
        printed = subprocess.run([CHRONIKD, "--config", self.node.root / "chronik.toml", "--print-config"], env=self.node.env,
                                 capture_output=True, text=True, check=True).stdout
        shown = [self.node.log, self.node.audit_log.read_text(), self.node.http("/metrics")[1], self.node.http("/")[1], printed,
                 bundle.read_text(errors="replace")]
        for secret in (PASSWORD, token.split(".")[2], self.node.key.read_text().splitlines()[1]):
            self.assertFalse([text for text in shown if secret in text])

    def test_the_audit_log_can_be_rotated(self):
        os.rename(self.node.audit_log, self.node.root / "audit.old")
        self.assertEqual(topic_error(self.login(), "after\nrotation"), TOPIC_DENIED)
        wait_until(self.node.audit_log.exists, 10, "a new file")
        self.await_audit(detail="describe topic 'after\\x0arotation'")


class Quotas(NodeTest):
    def set_quota(self, entity, key, value):
        entry = {"entity": [{"entity_type": kind, "entity_name": name} for kind, name in entity.items()],
                 "ops": [{"key": key, "value": value or 0.0, "remove": value is None}]}
        self.assertEqual(self.admin.ask("AlterClientQuotas", 1, entries=[entry])["entries"][0]["error_code"], 0)

    def test_a_producer_over_its_quota_is_slowed_and_loses_nothing(self):
        self.create("limited")
        self.set_quota({"user": "alice", "client-id": "bulk"}, "producer_byte_rate", 100000.0)
        values = [bytes([i]) * 50000 for i in range(6)]
        config = self.librdkafka("PLAIN") | {"client.id": "bulk"}
        self.assertEqual(produce(config | {"linger.ms": 2000}, "limited", values[:4]), [])
        self.assertEqual(produce(config, "limited", values[4:]), [])
        self.assertEqual(read_all(self.node.address, "limited"), values)
        self.assertGreater(total([self.node], "chronik_quota_throttle_seconds_total"), 0)

    def test_connections_are_limited_while_the_broker_runs(self):
        def set_limit(operation):
            config = {"name": "max.connections.per.ip", "config_operation": operation, "value": "1"}
            resource = {"resource_type": 4, "resource_name": "", "configs": [config]}
            self.assertEqual(self.admin.ask("IncrementalAlterConfigs", 1, resources=[resource])["responses"][0]["error_code"], 0)
        set_limit(0)
        wait_until(lambda: is_closed(connect(self.node.address)), 10, "a second connection is refused")
        set_limit(1)
        wait_until(lambda: not is_closed(connect(self.node.address)), 10, "connections are admitted again")


if __name__ == "__main__":
    unittest.main()

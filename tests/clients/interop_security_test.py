# SPDX-License-Identifier: Apache-2.0
"""Goal: Java, librdkafka, kafka-python, franz-go and sarama connect by every mechanism that they have.

Method: the programs of interop/README.md produce and consume in a group on a broker with authorization, each with the least ACLs
that Kafka documents for it. A library that is not installed (tests/peers/install_*_clients.sh) skips.
"""

import contextlib
import os
import pathlib
import re
import subprocess
import time
import unittest

import interop_test
import secure_nodes
from chronik_process import wait_until
from cluster_nodes import read_all
from interop_test import PARTITIONS, PATIENCE_S, Group, Program
from interop_transactions_test import Producer
from secure_nodes import GROUP, PREFIXED, READ, TOPIC, TRANSACTIONAL_ID, WRITE, allow, connect, set_password

PASSWORD = "correct horse, battery = staple"
CERTIFICATE = "certificate"  # in place of a SASL mechanism
SESSION_S = 3
SECURITY_PACKAGE = "org.apache.kafka.common.security"
LOGIN_MODULES = {"PLAIN": "plain.Plain", "SCRAM": "scram.Scram", "OAUTHBEARER": "oauthbearer.OAuthBearer"}


def java_login(mechanism, user=None, password=None):
    """The properties of a Java client for a SASL mechanism."""
    module = f"{SECURITY_PACKAGE}.{LOGIN_MODULES[mechanism.split('-')[0]]}LoginModule"
    options = f' username="{user}" password="{password}"' if user else ""
    return {"sasl.mechanism": mechanism, "sasl.jaas.config": f"{module} required{options};"}


def write_properties(path, properties):
    path.write_text("".join(f"{key}={value}\n" for key, value in properties.items()))
    return path


class Node(secure_nodes.SecureNode):
    """With a super user's connection in `admin`, and the settings of its clients."""

    def __init__(self, authorization=True, security=""):
        super().__init__(authorization, security, interop_test.GROUPS + "[transactions]\nstate_topic_partitions = 5\n")

    def __enter__(self):
        super().__enter__()
        self.admin = connect(self.address)
        return self

    def __exit__(self, *error):
        self.admin.close()
        super().__exit__(*error)

    def create(self, topic, partitions=PARTITIONS):
        new = {"name": topic, "num_partitions": partitions, "replication_factor": 1}
        created = self.admin.ask("CreateTopics", 7, topics=[new], timeout_ms=60000)["topics"][0]
        assert created["error_code"] == 0, created

    def denials(self):
        return [event for event in self.audit() if event["event"] == "denied"] if self.audit_log.exists() else []

    def java_tls(self, protocol="SASL_SSL"):
        return {"security.protocol": protocol, "ssl.truststore.type": "PEM", "ssl.truststore.location": self.authority.cert}

    def credentials(self, user, mechanism, password=PASSWORD):
        """Makes the user's credentials, and returns the environment variables by which a program presents them."""
        variables = {"INTEROP_CA": self.authority.cert}
        if mechanism == CERTIFICATE:
            cert, key = self.authority.issue(user)
            store = self.root / f"{user}.store.pem"
            store.write_text(key.read_text() + cert.read_text())
            variables |= {"INTEROP_CERT": cert, "INTEROP_KEY": key}
            java = self.java_tls("SSL") | {"ssl.keystore.type": "PEM", "ssl.keystore.location": store}
        elif mechanism == "OAUTHBEARER":
            token = self.root / f"{user}.token"
            token.write_text(self.provider.token(user))
            variables |= {"INTEROP_MECHANISM": mechanism, "INTEROP_SECRET": token.read_text(),
                          "JDK_JAVA_OPTIONS": f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=file://{token}"}
            java = self.java_tls() | java_login(mechanism) | {
                "sasl.oauthbearer.token.endpoint.url": f"file://{token}",
                "sasl.login.callback.handler.class": f"{SECURITY_PACKAGE}.oauthbearer.OAuthBearerLoginCallbackHandler"}
        else:
            set_password(self.admin, user, PASSWORD)
            variables |= {"INTEROP_MECHANISM": mechanism, "INTEROP_USER": user, "INTEROP_SECRET": password}
            java = self.java_tls() | java_login(mechanism, user, password)
        return variables | {"INTEROP_PROPERTIES": write_properties(self.root / f"{user}.properties", java)}


def connections(program):
    """The inodes of the program's established TCP connections."""
    process = pathlib.Path(f"/proc/{program.process.pid}")
    sockets = set()
    for descriptor in (process / "fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            sockets.add(os.readlink(descriptor))
    rows = [line.split() for table in (process / "net").glob("tcp*") for line in table.read_text().splitlines()[1:]]
    return {row[9] for row in rows if row[3] == "01" and f"socket:[{row[9]}]" in sockets}


class SecureClient:
    """The tests of one library: mixed into a TestCase, below. `rejection` is how the library words a failed authentication."""
    library, rejection = None, ""
    check_acked, check_records = interop_test.Client.check_acked, interop_test.Client.check_records

    def setUp(self):
        if not self.library.needs.exists():
            self.skipTest(f"not installed: tests/peers/{self.library.script}")

    def start_node(self, **options):
        self.node = self.enterContext(Node(**options))

    def command(self, variables):
        return ("env", *(f"{name}={value}" for name, value in variables.items()), *self.library.command)

    def watch(self, program):
        self.addCleanup(program.kill)
        return program

    def access(self, user, mechanism, *acls):
        """The command and the address for a user with these ACLs."""
        for acl in acls:
            allow(self.node.admin, f"User:CN={user}" if mechanism == CERTIFICATE else f"User:{user}", *acl)
        command = self.command(self.node.credentials(user, mechanism))
        return command, self.node.address_of("SSL" if mechanism == CERTIFICATE else "SASL_SSL")

    def start_pair(self, mechanism, protocol="classic"):
        """A producer and a group with one member on a new topic."""
        self.node.create("t")
        writer = self.watch(Program(*self.access("writer", mechanism, (WRITE, TOPIC, "t")), "produce", "t", "none"))
        group = Group(*self.access("reader", mechanism, (READ, TOPIC, "t"), (READ, GROUP, "g")), "t", "g", protocol)
        self.watch(group.join())
        return writer, group

    def finish(self, writer, group, numbers):
        writer.end()
        self.check_acked(writer, numbers)
        group.await_committed(numbers)
        group.end()
        self.check_records(group, numbers, [writer])
        self.assertEqual(self.node.denials(), [])

    def round_trip(self, mechanism, protocol="classic"):
        self.start_node()
        writer, group = self.start_pair(mechanism, protocol)
        writer.write(range(100))
        self.finish(writer, group, range(100))

    def test_plain(self):
        self.round_trip("PLAIN")

    def test_scram_sha_256(self):
        self.round_trip("SCRAM-SHA-256")

    def test_scram_sha_512(self):
        self.round_trip("SCRAM-SHA-512")

    def test_oauthbearer(self):
        self.round_trip("OAUTHBEARER")

    def test_client_certificate(self):
        self.round_trip(CERTIFICATE)

    def test_a_wrong_password_is_reported_as_an_authentication_error(self):
        self.start_node()
        for mechanism in ("PLAIN", "SCRAM-SHA-512"):
            with self.subTest(mechanism):
                variables = self.node.credentials("alice", mechanism, "wrong")
                program = self.watch(Program(self.command(variables), self.node.address_of("SASL_SSL"), "admin", "t"))

                def reported(errors=program.errors):
                    return re.search(self.rejection, "".join(errors))
                wait_until(lambda p=program: reported() or p.process.poll() is not None, 20, "the program fails")
                program.kill()
                self.assertTrue(reported(), program.tail())
                self.assertNotRegex("".join(program.errors), "Timeout|[Tt]imed out")
                failure = {"event": "authentication_failed", "request": mechanism, "detail": "wrong password"}.items()
                wait_until(lambda f=failure: any(f <= event.items() for event in self.node.audit()), 10, "the failure is audited")

    def test_connections_outlive_their_sessions(self):
        self.start_node(security=f'max_session_lifetime = "{SESSION_S}s"')
        writer, group = self.start_pair("SCRAM-SHA-256")
        programs, sent = (writer, *group.members), []

        def exchange_for(seconds):
            end = time.monotonic() + seconds
            while time.monotonic() < end:
                sent.append(len(sent))
                writer.write(sent[-1:])
                group.await_committed(sent[-1:])
        group.await_shared()
        exchange_for(SESSION_S / 2)  # connections for bootstrapping come and go meanwhile
        before = [connections(program) for program in programs]
        exchange_for(4 * SESSION_S)
        for program, old in zip(programs, before, strict=True):
            now = connections(program)
            self.assertTrue(now and now <= old, f"{program.name}: connections {old} became {now}; {program.tail()}")
        self.assertNotIn("has expired", self.node.log)
        self.finish(writer, group, sent)
        self.assertEqual(group.read_again, 0)


class Librdkafka(SecureClient, unittest.TestCase):
    library, rejection = interop_test.Confluent, "SASL authentication error"


class KafkaPython(SecureClient, unittest.TestCase):
    # The library discards a response that it reads together with the end of the connection, so it often reports only the
    # disconnection, with Apache Kafka too.
    library, rejection = interop_test.KafkaPython, "Bootstrap connection .* failed: .*(SaslAuthenticationFailed|disconnected)"


class FranzGo(SecureClient, unittest.TestCase):
    library, rejection = interop_test.FranzGo, "SASL_AUTHENTICATION_FAILED"


class Sarama(SecureClient, unittest.TestCase):
    library, rejection = interop_test.Sarama, "SASL Authentication failed"


class Java(SecureClient, unittest.TestCase):
    library, rejection = interop_test.Java, "SaslAuthenticationException"
    maxDiff = None

    def test_the_consumer_protocol(self):
        self.round_trip("SCRAM-SHA-512", "consumer")

    def test_a_regular_expression_matches_only_topics_that_the_member_may_describe(self):
        self.start_node()
        self.node.create("t-hidden", 2 * PARTITIONS), self.node.create("t-open")
        writer = self.watch(Program(*self.access("writer", "PLAIN", (WRITE, TOPIC, "t-open")), "produce", "t-open", "none"))
        access = self.access("reader", "PLAIN", (READ, TOPIC, "t-o", PREFIXED), (READ, GROUP, "g"))
        group = Group(*access, "^t-.*", "g", "consumer")
        member = self.watch(group.join())
        writer.write(range(100))
        group.await_shared()
        described = self.node.admin.ask("ConsumerGroupDescribe", 0, group_ids=["g"])["groups"][0]
        assigned = described["members"][0]["target_assignment"]
        self.assertEqual([topic["topic_name"] for topic in assigned["topic_partitions"]], ["t-open"], member.tail())
        self.finish(writer, group, range(100))

    def test_a_transactional_producer_needs_its_id_and_its_topic(self):
        self.start_node()
        self.node.create("t")
        command, address = self.access("writer", "SCRAM-SHA-256", (WRITE, TOPIC, "t"), (WRITE, TRANSACTIONAL_ID, "mine"))
        command = (*command[:-1], "TransactionalClient")
        producer, stranger = (self.watch(Producer(command, address, name)) for name in ("mine", "another"))
        producer.do("init")
        producer.transact(["aborted"], "abort")
        committed = producer.transact(["committed"])
        producer.end()
        wait_until(lambda: read_all(self.node.address, "t") == committed, PATIENCE_S, "only the committed record is read")
        self.assertIn("TransactionalIdAuthorizationException", stranger.ask("init"))
        denials = wait_until(self.node.denials, 10, "the denial is audited")
        self.assertEqual([event for event in denials if "'another'" not in event["detail"]], [])

    def test_clients_over_a_byte_quota_see_throttle_time_and_lose_nothing(self):
        self.start_node()
        for user, key in (("writer", "producer_byte_rate"), ("reader", "consumer_byte_rate")):
            entry = {"entity": [{"entity_type": "user", "entity_name": user}], "ops": [{"key": key, "value": 8000.0}]}
            self.assertEqual(self.node.admin.ask("AlterClientQuotas", 1, entries=[entry])["entries"][0]["error_code"], 0)
        writer, group = self.start_pair("PLAIN")
        reader, = group.members
        writer.write(range(5000))
        self.finish(writer, group, range(5000))
        for program in (writer, reader):
            self.assertGreater(float(program.said("throttled")[0][0]), 0, program.name)

    def test_a_certificate_names_the_principal_that_java_makes_of_it(self):
        subjects = ["/O=Acme, Inc./CN=a,b", "/CN=a=b", "/CN=#first/OU=in#side", r"/CN=a\+b", "/L=Zürich/CN=Zoë 日本",
                    "/CN=a/emailAddress=a@example.org", "/DC=org/DC=example/UID=a", "/O=x/CN=a+OU=b+UID=c", "/OU=long name+CN=z",
                    r'/CN= "a";<b>\\ ', "/C=DE/ST=Bayern/street=Weg 1/serialNumber=7/title=Dr/SN=b/GN=a"]
        self.start_node()
        certificates = [self.node.authority.issue(f"subject-{i}", subject) for i, subject in enumerate(subjects)]
        names = subprocess.run([*self.library.command[:-1], "Subjects", *(cert for cert, _ in certificates)], check=True,
                               capture_output=True, encoding="utf-8", timeout=PATIENCE_S).stdout.splitlines()
        for certificate in certificates:
            with contextlib.closing(connect(self.node.address_of("SSL"), self.node.authority, certificate)) as connection:
                connection.ask("Metadata", 12, topics=[{"name": "t"}], allow_auto_topic_creation=False)
        wait_until(lambda: len(self.node.denials()) >= len(subjects), 10, "every denial is audited")
        self.assertCountEqual([event["principal"] for event in self.node.denials()], [f"User:{name}" for name in names])


if __name__ == "__main__":
    unittest.main(verbosity=2)

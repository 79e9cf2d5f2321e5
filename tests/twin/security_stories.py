# SPDX-License-Identifier: Apache-2.0
"""Applications that log in, and have only the rights of their ACLs."""

import kafka
from admin_stories import admin_client, result_of
from catalog import story
from confluent_kafka import admin
from readers import Librdkafka, summary
from waiting import DEADLINE, until
from writers import Writer

from differential.wire import Connection

PASSWORD = "secret"
MECHANISMS = ("SCRAM-SHA-256", "SCRAM-SHA-512")
GUEST = "guest"  # also in Kafka's file of PLAIN users


def add_user(client, user):
    """Gives the user both mechanisms: at once where the broker allows it, and otherwise one by one."""
    changes = [admin.UserScramCredentialUpsertion(user, admin.ScramCredentialInfo(mechanism, 4096), PASSWORD.encode())
               for mechanism in (admin.ScramMechanism.SCRAM_SHA_256, admin.ScramMechanism.SCRAM_SHA_512)]
    if result_of(client.alter_user_scram_credentials(changes)) is not None:
        for change in changes:
            assert result_of(client.alter_user_scram_credentials([change])) is None


def allow(client, user, kind, name, host="*"):
    binding = admin.AclBinding(kind, name, admin.ResourcePatternType.LITERAL, f"User:{user}", host,
                               admin.AclOperation.ALL, admin.AclPermissionType.ALLOW)
    return result_of(client.create_acls([binding], request_timeout=DEADLINE))


@story(nodes=(1,))
def locked_application(s):
    """A user with a long name may use one topic. An ACL that names a host by its name grants nothing."""
    own, foreign, operator = s.topic("own"), s.topic("foreign"), admin_client(s)
    user = s.name("user").ljust(s.draw("length of the name", 40, 900), "x")
    add_user(operator, user)
    s.note("grant to a host name", allow(operator, user, admin.ResourceType.TOPIC, foreign, host="localhost"))
    s.note("grants", [allow(operator, user, admin.ResourceType.GROUP, s.name("group")),
                      allow(operator, user, admin.ResourceType.TOPIC, own, host="127.0.0.1")])
    s.topic("barrier")  # Kafka applies the earlier changes before it shows a later topic
    login = {"bootstrap.servers": s.secure_address, "security.protocol": "sasl_plaintext", "sasl.username": user,
             "sasl.password": PASSWORD, "sasl.mechanism": s.draw("mechanism", *MECHANISMS)}
    writer = Writer(s, login)
    writer.fill(own, 1, s.random.randint(1, 20))
    with Librdkafka(s, own, login).assign({0: 0}) as reader:
        s.note("read", summary(reader.read_to_end()))
    writer.send(foreign, b"denied")
    writer.flush()
    s.note("write to another topic", writer.errors)
    # confluent-kafka 2.16 corrupts its heap at this denial, with either broker.
    client = kafka.KafkaAdminClient(bootstrap_servers=s.secure_address, security_protocol="SASL_PLAINTEXT",
                                    sasl_mechanism=MECHANISMS[0], sasl_plain_username=user,
                                    sasl_plain_password=PASSWORD)
    for name, operation in (("credentials", lambda: client.describe_user_scram_credentials([user])),
                            ("reassignments", client.list_partition_reassignments)):
        try:
            s.note(name, operation())
        except kafka.errors.KafkaError as error:
            s.note(name, type(error).__name__)


@story(nodes=(1,))
def guest(s):
    """A client that breaks the order of SASL is not logged in. A user without rights reads nothing as a replica, and an
    invalid ACL gives it none. An invalid filter deletes no ACL."""
    topic = s.topic("private")
    Writer(s).fill(topic, 1, 3)
    add_user(admin_client(s), GUEST)
    invalid = {"resource_type": 2, "resource_name": "", "resource_pattern_type": 4, "principal": f"User:{GUEST}",
               "host": "*", "operation": 2, "permission_type": 3}
    [created] = s.control.ask(1, "CreateAcls", 3, creations=[invalid])["results"]
    s.note("an empty prefix is rejected", created["error_code"] != 0)
    own = {"resource_type_filter": 2, "resource_name_filter": topic, "pattern_type_filter": 3, "operation": 1,
           "permission_type": 1}
    allow(admin_client(s), "owner", admin.ResourceType.TOPIC, topic)
    s.topic("barrier")
    unknown = own | {"operation": s.draw("operation of the filter", 0, 99)}
    Connection(s.bootstrap, DEADLINE).ask("DeleteAcls", 3, filters=[unknown])
    s.topic("later-barrier")
    s.note("ACLs left", [len(each["acls"]) for each in s.control.ask(1, "DescribeAcls", 3, **own)["resources"]])
    password = {"auth_bytes": f"\0{GUEST}\0{PASSWORD}".encode()}
    early = Connection(s.secure_address, DEADLINE).ask("SaslAuthenticate", 2, **password)
    s.note("logged in without a handshake", early is not None and early["error_code"] == 0)
    hasty = Connection(s.secure_address, DEADLINE)
    hasty.ask("SaslHandshake", 1, mechanism="PLAIN")
    served = hasty.ask("ListPartitionReassignments", 0, timeout_ms=60000)
    s.note("served during the exchange", served is not None and served["error_code"] == 0)

    def log_in():
        connection = Connection(s.secure_address, DEADLINE)
        connection.ask("SaslHandshake", 1, mechanism="PLAIN")
        return connection.ask("SaslAuthenticate", 2, **password)["error_code"] == 0 and connection
    topics = [{"topic": topic, "partitions": [{"partition_max_bytes": 1000}]}]
    response = until(log_in, "a login").ask("Fetch", 12, replica_id=s.draw("replica id", 0, 2), topics=topics)
    [fetched] = response["responses"][0]["partitions"]
    s.note("fetch", [fetched["error_code"], len(fetched["records"] or b"")])

# SPDX-License-Identifier: Apache-2.0
"""Scenarios in which a super user manages ACLs, quotas, SCRAM credentials, and the configs of groups, loggers and brokers."""

import acl_sets
from acl_sets import ANY, EVERY_ACL, LITERAL, MATCH, PREFIXED
from secured_target import USER, credential

TOPIC, BROKER, LOGGER, GROUP = 2, 4, 8, 32
LONG_NAME = "x" * 1025
CONFIG_VALUES = {
    GROUP: {
        "consumer.session.timeout.ms": ["50000", "45000", "60000", " 55000 ", "70000", "0", "x", None],
        "consumer.heartbeat.interval.ms": ["6000", "5000", "15000", "1000", "-1", ""],
        "share.session.timeout.ms": ["50000"],
        "no.such.config": ["1"],
    },
    BROKER: {
        "log.retention.ms": ["1000000000000", "-1", "x"],
        "log.retention.bytes": ["1000000000", "-1", ""],
        "message.max.bytes": ["2000000", "-1", None],
        "min.insync.replicas": ["1", "0"],
        "leader.replication.throttled.rate": ["1000000", "-1"],
        "node.id": ["2"],
    },
    LOGGER: {"root": ["WARN", "ERROR", "warn", "LOUD", None], "no.such.logger": ["WARN"], "kafka.server.KafkaApis": ["WARN"]},
}


def names_and_values(response):
    """A broker's log level is left out: the brokers start with different ones."""
    for result in response["results"]:
        fields = ("name",) if result["resource_type"] == LOGGER else ("name", "value")
        result["configs"] = [{field: config[field] for field in fields} for config in result["configs"]]


def faulty_acl(s):
    return s.pick(
        *[{"resource_type": number} for number in (0, 1, 6, 7, 99)],
        *[{"resource_pattern_type": number} for number in (0, ANY, MATCH, 99)],
        *[{"operation": number} for number in (0, 1, 13, 14, 15, 99)],
        *[{"permission_type": number} for number in (0, 1, 99)],
        *[{"principal": text} for text in ("", "alice", "User:", ":alice", "User:" + LONG_NAME)],
        *[{"host": text} for text in ("", "localhost", "::1", "10.0.0.0/33")],
        *[{"resource_name": text} for text in ("", "a b", LONG_NAME)],
        {"resource_type": acl_sets.CLUSTER, "resource_name": "other"},
    )


def acl_filter(s):
    fault = s.usually({}, {}, {s.pick(*EVERY_ACL): s.pick(0, 99)})
    return {
        "resource_type_filter": s.usually(ANY, *acl_sets.OPERATIONS),
        "resource_name_filter": s.pick(None, None, s.name + "a1", s.name + "a", "*", ""),
        "pattern_type_filter": s.pick(ANY, ANY, MATCH, MATCH, LITERAL, PREFIXED),
        "principal_filter": s.usually(None, f"User:{USER}", "User:*", "", USER),
        "host_filter": s.usually(None, "*", "127.0.0.1", ""),
        "operation": s.usually(ANY, acl_sets.ALL, acl_sets.READ, acl_sets.DESCRIBE),
        "permission_type": s.usually(ANY, acl_sets.ALLOW, acl_sets.DENY),
    } | fault


def acls(s):
    def drawn():
        return acl_sets.drawn_acl(s, USER, s.pick(*acl_sets.OPERATIONS), s.pick(acl_sets.ALLOW, acl_sets.DENY))

    first = [drawn() for _ in range(12)]
    s.ask("CreateAcls", creations=first + first[:1])
    for _ in range(3):
        s.target.settle()
        for _ in range(3):
            s.ask("DescribeAcls", **acl_filter(s))
        s.ask("DeleteAcls", filters=[acl_filter(s) for _ in range(s.pick(0, 1, 1, 2))])
        s.ask("CreateAcls", creations=s.usually([drawn() | faulty_acl(s)], [], [drawn(), drawn() | faulty_acl(s)]))
    s.ask("DeleteAcls", filters=[EVERY_ACL])
    s.target.settle()


def quota_entity(s):
    user, client = ("user", s.pick(s.name + "a", s.name + "b", None)), ("client-id", s.pick(s.name + "a", None))
    address = ("ip", s.pick("10.0.0.1", "10.0.0.2", None))
    faults = [[], [user, user], [user, address], [("other", "a")], [("", "a")], [("user", "")], [("user", LONG_NAME)]]
    parts = s.usually(s.pick([user], [client], [user, client], [address]), *faults, [("ip", "localhost")])
    return [{"entity_type": kind, "entity_name": name} for kind, name in parts]


def quota_change(s):
    """Valid rates are so high that a default quota throttles nothing."""
    entity = quota_entity(s)
    of_clients = ["producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate"]
    keys = ["connection_creation_rate"] if entity and entity[0]["entity_type"] == "ip" else of_clients
    ops = [
        {
            "key": s.usually(key, key, key, "other", "connection_creation_rate", "producer_byte_rate"),
            "value": s.usually(s.pick(1e9, 2e9), 0.0, -1.0, 1e9 + 0.5, 1e10, 1e30),
            "remove": s.usually(False, True),
        }
        for key in s.some(*keys)
    ]
    return {"entity": entity, "ops": ops}


def quota_filter(s):
    def component(kind):
        name = "10.0.0.1" if kind == "ip" else s.name + "a"
        match_type, match = s.usually(s.pick((0, name), (1, None), (2, None)), (0, None), (1, name), (2, name), (3, None))
        return {"entity_type": kind, "match_type": match_type, "match": match}

    kinds = s.usually(
        s.pick([], ["user"], ["client-id"], ["user", "client-id"], ["ip"]), ["user"] * 2, ["ip", "user"], ["x"], [""]
    )
    return {"components": [component(kind) for kind in kinds], "strict": s.pick(False, True)}


def quotas(s):
    for _ in range(5):
        entries = [quota_change(s) for _ in range(s.pick(1, 1, 2))]
        s.ask("AlterClientQuotas", entries=entries, validate_only=s.usually(False, True))
        s.target.settle()
        s.ask("DescribeClientQuotas", **quota_filter(s))
    for entry in s.ask("DescribeClientQuotas")["entries"]:
        ops = [{"key": value["key"], "remove": True} for value in entry["values"]]
        s.target.ask("AlterClientQuotas", 1, entries=[{"entity": entry["entity"], "ops": ops}])
    s.target.settle()


def credentials(s):
    users = [s.name + "a", s.name + "b", s.name + "c"]

    def upsertion(name):
        faults = [{"iterations": n} for n in (-1, 4095, 16384, 16385)] + [{"mechanism": 0}, {"mechanism": 3}, {"name": ""}]
        return credential(name, s.pick(1, 2)) | s.usually({}, *faults, {"salt": b""}, {"name": LONG_NAME})

    for _ in range(5):
        upsertions = [upsertion(name) for name in s.usually(s.some(*users), users[:1] * 2)]
        deletions = [{"name": s.usually(name, name, ""), "mechanism": s.usually(s.pick(1, 2), 0)} for name in s.some(*users)]
        s.ask("AlterUserScramCredentials", upsertions=upsertions, deletions=s.pick([], deletions))
        s.target.settle()
        asked = [{"name": name} for name in s.usually(s.some(*users), users[:1] * 2, [""])]
        s.ask("DescribeUserScramCredentials", users=s.usually(asked, None))
    for mechanism in (1, 2):
        deletions = [{"name": name, "mechanism": mechanism} for name in [*users, LONG_NAME]]
        s.target.ask("AlterUserScramCredentials", 0, deletions=deletions)
    s.target.settle()


def configs(s):
    kind = s.pick(GROUP, GROUP, BROKER, BROKER, LOGGER)
    names = {GROUP: [s.name + "group"], BROKER: ["1", ""], LOGGER: ["1"]}[kind]
    values = CONFIG_VALUES[kind]
    described = [name for name in values if not name.startswith(("share.", "kafka."))]
    for _ in range(5):
        resource = {"resource_type": kind, "resource_name": s.usually(s.pick(*names), *names, "", "2" if kind != GROUP else "")}
        name = s.usually(s.pick(*list(values)[:2]), *values)
        config = {"name": name, "value": s.pick(values[name][0], *values[name])}
        api = s.usually("IncrementalAlterConfigs", "AlterConfigs")
        if api != "AlterConfigs":
            config["config_operation"] = s.usually(0, 1, 1, 2, 3)
        s.ask(api, resources=[resource | {"configs": [config]}], validate_only=s.usually(False, True))
        s.target.settle()
        s.ask("DescribeConfigs", keep=names_and_values, resources=[resource | {"configuration_keys": described}])
    if kind != LOGGER:
        s.target.ask("AlterConfigs", 2, resources=[{"resource_type": kind, "resource_name": name} for name in names])
        s.target.settle()


def without_security(s):
    """The same APIs on a broker that has no authorization."""
    s.ask("DescribeAcls", **EVERY_ACL)
    s.ask("CreateAcls", creations=[acl_sets.drawn_acl(s, USER, acl_sets.TOPIC, acl_sets.ALLOW)])
    s.ask("DeleteAcls", filters=[EVERY_ACL])
    entity = [{"entity_type": "user", "entity_name": USER}]
    s.ask(
        "AlterClientQuotas", entries=[{"entity": entity, "ops": [{"key": "request_percentage", "value": 1}]}], validate_only=True
    )
    s.ask("DescribeClientQuotas")
    s.ask("AlterUserScramCredentials", deletions=[{"name": USER, "mechanism": 1}])
    s.ask("DescribeUserScramCredentials", users=[{"name": USER}])

# SPDX-License-Identifier: Apache-2.0
"""Draws the ACLs of a sequence."""

TOPIC, GROUP, CLUSTER, TRANSACTIONAL_ID = 2, 3, 4, 5
ALL, READ, WRITE, CREATE, DELETE, ALTER, DESCRIBE, CLUSTER_ACTION, DESCRIBE_CONFIGS, ALTER_CONFIGS, IDEMPOTENT_WRITE = range(
    2, 13
)
ANY, MATCH, LITERAL, PREFIXED = 1, 2, 3, 4
DENY, ALLOW = 2, 3
OPERATIONS = {
    TOPIC: [READ, WRITE, CREATE, DELETE, ALTER, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS],
    GROUP: [READ, DELETE, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS],
    CLUSTER: [CREATE, DELETE, ALTER, DESCRIBE, CLUSTER_ACTION, DESCRIBE_CONFIGS, ALTER_CONFIGS, IDEMPOTENT_WRITE],
    TRANSACTIONAL_ID: [WRITE, DESCRIBE],
}
# Topics, groups and transactional ids share these names, after the sequence's prefix.
EXISTING, MISSING = ("a1", "a2", "b1"), ("a9", "b9")
EVERY_ACL = {"resource_type_filter": ANY, "pattern_type_filter": ANY, "operation": ANY, "permission_type": ANY}


def acl(resource_type, name, pattern, principal, operation, permission=ALLOW, host="*"):
    return {
        "resource_type": resource_type,
        "resource_name": name,
        "resource_pattern_type": pattern,
        "principal": principal,
        "host": host,
        "operation": operation,
        "permission_type": permission,
    }


def drawn_acl(s, user, resource_type, permission):
    name, pattern = s.pick(
        *[(s.name + name, LITERAL) for name in EXISTING + MISSING],
        *[(s.name + prefix, PREFIXED) for prefix in ("", "a", "a", "b", "a1")],
        (s.name + "a", LITERAL),  # covers nothing
        ("*", PREFIXED),  # likewise
        ("*", LITERAL),
        ("*", LITERAL),
    )
    if resource_type == CLUSTER:
        name, pattern = "kafka-cluster", s.usually(LITERAL, PREFIXED)
    principal = s.usually(f"User:{user}", "User:*", "User:*", "User:other", f"Group:{user}")
    host = s.usually("*", "127.0.0.1", "127.0.0.1", "127.0.0.2", "127.0.0.0/8", "10.0.0.0/8")
    return acl(resource_type, name, pattern, principal, s.pick(ALL, *OPERATIONS[resource_type]), permission, host)


def acls_of_type(s, user, resource_type):
    def on_all(operation):
        return acl(resource_type, "kafka-cluster" if resource_type == CLUSTER else "*", LITERAL, f"User:{user}", operation)

    def drawn(count, permission):
        return [drawn_acl(s, user, resource_type, permission) for _ in range(count)]

    return s.pick(
        [],
        [on_all(s.pick(*OPERATIONS[resource_type]))],
        [on_all(ALL)],
        [on_all(ALL), *drawn(4, DENY)],
        drawn(4, ALLOW),
        drawn(8, ALLOW) + drawn(2, DENY),
    )


def draw(s, user):
    """The types are drawn apart, so that an API that needs several rights meets each one missing."""
    return [entry for resource_type in OPERATIONS for entry in acls_of_type(s, user, resource_type)] if s.seed % 50 else []

# SPDX-License-Identifier: Apache-2.0
"""The routes, JSON fields and metrics that came with cluster version 4, observed on recorded nodes."""

import contextlib

from aged_nodes import AgedNodes
from cluster_nodes import await_healthy
from secure_nodes import connect
from write_data import Producer, sample_records


def observe_configs(observer, first):
    observer.command(first, "broker config set", "max.connections=5000")
    observer.command(first, "broker config get", awaited=["= cluster"])
    observer.route(first, "GET", "/v1/config/dynamic", awaited=[".brokers[].configs.*"])
    observer.command(first, "group config set", "g", "consumer.session.timeout.ms=50000")
    observer.command(first, "group config get", "g", awaited=["= group"])
    observer.command(first, "telemetry set", "new", "--metrics", "*")
    observer.command(first, "telemetry list")
    observer.route(first, "GET", "/v1/config/telemetry")
    observer.command(first, "telemetry delete", "new")
    observer.command(first, "broker config delete", "max.connections")
    observer.command(first, "group config delete", "g", "consumer.session.timeout.ms")
    observer.command(first, "broker log-level", "info")


def observe_clients(observer, stored, first):
    nodes = list(stored.nodes.values())
    stored.client.create_topic("gaps-new")  # the policy warns of it, which is an event
    stored.client.commit_offsets("g", "tiered", [(0, 1, "")])
    Producer(stored.client, {}, "open").send("plain", 0, sample_records("open", 0))
    with contextlib.closing(connect(first[0].address)) as connection:
        connection.ask("ApiVersions", 3, client_software_name="compat", client_software_version="1")
        for path, command, awaited in (("/v1/clients", "client list", ".software: string"),
                                       ("/v1/connections", "client connections", ".software: string"),
                                       ("/v1/events", "event list", ".detail")):
            observer.route(nodes, "GET", path, awaited=[awaited])
            observer.command(nodes, command, awaited=[awaited])
    observer.route(nodes, "GET", "/v1/transactions", awaited=["[]."])
    observer.command(first, "transaction list", awaited=[".first_offset: number"])
    observer.route(nodes, "GET", "/v1/groups", awaited=["[]."])
    observer.command(first, "transaction describe", "open", awaited=[".first_offset: number"])
    observer.command(first, "transaction abort", "open", "--execute")
    observer.command(first, "group delete-offsets", "g", "--topic", "tiered")


def observe_rules_and_files(observer, stored, first):
    for path in ("/v1/listings", "/v1/validators", "/v1/policies", "/v1/policies/violations"):
        observer.route(first, "GET", path)
    for command in ("validator list", "policy status", "export"):
        observer.command(first, command)
    observer.command(first, "policy check", status=1, awaited=["[]."])
    observer.command(first, "apply", stored.files / "cluster.toml", "--set-passwords", awaited=[".steps[]."])


def observe_kept_topics(observer, first):
    observer.route(first, "GET", "/v1/deleted-topics")
    observer.command(first, "topic deleted")
    observer.route(first, "POST", "/v1/deleted-topics/restore", body={"name": "kept-0"})
    observer.command(first, "topic restore", "kept-1", "--wait")
    observer.route(first, "POST", "/v1/deleted-topics/purge", body={"name": "kept-0"})
    observer.command(first, "topic purge", "kept-1")


def observe_aged(observer, archive):
    with AgedNodes(observer.programs) as stored:
        stored.unpack(archive)
        first = [stored.nodes[1]]
        observer.command(first, "log dump", "--group", 1)
        observer.command(first, "log dump", "--topic", "gaps-0", "--partition", 0, awaited=["= gap"])
        stored.start()
        await_healthy(stored.nodes.values())
        observe_configs(observer, first)
        observe_clients(observer, stored, first)
        observe_rules_and_files(observer, stored, first)
        observe_kept_topics(observer, first)
        observer.metrics(stored.nodes.values(), ["events_total label"])

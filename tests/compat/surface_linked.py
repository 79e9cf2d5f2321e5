# SPDX-License-Identifier: Apache-2.0
"""The routes, JSON fields and metrics of stores, queues and links, observed on recorded ones."""

import shutil

from chronik_process import wait_until
from linked_nodes import LinkedNodes
from releases import releases_since
from share_members import GROUP_RESOURCE
from write_data import Producer, sample_records
from write_linked import await_copied

LABELLED = ("store_online", "store_total_bytes", "link_lag_offsets", "link_lag_seconds", "link_stuck", "share_group_locks",
            "topic_local_bytes")


def observe_reports(observer, stored, first):
    for path, command, awaited in (("/v1/stores", "store list", [".total_bytes: number"]),
                                   ("/v1/queues", "group queues", [".lag: number"]),
                                   ("/v1/links", "link status", ["links[].lag: number", "links[].seconds_left: number"])):
        observer.route(first, "GET", path, awaited=awaited)
        observer.command(first, command, awaited=awaited)
    observer.command(first, "topic stats", "jobs")
    observer.metrics(stored.nodes.values(), [f"{name} label" for name in LABELLED])
    configs = stored.client.describe_configs(GROUP_RESOURCE, "workers-0")
    observer.items.update(f"kafka group config {key}" for key, _, _ in configs)


def observe_links(observer, stored, first):
    """Takes one link through its life by the routes, and another by the commands."""
    source = stored.source.address
    for name in ("routed", "commanded"):
        stored.source_client.create_topic(name)
        Producer(stored.source_client, {}).send(name, 0, sample_records(name, 0))
    for step in ("check", "create"):
        observer.route(first, "POST", f"/v1/links/{step}", body={"name": "routed", "source": source, "topics": "routed"})
        observer.command(first, f"link {step}", "commanded", "--source", source, "--topics", "commanded")
    for name in ("routed", "commanded"):
        await_copied(stored, name)
    observer.command(first, "link verify", "commanded")
    # Around a pause the lag of a copy is null, and only that of a promoted topic is a number.
    observer.command(first, "link promote", "commanded", "--topic", "commanded", "--wait")
    for step in ("pause", "resume", "promote", "delete"):
        observer.route(first, "POST", f"/v1/links/{step}", body={"name": "routed"})
        observer.command(first, f"link {step}", "commanded")


def observe_stores(observer, stored, first):
    observer.route(first, "POST", "/v1/stores/drain", body={"name": "drained"})
    observer.command(first, "store drain", "drained", "--cancel")
    first[0].kill()
    for name in ("second", "fast"):
        shutil.rmtree(stored.stores / "1" / name)
    first[0].start(120)
    wait_until(lambda: [store["state"] for store in stored.get("stores")].count("empty") == 2, 60, "two stores are empty")
    observer.route(first, "POST", "/v1/stores/replace", body={"name": "second"})
    observer.command(first, "store replace", "fast")


def observe_additions_of_version_4(observer, stored, first):
    observer.metrics(stored.nodes.values(), ["link_group_lag_seconds label"])
    observer.route(first, "POST", "/v1/links/update", body={"name": "active-0", "rate": 1 << 21})
    observer.command(first, "link update", "active-0", "--rate", 1 << 22)
    observer.command(first, "link verify", "active-0", awaited=[".groups."])
    Producer(stored.source_client, {}).send("ended-0", 0, sample_records("left behind", 0))
    observer.command(first, "link export", "ended-0", awaited=[".value"])
    observer.command(first, "link verify", "ended-0", status=11, awaited=[".left_behind"])
    observer.route(first, "GET", "/v1/queues/held?group={}", "workers-0")
    observer.command(first, "queue describe", "workers-0", awaited=[".lag: number", ".start_offset: number"])
    for command, *arguments in (("dead-letters",), ("config set", "share.delivery.count.limit=4"), ("config get",),
                                ("config delete", "share.delivery.count.limit"), ("redrive", "--execute")):
        observer.command(first, f"queue {command}", "workers-0", *arguments)
    observer.command(first, "queue create", "new", "--topic", "jobs", "--dead-letters", "letters")
    observer.command(first, "queue list", awaited=[".lag: number"])
    observer.command(first, "queue delete", "new")
    observer.command(first, "store move", "default", "--topic", "plain", "--partition", 0)
    observer.route(first, "POST", "/v1/stores/purge", body={"name": "second"})
    observer.command(first, "store purge", "fast")


def observe_linked(observer, archive):
    with LinkedNodes("log_wal", observer.programs) as stored:
        stored.unpack(archive)
        first = [stored.nodes[1]]
        observer.command(first, "log dump", "--group", 1)
        for topic in ("jobs", "ended-1"):
            observer.command(first, "log dump", "--config", first[0].root / "chronik.toml", "--topic", topic, "--partition", 0)
        stored.source.start(120)
        stored.start()
        observe_reports(observer, stored, first)
        observer.command(first, "quota set", "--user", "new", "producer_byte_rate=1MiB")
        observer.command(first, "quota list", awaited=["[]."])
        observer.command(first, "quota delete", "--user", "new", "producer_byte_rate")
        observer.command(first, "topic delete-records", "plain", "--before", 1, "--execute")
        observe_links(observer, stored, first)
        if archive.parent in releases_since(4):
            observe_additions_of_version_4(observer, stored, first)
        observe_stores(observer, stored, first)

# SPDX-License-Identifier: Apache-2.0
"""Has a release write the stores, queues and links that linked_data_test.py opens.

As in write_data.py, the first half is in snapshots and checkpoints, and the second half in the logs of nodes that were killed.
"""

import contextlib

from chronik_process import wait_until
from linked_nodes import LinkedNodes
from share_members import ACCEPT, REJECT, RELEASE, configure
from stored_content import await_no_problems, differences, read_groups
from wire_client import KafkaError
from write_data import HOST, PORTS, Producer, Workload, await_written, sample_records

FAST = {"storage.class": "fast"}
GROUP_CONFIGS = {"share.auto.offset.reset": "earliest", "errors.deadletterqueue.topic.name": "letters",
                 "errors.deadletterqueue.copy.record.enable": "true"}
# Each link has its name in common with its one topic.
LINK_STATES = ("active", "paused", "ended")


def write_queue(nodes, half):
    """Of five jobs, the second is to be delivered again, the third is a dead letter, and the last was never delivered."""
    group = f"workers-{half}"
    with nodes.member(group, 1) as member:
        assert configure(member.ask, group, GROUP_CONFIGS)["error_code"] == 0
        assert member.join().fetch(max_records=4) == [(0, 3, 1)]
        assert member.acknowledge((0, 3, ACCEPT, RELEASE, REJECT, ACCEPT)) == 0
    await_no_problems(lambda: differences({"topic": "jobs", "lag": 2, "given_up": 1}, nodes.state()["queues"].get(group)),
                      "the dead letter is written")


def await_copied(nodes, topic):
    wait_until(lambda: nodes.client.read(topic, 0, True) == nodes.source_client.read(topic, 0, True), 60, f"{topic} is copied")


def write_links(nodes, workload, half):
    for state in LINK_STATES:
        name = f"{state}-{half}"
        nodes.source_client.create_topic(name)
        producer = Producer(nodes.source_client, workload.written, name)
        for number, outcome in enumerate(("aborted", "committed")):
            producer.send(name, 0, sample_records(outcome, 5 * number), number)
            producer.end(outcome == "committed")
        nodes.source_client.init_producer(name)  # waits for the marker
        nodes.source_client.commit_offsets(name, name, [(0, 8, "at the source")])
        nodes.post("/v1/links/create", name=name, source=nodes.source.address, topics=name, groups=name, rate=1 << 20)
        await_copied(nodes, name)
        wait_until(lambda name=name: name in read_groups(nodes.client), 60, "the group's offset is copied")
    nodes.post("/v1/links/pause", name=f"paused-{half}")
    nodes.post("/v1/links/promote", name=f"ended-{half}")
    wait_until(lambda: nodes.state()["links"][f"ended-{half}"]["state"] == "ended", 60, "the topic is promoted")

    def takes_records():  # the leader may learn of the promotion after node 1
        with contextlib.suppress(KafkaError):
            workload.producer().send(f"ended-{half}", 0, sample_records("promoted", 10))
            return True
    wait_until(takes_records, 60, "the promoted topic takes records")


def await_replicas(nodes, store, count):
    wait_until(lambda: all(nodes.state()["stores"][f"{number}/{store}"]["replicas"] == count for number in nodes.nodes), 60,
               f"the store {store} has {count} replicas")


def write_half(nodes, workload, half):
    workload.write_half(half)
    write_queue(nodes, half)
    write_links(nodes, workload, half)


def write_linked(programs, plugin, archive):
    with LinkedNodes(plugin, programs, HOST, PORTS) as nodes:
        nodes.source.start(120)
        nodes.start()
        workload = Workload(nodes.client)
        workload.create_topics()
        nodes.client.create_topic("letters", configs={"errors.deadletterqueue.group.enable": "true"})
        nodes.client.create_topic("jobs", configs=FAST)
        workload.producer().send("jobs", 0, sample_records("job", 0))
        write_half(nodes, workload, 0)
        for topic in ("transactional", "trimmed"):
            workload.set_configs(topic, FAST)
        await_replicas(nodes, "fast", 4)
        workload.force_metadata_snapshot()
        nodes.stop()
        nodes.start()
        for number in nodes.nodes:
            nodes.post("/v1/stores/drain", number, name="drained")
        await_replicas(nodes, "drained", 0)
        write_half(nodes, workload, 1)
        content = await_written(nodes, workload)
        wait_until(lambda: [queue["lag"] for queue in nodes.get("queues")] == [2, 2], 60, "the queues are loaded")
        state = nodes.state()
        assert all(store["draining"] != (store["replicas"] > 0) for store in state["stores"].values()), state
        assert all(name.startswith(link["state"]) for name, link in state["links"].items()), state
        nodes.kill()
        assert nodes.source.terminate(120) == 0
        nodes.pack(archive, {"content": content, "state": state, "idempotent": workload.idempotent,
                             "open_transactions": workload.open_transactions})

# SPDX-License-Identifier: Apache-2.0
"""Three brokers, of which node 1 leads every partition and the others follow, and the scenario that asks all of them."""

from chronik_process import deadline_for, wait_until
from log_scenarios import BASE_TIME, Log, batch
from target import Target
from wire import Connection

FOLLOWERS = ("node 2", "node 3")


class ReplicatedTarget(Target):
    def __init__(self, addresses):
        self.connection, *followers = (Connection(address, deadline_for(30)) for address in addresses.split(","))
        self.followers = dict(zip(FOLLOWERS, followers, strict=True))
        self.ask = self.connection.ask

    def close(self):
        for connection in (self.connection, *self.followers.values()):
            connection.close()

    def connection_of(self, user):
        return self.followers.get(user, self.connection)

    def own_partition(self, seed):
        name = f"replicated-{seed}"
        configs = [{"name": "retention.ms", "value": "-1"}, {"name": "segment.ms", "value": str(2**62)}]
        self.ask("CreateTopics", 7, topics=[{"name": name, "num_partitions": -1, "replication_factor": -1, "configs": configs,
                                             "assignments": [{"partition_index": 0, "broker_ids": [1, 2, 3]}]}])
        self.await_replicas(name, 0, 0)
        # Kafka creates a partition with a full ISR; a follower of chronik joins once it has answered its leader.
        wait_until(lambda: all(self.isr_size(user, name) == 3 for user in (None, *FOLLOWERS)), 30, f"the ISR of {name}")
        return self.ask("Metadata", 12, topics=[{"name": name}])["topics"][0], 0

    def isr_size(self, user, name):
        [topic] = self.connection_of(user).ask("Metadata", 12, topics=[{"name": name}])["topics"]
        return sum(len(partition["isr_nodes"]) for partition in topic["partitions"])

    def await_replicas(self, name, start, end):
        def bounds(user):
            topics = [{"topic": name, "partitions": [{"fetch_offset": end}]}]
            partition = self.connection_of(user).ask("Fetch", 12, topics=topics)["responses"][0]["partitions"][0]
            return partition["error_code"], partition["log_start_offset"], partition["high_watermark"]

        wait_until(lambda: all(bounds(user) == (0, start, end) for user in (None, *FOLLOWERS)), 30, f"the replicas of {name}")


def leader_and_followers(s):
    log = Log(s)
    own = log.topic["name"], log.topic["topic_id"], 0
    for i in range(s.pick(0, 1, 3)):
        log.produce(batch(2, 10, BASE_TIME + 10 * i, (s.seed, 0, 2 * i)), where=own)
    s.target.await_replicas(own[0], 0, log.end)
    reads = (log.fetch, log.fetch, log.list_offsets, log.end_of_epoch, log.describe_producers,
             lambda: s.ask("Metadata", topics=[{"name": own[0]}], keep=lambda response: response.pop("controller_id", None)))
    writes = (log.delete_records, lambda: log.produce(batch(1, 10, BASE_TIME)))
    for _ in range(20):
        node = s.pick(None, *FOLLOWERS)
        with s.sent_by(node):
            s.pick(*reads, *(writes if node else ()))()

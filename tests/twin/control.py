# SPDX-License-Identifier: Apache-2.0
"""Single requests that prepare and observe topics. They cost less than an admin client for each story."""

import contextlib

from waiting import DEADLINE, until

from differential.wire import Connection
from single_requests import batch_of, produce_request

TOPIC, BROKER, GROUP = 2, 4, 32  # types of config resources
EARLIEST, LATEST, EARLIEST_LOCAL, LATEST_TIERED = -2, -1, -4, -5
REQUEST_TIMED_OUT = 7
COORDINATOR_NOT_READY = (14, 15, 16, 51)


def config_list(configs):
    return [{"name": name, "value": str(value)} for name, value in configs.items()]


class Control:
    def __init__(self, addresses):
        """`addresses`: by node id."""
        self.connections = {node: Connection(address, DEADLINE) for node, address in addresses.items()}

    def close(self):
        for connection in self.connections.values():
            connection.close()

    def ask(self, node, api, version, **request):
        """Connects again if the node has restarted."""
        def attempt():
            with contextlib.suppress(ConnectionError):
                return self.connections[node].ask(api, version, **request)
            self.connections[node].close()
        return until(attempt, f"a response to {api}")

    def partitions(self, topic, node=1):
        found = self.ask(node, "Metadata", 12, topics=[{"name": topic}], allow_auto_topic_creation=False)["topics"][0]
        return sorted(found["partitions"], key=lambda partition: partition["partition_index"])

    def leader(self, topic, partition=0):
        return until(lambda: max(self.partitions(topic)[partition]["leader_id"], 0), "a leader")

    def await_in_sync(self, topic):
        def in_sync(node):
            found = self.partitions(topic, node)
            return found and all(p["leader_id"] > 0 and set(p["isr_nodes"]) == set(p["replica_nodes"]) for p in found)
        for node in self.connections:
            until(lambda node=node: in_sync(node), "all replicas are in sync")

    def create(self, topic, replicas, configs):
        """`replicas`: a list of nodes for each partition."""
        new = {"name": topic, "num_partitions": -1, "replication_factor": -1, "configs": config_list(configs),
               "assignments": [{"partition_index": i, "broker_ids": nodes} for i, nodes in enumerate(replicas)]}
        [result] = self.ask(1, "CreateTopics", 7, topics=[new], timeout_ms=DEADLINE * 1000)["topics"]
        assert result["error_code"] == 0, result
        self.await_in_sync(topic)

    def delete(self, topics):
        self.ask(1, "DeleteTopics", 5, topic_names=topics, timeout_ms=DEADLINE * 1000)

    def configs(self, node, resource, names):
        response = self.ask(node, "DescribeConfigs", 4, resources=[resource | {"configuration_keys": names}])
        return {config["name"]: config["value"] for config in response["results"][0]["configs"]}

    def alter(self, name, configs, kind=TOPIC):
        """Returns the result, whatever its error."""
        resource = {"resource_type": kind, "resource_name": name, "configs": config_list(configs)}
        return self.ask(1, "IncrementalAlterConfigs", 1, resources=[resource])["responses"][0]

    def configure(self, name, configs, kind=TOPIC):
        """Returns once every node describes the new values."""
        resource, result = {"resource_type": kind, "resource_name": name}, self.alter(name, configs, kind)
        assert result["error_code"] == 0, result
        wanted = {key: str(value) for key, value in configs.items()}
        for node in self.connections:
            until(lambda node=node: self.configs(node, resource, [*configs]) == wanted, "the new configs")

    def offset(self, topic, which, partition=0):
        def attempt():
            topics = [{"name": topic, "partitions": [{"partition_index": partition, "timestamp": which}]}]
            response = self.ask(self.leader(topic, partition), "ListOffsets", 9, replica_id=-1, topics=topics)
            return [found["offset"] for found in response["topics"][0]["partitions"] if found["error_code"] == 0]
        return until(attempt, "an offset")[0]

    def produce(self, topic, batch, **fields):
        """Returns the response for partition 0, whatever its error."""
        response = self.ask(self.leader(topic), "Produce", 9, **produce_request(topic, batch), **fields)
        return response["responses"][0]["partition_responses"][0]

    def append(self, topic, timestamp):
        until(lambda: self.produce(topic, batch_of([[]], timestamp=timestamp))["error_code"] == 0, "an append")

    def delete_records(self, topic, offset):
        """Returns the error and the low watermark. A timeout is retriable."""
        topics = [{"name": topic, "partitions": [{"partition_index": 0, "offset": offset}]}]

        def attempt():
            response = self.ask(self.leader(topic), "DeleteRecords", 2, topics=topics, timeout_ms=30000)
            [result] = response["topics"][0]["partitions"]
            return result["error_code"] != REQUEST_TIMED_OUT and [result["error_code"], result["low_watermark"]]
        return until(attempt, "the deletion of records")

    def coordinator(self, key, key_type=0):
        def found():
            return max(self.ask(1, "FindCoordinator", 3, key=key, key_type=key_type)["node_id"], 0)
        return until(found, "a coordinator")

    def await_coordinators(self, partitions):
        """Has the internal topics created and loaded. Consecutive letters hash to consecutive partitions."""
        def loaded(key, key_type, api, version, **request):
            return self.ask(self.coordinator(key, key_type), api, version, **request)["error_code"] == 0
        for key in (chr(ord("a") + i) for i in range(partitions)):
            until(lambda key=key: loaded(key, 0, "OffsetFetch", 7, group_id=key), "the group coordinators")
            request = {"transactional_id": key, "transaction_timeout_ms": 1000}
            until(lambda key=key, request=request: loaded(key, 1, "InitProducerId", 1, **request),
                  "the transaction coordinators")

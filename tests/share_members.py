# SPDX-License-Identifier: Apache-2.0
"""A member of a share group that sends single requests, so that a test decides each of them."""

from chronik_process import deadline_for, wait_until
from differential.wire import Connection

GAP, ACCEPT, RELEASE, REJECT, RENEW = range(5)
GROUP_RESOURCE = 32


def configure(ask, group, configs):
    """Returns the response for the group."""
    changes = [{"name": name, "value": str(value)} for name, value in configs.items()]
    resource = {"resource_type": GROUP_RESOURCE, "resource_name": group, "configs": changes}
    return ask("IncrementalAlterConfigs", 1, resources=[resource])["responses"][0]


def partitions_of(response):
    return [partition for topic in response["responses"] for partition in topic["partitions"]]


def acquired(response):
    """First offset, last offset and delivery count of each range."""
    return [tuple(found.values()) for partition in partitions_of(response) for found in partition["acquired_records"]]


class ShareMember(Connection):
    """Consumes partition 0 of a topic from a single node."""

    def __init__(self, address, topic, group, name):
        super().__init__(address, deadline_for(30))
        self.topic, self.who, self.epoch = topic, {"group_id": group, "member_id": name}, 0
        self.topic_id = self.ask("Metadata", 12, topics=[{"name": topic}])["topics"][0]["topic_id"]

    def beat(self, epoch=0):
        self.ask("FindCoordinator", 1, key=self.who["group_id"])
        return self.ask("ShareGroupHeartbeat", 1, **self.who, member_epoch=epoch, subscribed_topic_names=[self.topic])

    def join(self):
        wait_until(lambda: (self.beat()["assignment"] or {}).get("topic_partitions"), 30, "an assignment")
        return self

    def request(self, acknowledgements):
        batches = [{"first_offset": a, "last_offset": b, "acknowledge_types": types} for a, b, *types in acknowledgements]
        self.epoch += 1
        topics = [{"topic_id": self.topic_id, "partitions": [{"acknowledgement_batches": batches}]}]
        return self.who | {"share_session_epoch": self.epoch - 1, "topics": topics}

    def begin_fetch(self, *acknowledgements, **limits):
        usual = {"max_wait_ms": 60000, "min_bytes": 1, "max_records": 500, "batch_size": 500, "share_acquire_mode": 1}
        self.send("ShareFetch", 2, self.request(acknowledgements) | usual | limits)

    def fetched(self):
        self.response = self.receive("ShareFetch", 2)
        return acquired(self.response)

    def fetch(self, *acknowledgements, **limits):
        self.begin_fetch(*acknowledgements, **limits)
        return self.fetched()

    def acknowledge(self, *acknowledgements):
        """Each is a first offset, a last offset and types. Returns the error code."""
        response = self.ask("ShareAcknowledge", 2, **self.request(acknowledgements), is_renew_ack=True)
        return response["error_code"] or partitions_of(response)[0]["error_code"]

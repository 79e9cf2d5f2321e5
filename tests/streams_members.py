# SPDX-License-Identifier: Apache-2.0
"""A member of a streams group that sends single heartbeats, so that a test decides each of them."""

from chronik_process import wait_until

NO_DELAYS = '[streams]\ninitial_rebalance_delay = "0s"\nassignment_interval = "0s"\n'
COORDINATOR_IS_MOVING = {14, 15, 16}


def counting(source, changelog, configs=()):
    """The topology of an application with one store."""
    configs = [{"key": key, "value": value} for key, value in {"cleanup.policy": "compact", **dict(configs)}.items()]
    return {"subtopologies": [{"subtopology_id": "0", "source_topics": [source],
                               "state_changelog_topics": [{"name": changelog, "topic_configs": configs}]}]}


def details(response):
    return " ".join(status["status_detail"] for status in response["status"])


class StreamsMember:
    """`connection` leads to the group's coordinator."""

    def __init__(self, connection, group, name, topology):
        self.connection, self.topology, self.who = connection, topology, {"group_id": group, "member_id": name}
        self.epoch, self.tasks = 0, {"active_tasks": [], "standby_tasks": [], "warmup_tasks": []}

    def ask(self, **request):
        def answered():
            response = self.connection.ask("StreamsGroupHeartbeat", 1, **self.who, **request)
            if response["error_code"] not in COORDINATOR_IS_MOVING:
                return response
            self.connection.ask("FindCoordinator", 1, key=self.who["group_id"])
            return None
        return wait_until(answered, 30, "the coordinator answers")

    def beat(self):
        joining = {"topology": self.topology, "rebalance_timeout_ms": 60000, "process_id": self.who["member_id"]}
        response = self.ask(member_epoch=self.epoch, **self.tasks, **(joining if self.epoch == 0 else {}))
        if response["error_code"] == 0:
            self.epoch = response["member_epoch"]
        if response["active_tasks"] is not None:
            self.tasks = {role: response[role] for role in self.tasks}
        return response

    def partitions(self, role="active_tasks"):
        return [partition for tasks in self.tasks[role] for partition in tasks["partitions"]]

    def await_tasks(self):
        wait_until(lambda: self.beat() and self.partitions(), 30, "the member has tasks")
        return self

    def commit(self, topic, offset):
        topics = [{"name": topic, "partitions": [{"committed_offset": offset}]}]
        response = self.connection.ask("OffsetCommit", 9, **self.who, generation_id_or_member_epoch=self.epoch, topics=topics)
        return response["topics"][0]["partitions"][0]["error_code"]

    def leave(self):
        return self.ask(member_epoch=-1)

# SPDX-License-Identifier: Apache-2.0
"""The workload of a streams group whose members come and go."""

import collections

from soak.coordinator_connection import CoordinatorConnection
from soak.workload import BY_SIZE, Workload
from streams_members import StreamsMember, counting

GROUP, SOURCE, CHANGELOG = "soak.streams", "soak.streams-in", "soak.streams-changelog"
TASKS, MEMBERS, TURNOVER_STEPS = 3, 2, 30


class StreamsGroup(Workload):
    """No task may be active on two members. A step counts when every task is active, and the offset of the first is committed."""

    PAUSE = 1

    def __init__(self, cluster):
        super().__init__(cluster)
        cluster.create_topic(SOURCE, TASKS, BY_SIZE)
        self.connection, self.members = CoordinatorConnection(cluster), collections.deque()

    def write(self):
        if len(self.members) < MEMBERS:
            self.members.append(StreamsMember(self.connection, GROUP, f"member-{self.steps}", counting(SOURCE, CHANGELOG)))
        elif self.steps % TURNOVER_STEPS == 0:
            self.members.popleft().leave()
        for member in self.members:
            self.beat(member)
        if sum(len(member.partitions()) for member in self.members) == TASKS:
            self.commit(next(member for member in self.members if 0 in member.partitions()))

    def beat(self, member):
        response = member.beat()
        assert response["error_code"] == 0, f"{member.who} lost its place in the group: {response}"
        active = [task for each in self.members for task in each.partitions()]
        assert len(active) == len(set(active)), f"a task is active on two members: {[each.tasks for each in self.members]}"

    def commit(self, member):
        error = member.commit(SOURCE, self.steps)
        assert error == 0, f"{member.who} cannot commit for its task: error {error}"
        self.confirm()

    def finish(self):
        self.connection.close()

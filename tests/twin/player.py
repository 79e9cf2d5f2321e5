# SPDX-License-Identifier: Apache-2.0
"""Plays stories side by side against one set of brokers. Each has a process, so that a client that hangs or crashes
spoils only its own outcome."""

import json
import multiprocessing
import multiprocessing.connection
import os
import time
import traceback

import catalog
from outcomes import FAILURE
from stage import Stage
from waiting import DEADLINE, Stalled

TIME_LIMIT = 4 * DEADLINE

# A plain fork would copy the locks of librdkafka's threads.
PROCESSES = multiprocessing.get_context("forkserver")
PROCESSES.set_forkserver_preload(["confluent_kafka.admin", "kafka", "differential.wire", "chronik_process"])


def perform(play, addresses, secure_address, of_kafka, pipe):
    def operate(*operation):
        pipe.send(operation)
        pipe.recv()

    stage = Stage(play, addresses, secure_address, of_kafka, operate)
    try:
        catalog.load()[play.story].tell(stage)
        stage.control.delete(stage.topics)
    except Stalled as stall:
        stage.note(FAILURE, f"stalled: {stall}")
    except Exception as error:
        traceback.print_exc()
        stage.note(FAILURE, repr(error))
    pipe.send(json.loads(json.dumps(stage.outcome)))
    os._exit(0)  # the destructors of clients would wait for their requests


class Performance:
    """A play that is in progress. While it waits for a method of the brokers, `operation` has its name and arguments."""

    def __init__(self, play, brokers, of_kafka):
        self.play, self.operation, self.began = play, None, time.monotonic()
        self.pipe, theirs = PROCESSES.Pipe()
        arguments = play, brokers.addresses, brokers.secure_address, of_kafka, theirs
        self.process = PROCESSES.Process(target=perform, args=arguments, daemon=True)
        self.process.start()
        theirs.close()

    def poll(self):
        """Returns the outcome once there is one."""
        if not self.pipe.poll():
            late = not self.operation and time.monotonic() - self.began > TIME_LIMIT
            return {FAILURE: "the story did not end"} if late else None
        try:
            message = self.pipe.recv()
        except EOFError:
            return {FAILURE: "the client's process died"}
        self.operation = message if isinstance(message, tuple) else None
        return None if self.operation else message

    def resume(self):
        self.operation, self.began = None, time.monotonic()
        self.pipe.send(None)

    def end(self):
        self.process.kill()
        self.process.join()
        self.pipe.close()


def side_by_side(brokers, plays, of_kafka, jobs):
    """Yields each play with its outcome and its seconds. The brokers restart once all running stories wait for it."""
    waiting, running = list(reversed(plays)), []
    while waiting or running:
        while waiting and len(running) < jobs:
            play = waiting.pop()
            running.append(Performance(play, brokers, of_kafka.get(play, {})))
        multiprocessing.connection.wait([each.pipe for each in running], timeout=1)
        for each in list(running):
            if (outcome := each.poll()) is not None:
                each.end()
                running.remove(each)
                yield each.play, outcome, time.monotonic() - each.began
        if running and all(each.operation for each in running):
            [(method, *arguments)] = {each.operation for each in running}
            getattr(brokers, method)(*arguments)
            for each in running:
                each.resume()


def play_all(brokers, plays, of_kafka, jobs):
    """As side_by_side. The stories with restarts share them, and come first, while the brokers have few topics."""
    restarting = [play for play in plays if catalog.load()[play.story].restarts]
    alone = [play for play in plays if catalog.load()[play.story].outages]
    yield from side_by_side(brokers, restarting, of_kafka, jobs)
    yield from side_by_side(brokers, alone, of_kafka, 1)
    brokers.hold_placement()
    yield from side_by_side(brokers, [play for play in plays if play not in restarting + alone], of_kafka, jobs)

# SPDX-License-Identifier: Apache-2.0
"""Waits for events. A wait that fails becomes part of the story's outcome, so its text has no time in it."""

import time

from chronik_process import deadline_for

DEADLINE = deadline_for(10)
# A client's timer that no story outlasts: an event that needs it is a stall.
FULL_WAIT_MS = 300_000


class Stalled(Exception):
    pass


def until(condition, what, pause=0.1):
    """Returns the first true value of `condition`. One that blocks by itself needs no pause."""
    end = time.monotonic() + DEADLINE
    while not (value := condition()):
        if time.monotonic() > end:
            raise Stalled(what)
        time.sleep(pause)
    return value

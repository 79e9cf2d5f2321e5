# SPDX-License-Identifier: Apache-2.0
"""The stories by name, and the choice of a story for a seed."""

import dataclasses
import importlib
import pathlib
from collections.abc import Callable

STORIES = {}


@dataclasses.dataclass(frozen=True)
class Story:
    tell: Callable  # takes a Stage
    nodes: tuple  # the sizes of cluster that it suits
    restarts: bool  # it calls Stage.restart, or needs chronik's balancer
    outages: bool  # it calls Stage.outage, so no other story runs beside it
    tiered: bool  # it needs brokers with tiered storage
    share: int  # its seeds in each round of all stories


@dataclasses.dataclass(frozen=True)
class Play:
    nodes: int
    story: str
    seed: int

    def __str__(self):
        return f"--nodes {self.nodes} --story {self.story} --seeds {self.seed}"


# The plays of the default test.
QUICK = [Play(1, name, seed) for name, seeds in {
    "replay": (12, 21), "batch_job": (22,), "full_topic": (15,), "quiet_topic": (16,), "paused_table_reader": (25,),
    "deleted_keys": (2,), "transactional_table": (4,), "lag_monitor": (7,), "tuned_backlog": (5, 19),
    "waiting_consumer": (9,), "tuned_producer": (9,), "rebalance": (1,), "pipeline": (12,),
    "retuned_topic": (1,), "trimmed_topic": (12,),
}.items() for seed in seeds]


def story(nodes=(1, 3), restarts=False, outages=False, tiered=False, share=1):
    def register(tell):
        STORIES[tell.__name__] = Story(tell, nodes, restarts, outages, tiered, share)
        return tell
    return register


def load():
    for path in sorted(pathlib.Path(__file__).parent.glob("*_stories.py")):
        importlib.import_module(path.stem)
    return STORIES


def plays(nodes, seeds, names=None):
    """The stories take turns, each as often as its share says. Stories that are named have equal shares."""
    suited = {name: each for name, each in load().items() if nodes in each.nodes and (not names or name in names)}
    turns = [name for turn in range(1 if names else max(each.share for each in suited.values()))
             for name, each in suited.items() if turn < each.share]
    return [Play(nodes, turns[(seed - 1) % len(turns)], seed) for seed in seeds] if turns else []

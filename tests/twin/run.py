#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Plays the same seeded stories on Apache Kafka and on chronik, and compares what the applications get.

Exits with 1 if an outcome differs or a story fails on Kafka, and with 77 if Kafka is needed and not installed.
"""

import argparse
import collections
import pathlib
import sys
import time

import catalog
import outcomes
from brokers import ChronikBrokers, KafkaBrokers
from player import play_all

from kafka_process import JARS


def seed_range(text):
    first, _, last = text.partition("..")
    return range(int(first), int(last or first) + 1)


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seeds", type=seed_range, default="1..200", metavar="FIRST..LAST", help="default: 1..200")
    parser.add_argument("--story", action="append", choices=sorted(catalog.load()), metavar="NAME",
                        help="play only this story; may be repeated")
    parser.add_argument("--nodes", type=int, action="append", choices=(1, 3), help="default: both")
    parser.add_argument("--quick", action="store_true", help="play the stories of the default test instead")
    parser.add_argument("--jobs", type=int, default=24, help="stories at a time; default: 24")
    parser.add_argument("--recording", type=pathlib.Path, metavar="FILE",
                        help="take Kafka's outcomes from this file, and add those that it lacks")
    parser.add_argument("--show", action="store_true", help="print every outcome")
    return parser.parse_args()


def is_tiered(play):
    return catalog.load()[play.story].tiered


def play_on(kind, plays, of_kafka, options):
    """Yields each play with its outcome."""
    tiered, began = is_tiered(plays[0]), time.monotonic()
    name = kind.__name__.removesuffix("Brokers") + (" with a tier" if tiered else "")
    with kind(plays[0].nodes, tiered) as brokers:
        for play, outcome, seconds in play_all(brokers, plays, of_kafka, options.jobs):
            if options.show:
                print(f"{name} {play}, {seconds:.0f} s: {outcome}", flush=True)
            yield play, outcome
    print(f"{name}, --nodes {plays[0].nodes}: {len(plays)} stories in {time.monotonic() - began:.0f} s", flush=True)


def compare(plays, of_kafka, options):
    """Returns the plays that differ or fail. Adds to `of_kafka`."""
    faulty, unplayed = [], [play for play in plays if play not in of_kafka]
    for play, outcome in play_on(KafkaBrokers, unplayed, {}, options) if unplayed else ():
        if outcomes.FAILURE in outcome:
            print(f"FAILS ON KAFKA {play}\n    {outcome}", flush=True)
            faulty.append(play)
        else:
            of_kafka[play] = outcome
    if options.recording and unplayed:
        outcomes.write(options.recording, of_kafka)
    comparable = [play for play in plays if play in of_kafka]
    for play, outcome in play_on(ChronikBrokers, comparable, of_kafka, options) if comparable else ():
        if found := outcomes.differences(of_kafka[play], outcome):
            print(f"DIFFERS {play}", *found, sep="\n    ", flush=True)
            faulty.append(play)
    return faulty


def main():
    options = parse_options()
    of_kafka = outcomes.read(options.recording) if options.recording and options.recording.exists() else {}
    by_size = [catalog.plays(size, options.seeds, options.story) for size in options.nodes or (1, 3)]
    if options.quick:
        by_size = [catalog.QUICK]
    plays = [play for each in by_size for play in each]
    if not plays:
        sys.exit(f"no story suits --nodes {options.nodes} and seeds {options.seeds}")
    if not JARS.exists() and not of_kafka.keys() >= set(plays):
        print("skipped: Apache Kafka is not installed; run tests/peers/install_kafka_broker.sh")
        return 77
    by_brokers = [[play for play in each if is_tiered(play) == tiered] for each in by_size for tiered in (False, True)]
    faulty = [play for each in by_brokers for play in compare(each, of_kafka, options)]
    print(f"{len(plays) - len(faulty)} of {len(plays)} stories have the same outcome on both brokers")
    for story, count in collections.Counter(play.story for play in faulty).most_common():
        print(f"    {story}: {count} of {sum(play.story == story for play in plays)} do not")
    return 1 if faulty else 0


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Sends the same generated sequences of requests to Apache Kafka and to chronik, and reports every difference that
known_differences.py does not list. Exits with 1 if there is one, and with 77 if Kafka is not installed
(tests/peers/install_kafka_broker.sh).

    PYTHONPATH=tests tests/differential/compare.py [--seeds FIRST..LAST] [--record FILE | --replay FILE] [--show]
"""

import argparse
import collections
import contextlib
import json
import sys
import tempfile

import recording
from chronik_process import Chronikd
from cluster_nodes import default_directory
from comparison import compare, transcript
from kafka_process import JARS, Kafka
from target import CHRONIK_CONFIG, KAFKA_CONFIG, Target


def ask_kafka(stack, seeds, served):
    """The versions that both brokers serve, and Kafka's transcripts by seed."""
    kafka = Target(stack.enter_context(Kafka(1, KAFKA_CONFIG, default_directory())).addresses, lags=True)
    theirs = kafka.versions()
    versions = {api: [max(low, theirs[api][0]), min(high, theirs[api][1])] for api, (low, high) in served.items()}
    return versions, {seed: transcript(kafka, seed, versions) for seed in seeds}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seeds", default="1..2000")
    parser.add_argument("--record", help="save Kafka's answers in this file")
    parser.add_argument("--replay", help="take Kafka's answers from this file")
    parser.add_argument("--show", action="store_true", help="print the requests that lead to the first case of each difference")
    options = parser.parse_args()
    if not options.replay and not JARS.exists():
        print("skipped: Apache Kafka is not installed; run tests/peers/install_kafka_broker.sh")
        return 77
    first, last = map(int, options.seeds.split(".."))
    found, met = collections.defaultdict(list), collections.Counter()
    with contextlib.ExitStack() as stack:
        directory = stack.enter_context(tempfile.TemporaryDirectory(dir=default_directory()))
        address = stack.enter_context(Chronikd(config=CHRONIK_CONFIG, data_dir=directory)).address
        chronik = Target(address, lags=False)
        versions, expected = (
            recording.read(options.replay) if options.replay else ask_kafka(stack, range(first, last + 1), chronik.versions())
        )
        if options.record:
            recording.write(options.record, versions, expected)
        chronik.connect(address)  # Kafka may have taken longer than a connection may be idle
        for seed, of_kafka in expected.items():
            unlisted, listed = compare(of_kafka, transcript(chronik, seed, versions))
            met.update({entry.area for entry in listed})
            for difference in unlisted:
                found[str(difference)].append((seed, difference))
    for text, cases in sorted(found.items()):
        seed, difference = min(cases, key=lambda case: case[1].step)
        print(
            f"{len(cases)} x {text}\n"
            f"    seed {seed}, step {difference.step}, v{difference.version} {json.dumps(difference.request)}"
        )
        for step in expected[seed][: difference.step + 1] if options.show else []:
            print("       ", json.dumps(step))
    print(f"{len(expected)} sequences, {sum(map(len, expected.values()))} requests, {len(found)} differences that are not listed")
    print("sequences with a listed difference:", dict(met.most_common()))
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())

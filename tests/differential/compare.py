#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Sends the same generated sequences of requests to Apache Kafka and to chronik, and reports every difference that
known_differences.py does not list. Exits with 1 if there is one, and with 77 if Kafka is not installed
(tests/peers/install_kafka_broker.sh).

    PYTHONPATH=tests build/python/bin/python tests/differential/compare.py [--secured] [--seeds FIRST..LAST]
        [--record FILE | --replay FILE] [--show]
"""

import argparse
import collections
import json
import sys

import recording
from comparison import compare
from kafka_process import JARS
from suites import PLAIN, REPLICATED, SECURED


def ask_kafka(suite, seeds, served):
    """The versions that both brokers serve, and Kafka's transcripts by seed."""
    with suite.kafka() as kafka:
        theirs = kafka.versions()
        versions = {api: [max(low, theirs[api][0]), min(high, theirs[api][1])] for api, (low, high) in served.items()}
        return versions, {seed: suite.transcript(kafka, seed, versions) for seed in seeds}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--secured", action="store_true", help="run the brokers with SASL and authorization")
    parser.add_argument("--replicated", action="store_true", help="run three nodes, and ask leaders and followers")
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
    suite = SECURED if options.secured else REPLICATED if options.replicated else PLAIN
    if options.replay:
        versions, expected = recording.read(options.replay)
    else:
        with suite.chronik() as chronik:
            served = chronik.versions()
        versions, expected = ask_kafka(suite, range(first, last + 1), served)
    if options.record:
        recording.write(options.record, versions, expected)
    with suite.chronik() as chronik:
        for seed, of_kafka in expected.items():
            unlisted, listed = compare(of_kafka, suite.transcript(chronik, seed, versions))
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

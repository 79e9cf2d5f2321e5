#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs Apache Kafka's own tests against chronikd. Exits with 1 if a test fails that differences.tsv does not explain."""

import argparse
import collections
import concurrent.futures
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
INSTALLED = ROOT / "build/peers/kafka-suite"
BUILD = pathlib.Path(os.environ.get("CHRONIK_BUILD", ROOT / "build/release")).resolve()
FIRST_PORT = 20000
# Each job has a network of its own, because one of Kafka's tests dials 10.200.20.100 and expects silence.
OWN_NETWORK = ["unshare", "-Urn", "sh", "-c", "ip link set lo up && ip link add silent type veth peer name other && "
               'ip address add 10.200.20.1/24 dev silent && ip link set silent up && ip link set other up && exec "$@"', "sh"]


def rows_of(name):
    return [line.split("\t") for line in (HERE / name).read_text().splitlines() if not line.startswith("#")]


def run_job(number, selections, options):
    """Yields verdict, test, seconds and cause. The traces go to a file."""
    with tempfile.TemporaryDirectory() as directory, (INSTALLED / f"job-{number}.log").open("w") as log:
        plugins = shutil.copytree(BUILD / "lib/chronik/plugins", f"{directory}/plugins")
        shutil.copy(BUILD / "test/plugins/trusted_listeners.so", plugins)
        properties = {
            "java.io.tmpdir": directory,
            "shim.port": FIRST_PORT,
            "shim.chronikd": BUILD / "bin/chronikd",
            "shim.plugins": plugins,
            "shim.tolerated": os.devnull if options.strict else HERE / "tolerated.tsv",
        }
        path = ([] if options.on_kafka else ["patched"]) + ["classes", "lib/*"]
        command = [*OWN_NETWORK, "java", "-Xmx700m", "-XX:+UseSerialGC",
                   *(f"-D{key}={value}" for key, value in properties.items()),
                   "-cp", ":".join(str(INSTALLED / part) for part in path), "shim.Main", *selections]
        environment = {key: value for key, value in os.environ.items() if not key.startswith("CHRONIK_")}
        with subprocess.Popen(command, cwd=directory, env=environment, stdout=subprocess.PIPE, stderr=log, text=True) as java:
            for line in java.stdout:
                print(line, end="", flush=True)
                yield line.split("\t")
        if java.returncode != 0:
            raise RuntimeError(f"Java has exited with {java.returncode}; see {log.name}")


def is_listed(test, names):
    """A name without [n] stands for all variants of a test."""
    return test in names or test.split("[")[0] in names


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tests", nargs="*", help="CLASS or CLASS#REGEX; by default those of classes.txt")
    parser.add_argument("--jobs", type=int, default=3, choices=range(1, 7))
    parser.add_argument("--strict", action="store_true", help="ignore tolerated.tsv")
    parser.add_argument("--on-kafka", action="store_true", help="run them on Kafka's own embedded brokers")
    options = parser.parse_args()
    if subprocess.run([*OWN_NETWORK, "true"], check=False).returncode != 0:
        print("skipped: Kafka's tests need a network namespace")
        return 77
    differences, tolerated = dict(rows_of("differences.tsv")), dict(rows_of("tolerated.tsv"))
    pages = ("docs/compatibility.md", "tests/differential/README.md", "tests/kafka_suite/README.md")
    manual = "".join((ROOT / page).read_text() for page in pages)
    problems = [f"the manual lacks the reason '{reason}'" for reason in set(differences.values()) if reason not in manual]
    selections = options.tests or [row[0] for row in rows_of("classes.txt")]
    jobs = [run_job(i, selections[i::options.jobs], options) for i in range(min(options.jobs, len(selections)))]
    with concurrent.futures.ThreadPoolExecutor(len(jobs)) as pool:
        results = [(row[0], row[1].rsplit(".", 1)[-1]) for rows in pool.map(list, jobs) for row in rows]
    counts = collections.Counter(verdict for verdict, _ in results)
    lenient = sum(verdict == "PASS" and not options.strict and is_listed(test, tolerated) for verdict, test in results)
    problems += [f"unexplained: {test}" for verdict, test in results
                 if verdict == "BROKEN" or (verdict != "PASS" and not is_listed(test, differences))]
    print(*problems, f"{counts['PASS']} of {len(results)} pass, {counts['PASS'] - lenient} without tolerance; "
          f"{counts['SKIP']} need Kafka's internals", sep="\n")
    return 1 if problems or not results else 0


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""How chronik alone scales on one node: with shards, connections, partitions and the size of a message. Prints a Markdown table a
subject; the ratios are to its first row. About 10 minutes on a quiet machine.

    tools/bench/scaling.py [--short] [--only shards,idle,producers,partitions,busy,sizes] [--on DIRECTORY]
"""

import argparse
import contextlib
import socket
import tempfile
import time

import brokers
import cluster_nodes
import figures
from brokers import bench


@contextlib.contextmanager
def serving(options, *flags):
    """A new node, warmed up."""
    broker = brokers.Chronik(1, options.on)
    try:
        broker.nodes[1].args += flags
        broker.start()
        bench(broker, "produce", "--topic", "warm", "--messages", 100_000)
        yield broker
    finally:
        broker.close()


def table(head, rows):
    """Each row as soon as it is there: text, and a figure that is also shown by that of the first row."""
    print(f"\n| {head} by the first row |\n{'|---' * (head.count('|') + 1)}|", flush=True)
    first = None
    for text, figure in rows:
        first = first or figure
        print(f"| {text} | {figure / first:.2f} |", flush=True)


def produced(broker, options, messages, size, used, *flags):
    """Messages per second, the best of three runs; and the broker's CPU seconds for one GiB, in that run."""
    runs = []
    for _ in range(1 if options.short else 3):
        brokers.settle()
        before = broker.cpu_seconds()
        reached = bench(broker, "produce", "--topic", "load", "--partitions", used, "--size", size, "--messages", messages,
                        "--distinct", *flags)["messages_per_second"]
        broker.await_quiet()
        runs.append((reached, (broker.cpu_seconds() - before) / (messages * size / 2**30)))
    return max(runs)


def shards(options):
    for count in (1, 2):
        config = broker_config(options, f"[broker]\nshards = {count}\n")
        with serving(options, "--config", config) as broker:
            reached, cpu = produced(broker, options, options.messages(400_000), 1024, 6)
            yield f"{count} | {reached:,.0f} | {cpu:.2f}", reached


def broker_config(options, text):
    """A configuration file that goes with this process."""
    file = options.stack.enter_context(tempfile.NamedTemporaryFile("w", suffix=".toml"))
    file.write(text)
    file.flush()
    return file.name


def idle(options):
    """Connections that were served once and then say nothing."""
    with serving(options) as broker, contextlib.ExitStack() as open_ones:
        port = broker.nodes[1].port
        request = figures.produce_request("warm")
        empty = broker.rss_mib()
        opened = 0
        for count in (1, 10, 100, 1000):
            while opened < count:
                connection = open_ones.enter_context(socket.create_connection(("127.0.0.1", port), timeout=10))
                connection.sendall(request)
                connection.recv(4096)
                opened += 1
            time.sleep(5)  # then the broker looks at a new connection once, and nothing tells of it
            rss = broker.rss_mib()
            yield f"{count:,} | {broker.at_rest():.2f} % | {rss:.1f} | {max(0, rss - empty) * 1024 / count:.1f}", rss


def producers(options):
    """Clients that take turns with the same messages, each with a connection of its own."""
    with serving(options) as broker:
        for count in (1, 10, 100, 1000):
            reached, cpu = produced(broker, options, options.messages(1_000_000), 100, 6, "--clients", count)
            yield f"{count:,} | {reached:,.0f} | {cpu:.2f}", reached


def partitions(options):
    """Most of which nobody uses."""
    for count in (1, 100, 1000, 10000):
        with serving(options) as broker:
            empty = broker.rss_mib()
            admin = broker.admin()
            admin.create_topics([cluster_nodes.confluent_kafka.admin.NewTopic("load", count, 1)],
                                operation_timeout=60)["load"].result(90)
            cpu, each = broker.at_rest(), (broker.rss_mib() - empty) * 1024 / count
            reached, _ = produced(broker, options, options.messages(1_000_000), 100, 1)
            yield f"{count:,} | {cpu:.2f} % | {each:.1f} | {reached:,.0f}", reached


def busy(options):
    """Partitions that all get messages, in turn."""
    for count in (1, 100, 1000, 10000):
        with serving(options) as broker:
            reached, cpu = produced(broker, options, options.messages(200_000), 1024, count)
            yield f"{count:,} | {reached:,.0f} | {cpu:.2f} | {broker.rss_mib():.0f}", reached


def sizes(options):
    config = broker_config(options, '[broker]\nmessage_max_bytes = "2MiB"\n')
    with serving(options, "--config", config) as broker:
        for size, messages in ((1, 1_000_000), (10, 1_000_000), (100, 1_000_000), (1024, 200_000), (10240, 20_000),
                               (102400, 2000), (1048576, 200)):
            reached, cpu = produced(broker, options, options.messages(messages), size, 1, "--topic", f"of-{size}", "--config",
                                    "message.max.bytes=2000000")
            yield f"{size:,} B | {reached:,.0f} | {reached * size / 1e6:,.1f} | {cpu:.2f}", reached * size


# Subject: its columns, and the function that gives its rows. The last figure of a row is the one whose ratio is shown.
SUBJECTS = {
    "shards": ("shards | 1 KiB messages/s, 6 partitions | broker CPU s/GiB | messages/s", shards),
    "idle": ("idle connections | broker CPU | RSS MiB | KiB a connection | RSS", idle),
    "producers": ("connections that produce | 100 B messages/s, 6 partitions | broker CPU s/GiB | messages/s", producers),
    "partitions": ("partitions | broker CPU at rest | KiB a partition | 100 B messages/s into one of them | messages/s", partitions),
    "busy": ("partitions that are all written | 1 KiB messages/s | broker CPU s/GiB | RSS MiB | messages/s", busy),
    "sizes": ("message | messages/s, 1 partition | MB/s | broker CPU s/GiB | bytes/s", sizes),
}


def parse():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--short", action="store_true", help="a tenth of the messages, one run instead of the best of three")
    parser.add_argument("--only", default=list(SUBJECTS), type=lambda text: text.split(","))
    parser.add_argument("--on", default=None, help="a directory on the disk to measure; default: the temporary one")
    options = parser.parse_args()
    if unknown := set(options.only) - set(SUBJECTS):
        parser.error(f"--only: {', '.join(unknown)}: there are {', '.join(SUBJECTS)}")
    options.messages = lambda count: max(100, count // 10) if options.short else count
    return options


def main():
    options = parse()
    brokers.end_on_sigterm()
    with contextlib.ExitStack() as options.stack:
        for subject in options.only:
            columns, rows = SUBJECTS[subject]
            table(columns, rows(options))


if __name__ == "__main__":
    main()

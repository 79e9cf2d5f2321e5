# SPDX-License-Identifier: Apache-2.0
"""Workloads of compare.py on brokers that run all the time. Each is a function of a report and the brokers, which it measures
one after the other: one pair.
"""

import functools
import tempfile

import bare
import broker_metrics
import targets
from brokers import Chronik, await_still, awake, bench, settle

MESSAGES = {100: 1_000_000, 1024: 200_000, 16384: 20_000}
# Apache Kafka with fsync writes each partition's batch by itself: with more messages a pair would take minutes.
MESSAGES_IN_1000_PARTITIONS = {100: 200_000, 1024: 50_000, 16384: 10_000}
LATE_MEGABYTES = 300
BESIDE_BARE_LOOPS = (1024, 6, "none")  # its batches are as large as their blocks
GROUPED = ("linger.ms=5,enable.idempotence=true,queue.buffering.max.messages=1000000,"
           "queue.buffering.max.kbytes=1048576")  # as `chronik-bench produce` has it
# Apache Kafka works on one request of a connection at a time. A client that sends each message by itself without a limit can
# build a queue before it and measure that; with idempotence at most 5 requests are on their way, and what waits is sent together.
FEW_IN_FLIGHT = "enable.idempotence=true"


def throughputs(options, replicas=1):
    """A workload for every size, number of partitions and codec."""
    if replicas > 1:
        cells = [(100, 1, "none"), (100, 6, "none"), (1024, 1, "none"), (1024, 6, "none")]
    elif options.short:
        cells = [(100, 1, "none"), (1024, 6, "none"), (100, 100, "none"), (100, 1000, "none")]
    else:
        cells = [(size, partitions, "none") for size in MESSAGES for partitions in (1, 6, 100, 1000)]
        cells += [(1024, 6, codec) for codec in ("lz4", "zstd")]
    return [functools.partial(throughput, cell, replicas, options) for cell in cells]


def late_consumers(options, replicas=1):
    """Far more than a broker's own caches hold, also with --short."""
    cells = [(1024, 1, "none"), (16384, 6, "none")] if replicas == 1 else [(1024, 6, "none")]
    return [functools.partial(throughput, cell, replicas, options, megabytes=LATE_MEGABYTES) for cell in cells]


def throughput(cell, replicas, options, report, found, megabytes=0):
    size, partitions, codec = cell
    messages = (MESSAGES_IN_1000_PARTITIONS if partitions == 1000 else MESSAGES)[size]
    messages //= (4 if options.short else 1) * (2 if replicas > 1 else 1)
    messages = megabytes * 1_000_000 // size or messages
    label = f"{size:,} B, {partitions:,} partition{'s' * (partitions > 1)}" + (f", {codec}" if codec != "none" else "")
    label += (", RF 3" if replicas > 1 else "") + (f", {megabytes} MB" if megabytes else "")
    flags = ["--partitions", partitions, "--size", size, "--topic", "load", "--replication_factor", replicas, "--config",
             f"compression.codec={codec}"]
    if codec == "none":  # librdkafka sends a batch uncompressed if the codec does not shrink it
        flags.append("--distinct")
    for broker in found:
        with awake(broker):
            # The topic's files and leaders are there, and the JVM knows the way, before the clock runs.
            bench(broker, "produce", *flags, "--messages", max(partitions, 1000))
            for workload in ("produce", "consume"):
                settle()
                before = broker.cpu_seconds()
                reached = bench(broker, workload, *flags, "--messages", messages)["messages_per_second"]
                if workload == "produce":
                    broker.await_quiet()
                report.add(f"{workload.capitalize()}, messages/s", label, broker.name, reached)
                report.add(f"CPU of the broker to {workload}, s/GiB", label, broker.name,
                           (broker.cpu_seconds() - before) / (messages * size / 2**30))
            broker.delete("load")
    if cell == BESIDE_BARE_LOOPS and replicas == 1:
        for name, file_flags in bare.LOOPS.items():
            settle()
            report.add("CPU of the broker to produce, s/GiB", label, name, bare.cpu_seconds_per_gib(options.on, file_flags))


def add_latency(report, label, broker, run):
    report.add_latency_run(label, broker.name, run)
    for quantile in ("p50", "p99", "p99_9"):
        what = quantile.replace("_", ".")
        report.add(f"Ack {what}, ms", label, broker.name, run["ack_from_due"][f"{quantile}_ms"])
        report.add(f"End to end {what}, ms", label, broker.name, run["end_to_end_from_due"][f"{quantile}_ms"])


def latencies(options, replicas=1):
    if options.rates:
        return [functools.partial(latency, options.rates, replicas, options)]
    if replicas > 1:
        return [functools.partial(latency, (200, 1000), replicas, options)]
    rates = (200, 1000) if options.short else (200, 1000, 10000)
    return [functools.partial(latency, rates, replicas, options), functools.partial(latency_at_half, options)]


def latency(rates, replicas, options, report, found):
    for rate in rates:
        for broker in found:
            with awake(broker):
                await_still()
                run = bench(broker, "latency", "--rate", rate, "--seconds", 3 if options.short else 5, "--topic", "latency",
                            "--replication_factor", replicas, "--config", FEW_IN_FLIGHT, "--stall_dir", options.on)
                add_latency(report, f"{rate:,}/s" + (", RF 3" if replicas > 1 else ""), broker, run)


def latency_at_half(options, report, found):
    """At half of the lowest of the brokers' peaks: all get the same load, which each of them can bear. The client collects
    messages for up to 5 ms, as it does for the peak."""
    peaks = []
    for broker in found:
        with awake(broker):
            settle()
            for messages in (1000, 500_000):
                run = bench(broker, "produce", "--topic", "peak", "--messages", messages, "--distinct")
            peaks.append(run["messages_per_second"])
            broker.delete("peak")
    for broker in found:
        with awake(broker):
            await_still()
            run = bench(broker, "latency", "--rate", min(peaks) / 2, "--seconds", 3 if options.short else 5, "--topic", "half",
                        "--config", GROUPED, "--stall_dir", options.on)
            add_latency(report, "half of the lowest peak", broker, run)
            broker.delete("half")


def journal(options, report, found):
    for broker in found:
        if isinstance(broker, Chronik):
            report.add(targets.JOURNAL, "1,024 B, 1 partition", broker.name, journal_share(broker, options.on))


def journal_share(broker, directory):
    """What its journal writes in a second, by what a loop of write and fdatasync reaches there with groups of that size."""
    def counted():
        said = broker_metrics.scrape(broker.nodes[1])
        return [said[f"chronik_log_wal_{name}_total"][0][1] for name in ("syncs", "journal_bytes")]
    flags = ["--topic", "journal", "--size", 1024, "--distinct"]
    with awake(broker):
        bench(broker, "produce", *flags, "--messages", 1000)
        settle(still=True)
        before = counted()
        seconds = bench(broker, "produce", *flags, "--messages", 200_000)["seconds"]
        syncs, written = (now - then for now, then in zip(counted(), before))
        broker.delete("journal")
        group = max(1, round(written / syncs / 4096)) * 4096  # whole blocks, as the journal writes them
        settle(still=True)
        with tempfile.TemporaryDirectory(dir=directory) as own:
            loop = bench(broker, "probe", "--probe_dir", own, "--probe_bytes", group, "--probe_writes", int(syncs),
                         "--rate", 0)["disk_fdatasync"]["mb_per_second"]
    return written / seconds / 1e6 / loop


def memory(report, found):
    for broker in found:
        report.add("Memory, MiB", "after all the load", broker.name, broker.rss_mib())

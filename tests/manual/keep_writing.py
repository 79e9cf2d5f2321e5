# SPDX-License-Identifier: Apache-2.0
"""keep_writing.py ADDRESSES TOPIC PARTITION [PROPERTIES]: writes until standard input ends, and fails unless every record was
acknowledged and is in the partition exactly once. PROPERTIES is a file of librdkafka's settings."""

import pathlib
import sys

from chronik_process import wait_until
from cluster_nodes import Writer, read_all


def main(addresses, topic, partition, properties=None):
    more = [line.split("=", 1) for line in pathlib.Path(properties).read_text().splitlines()] if properties else []
    more = [pair for pair in more if pair[0] != "bootstrap.servers"]
    before = read_all(addresses, topic, int(partition), more)
    writer = Writer(addresses, topic, int(partition), more=more)
    wait_until(lambda: writer.acked or writer.failed, 30, "the first record is acknowledged")
    print("writing", flush=True)
    sys.stdin.read()
    writer.stop()
    assert writer.failed == [], writer.failed
    assert read_all(addresses, topic, int(partition), more) == before + writer.acked


if __name__ == "__main__":
    main(*sys.argv[1:])

# SPDX-License-Identifier: Apache-2.0
"""The topic configs of chronik and of Apache Kafka."""

import pathlib
import re
from typing import Any

from differential.wire import Connection
from single_requests import TOPIC_RESOURCE

TABLE = pathlib.Path(__file__).parents[1] / "kernel/metadata/topic_config_keys.cc"
# The names that DescribeConfigs of Apache Kafka 4.4.0 lists for a topic. interop_consoles_test.py compares them with the broker.
KAFKA_TOPIC_CONFIGS = {
    "cleanup.policy", "compression.gzip.level", "compression.lz4.level", "compression.type", "compression.zstd.level",
    "delete.retention.ms", "errors.deadletterqueue.group.enable", "file.delete.delay.ms", "flush.messages", "flush.ms",
    "follower.replication.throttled.replicas", "index.interval.bytes", "leader.replication.throttled.replicas",
    "local.retention.bytes", "local.retention.ms", "max.compaction.lag.ms", "max.decompressed.message.bytes",
    "max.message.bytes", "message.timestamp.after.max.ms", "message.timestamp.before.max.ms", "message.timestamp.type",
    "min.cleanable.dirty.ratio", "min.compaction.lag.ms", "min.insync.replicas", "preallocate", "remote.copy.lag.bytes",
    "remote.copy.lag.ms", "remote.log.copy.disable", "remote.log.delete.on.disable", "remote.storage.enable",
    "retention.bytes", "retention.ms", "segment.bytes", "segment.index.bytes", "segment.jitter.ms", "segment.ms",
    "unclean.leader.election.enable",
}


def chronik_only_configs() -> dict[str, str]:
    """The rows of chronik's table that Kafka does not know, with their defaults."""
    text = TABLE.read_text()
    rows = re.findall(r'\{"([^"]+)",\s*ConfigType::\w+,\s*"?([^",]*)', text)
    assert len(rows) == text.count("ConfigType::"), f"only {len(rows)} rows of {TABLE} can be read"
    return {name: default for name, default in rows if name not in KAFKA_TOPIC_CONFIGS}


def described_configs(client: Connection, name: str, resource_type: int = TOPIC_RESOURCE) -> dict[str, dict[str, Any]]:
    """By name; empty if there is no such resource."""
    result = client.ask("DescribeConfigs", 4, resources=[{"resource_type": resource_type, "resource_name": name}])["results"][0]
    return {config["name"]: config for config in result["configs"]}

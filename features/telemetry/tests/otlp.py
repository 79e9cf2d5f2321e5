# SPDX-License-Identifier: Apache-2.0
"""The parts of OTLP's protobuf messages that the tests need."""

import io

from differential.wire import read_varint, varint


def field(number, content):
    return varint(number << 3 | 2) + varint(len(content)) + content


def fields(message, number, *deeper):
    """The contents at a path of field numbers, in a message whose fields all have a length."""
    stream, found = io.BytesIO(message), []
    while stream.tell() < len(message):
        tag, content = read_varint(stream), stream.read(read_varint(stream))
        if tag >> 3 == number:
            found += fields(content, *deeper) if deeper else [content]
    return found


def metric(name, *attributes):
    """MetricsData with one metric. Each attribute of its resource is one or more keys, and then the value."""
    pairs = [b"".join(field(1, key) for key in keys) + field(2, field(1, value)) for *keys, value in attributes]
    return field(1, b"".join(field(1, field(1, pair)) for pair in pairs) + field(2, field(2, field(1, name))))


def names(message):
    return fields(message, 1, 2, 2, 1)


def resources(message):
    """For each resource, its attributes as pairs."""
    return [[(fields(pair, 1)[-1].decode(), fields(pair, 2, 1)[-1].decode()) for pair in fields(resource, 1, 1)]
            for resource in fields(message, 1)]


def prometheus_targets(message):
    """The labels job and instance of each resource. OpenTelemetry's "Prometheus and OpenMetrics Compatibility" gives a series no
    other resource attribute."""
    job = ("service.namespace", "service.name")
    return [("/".join(one[key] for key in job if key in one), one.get("service.instance.id", ""))
            for one in map(dict, resources(message))]

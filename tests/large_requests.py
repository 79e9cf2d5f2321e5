# SPDX-License-Identifier: Apache-2.0
"""Requests that fill one list, generated for every list of every API that a broker advertises."""

import dataclasses
import struct

from differential.wire import APIS, Codec, encode_request, varint

EXISTING = "t"  # the name of a topic, a group and a transactional id
# Values with which a request reaches its handler's work.
USEFUL = {"acks": 1, "replica_id": -1, "resource_type": 2, "generation_id_or_member_epoch": -1, "num_partitions": 1,
          "replication_factor": 1, "validate_only": True, "include_synonyms": True, "include_documentation": True,
          "allow_auto_topic_creation": False, "session_timeout_ms": 10000, "timeout_ms": 1000, "partition_max_bytes": 1000}


@dataclasses.dataclass(frozen=True)
class List:
    api: str
    version: int
    path: tuple  # the fields from the request down to the list

    def __str__(self):
        return f"{self.api} v{self.version} {'.'.join(field.name for field in self.path)}"

    def frame(self, count, distinct=False, text=EXISTING):
        """`text` is the value of every string; `distinct` numbers the elements of the list."""
        codec = FillingCodec(self, count, distinct, text)
        root = APIS[self.api].request.root
        empty = encode_request(self.api, self.version, {})
        frame = empty[4:len(empty) - len(Codec(APIS[self.api], self.version).encode(root, {}))] + codec.encode(root, {})
        return struct.pack(">i", len(frame)) + frame


class FillingCodec(Codec):
    """Numbers its elements by replacing placeholders, because encoding 100,000 of them takes seconds."""

    TEXT, NUMBER = b"########", 0x7E7D7C7B

    def __init__(self, filled, count, distinct, text):
        super().__init__(APIS[filled.api], filled.version)
        self.path, self.count, self.distinct, self.text, self.inside = filled.path, count, distinct, text, False

    def encode(self, struct_type, values):
        body = super().encode(struct_type, values)
        for field in set(self.fields(struct_type, True)) & set(self.path):
            value = self.encode_field(field, None)
            return body[:-1] + b"\1" + varint(field.tag) + varint(len(value)) + value
        return body

    def encode_field(self, field, value):
        if field is not self.path[-1]:
            wanted = field in self.path or field.name in ("name", "topic")
            return super().encode_field(field, ([None] if field.is_array else {}) if wanted else value)
        self.inside = True
        element = self.encode_value(field, None)
        self.inside = False
        if not self.distinct:
            return self.length("array", self.count) + element * self.count
        number = struct.pack(">i", self.NUMBER)
        return self.length("array", self.count) + b"".join(
            element.replace(self.TEXT, b"%08d" % i).replace(number, struct.pack(">i", i)) for i in range(self.count))

    def encode_value(self, field, value):
        numbered = {"string": self.TEXT.decode(), "int32": self.NUMBER, "uuid": 2 * self.TEXT}
        plain = {"string": EXISTING if self.inside else self.text}
        values = numbered if self.inside and self.distinct else plain
        return super().encode_value(field, USEFUL.get(field.name, values.get(field.type, value)))


def paths(struct_type, version):
    for field in struct_type.fields:
        if version in field.versions and field.is_array:
            yield (field,)
        if version in field.versions and field.struct:
            yield from ((field, *rest) for rest in paths(field.struct, version))


def all_lists(connection):
    """Each list in its newest version, and in the newest that names topics instead of their ids."""
    lists = {}
    for offered in connection.ask("ApiVersions", 0)["api_keys"]:
        api = next(api for api in APIS.values() if api.key == offered["api_key"])
        for version in range(max(offered["min_version"], api.versions.low), offered["max_version"] + 1):
            for path in paths(api.request.root, version):
                ids = any(f.type == "uuid" and version in f.versions for step in path if step.struct for f in step.struct.fields)
                lists[path, ids] = List(api.name, version, path)
    return list(lists.values())


def exchange(connection, frame):
    """The size of the answer; None if the broker closed the connection. Closes it in any case."""
    try:
        connection.socket.sendall(frame)
        size = connection.stream.read(4)
        return len(connection.stream.read(struct.unpack(">i", size)[0])) if size else None
    except ConnectionError:
        return None
    finally:
        connection.close()

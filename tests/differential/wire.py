# SPDX-License-Identifier: Apache-2.0
"""Kafka requests and responses as dictionaries, encoded by the schemata of kernel/protocol.

A request may name fields that its version lacks, so one dictionary serves all versions. Missing fields get their defaults.
"""

import io
import pathlib
import socket
import struct
import sys

PROTOCOL = pathlib.Path(__file__).parents[2] / "kernel/protocol"
sys.path.insert(0, str(PROTOCOL))

import schema  # noqa: E402

APIS = {api.name: api for api in map(schema.Api, sorted((PROTOCOL / "schemata").glob("*.json")))}
NUMBERS = {
    "bool": ">?",
    "int8": ">b",
    "int16": ">h",
    "int32": ">i",
    "int64": ">q",
    "uint16": ">H",
    "uint32": ">I",
    "float64": ">d",
}
NO_ID = bytes(16)


def varint(value):
    out = bytearray()
    while value > 0x7F:
        out.append(value & 0x7F | 0x80)
        value >>= 7
    return bytes([*out, value])


def read_varint(stream):
    value = shift = 0
    while (byte := stream.read(1)[0]) & 0x80:
        value |= (byte & 0x7F) << shift
        shift += 7
    return value | byte << shift


def read_number(stream, layout):
    return struct.unpack(layout, stream.read(struct.calcsize(layout)))[0]


class Codec:
    """Encodes and decodes the structs of one version of one API."""

    def __init__(self, api, version):
        self.version, self.flexible = version, version in api.flexible

    def fields(self, struct_type, tagged):
        return [f for f in struct_type.fields if self.version in f.versions and (f.tag is not None) == tagged]

    def length(self, kind, count):
        """`count` -1 means null."""
        return varint(count + 1) if self.flexible else struct.pack(">h" if kind == "string" else ">i", count)

    def read_length(self, stream, kind):
        return read_varint(stream) - 1 if self.flexible else read_number(stream, ">h" if kind == "string" else ">i")

    def encode(self, struct_type, values):
        unknown = set(values) - {field.name for field in struct_type.fields}
        if unknown:
            raise KeyError(f"{struct_type.name} has no fields {unknown}")
        body = b"".join(self.encode_field(field, values.get(field.name)) for field in self.fields(struct_type, False))
        return body + b"\0" if self.flexible else body

    def encode_field(self, field, value):
        if value is None and self.version in field.nullable:
            return b"\xff" if field.kind == "struct" else self.length(field.kind, -1)
        if field.is_array:
            return self.length("array", len(value or [])) + b"".join(self.encode_value(field, item) for item in value or [])
        return (b"\1" if field.kind == "struct" and field.nullable else b"") + self.encode_value(field, value)

    def encode_value(self, field, value):
        if field.struct:
            return self.encode(field.struct, value or {})
        if field.type in NUMBERS:
            return struct.pack(NUMBERS[field.type], (field.default or 0) if value is None else value)
        if field.type == "uuid":
            return value or NO_ID
        data = (value or "").encode() if field.type == "string" else value or b""
        return self.length(field.type, len(data)) + data

    def decode(self, struct_type, stream):
        values = {field.name: self.decode_field(field, stream) for field in self.fields(struct_type, False)}
        tagged = {field.tag: field for field in self.fields(struct_type, True)}
        for _ in range(read_varint(stream) if self.flexible else 0):
            tag = read_varint(stream)
            body = io.BytesIO(stream.read(read_varint(stream)))
            if tag in tagged:
                values[tagged[tag].name] = self.decode_field(tagged[tag], body)
        return values

    def decode_field(self, field, stream):
        if field.is_array:
            count = self.read_length(stream, "array")
            return None if count < 0 else [self.decode_value(field, stream) for _ in range(count)]
        if field.kind == "struct" and field.nullable and read_number(stream, ">b") < 0:
            return None
        return self.decode_value(field, stream)

    def decode_value(self, field, stream):
        if field.struct:
            return self.decode(field.struct, stream)
        if field.type in NUMBERS:
            return read_number(stream, NUMBERS[field.type])
        if field.type == "uuid":
            return stream.read(16)
        size = self.read_length(stream, field.type)
        if size < 0:
            return None
        return stream.read(size).decode() if field.type == "string" else stream.read(size)


def frame_request(key, version, body, correlation=0):
    """A whole frame around an encoded body. In a flexible version, `body` begins with the header's tagged fields."""
    frame = struct.pack(">hhih", key, version, correlation, 4) + b"test" + body
    return struct.pack(">i", len(frame)) + frame


def encode_request(name, version, request):
    """A whole frame, with its size."""
    api = APIS[name]
    codec = Codec(api, version)
    return frame_request(api.key, version, (b"\0" if codec.flexible else b"") + codec.encode(api.request.root, request))


class Connection:
    """One client connection, which is opened again after the broker closed it."""

    def __init__(self, address, timeout):
        host, port = address.split(":")
        self.address, self.timeout, self.socket, self.stream = (host, int(port)), timeout, None, None

    def send(self, name, version, request):
        if self.socket is None:
            self.socket = socket.create_connection(self.address, self.timeout)
            self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.stream = self.socket.makefile("rb")
        self.socket.sendall(encode_request(name, version, request))

    def receive(self, name, version):
        """The next response; None if the broker closed the connection instead."""
        try:
            size = self.stream.read(4)
        except ConnectionResetError:
            size = b""
        if not size:
            self.close()
            return None
        codec = Codec(APIS[name], version)
        header_bytes = 5 if codec.flexible and name != "ApiVersions" else 4
        return codec.decode(APIS[name].response.root, io.BytesIO(self.stream.read(struct.unpack(">i", size)[0])[header_bytes:]))

    def ask(self, name, version, **request):
        self.send(name, version, request)
        return self.receive(name, version)

    def close(self):
        if self.socket is not None:
            self.stream.close()
            self.socket.close()
        self.socket = None

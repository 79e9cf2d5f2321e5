# SPDX-License-Identifier: Apache-2.0
"""Goal: validator_schema judges payloads as their specifications do, names the field, and keeps its limits.

Method: handwritten payloads and Debian's json-schema-test-suite, through the C ABI.
"""

import collections
import json
import pathlib
import unittest

from rules.schema_case import SchemaCase, avro_record, varint

SUITE = pathlib.Path("/usr/share/json-schema-test-suite")


class JsonSchema(SchemaCase):
    @unittest.skipUnless(SUITE.exists(), "json-schema-test-suite is not installed")
    def test_suite(self):
        remotes = {f"http://localhost:1234/{path.relative_to(SUITE / 'remotes')}": path
                   for path in SUITE.glob("remotes/**/*.json")}
        for name, path in remotes.items():
            self.registry.register("JSON", json.loads(path.read_text()), name)
        score = collections.Counter()
        for path in sorted(SUITE.glob("tests/draft[467]/*.json")):
            draft = {"$schema": f"http://json-schema.org/draft-0{path.parent.name[-1]}/schema#"}
            for group in json.loads(path.read_text()):
                schema = draft | group["schema"] if isinstance(group["schema"], dict) else group["schema"]
                prefix = self.registry.register("JSON", schema, references=remotes if path.stem == "refRemote" else ())
                reasons = self.probe.reasons(*(prefix + json.dumps(case["data"]).encode() for case in group["tests"]))
                for case, reason in zip(group["tests"], reasons, strict=True):
                    if "cannot be checked" in reason:
                        self.assertIn("$ref 'http://json-schema.org/", reason)
                    else:
                        self.assertEqual(not reason, case["valid"], (path, case, reason))
                    score["cannot be checked" if "cannot be checked" in reason else "right"] += 1
        print(dict(score))
        self.assertGreater(score["right"], 1000, f"the cases in {SUITE}")

    def test_reasons_name_only_fields_of_the_schema(self):
        item = {"type": "object", "required": ["price"], "properties": {"price": {"type": "number", "multipleOf": 0.01}}}
        self.registry.register("JSON", item, "item.json")
        schema = {"$id": "urn:shop:order", "additionalProperties": False,
                  "properties": {"items": {"items": {"anyOf": [{"type": "null"}, {"$ref": "item.json"}]}},
                                 "tags": {"additionalProperties": {"pattern": "^[\\u0061-c]+$"}}}}
        self.expect(self.registry.register("JSON", schema, references=["item.json"]), {
            b'{"items": [{"price": 19.99}, null], "tags": {"x": "abc"}}': "",
            b'{"items": [null, {}]}': "value.items[1].price: is missing",
            b'{"items": [{"price": "secret"}]}': "price: is not of the type number",
            b'{"items": [{"price": 19.991}]}': "multipleOf",
            b'{"secret": 1}': "value.*: is not allowed",
            b'{"tags": {"secret": "secret"}}': "value.tags.*: does not match",
            b"{} secret": "is not JSON", b'"\xff"': "is not JSON", b"": "is not JSON"})

    def test_later_drafts(self):
        schema = {"$schema": "https://json-schema.org/draft/2020-12/schema", "$defs": {"n": {"$anchor": "n", "type": "integer"}},
                  "prefixItems": [{"$ref": "#n", "maximum": 2**63}], "items": False, "dependentRequired": {"a": ["b"]}}
        self.expect(self.registry.register("JSON", schema), {
            b"[1.0]": "", b"[1.5]": "integer", b"[%d]" % (2**63 + 1): "maximum", b"[1, 2]": "[1]", b'{"a": 1}': "b: is missing"})

    def test_an_unsupported_schema_passes_nothing(self):
        for schema in ({"$ref": self.registry.url + "/fetched"}, {"pattern": "(?=a)"}, {"unevaluatedProperties": False},
                       {"$schema": "http://json-schema.org/draft-03/schema#"}, {"not": {"$ref": "#"}}, {"minimum": "1"}):
            self.expect(self.registry.register("JSON", schema), {b"1": "cannot be checked"})
        self.expect(self.registry.register("XSD", {}), {b"1": "cannot be checked"})
        self.assertNotIn("/fetched", self.registry.requests)

    def test_size_and_nesting_are_limited(self):
        self.expect(self.registry.register("JSON", {"items": {"$ref": "#"}, "pattern": ".{1,500}"}), {
            b"[" * 100 + b"]" * 100: "", b"[" * 101 + b"]" * 101: "too deeply", b" " * 2**20: "record_size_max",
            b'"%s"' % (b"a" * 100_000): "too long for its pattern"})

    def test_time_is_limited(self):
        self.start(batch_time_max="10ms")
        doubling = {str(level): {"allOf": [{"$ref": f"#/$defs/{level + 1}"}] * 2} for level in range(60)} | {"60": {}}
        self.expect(self.registry.register("JSON", {"$ref": "#/$defs/0", "$defs": doubling}), {b"1": "batch_time_max"})


class Avro(SchemaCase):
    def test_every_type(self):
        for kind, good, bad in (
                ("boolean", b"\1", b"\2"), ("int", varint(2**32 - 1), varint(2**32)), ("long", varint(2**63), b"\x80" * 11),
                ("float", bytes(4), bytes(3)), ("double", bytes(8), bytes(7)), ("string", b"\2a", b"\2\xff"),
                ({"type": "bytes", "logicalType": "decimal"}, b"\2\xff", b"\1"), (["null", "int"], b"\0", b"\4"),
                ({"type": "enum", "name": "E", "symbols": ["A", "B"]}, b"\2", b"\4"),
                ({"type": "fixed", "name": "F", "size": 2}, b"ab", b"a"),
                ({"type": "array", "items": "int"}, b"\2a\3\4bc\0", b"\3\6bc\0"),
                ({"type": "map", "values": "boolean"}, b"\2\2k\1\0", b"\2\x0csecret\2\0")):
            self.expect(self.registry.register("AVRO", avro_record("R", f=kind)),
                        {good: "", bad: "value.f", good + b"\0": "after its end"})
        self.expect(self.registry.register("AVRO", "bytes"), {b"without a length": ""})

    def test_references_and_recursion(self):
        self.registry.register("AVRO", avro_record("Item", sold="boolean") | {"namespace": "shop"}, "shop.Item")
        order = avro_record("shop.Order", item="Item", next=["null", "Order"])
        self.expect(self.registry.register("AVRO", order, references=["shop.Item"]),
                    {b"\1\2\1\0": "", b"\1\2\2\0": "value.next.item.sold", b"\1\2" * 100_000: "too deeply"})
        self.expect(self.registry.register("AVRO", order), {b"\1\0": "cannot be checked: type 'Item'"})
        self.expect(self.registry.register("AVRO", order, references=["gone"]), {b"\1\0": "cannot be checked: version 1 of gone"})

    def test_time_is_limited(self):
        self.start(batch_time_max="10ms")
        self.expect(self.registry.register("AVRO", {"type": "array", "items": "null"}), {varint(2**62): "batch_time_max"})


class Protobuf(SchemaCase):
    def test_proto3(self):
        # The FileDescriptorProto of "package shop; message Item { string name = 1; }".
        self.registry.register("PROTOBUF", "CgppdGVtLnByb3RvEgRzaG9wIhQKBEl0ZW0SDAoEbmFtZRgBIAEoCWIGcHJvdG8z", "a/item.proto")
        prefix = self.registry.register("PROTOBUF", """
            syntax = "proto3"; import "a/item.proto"; import "google/protobuf/timestamp.proto";
            import "google/type/date.proto"; import "confluent/meta.proto"; import "absent.proto";
            enum State { option allow_alias = true; NEW = 0; FRESH = 0; }
            message Order {
              shop.Item item = 1 [(confluent.field_meta) = {tags: "PII"}];
              repeated float sizes = 2; map<string, State> states = 3;
              google.protobuf.Timestamp at = 4; google.type.Date day = 5; absent.Type other = 6; optional Order next = 7;
            }
            message Outer { message Inner { int32 n = 1; } }""", references=["a/item.proto"])
        deep = b""
        for _ in range(101):
            deep = b"\x3a" + varint(len(deep)) + deep
        self.expect(prefix + b"\0", {
            b"": "", b"\x0a\3\x0a\1a" b"\x12\4abcd\x15abcd" b"\x1a\5\x0a\1k\x10\7" b"\x22\2\x08\1" b"\x2a\2\x08\1": "",
            b"\x0a\2\x08\1": "value.item.name: is not of the type string", b"\x0a\3\x0a\1\xff": "UTF-8",
            b"\x12\3abc": "sizes: is cut short", b"\x22\2\x18\1": "value.at: has field 3", b"\0": "tag",
            b"\x32\0": "value.other: cannot be checked", deep: "too deeply"})
        self.expect(prefix, {b"\4\2\0\x08\1": "", b"\2\4": "message type", b"\1\0": "message type", b"": "cut short"})
        self.assertEqual(self.probe.reasons((None, b"\x08\1", [("__value_schema_id", prefix + b"\4\2\0")])), [""])

    def test_proto2(self):
        schema = """enum E { A = 1; } extend M { optional bool x = 9; }
                    message M { required E e = 1; optional group G = 2 { optional int32 n = 3; } extensions 9; }"""
        self.expect(self.registry.register("PROTOBUF", schema) + b"\0", {
            b"\x08\1\x13\x18\1\x14\x48\1": "", b"": "value.e: is missing", b"\x08\2": "enum", b"\x08\1\x13": "value.g"})

    def test_a_faulty_schema_passes_nothing(self):
        for schema in ("message {", "message M {" * 50_000, 'edition = "2023";', "message M {} message M {}", " " * 2**21):
            self.expect(self.registry.register("PROTOBUF", schema), {b"\0": "cannot be checked"})


if __name__ == "__main__":
    unittest.main()

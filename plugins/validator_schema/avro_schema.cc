// SPDX-License-Identifier: Apache-2.0
// Checks Avro's binary encoding, without building the values.
#include <deque>
#include <map>
#include <utility>

#include "json.h"
#include "wire_reader.h"

namespace chronik_validator_schema {
namespace {

struct AvroType {
  enum Kind { kFixed, kBoolean, kInt, kLong, kBytes, kString, kEnum, kArray, kMap, kUnion, kRecord };
  struct Child {
    std::string name;  // only a record's fields have one
    const AvroType* type;
  };

  Kind kind = kFixed;
  size_t size = 0;  // the bytes of kFixed, or the symbols of kEnum
  std::vector<Child> children = {};
};

void CheckAvro(const AvroType& type, WireReader& in, Walk& walk);

void CheckBlocks(const AvroType& type, WireReader& in, Walk& walk) {
  size_t index = 0;
  while (const int64_t count = in.Zigzag()) {
    // A negative count is followed by the block's size, by which readers skip it.
    const int64_t size = count < 0 ? in.Zigzag() : 0;
    const size_t before = in.rest().size();
    for (int64_t left = count; left != 0; left += count < 0 ? 1 : -1) {
      if (type.kind == AvroType::kMap) {
        walk.Enter("*");
        walk.RequireUtf8(in.Take(in.Zigzag()));
      } else {
        walk.Enter(index++);
      }
      CheckAvro(*type.children[0].type, in, walk);
      walk.Leave();
    }
    walk.Require(count > 0 || std::cmp_equal(size, before - in.rest().size()), "has a block with a wrong size");
  }
}

void CheckAvro(const AvroType& type, WireReader& in, Walk& walk) {
  switch (type.kind) {
    case AvroType::kFixed: in.Take(type.size); return;
    case AvroType::kBoolean: return walk.Require(static_cast<uint8_t>(in.Take(1)[0]) <= 1, "is not a boolean");
    case AvroType::kInt: return walk.Require(std::in_range<int32_t>(in.Zigzag()), "is out of the range of int");
    case AvroType::kLong: in.Zigzag(); return;
    case AvroType::kBytes: in.Take(in.Zigzag()); return;
    case AvroType::kString: return walk.RequireUtf8(in.Take(in.Zigzag()));
    case AvroType::kEnum:
      return walk.Require(static_cast<size_t>(in.Zigzag()) < type.size, "is not a symbol of the enum");
    case AvroType::kArray:
    case AvroType::kMap: return CheckBlocks(type, in, walk);
    case AvroType::kUnion: {
      const auto branch = static_cast<size_t>(in.Zigzag());
      walk.Require(branch < type.children.size(), "is not a branch of the union");
      return CheckAvro(*type.children[branch].type, in, walk);
    }
    case AvroType::kRecord:
      for (const AvroType::Child& field : type.children) {
        walk.Enter(field.name);
        CheckAvro(*field.type, in, walk);
        walk.Leave();
      }
  }
}

class AvroSchema final : public Schema {
 public:
  explicit AvroSchema(const SchemaTexts& texts) {
    for (const SchemaText& text : texts) root_ = Read(ParseJson(text.text), "");
  }

  void Check(std::string_view /*selector*/, std::string_view payload, Walk& walk) const override {
    if (root_->kind == AvroType::kBytes) return;  // Confluent's serializers write these without a length
    WireReader in(payload, walk);
    CheckAvro(*root_, in, walk);
    walk.Require(in.rest().empty(), "has bytes after its end");
  }

 private:
  // A name without a namespace starts with a dot.
  static std::string FullName(const std::string& name, const std::string& space) {
    constexpr size_t kNameBytesMax = 1024;
    if (name.size() + space.size() > kNameBytesMax) throw BadSchema("a name is too long: " + name);
    return name.find('.') != std::string::npos ? name : space + "." + name;
  }

  const AvroType* Find(const std::string& name, const std::string& space) const {
    static const std::pair<std::string_view, AvroType> kPrimitives[] = {
        {"null", {AvroType::kFixed, 0}},   {"float", {AvroType::kFixed, 4}}, {"double", {AvroType::kFixed, 8}},
        {"boolean", {AvroType::kBoolean}}, {"int", {AvroType::kInt}},        {"long", {AvroType::kLong}},
        {"bytes", {AvroType::kBytes}},     {"string", {AvroType::kString}}};
    for (const auto& [primitive, type] : kPrimitives) {
      if (name == primitive) return &type;
    }
    auto found = named_.find(FullName(name, space));
    if (found == named_.end()) found = named_.find(FullName(name, ""));
    if (found == named_.end()) throw BadSchema("type '" + name + "' is not defined");
    return found->second;
  }

  const AvroType* Read(const Json& schema, const std::string& space) {
    if (schema.is_string()) return Find(StringOf(schema, "type"), space);
    if (schema.is_array()) return ReadUnion(schema.get_array(), space);
    const std::string kind = StringMember(schema, "type");
    if (kind == "record" || kind == "error" || kind == "enum" || kind == "fixed") return ReadNamed(kind, schema, space);
    if (kind != "array" && kind != "map") return Find(kind, space);
    AvroType& type = types_.emplace_back(AvroType{kind == "map" ? AvroType::kMap : AvroType::kArray});
    type.children.push_back({"", Read(Member(schema, kind == "map" ? "values" : "items"), space)});
    return &type;
  }

  const AvroType* ReadUnion(const json::array& branches, const std::string& space) {
    AvroType& type = types_.emplace_back(AvroType{AvroType::kUnion});
    for (const Json& branch : branches) {
      if (branch.is_array()) throw BadSchema("a union contains a union");
      type.children.push_back({"", Read(branch, space)});
    }
    return &type;
  }

  const AvroType* ReadNamed(const std::string& kind, const Json& schema, const std::string& space) {
    const bool inherits = Member(schema, "namespace").is_null();
    const std::string name =
        FullName(StringMember(schema, "name"), inherits ? space : StringMember(schema, "namespace"));
    AvroType& type = types_.emplace_back();
    named_[name] = &type;
    if (kind == "fixed") {
      type = {AvroType::kFixed, CountOf(Member(schema, "size"), "size")};
    } else if (kind == "enum") {
      type = {AvroType::kEnum, ArrayOf(Member(schema, "symbols"), "symbols").size()};
    } else {
      type.kind = AvroType::kRecord;
      for (const Json& field : ArrayOf(Member(schema, "fields"), "fields"))
        type.children.push_back(
            {StringMember(field, "name"), Read(Member(field, "type"), name.substr(0, name.rfind('.')))});
    }
    return &type;
  }

  std::deque<AvroType> types_;
  std::map<std::string, const AvroType*> named_;
  const AvroType* root_ = nullptr;
};

}  // namespace

SchemaPtr CompileAvro(const SchemaTexts& texts) { return std::make_shared<AvroSchema>(texts); }

}  // namespace chronik_validator_schema

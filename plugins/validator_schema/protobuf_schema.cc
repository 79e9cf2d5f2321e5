// SPDX-License-Identifier: Apache-2.0
// Checks Protobuf's wire format against descriptors. DynamicMessage would name no field, and would keep a field of the
// wrong type as an unknown one.
#include "protobuf_schema.h"

#include <google/protobuf/wire_format_lite.h>

#include <format>
#include <utility>
#include <vector>

#include "protobuf_editions.h"
#include "protobuf_files.h"
#include "protobuf_selector.h"

namespace chronik_validator_schema {
namespace {

using Field = pb::FieldDescriptor;
using Wire = pb::internal::WireFormatLite;

bool IsProto2(const pb::FileDescriptor* file) { return file->syntax() == pb::FileDescriptor::SYNTAX_PROTO2; }

Wire::WireType WireTypeOf(const Field& field) {
  return Wire::WireTypeForFieldType(static_cast<Wire::FieldType>(field.type()));
}

template <class Type>
void RequireDefined(const Type* type, const Walk& walk) {
  if (type != nullptr && type->file()->is_placeholder())
    walk.GiveUp("no reference of the schema defines " + type->full_name());
}

// A group ends at `end_tag`, and a message with its bytes.
void CheckMessage(const pb::Descriptor& type, WireReader& in, Walk& walk, uint32_t end_tag = 0);

void CheckFieldValue(const Field& field, WireReader& in, Walk& walk) {
  if (field.type() == Field::TYPE_MESSAGE) {
    WireReader inner(in.Take(in.Varint()), walk);
    CheckMessage(*field.message_type(), inner, walk);
  } else if (field.type() == Field::TYPE_GROUP) {
    CheckMessage(*field.message_type(), in, walk, Wire::MakeTag(field.number(), Wire::WIRETYPE_END_GROUP));
  } else if (field.type() == Field::TYPE_STRING) {
    walk.RequireUtf8(in.Take(in.Varint()));
  } else if (field.type() == Field::TYPE_BYTES) {
    in.Take(in.Varint());
  } else if (field.type() == Field::TYPE_ENUM && IsProto2(field.enum_type()->file())) {
    const pb::EnumDescriptor& type = *field.enum_type();
    const auto number = static_cast<int>(in.Varint());
    walk.Require(type.FindValueByNumber(number) != nullptr || IsOpen(type) || type.IsReservedNumber(number),
                 "is not a value of the enum");
  } else if (WireTypeOf(field) == Wire::WIRETYPE_VARINT) {
    in.Varint();
  } else {
    in.Take(WireTypeOf(field) == Wire::WIRETYPE_FIXED32 ? 4 : 8);
  }
}

void CheckField(const Field& field, uint64_t wire_type, WireReader& in, Walk& walk) {
  walk.Enter(field.name());
  RequireDefined(field.message_type(), walk);
  RequireDefined(field.enum_type(), walk);
  if (wire_type == WireTypeOf(field)) {
    CheckFieldValue(field, in, walk);
  } else if (wire_type == Wire::WIRETYPE_LENGTH_DELIMITED && field.is_packable()) {
    for (WireReader packed(in.Take(in.Varint()), walk); !packed.rest().empty();) CheckFieldValue(field, packed, walk);
  } else {
    walk.Fail(std::string("is not of the type ") + field.type_name());
  }
  walk.Leave();
}

// A reserved field was removed from the schema. Services that forward a message keep it as an unknown field.
void SkipReservedField(uint32_t tag, WireReader& in, Walk& walk) {
  const std::string_view rest = in.rest();
  pb::io::CodedInputStream stream(reinterpret_cast<const uint8_t*>(rest.data()), static_cast<int>(rest.size()));
  if (!Wire::SkipField(&stream, tag))
    walk.Fail(std::format("has a malformed value in its reserved field {}", Wire::GetTagFieldNumber(tag)));
  walk.Spend(in.Take(stream.CurrentPosition()).size());
}

void CheckMessage(const pb::Descriptor& type, WireReader& in, Walk& walk, uint32_t end_tag) {
  const int tracked = IsProto2(type.file()) ? type.field_count() : 0;  // only proto2 has required fields
  std::vector<bool> seen(tracked);
  while (end_tag != 0 || !in.rest().empty()) {
    const uint64_t tag = in.Varint();
    walk.Require(tag != 0 && std::in_range<uint32_t>(tag), "has a malformed tag");
    if (tag == end_tag) break;
    const int number = Wire::GetTagFieldNumber(static_cast<uint32_t>(tag));
    const Field* field = type.FindFieldByNumber(number);
    if (field != nullptr && tracked > 0) seen[field->index()] = true;
    if (field == nullptr) field = type.file()->pool()->FindExtensionByNumber(&type, number);
    if (field != nullptr) {
      CheckField(*field, tag & Wire::kTagTypeMask, in, walk);
    } else if (type.IsReservedNumber(number)) {
      SkipReservedField(static_cast<uint32_t>(tag), in, walk);
    } else {
      walk.Fail(std::format("has field {}, which {} lacks", number, type.full_name()));
    }
  }
  walk.Spend(tracked);
  for (int i = 0; i < tracked; ++i) {
    if (seen[i] || !type.field(i)->is_required()) continue;
    walk.Enter(type.field(i)->name());
    walk.Fail("is missing");
  }
}

void CheckPayload(const pb::Descriptor& type, std::string_view payload, Walk& walk) {
  WireReader in(payload, walk);
  CheckMessage(type, in, walk);
}

class ProtobufSchema final : public Schema {
 public:
  explicit ProtobufSchema(const SchemaTexts& texts) : file_(BuildProtoFiles(texts, pool_, Maps::kPlain)) {}

  size_t SelectorSize(std::string_view after_id, Walk& walk) const override {
    WireReader in(after_id, walk);
    ReadSelector(*file_, in, walk);
    return after_id.size() - in.rest().size();
  }

  void Check(std::string_view selector, std::string_view payload, Walk& walk) const override {
    CheckPayload(MessageTypeOf(*file_, selector, payload, walk), payload, walk);
  }

  // Apicurio 3 writes its selector also beside the headers, and Apicurio 2 does not.
  void CheckNamed(std::string_view type_name, std::string_view payload, Walk& walk) const override {
    WireReader in(payload, walk);
    const pb::Descriptor* type = ReadTypeName(*file_, in);
    if (type == nullptr && type_name.empty()) return Check({}, payload, walk);
    if (type == nullptr) type = file_->FindMessageTypeByName(std::string(type_name));
    walk.Require(type != nullptr, "names a message type that the schema lacks");
    CheckMessage(*type, in, walk);
  }

 private:
  pb::DescriptorPool pool_;
  const pb::FileDescriptor* file_;
};

}  // namespace

const pb::Descriptor& MessageTypeOf(const pb::FileDescriptor& file, std::string_view selector, std::string_view payload,
                                    Walk& walk) {
  WireReader in(selector.empty() ? std::string_view("\0", 1) : selector, walk);
  const MessageTypes types = ReadSelector(file, in, walk);
  if (types.size() == 1) return *types.front();
  const size_t depth = walk.depth();
  for (const pb::Descriptor* type : types) {
    try {
      CheckPayload(*type, payload, walk);
      return *type;
    } catch (const UncheckableRecord&) {
      throw;
    } catch (const BadRecord&) {
      while (walk.depth() > depth) walk.Leave();
    }
  }
  return *types.front();
}

SchemaPtr CompileProtobuf(const SchemaTexts& texts) { return std::make_shared<ProtobufSchema>(texts); }

}  // namespace chronik_validator_schema

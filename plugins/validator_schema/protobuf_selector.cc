// SPDX-License-Identifier: Apache-2.0
#include "protobuf_selector.h"

#include <algorithm>
#include <vector>

namespace chronik_validator_schema {
namespace {

constexpr std::string_view kNoSuchType = "names a message type that the schema lacks";

// The option map_entry is dropped with all others, so the type is known by its form.
bool IsMapEntry(const pb::Descriptor& type) {
  if (!type.name().ends_with("Entry") || type.field_count() != 2 || type.field(0)->name() != "key" ||
      type.field(1)->name() != "value")
    return false;
  const pb::Descriptor& parent = *type.containing_type();
  for (int i = 0; i < parent.field_count(); ++i) {
    if (parent.field(i)->is_repeated() && parent.field(i)->message_type() == &type) return true;
  }
  return false;
}

void Add(const pb::Descriptor* type, MessageTypes& types) {
  if (types.size() < types.capacity() && std::ranges::count(types, type) == 0) types.push_back(type);
}

void AddNested(const pb::Descriptor& parent, int64_t index, MessageTypes& types) {
  if (index < 0 || index >= parent.nested_type_count()) return;
  std::vector<const pb::Descriptor*> declared;
  for (int i = 0; i < parent.nested_type_count(); ++i) {
    if (IsMapEntry(*parent.nested_type(i))) continue;
    declared.push_back(parent.nested_type(i));
    if (i == index) Add(declared.back(), types);
  }
  const int64_t entries = parent.nested_type_count() - std::ssize(declared);
  for (int64_t i = std::min(index, std::ssize(declared) - 1); i >= 0 && i >= index - entries; --i)
    Add(declared[i], types);
}

// Confluent's serializers look through a file that only imports another one publicly.
const pb::FileDescriptor& FileWithTypes(const pb::FileDescriptor& file) {
  const pb::FileDescriptor* found = &file;
  while (found->message_type_count() == 0 && found->public_dependency_count() == 1) found = found->public_dependency(0);
  return *found;
}

}  // namespace

MessageTypes ReadSelector(const pb::FileDescriptor& file, WireReader& in, const Walk& walk) {
  if (const pb::Descriptor* named = ReadTypeName(file, in)) return {named};
  const pb::FileDescriptor& top = FileWithTypes(file);
  const int64_t count = in.Zigzag();
  const int64_t first = count == 0 ? 0 : in.Zigzag();  // a count of zero means the first type
  walk.Require(count >= 0 && first >= 0 && first < top.message_type_count(), kNoSuchType);
  MessageTypes types = {top.message_type(static_cast<int>(first))};
  for (int64_t level = 1; level < count; ++level) {
    const int64_t index = in.Zigzag();
    MessageTypes nested;
    for (const pb::Descriptor* parent : types) AddNested(*parent, index, nested);
    walk.Require(!nested.empty(), kNoSuchType);
    types = nested;
  }
  return types;
}

// The selector is a message with the name as its field 1, preceded by its size.
const pb::Descriptor* ReadTypeName(const pb::FileDescriptor& file, WireReader& in) {
  constexpr char kNameTag = 0x0A;
  std::string_view rest = in.rest();
  const uint64_t size = chronik::sdk::TakeVarint(rest).value_or(0);
  if (size == 0 || size > rest.size() || rest.front() != kNameTag) return nullptr;
  std::string_view name = rest.substr(1, size - 1);
  const std::optional<uint64_t> name_size = chronik::sdk::TakeVarint(name);
  if (name_size != name.size()) return nullptr;
  const pb::Descriptor* type = file.FindMessageTypeByName(std::string(name));
  if (type != nullptr) in.Take(in.rest().size() - rest.size() + size);
  return type;
}

}  // namespace chronik_validator_schema

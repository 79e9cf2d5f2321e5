// SPDX-License-Identifier: Apache-2.0
#include "references.h"

#include <boost/json/serialize.hpp>
#include <format>
#include <set>

namespace chronik_validator_schema {
namespace {

constexpr size_t kReferencesMax = 100;

struct Gathering {
  void Add(const std::string& name, const Json& description) {
    const Json& schema = Member(description, "schema");
    std::string text = schema.is_structured() ? json::serialize(schema) : StringOf(schema, "schema");
    bytes += name.size() + text.size();
    if (bytes > kSchemaBytesMax) throw BadSchema(std::format("it has more than {} bytes", kSchemaBytesMax));
    if (const Json& references = Member(description, "references"); !references.is_null()) {
      for (const Json& reference : ArrayOf(references, "references")) {
        const auto [other, is_new] = names.insert(StringMember(reference, "name"));
        if (names.size() > kReferencesMax)
          throw BadSchema(std::format("it has more than {} references", kReferencesMax));
        if (is_new) Add(*other, describe(reference));
      }
    }
    texts.push_back({name, std::move(text)});
  }

  const DescribeReference& describe;
  std::set<std::string> names = {};
  size_t bytes = 0;
  SchemaTexts texts = {};
};

}  // namespace

SchemaTexts GatherTexts(const Json& description, const DescribeReference& describe) {
  Gathering gathering{describe};
  gathering.Add("", description);
  return std::move(gathering.texts);
}

}  // namespace chronik_validator_schema

// SPDX-License-Identifier: Apache-2.0
#include "schemas_file.h"

#include <format>

#include "references.h"

namespace chronik_validator_schema {

NamedSchemas ParseSchemasFile(const std::string& text) {
  const Json file = ParseJson(text);
  const auto describe = [&file](const Json& reference) {
    const std::string name = StringMember(reference, "name");
    if (Member(file, name).is_null()) throw BadSchema("reference '" + name + "' is not in the file");
    return Member(file, name);
  };
  NamedSchemas schemas;
  for (const auto& entry : ObjectOf(file, "the file")) {
    try {
      for (const auto& member : ObjectOf(entry.value(), "it")) {
        const std::string key = member.key();
        if (key != "schemaType" && key != "schema" && key != "references") throw BadSchema("unknown key '" + key + "'");
      }
      schemas[entry.key()] = Compile(StringMember(entry.value(), "schemaType"), GatherTexts(entry.value(), describe));
    } catch (const BadSchema& error) {
      throw BadSchema(std::format("schema '{}': {}", std::string_view(entry.key()), error.what()));
    }
  }
  return schemas;
}

}  // namespace chronik_validator_schema

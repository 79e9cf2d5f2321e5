// SPDX-License-Identifier: Apache-2.0
// The documents of one JSON Schema, indexed for $ref. A URI is only a name: nothing is fetched.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "json.h"

namespace chronik_validator_schema {

// A document without $schema gets the keywords of all drafts.
enum class Draft { k4, k6, k7, k2019, k2020, kUndeclared };

// The members throw BadSchema.
class JsonDocuments {
 public:
  explicit JsonDocuments(const SchemaTexts& texts);

  const Json& root() const { return documents_.back(); }
  Draft DraftOf(const Json& schema) const { return ScopeOf(schema).draft; }
  // Follows the $ref of `schema`.
  const Json& TargetOf(const Json& schema) const;

 private:
  struct Scope {
    const std::string* base;  // a key of by_uri_
    Draft draft;
  };

  const Scope& ScopeOf(const Json& schema) const;
  const std::string* Define(const std::string& uri, const Json& schema);
  void Index(const Json& schema, Scope scope);

  std::vector<Json> documents_;
  std::map<std::string, const Json*> by_uri_;
  std::map<const Json*, Scope> scopes_;
};

}  // namespace chronik_validator_schema

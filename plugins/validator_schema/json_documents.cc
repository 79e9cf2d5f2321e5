// SPDX-License-Identifier: Apache-2.0
#include "json_documents.h"

#include <curl/curl.h>
#include <re2/re2.h>

#include <utility>

namespace chronik_validator_schema {
namespace {

constexpr const char* kDefaultBase = "schema://documents/";

using CurlString = std::unique_ptr<char, decltype(&curl_free)>;

// Drops the fragment. A reference that libcurl cannot resolve, such as a URN, stands for itself.
std::string ResolveUri(const std::string& base, const std::string& reference) {
  const std::string path = reference.substr(0, reference.find('#'));
  if (path.empty()) return base;
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> url(curl_url(), &curl_url_cleanup);
  const auto set = [&url](const std::string& text) {
    return curl_url_set(url.get(), CURLUPART_URL, text.c_str(), CURLU_NON_SUPPORT_SCHEME) == CURLUE_OK;
  };
  const bool absolute = path.find(':') < path.find('/');
  char* resolved = nullptr;
  if (absolute || !set(base) || !set(path) || curl_url_get(url.get(), CURLUPART_URL, &resolved, 0) != CURLUE_OK)
    return path;
  return CurlString(resolved, &curl_free).get();
}

std::string FragmentOf(const std::string& uri) {
  const size_t mark = uri.find('#');
  if (mark == std::string::npos) return "";
  const CurlString decoded(curl_easy_unescape(nullptr, uri.c_str() + mark + 1, 0, nullptr), &curl_free);
  if (!decoded) throw std::bad_alloc();
  return decoded.get();
}

Draft ParseDraft(const std::string& uri) {
  constexpr std::pair<std::string_view, Draft> kDrafts[] = {
      {"draft-04/", Draft::k4},         {"draft-06/", Draft::k6},         {"draft-07/", Draft::k7},
      {"draft/2019-09/", Draft::k2019}, {"draft/2020-12/", Draft::k2020}, {"", Draft::kUndeclared}};
  static const RE2 kForm(R"(https?://json-schema\.org/(.*)schema#?)");
  std::string folder;
  const bool standard = RE2::FullMatch(uri, kForm, &folder);
  for (const auto& [name, draft] : kDrafts) {
    if (standard && folder == name) return draft;
  }
  throw BadSchema("$schema '" + uri + "' is not supported");
}

bool HoldsNamedSchemas(std::string_view keyword) {
  return keyword == "properties" || keyword == "patternProperties" || keyword == "definitions" || keyword == "$defs" ||
         keyword == "dependencies" || keyword == "dependentSchemas";
}

bool HoldsData(std::string_view keyword) {
  return keyword == "enum" || keyword == "const" || keyword == "default" || keyword == "examples";
}

}  // namespace

JsonDocuments::JsonDocuments(const SchemaTexts& texts) {
  for (const SchemaText& text : texts) documents_.push_back(ParseJson(text.text));
  const Draft draft =
      Member(root(), "$schema").is_null() ? Draft::kUndeclared : ParseDraft(StringMember(root(), "$schema"));
  for (size_t i = 0; i < texts.size(); ++i)
    Index(documents_[i], {Define(ResolveUri(kDefaultBase, texts[i].name), documents_[i]), draft});
}

const Json& JsonDocuments::TargetOf(const Json& schema) const {
  const std::string reference = StringMember(schema, "$ref");
  const std::string fragment = FragmentOf(reference);
  auto document = by_uri_.find(ResolveUri(*ScopeOf(schema).base, reference));
  // A registry names a reference as the $ref spells it, whatever the base is.
  if (document == by_uri_.end()) document = by_uri_.find(ResolveUri(kDefaultBase, reference));
  if (document != by_uri_.end()) {
    json::error_code error;
    if (const Json* target = document->second->find_pointer(fragment, error)) return *target;
    const auto anchor = by_uri_.find(*ScopeOf(*document->second).base + "#" + fragment);
    if (anchor != by_uri_.end()) return *anchor->second;
  }
  throw BadSchema("$ref '" + reference + "' is not in the schema or its references");
}

const JsonDocuments::Scope& JsonDocuments::ScopeOf(const Json& schema) const {
  const auto found = scopes_.find(&schema);
  if (found == scopes_.end()) throw BadSchema("a subschema is not an object, or a $ref points at data");
  return found->second;
}

const std::string* JsonDocuments::Define(const std::string& uri, const Json& schema) {
  constexpr size_t kUriBytesMax = 1024;
  if (uri.size() > kUriBytesMax) throw BadSchema("an id is too long: " + uri);
  return &by_uri_.insert_or_assign(uri, &schema).first->first;
}

void JsonDocuments::Index(const Json& schema, Scope scope) {
  if (schema.is_array()) {
    for (const Json& item : schema.get_array()) Index(item, scope);
  }
  if (!schema.is_object()) return;
  if (Member(schema, "$schema").is_string()) scope.draft = ParseDraft(StringMember(schema, "$schema"));
  // Old drafts ignore an id beside $ref, but generators write both at a document's root.
  const bool ignored =
      scope.draft < Draft::k2019 && schema.get_object().contains("$ref") && by_uri_[*scope.base] != &schema;
  if (const Json& id = Member(schema, scope.draft == Draft::k4 ? "id" : "$id"); id.is_string() && !ignored) {
    const std::string uri = StringOf(id, "$id");
    if (const std::string base = ResolveUri(*scope.base, uri); base != *scope.base) scope.base = Define(base, schema);
    if (!FragmentOf(uri).empty()) Define(*scope.base + "#" + FragmentOf(uri), schema);
  }
  if (Member(schema, "$anchor").is_string()) Define(*scope.base + "#" + StringMember(schema, "$anchor"), schema);
  scopes_.emplace(&schema, scope);
  for (const auto& member : schema.get_object()) {
    if (HoldsNamedSchemas(member.key()) && member.value().is_object()) {
      for (const auto& named : member.value().get_object()) Index(named.value(), scope);
    } else if (!HoldsData(member.key())) {
      Index(member.value(), scope);
    }
  }
}

}  // namespace chronik_validator_schema

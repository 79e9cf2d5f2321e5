// SPDX-License-Identifier: Apache-2.0
#include "json_documents.h"

#include <curl/curl.h>

#include <format>
#include <utility>
#include <vector>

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

void ReadVocabularies(const json::object& vocabularies, Dialect& dialect) {
  dialect.has_validation = dialect.has_applicators = dialect.has_unevaluated = false;
  for (const auto& member : vocabularies) {
    const std::string_view uri = member.key();
    const bool standard = uri.starts_with("https://json-schema.org/draft/") && !uri.ends_with("/format-assertion");
    if (!standard && member.value() == true) throw BadSchema("vocabulary '" + std::string(uri) + "' is not supported");
    dialect.has_validation |= standard && uri.ends_with("/validation");
    dialect.has_applicators |= standard && uri.ends_with("/applicator");
    dialect.has_unevaluated |=
        standard && uri.ends_with(dialect.draft == Draft::k2019 ? "/applicator" : "/unevaluated");
  }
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
  root_ = &documents_.back();
  std::vector<const std::string*> bases;
  for (size_t i = 0; i < texts.size(); ++i)
    bases.push_back(Define(ResolveUri(kDefaultBase, texts[i].name), documents_[i]));
  // A reference without $schema inherits the draft, but not the vocabularies.
  const Json& declared = Member(root(), "$schema");
  const Draft draft = declared.is_null() ? Draft::kUndeclared : DialectNamed(StringOf(declared, "$schema")).draft;
  for (size_t i = 0; i < texts.size(); ++i) Index(documents_[i], {bases[i], {draft}});
}

const Json& JsonDocuments::TargetOf(const Json& schema, std::string_view keyword) {
  const std::string reference = StringMember(schema, keyword);
  const std::string fragment = FragmentOf(reference);
  if (const Json* document = FindDocument(*ScopeOf(schema).base, reference)) {
    boost::system::error_code error;
    if (const Json* target = document->find_pointer(fragment, error)) return *target;
    const auto anchor = by_uri_.find(*ScopeOf(*document).base + "#" + fragment);
    if (anchor != by_uri_.end()) return *anchor->second;
  }
  throw BadSchema(std::format("{} '{}' is not in the schema or its references", keyword, reference));
}

std::optional<std::string> JsonDocuments::DynamicAnchorOf(const Json& schema, std::string_view keyword) {
  const Json& target = TargetOf(schema, keyword);
  const std::string name = FragmentOf(StringMember(schema, keyword));
  const bool dynamic = keyword == "$recursiveRef" ? Member(target, "$recursiveAnchor") == true
                                                  : Member(target, "$dynamicAnchor") == json::string_view(name);
  return dynamic ? std::optional(name) : std::nullopt;
}

const JsonDocuments::DynamicAnchors* JsonDocuments::DynamicAnchorsAround(const Json& schema) const {
  const auto found = dynamic_anchors_.find(ScopeOf(schema).base);
  return found != dynamic_anchors_.end() ? &found->second : nullptr;
}

const Json* JsonDocuments::FindDocument(const std::string& base, const std::string& reference) {
  const std::string uri = ResolveUri(base, reference);
  auto document = by_uri_.find(uri);
  // A registry names a reference as the $ref spells it, whatever the base is.
  if (document == by_uri_.end()) document = by_uri_.find(ResolveUri(kDefaultBase, reference));
  if (document != by_uri_.end()) return document->second;
  const std::optional<Draft> draft = DraftNamed(uri);
  if (!draft) return nullptr;
  const Json& meta_schema = documents_.emplace_back(MetaSchemaOf(*draft));
  Index(meta_schema, {Define(uri, meta_schema), {*draft}});
  return &meta_schema;
}

// A meta-schema other than the standard ones must be a reference, and must declare a standard one.
Dialect JsonDocuments::DialectNamed(const std::string& uri) const {
  if (const std::optional<Draft> draft = DraftNamed(uri)) return {*draft};
  const auto found = by_uri_.find(ResolveUri(kDefaultBase, uri));
  const bool declares = found != by_uri_.end() && Member(*found->second, "$schema").is_string();
  const std::optional<Draft> draft = declares ? DraftNamed(StringMember(*found->second, "$schema")) : std::nullopt;
  if (!draft) throw BadSchema("$schema '" + uri + "' is not supported");
  Dialect dialect{*draft};
  if (const Json& vocabularies = Member(*found->second, "$vocabulary"); !vocabularies.is_null())
    ReadVocabularies(ObjectOf(vocabularies, "$vocabulary"), dialect);
  return dialect;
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
  if (Member(schema, "$schema").is_string()) scope.dialect = DialectNamed(StringMember(schema, "$schema"));
  const Draft draft = scope.dialect.draft;
  // Old drafts ignore an id beside $ref, but generators write both at a document's root.
  const bool ignored = draft < Draft::k2019 && schema.get_object().contains("$ref") && by_uri_[*scope.base] != &schema;
  if (const Json& id = Member(schema, draft == Draft::k4 ? "id" : "$id"); id.is_string() && !ignored) {
    const std::string uri = StringOf(id, "$id");
    if (const std::string base = ResolveUri(*scope.base, uri); base != *scope.base) scope.base = Define(base, schema);
    if (!FragmentOf(uri).empty()) Define(*scope.base + "#" + FragmentOf(uri), schema);
  }
  IndexAnchors(schema, scope);
  scopes_.emplace(&schema, scope);
  for (const auto& member : schema.get_object()) {
    if (HoldsNamedSchemas(member.key()) && member.value().is_object()) {
      for (const auto& named : member.value().get_object()) Index(named.value(), scope);
    } else if (!HoldsData(member.key())) {
      Index(member.value(), scope);
    }
  }
}

void JsonDocuments::IndexAnchors(const Json& schema, const Scope& scope) {
  for (const char* keyword : {"$anchor", "$dynamicAnchor"}) {
    if (Member(schema, keyword).is_string()) Define(*scope.base + "#" + StringMember(schema, keyword), schema);
  }
  if (Member(schema, "$dynamicAnchor").is_string())
    dynamic_anchors_[scope.base][StringMember(schema, "$dynamicAnchor")] = &schema;
  if (Member(schema, "$recursiveAnchor") == true && by_uri_[*scope.base] == &schema)
    dynamic_anchors_[scope.base][""] = &schema;
}

}  // namespace chronik_validator_schema

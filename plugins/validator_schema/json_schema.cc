// SPDX-License-Identifier: Apache-2.0
// Compiles JSON Schema, drafts 4 to 2020-12, into JsonNodes.
#include <algorithm>
#include <array>
#include <boost/json/monotonic_resource.hpp>
#include <format>

#include "json_documents.h"
#include "json_node.h"

namespace chronik_validator_schema {
namespace {

constexpr size_t kSubschemasMax = 50'000;
constexpr size_t kPatternsMax = 2048;
constexpr size_t kLinearPatternsMax = 256;

std::vector<std::string> NamesOf(const Json& list, std::string_view keyword) {
  std::vector<std::string> names;
  for (const Json& name : ArrayOf(list, keyword)) names.push_back(StringOf(name, keyword));
  return names;
}

unsigned TypesNamed(const std::string& name) {
  constexpr std::pair<std::string_view, unsigned> kTypes[] = {
      {"null", JsonNode::kNull},       {"boolean", JsonNode::kBoolean},
      {"integer", JsonNode::kInteger}, {"number", JsonNode::kInteger | JsonNode::kFraction},
      {"string", JsonNode::kString},   {"array", JsonNode::kArray},
      {"object", JsonNode::kObject}};
  for (const auto& [known, types] : kTypes) {
    if (name == known) return types;
  }
  throw BadSchema("type '" + name + "' is not defined");
}

void ReadTypes(const Json& value, JsonNode& node) {
  node.types = 0;
  for (const std::string& name : value.is_array() ? NamesOf(value, "type") : std::vector{StringOf(value, "type")}) {
    node.type_fault = (node.types == 0 ? "is not of the type " : std::move(node.type_fault) + " or ") + name;
    node.types |= TypesNamed(name);
  }
}

// Reads the keywords that every draft has, and that contain no subschema.
void ReadAssertion(const Json& schema, std::string_view key, const Json& value, JsonNode& node) {
  // In draft 4, a flag makes the bound beside it exclusive.
  const auto bound = [&](const char* inclusive) -> std::optional<long double> {
    if (value == false) return std::nullopt;
    return value == true ? NumberOf(Member(schema, inclusive), inclusive) : NumberOf(value, key);
  };
  if (key == "type") ReadTypes(value, node);
  if (key == "minimum") node.number.minimum = NumberOf(value, key);
  if (key == "maximum") node.number.maximum = NumberOf(value, key);
  if (key == "exclusiveMinimum") node.number.exclusive_minimum = bound("minimum");
  if (key == "exclusiveMaximum") node.number.exclusive_maximum = bound("maximum");
  if (key == "multipleOf" && NumberOf(value, key) <= 0) throw BadSchema("multipleOf is not positive");
  if (key == "multipleOf") node.number.multiple_of = NumberOf(value, key);
  if (key == "minLength") node.length.min = CountOf(value, key);
  if (key == "maxLength") node.length.max = CountOf(value, key);
  if (key == "minItems") node.array.size.min = CountOf(value, key);
  if (key == "maxItems") node.array.size.max = CountOf(value, key);
  if (key == "uniqueItems" && !value.is_bool()) throw BadSchema("uniqueItems is not a boolean");
  if (key == "uniqueItems") node.array.unique = value.get_bool();
  if (key == "minProperties") node.object.size.min = CountOf(value, key);
  if (key == "maxProperties") node.object.size.max = CountOf(value, key);
  if (key == "required") node.object.required = NamesOf(value, key);
  if (key == "enum") {
    node.choices.emplace();
    for (const Json& choice : ArrayOf(value, key)) node.choices->insert(CanonicalForm(choice));
  }
}

// A dialect without the vocabulary of a keyword takes it for an annotation.
bool Ignores(const Dialect& dialect, std::string_view key) {
  constexpr std::string_view kApplicators[] = {"allOf",
                                               "anyOf",
                                               "oneOf",
                                               "not",
                                               "if",
                                               "then",
                                               "else",
                                               "items",
                                               "prefixItems",
                                               "additionalItems",
                                               "contains",
                                               "properties",
                                               "patternProperties",
                                               "additionalProperties",
                                               "propertyNames",
                                               "dependentSchemas"};
  if (key.starts_with('$')) return false;
  if (key.starts_with("unevaluated")) return !dialect.has_unevaluated;
  return std::ranges::count(kApplicators, key) > 0 ? !dialect.has_applicators : !dialect.has_validation;
}

// JavaScript writes half of a surrogate pair for a text that was cut inside an emoji. JSON's grammar allows that, and
// Boost.JSON does not. U+FFFD has the same length.
std::string WithoutLoneSurrogates(std::string_view payload, Walk& walk) {
  static const RE2 kEscape(
      R"(\\(?:u[dD][89abAB][[:xdigit:]]{2}\\u[dD][c-fC-F][[:xdigit:]]{2}|u([dD][89a-fA-F][[:xdigit:]]{2})|.))",
      RE2::Latin1);
  std::string repaired(payload);
  re2::StringPiece rest(payload.data(), payload.size());
  for (re2::StringPiece lone; RE2::FindAndConsume(&rest, kEscape, &lone);) {
    walk.Spend(0);
    if (!lone.empty()) repaired.replace(lone.data() - payload.data(), lone.size(), "fffd");
  }
  return repaired;
}

class JsonSchema final : public Schema {
 public:
  explicit JsonSchema(const SchemaTexts& texts) : documents_(texts), root_(NodeOf(documents_.root())) {
    while (!unread_.empty()) {
      const Json* schema = unread_.back();
      unread_.pop_back();
      Read(*schema, nodes_[schema]);
    }
  }

  void Check(std::string_view /*selector*/, std::string_view payload, Walk& walk) const override {
    std::array<unsigned char, 8192> buffer;  // spares small records the heap
    json::monotonic_resource memory(buffer.data(), buffer.size());
    boost::system::error_code error;
    Json value = json::parse(payload, error, &memory, {.max_depth = kNestingMax});
    if (error && payload.find("\\u") != std::string_view::npos)
      value = json::parse(WithoutLoneSurrogates(payload, walk), error, &memory, {.max_depth = kNestingMax});
    if (error == json::error::too_deep) walk.GiveUp("it is nested too deeply");
    if (error) walk.Fail("is not JSON: " + error.message());
    CheckJson(*root_, value, walk);
  }

 private:
  // The node is filled in later, so that cycles and long chains of $ref need no recursion.
  const JsonNode* NodeOf(const Json& schema) {
    const auto [node, is_new] = nodes_.try_emplace(&schema);
    if (nodes_.size() > kSubschemasMax) throw BadSchema(std::format("it has more than {} subschemas", kSubschemasMax));
    if (is_new) unread_.push_back(&schema);
    return &node->second;
  }

  void AddNodes(const Json& list, std::string_view keyword, JsonNodes& nodes) {
    if (ArrayOf(list, keyword).empty() && keyword != "items") throw BadSchema(std::string(keyword) + " is empty");
    for (const Json& schema : list.get_array()) nodes.push_back(NodeOf(schema));
  }

  const Pattern* PatternOf(const std::string& text) {
    const auto engines =
        patterns_.size() < kLinearPatternsMax ? Pattern::Engines::kBoth : Pattern::Engines::kBacktracking;
    const Pattern& pattern = patterns_.try_emplace(text, text, engines).first->second;
    if (patterns_.size() > kPatternsMax) throw BadSchema(std::format("it has more than {} patterns", kPatternsMax));
    return &pattern;
  }

  const JsonAnchors* AnchorsAround(const Json& schema) {
    const JsonDocuments::DynamicAnchors* declared = documents_.DynamicAnchorsAround(schema);
    if (declared == nullptr) return nullptr;
    const auto [anchors, is_new] = anchors_.try_emplace(declared);
    if (is_new) {
      for (const auto& [name, target] : *declared) anchors->second[name] = NodeOf(*target);
    }
    return &anchors->second;
  }

  void Read(const Json& schema, JsonNode& node) {
    if (schema == false) node.types = 0;
    if (schema.is_bool()) return;
    const Dialect dialect = documents_.DialectOf(schema);
    if (schema.get_object().contains("$ref")) {
      node.all_of.push_back(NodeOf(documents_.TargetOf(schema, "$ref")));
      if (dialect.draft < Draft::k2019) return;  // these drafts ignore the keywords beside $ref
    }
    for (const auto& member : schema.get_object()) {
      if (Ignores(dialect, member.key())) continue;
      ReadAssertion(schema, member.key(), member.value(), node);
      ReadApplicator(schema, member.key(), member.value(), node);
      ReadLaterKeyword(dialect.draft, member.key(), member.value(), node);
      if (member.key() == "$recursiveRef" && dialect.draft >= Draft::k2019)
        ReadDynamicReference(schema, member.key(), node);
      if (member.key() == "$dynamicRef" && dialect.draft >= Draft::k2020)
        ReadDynamicReference(schema, member.key(), node);
    }
    node.anchors = AnchorsAround(schema);
    node.needs_context = node.anchors != nullptr || !node.dynamic_references.empty() ||
                         node.unevaluated_items != nullptr || node.unevaluated_properties != nullptr;
  }

  void ReadDynamicReference(const Json& schema, std::string_view key, JsonNode& node) {
    const JsonNode* target = NodeOf(documents_.TargetOf(schema, key));
    if (const std::optional<std::string> anchor = documents_.DynamicAnchorOf(schema, key)) {
      node.dynamic_references.push_back({*anchor, target});
    } else {
      node.all_of.push_back(target);
    }
  }

  void ReadApplicator(const Json& schema, std::string_view key, const Json& value, JsonNode& node) {
    if (key == "allOf") AddNodes(value, key, node.all_of);
    if (key == "anyOf") AddNodes(value, key, node.any_of);
    if (key == "oneOf") AddNodes(value, key, node.one_of);
    if (key == "not") node.negated = NodeOf(value);
    if (key == "pattern") node.pattern = PatternOf(StringOf(value, key));
    if (key == "items" && value.is_array()) AddNodes(value, key, node.array.first_items);
    if (key == "items" && !value.is_array()) node.array.other_items = NodeOf(value);
    if (key == "additionalItems" && Member(schema, "items").is_array()) node.array.other_items = NodeOf(value);
    if (key == "additionalProperties") node.object.other_properties = NodeOf(value);
    if (key == "dependencies") ReadDependencies(key, value, node.object);
    if (key == "properties") {
      for (const auto& member : ObjectOf(value, key)) node.object.properties[member.key()] = NodeOf(member.value());
    }
    if (key == "patternProperties") {
      for (const auto& member : ObjectOf(value, key))
        node.object.patterns.emplace_back(PatternOf(member.key()), NodeOf(member.value()));
    }
  }

  void ReadLaterKeyword(Draft draft, std::string_view key, const Json& value, JsonNode& node) {
    if (draft < Draft::k6) return;
    if (key == "const") node.constant = CanonicalForm(value);
    if (key == "contains") node.array.contains = NodeOf(value);
    if (key == "propertyNames") node.object.names = NodeOf(value);
    if (draft < Draft::k7) return;
    if (key == "if") node.condition = NodeOf(value);
    if (key == "then") node.then = NodeOf(value);
    if (key == "else") node.otherwise = NodeOf(value);
    if (draft < Draft::k2019) return;
    if (key == "minContains") node.array.contained.min = CountOf(value, key);
    if (key == "maxContains") node.array.contained.max = CountOf(value, key);
    if (key == "dependentRequired" || key == "dependentSchemas") ReadDependencies(key, value, node.object);
    if (key == "unevaluatedItems") node.unevaluated_items = NodeOf(value);
    if (key == "unevaluatedProperties") node.unevaluated_properties = NodeOf(value);
    if (draft < Draft::k2020) return;
    if (key == "prefixItems") AddNodes(value, key, node.array.first_items);
    if (key == "contains") node.array.contains_evaluates = true;
  }

  void ReadDependencies(std::string_view key, const Json& value, ObjectRules& rules) {
    for (const auto& member : ObjectOf(value, key)) {
      if (member.value().is_array()) {
        rules.dependencies.push_back({member.key(), NamesOf(member.value(), key), nullptr});
      } else {
        rules.dependencies.push_back({member.key(), {}, NodeOf(member.value())});
      }
    }
  }

  JsonDocuments documents_;  // the nodes point into them
  std::map<const Json*, JsonNode> nodes_;
  std::map<std::string, Pattern> patterns_;
  std::map<const JsonDocuments::DynamicAnchors*, JsonAnchors> anchors_;
  std::vector<const Json*> unread_;
  const JsonNode* root_;
};

}  // namespace

SchemaPtr CompileJson(const SchemaTexts& texts) { return std::make_shared<JsonSchema>(texts); }

}  // namespace chronik_validator_schema

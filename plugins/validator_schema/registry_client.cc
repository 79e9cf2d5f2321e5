// SPDX-License-Identifier: Apache-2.0
#include "registry_client.h"

#include <format>

#include <boost/endian/conversion.hpp>
#include <boost/uuid/uuid_io.hpp>

#include "apicurio_ids.h"
#include "references.h"

namespace chronik_validator_schema {
namespace {

int64_t NumberIn(SchemaId id) {
  const auto* bytes = reinterpret_cast<const unsigned char*>(id.bytes.data());
  return id.kind == SchemaId::kNumber ? boost::endian::load_big_s32(bytes) : boost::endian::load_big_s64(bytes);
}

// Empty unless the URL ends in /contexts/NAME.
std::string ContextOfUrl(const std::string& url) {
  const size_t slash = url.rfind('/');
  if (!std::string_view(url).substr(0, slash).ends_with("/contexts")) return "";
  std::string context = url.substr(slash + 1);
  std::erase(context, ':');
  return context.starts_with('.') ? context : "." + context;
}

// Deserializers send the subject with an id, and the registry finds the id's context by it.
std::string QueryFor(const Subject& subject) {
  const std::string spelling = Subject{subject.context, subject.is_prefix() ? "" : subject.name}.Spelling();
  return spelling.empty() ? "" : "subject=" + sdk::PercentEncode(spelling);
}

}  // namespace

std::string NameOf(SchemaId id) {
  if (id.kind == SchemaId::kGuid) return "its schema";  // a GUID may be any 16 bytes of the record
  return (id.kind == SchemaId::kGlobalId ? "global id " : "schema ") + std::to_string(NumberIn(id));
}

RegistryClient::RegistryClient(const RegistrySettings& settings, std::atomic<bool>& stopping)
    : url_(settings.url), connection_(settings, stopping) {}

void RegistryClient::Ping() {
  RequireForm(Get("/schemas/types").Take().is_array());
  // Karapace and Redpanda serve the types without a login. The right to read the config is not needed.
  if (Response config = Get("/config"); config.status == kHttpUnauthorized) config.Take();
}

Fetched RegistryClient::Fetch(const SchemaKey& key) {
  const std::string name = NameOf(key.id());
  const Subject subject = Subject::Parse(key.subject());
  Fetched fetched{Fetched::kAbsent, name + " is not in the registry"};
  if (key.id().kind == SchemaId::kGlobalId) fetched.reason += ", or not of the subject " + key.subject();
  try {
    for (const Number& number : NumbersOf(key.id(), subject)) {
      fetched = FetchNumber(number.value, {number.context, subject.name}, name);
      if (fetched.outcome == Fetched::kFound) break;
    }
  } catch (const BadSchema& error) {
    return {Fetched::kIncomplete, name + ": " + error.what()};
  }
  return fetched;
}

RegisteredSchema RegistryClient::Read(std::string_view id) {
  const SchemaId parsed{static_cast<SchemaId::Kind>(id.front()), id.substr(1)};
  for (const Number& number : NumbersOf(parsed, {})) {
    Fetched fetched = FetchNumber(number.value, {number.context, "*"}, std::format("id {}", number.value));
    if (fetched.outcome != Fetched::kFound) throw BadSchema(fetched.reason);
    return std::move(fetched.schema);
  }
  throw BadSchema("its id is not in the registry");
}

Json RegistryClient::Describe(const std::string& path) {
  Json description = Get(path).TakeIfFound();
  RequireForm(description.is_null() || Member(description, "schema").is_string());
  return description;
}

std::vector<RegistryClient::Number> RegistryClient::NumbersOf(SchemaId id, const Subject& subject) {
  if (id.kind == SchemaId::kGuid) return NumbersOfGuid(id.bytes, subject.context);
  std::optional<int64_t> number = NumberIn(id);
  if (id.kind == SchemaId::kGlobalId)
    number = IsApicurio(url_) ? ContentIdOf(connection_, url_, *number, subject) : std::nullopt;
  if (!number || *number < 0) return {};
  return {{*number, subject.context}};
}

// Without a context in the subject or the URL, the default context is first.
std::vector<RegistryClient::Number> RegistryClient::NumbersOfGuid(std::string_view bytes, std::string context) {
  boost::uuids::uuid guid{};
  std::ranges::copy(bytes, guid.begin());
  const std::string path = "/schemas/guids/" + to_string(guid) + "/ids";
  Response response = Get(path);
  if (response.status == kHttpNotFound) {
    // A registry without GUIDs responds like a proxy without a registry, so the 404 must recur after a sign of life.
    Ping();
    response = Get(path);
  }
  if (response.status == kHttpNotFound) return {};
  if (context.empty()) context = ContextOfUrl(url_);
  const Json ids = response.Take();
  RequireForm(ids.is_array());
  std::vector<Number> numbers;
  for (const Json& item : ids.get_array()) {
    RequireForm(Member(item, "id").is_int64() && Member(item, "context").is_string());
    const Number number{Member(item, "id").get_int64(), StringMember(item, "context")};
    if (context.empty() || number.context == context)
      numbers.insert(number.context == kDefaultContext ? numbers.begin() : numbers.end(), number);
  }
  return numbers;
}

Fetched RegistryClient::FetchNumber(int64_t number, const Subject& subject, const std::string& name) {
  const std::string path = std::format("/schemas/ids/{}", number);
  const std::string query = QueryFor(subject);
  const Json description = Describe(query.empty() ? path : path + "?" + query);
  if (description.is_null()) return {Fetched::kAbsent, name + " is not in the registry"};
  const std::optional<Subject> owner = subject.name == "*" ? subject : FindSubject(path, query, subject);
  if (!owner) return {Fetched::kAbsent, name + " is not a version of the subject " + subject.Spelling()};
  return {.outcome = Fetched::kFound, .schema = WithReferences(description, owner->context)};
}

// A soft-deleted version counts, because consumers can still read it. Redpanda lists one only under /subjects, and
// Apicurio 2 lacks that route.
std::optional<Subject> RegistryClient::FindSubject(const std::string& path, const std::string& query,
                                                   const Subject& subject) {
  for (const std::string_view list : {"/versions", "/subjects"}) {
    Response response = Get(path + std::string(list) + "?deleted=true" + (query.empty() ? "" : "&") + query);
    if (list == "/subjects" && response.status == kHttpNotFound) break;
    const Json rows = response.TakeIfFound();
    if (rows.is_null()) continue;
    RequireForm(rows.is_array());
    for (const Json& row : rows.get_array()) {
      const Json& spelling = row.is_object() ? Member(row, "subject") : row;
      RequireForm(spelling.is_string());
      if (Subject found = Subject::Parse(StringOf(spelling, "subject")); subject.Covers(found)) return found;
    }
  }
  return std::nullopt;
}

// A reference without a context is in that of the schema.
RegisteredSchema RegistryClient::WithReferences(const Json& description, const std::string& context) {
  SchemaTexts texts = GatherTexts(description, [&](const Json& reference) {
    std::string subject = StringMember(reference, "subject");
    if (Subject::Parse(subject).context.empty()) subject = Subject{context, subject}.Spelling();
    const Json& number = Member(reference, "version");
    const std::string version = number == -1 ? "latest" : std::to_string(CountOf(number, "version"));
    Json found = Describe("/subjects/" + sdk::PercentEncode(subject) + "/versions/" + version + "?deleted=true");
    if (found.is_null()) throw BadSchema(std::format("version {} of {} is not in the registry", version, subject));
    return found;
  });
  const Json& type = Member(description, "schemaType");
  return {type.is_null() ? "AVRO" : StringOf(type, "schemaType"), std::move(texts)};
}

}  // namespace chronik_validator_schema

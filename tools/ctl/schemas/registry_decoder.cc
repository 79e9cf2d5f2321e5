// SPDX-License-Identifier: Apache-2.0
// Finds the schema of each record in a registry, and asks once for each id.
#include <atomic>
#include <chrono>
#include <format>
#include <map>
#include <memory>

#include "plugins/validator_schema/registry_client.h"
#include "tools/ctl/command.h"
#include "tools/ctl/record_decoder.h"
#include "tools/ctl/schemas/json_view.h"

namespace chronik::ctl {
namespace {

class RegistryDecoder {
 public:
  explicit RegistryDecoder(const schemas::RegistrySettings& settings)
      : url_(settings.url), client_(settings, stopping_) {}

  std::string Decode(const EncodedPart& part) try {
    constexpr std::chrono::seconds kRecordTimeMax{5};
    schemas::Walk walk(kRecordTimeMax);
    walk.Begin(part.name);
    const std::string_view carrier = part.id_header.value_or(part.bytes);
    const std::string_view id = schemas::LeadingSchemaId(carrier);
    walk.Require(!id.empty(), "has no schema id");
    const KnownSchema& known = Find(std::string(id));
    if (!known.fault.empty()) walk.Fail("its schema cannot be used: " + known.fault);
    const std::string_view after_id = carrier.substr(id.size());
    const std::string_view selector = after_id.substr(0, known.schema ? known.schema->SelectorSize(after_id, walk) : 0);
    const std::string_view payload = part.id_header ? part.bytes : after_id.substr(selector.size());
    if (!known.schema) return CompactJson(payload, walk);
    known.schema->Check(selector, payload, walk);
    return known.view(selector, payload, walk);
  } catch (const schemas::BadRecord& bad) {
    throw Undecodable(bad.what());
  }

 private:
  // JSON can be read without its schema, so a JSON Schema has neither `schema` nor `view`.
  struct KnownSchema {
    std::string fault;
    schemas::SchemaPtr schema;
    JsonView view;
  };

  const KnownSchema& Find(const std::string& id) {
    if (const auto found = known_.find(id); found != known_.end()) return found->second;
    KnownSchema known;
    try {
      const auto [type, texts] = client_.Read(id);
      if (type != "JSON") {
        known.schema = schemas::Compile(type, texts);
        known.view = type == "AVRO" ? AvroView(texts) : ProtobufView(texts);
      }
    } catch (const schemas::BadSchema& error) {
      known.fault = error.what();
    } catch (const std::runtime_error& error) {
      throw Failure(kFailed, std::format("schema registry {}: {}", url_, error.what()));
    }
    return known_[id] = std::move(known);
  }

  const std::string url_;
  std::atomic<bool> stopping_{false};
  schemas::RegistryClient client_;
  std::map<std::string, KnownSchema> known_;
};

void CheckRegistryUrl(const RegistryOptions& options) {
  // Messages print the URL.
  if (options.url.find_first_of("@?#") != std::string::npos)
    throw Failure(kUsage, "--registry has a user, a query or a fragment; use --registry-user");
  if (options.url.starts_with("https://")) return;
  if (!options.url.starts_with("http://"))
    throw Failure(kUsage, "--registry '" + options.url + "' is not an http or https URL");
  if (!options.ca_file.empty() || !options.cert_file.empty())
    throw Failure(kUsage, "certificates are given, but --registry '" + options.url + "' is not https");
}

}  // namespace

RecordDecoder MakeRecordDecoder(const RegistryOptions& options, int timeout_s) {
  CheckRegistryUrl(options);
  schemas::RegistrySettings settings{};
  settings.url = options.url.substr(0, options.url.find_last_not_of('/') + 1);
  settings.username = options.username;
  settings.password_file = options.password_file;
  settings.tls = {.cert_file = options.cert_file, .key_file = options.key_file, .ca_file = options.ca_file};
  settings.timeout = std::chrono::seconds(timeout_s);
  try {
    return std::bind_front(&RegistryDecoder::Decode, std::make_shared<RegistryDecoder>(settings));
  } catch (const sdk::Error& error) {
    throw Failure(kUsage, std::string("--registry: ") + error.what());
  }
}

}  // namespace chronik::ctl

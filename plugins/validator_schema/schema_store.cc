// SPDX-License-Identifier: Apache-2.0
#include "schema_store.h"

#include <chronik/sdk/secret_file.h>
#include <openssl/sha.h>

#include <array>
#include <boost/algorithm/hex.hpp>
#include <boost/json/serialize.hpp>
#include <format>
#include <fstream>

#include "references.h"

namespace chronik_validator_schema {
namespace {

namespace fs = std::filesystem;

std::string Encode(const RegisteredSchema& schema) {
  json::array texts;
  for (const SchemaText& text : schema.texts) texts.push_back(json::object{{"name", text.name}, {"text", text.text}});
  return json::serialize(json::object{{"schemaType", schema.type}, {"texts", std::move(texts)}});
}

RegisteredSchema Decode(const std::string& bytes) {
  const Json file = ParseJson(bytes);
  RegisteredSchema schema{StringMember(file, "schemaType"), {}};
  for (const Json& text : ArrayOf(Member(file, "texts"), "texts"))
    schema.texts.push_back({StringMember(text, "name"), StringMember(text, "text")});
  if (schema.texts.empty()) throw BadSchema("texts is empty");
  return schema;
}

}  // namespace

SchemaStore::SchemaStore(fs::path directory, std::string registry_url)
    : directory_(std::move(directory)), registry_url_(std::move(registry_url)) {}

std::optional<RegisteredSchema> SchemaStore::Load(const SchemaKey& key) const try {
  constexpr size_t kEscapedBytesMax = 8 * kSchemaBytesMax;
  return Decode(sdk::ReadCredentialFile("a stored schema", PathOf(key), kEscapedBytesMax));
} catch (const std::exception&) {
  return std::nullopt;
}

bool SchemaStore::IsFresh(const SchemaKey& key, std::chrono::nanoseconds age) const {
  std::error_code absent;
  const Clock::time_point saved = fs::last_write_time(PathOf(key), absent);
  const Clock::time_point now = Clock::now();
  return !absent && saved >= started_ && saved <= now && now - saved < age;
}

std::string SchemaStore::Save(const SchemaKey& key, const RegisteredSchema& schema) {
  const std::string bytes = Encode(schema);
  const fs::path temporary = directory_ / "new";
  const std::scoped_lock lock(writing_);
  std::error_code error;
  fs::create_directories(directory_, error);
  if (!error) {
    std::ofstream file(temporary, std::ios::binary);
    file << bytes;
    file.close();
    if (!file) error.assign(errno != 0 ? errno : EIO, std::system_category());
  }
  // The file system's own clock is coarser than started_.
  if (!error) fs::last_write_time(temporary, Clock::now(), error);
  if (!error) fs::rename(temporary, PathOf(key), error);
  return error ? std::format("cannot store a schema in {}: {}", directory_.string(), error.message()) : "";
}

void SchemaStore::Remove(const SchemaKey& key) {
  std::error_code ignored;
  fs::remove(PathOf(key), ignored);
}

void SchemaStore::RemoveOlderThan(std::chrono::nanoseconds age) {
  const std::scoped_lock lock(writing_);
  std::error_code listing;
  for (fs::directory_iterator file(directory_, listing); !listing && file != fs::directory_iterator();
       file.increment(listing)) {
    std::error_code error;
    const Clock::time_point saved = file->last_write_time(error);
    if (!error && saved < Clock::now() - age) fs::remove(file->path(), error);
  }
}

fs::path SchemaStore::PathOf(const SchemaKey& key) const {
  const std::string identity = registry_url_ + '\0' + key.text();
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  SHA256(reinterpret_cast<const unsigned char*>(identity.data()), identity.size(), digest.data());
  std::string name;
  boost::algorithm::hex_lower(digest, std::back_inserter(name));
  return directory_ / (name + ".json");
}

}  // namespace chronik_validator_schema

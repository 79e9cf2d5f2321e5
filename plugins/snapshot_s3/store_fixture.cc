// SPDX-License-Identifier: Apache-2.0
#include "plugins/snapshot_s3/store_fixture.h"

#include <unistd.h>

#include <cstdlib>

#include <chronik/sdk/crc32c.h>

#include "plugins/snapshot_s3/options.h"

namespace chronik_snapshot_s3 {

Outcome OutcomeOf(const std::function<void()>& operation) {
  chr_error error{};
  error.struct_size = sizeof(error);
  const chr_status status = chronik::sdk::Guard(&error, operation);
  return {status, error.message};
}

std::string TestData(size_t size) {
  std::string data(size, '\0');
  for (size_t i = 0; i < size; ++i) data[i] = static_cast<char>((i * 2654435761U) >> 24);
  return data;
}

StoreFixture::StoreFixture() {
  std::vector<std::string> names;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view variable(*entry);
    names.emplace_back(variable.substr(0, variable.find('=')));
  }
  for (const std::string& name : names) {
    if (name.starts_with("AWS_") || name.ends_with("_proxy") || name.ends_with("_PROXY")) ::unsetenv(name.c_str());
  }
  ::setenv("AWS_ACCESS_KEY_ID", "fixed-key", 1);
  ::setenv("AWS_SECRET_ACCESS_KEY", "fixed-secret", 1);
}

void StoreFixture::Open(Options options) {
  options.insert({{"endpoint", bucket_.server().url()}, {"bucket", "archive"}, {"part_bytes", "5MiB"}});
  options.emplace("upload_memory", "0");  // most tests script and inspect parts by their order
  store_.reset();
  fake_ = std::make_unique<chronik::sdk::testing::FakeHost>(
      chronik::sdk::testing::FakeHostSetup{.option_table = kOptions, .options = options, .simulated_time = true});
  host_ = std::make_unique<chronik::sdk::Host>(fake_->raw());
  S3Store::Validate(*host_);
  store_ = std::make_unique<S3Store>(*host_);
}

void StoreFixture::Put(const std::string& key, const std::string& data) {
  const auto bytes = std::as_bytes(std::span(data));
  const auto writer = store_->Put(key, 0, {});
  writer->Write(bytes);
  writer->Commit(bytes.size(), chronik::sdk::Crc32c(bytes));
}

std::string StoreFixture::Get(const std::string& key, uint64_t offset, uint64_t size) {
  std::string data;
  for (const auto reader = store_->Get(key, offset, size, {}); !reader->AtEnd();) {
    const chronik::sdk::Buffer part = reader->Read(UINT64_MAX);
    data.append(reinterpret_cast<const char*>(part.data()), part.size());
  }
  return data;
}

std::vector<std::string> StoreFixture::List() {
  std::vector<std::string> keys;
  store_->List("", [&](std::string_view key, uint64_t, uint64_t) { keys.emplace_back(key); }, {});
  return keys;
}

}  // namespace chronik_snapshot_s3

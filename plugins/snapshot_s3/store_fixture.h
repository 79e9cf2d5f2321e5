// SPDX-License-Identifier: Apache-2.0
// A test fixture with an S3Store in front of a MockBucket. The host's clock moves only when a test advances it, so
// retry_timeout does not depend on the speed of the machine.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <chronik/sdk/testing/fake_host.h>

#include "plugins/snapshot_s3/mock_bucket.h"
#include "plugins/snapshot_s3/s3_store.h"

namespace chronik_snapshot_s3 {

inline constexpr size_t kMiB = 1 << 20;
inline constexpr size_t kTestPartBytes = 5 * kMiB;

struct Outcome {
  chr_status status = CHR_OK;
  std::string message;  // truncated as the host receives it
};

Outcome OutcomeOf(const std::function<void()>& operation);
// Returns bytes that differ from position to position.
std::string TestData(size_t size);

class StoreFixture : public testing::Test {
 protected:
  using Options = std::map<std::string, std::string>;

  // Replaces all AWS and proxy variables of the environment, so that no test can reach a real service.
  StoreFixture();

  // Validates the options and creates the store. Endpoint, bucket and part_bytes have defaults.
  void Open(Options options = {});
  void Put(const std::string& key, const std::string& data);
  std::string Get(const std::string& key, uint64_t offset = 0, uint64_t size = 0);
  std::vector<std::string> List();

  MockBucket bucket_;
  std::unique_ptr<chronik::sdk::testing::FakeHost> fake_;
  std::unique_ptr<chronik::sdk::Host> host_;
  std::unique_ptr<S3Store> store_;
};

}  // namespace chronik_snapshot_s3

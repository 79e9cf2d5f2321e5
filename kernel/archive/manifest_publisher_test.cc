// SPDX-License-Identifier: Apache-2.0
// Goal: the published objects always make up the manifest, and a change of a long one writes little.
#include <gtest/gtest.h>

#include <map>
#include <random>

#include "kernel/archive/manifest_keys.h"
#include "kernel/archive/manifest_publisher.h"
#include "kernel/archive/test_chunks.h"

namespace chronik::archive {
namespace {

class ManifestPublisherTest : public testing::Test {
 protected:
  // Returns the bytes that were written.
  size_t Commit(const Change& change) {
    EXPECT_TRUE(manifest_.Apply(change, Term(1)));
    publisher_.OnCommitted(change);
    const ManifestPublisher::Copy copy = publisher_.Next(manifest_, ManifestKey("c", GroupId(2), manifest_), 4);
    bucket_[copy.key] = copy.bytes;
    for (const std::string& key : publisher_.OnPublished(manifest_, copy.key)) bucket_.erase(key);
    return copy.bytes.size();
  }
  size_t Append() {
    return Commit(Adding(manifest_, ChunkOf(manifest_.end.index.value + 1, manifest_.end.index.value + 10)));
  }
  Result<Manifest> Published() {
    ManifestKeys keys;
    for (const auto& [key, bytes] : bucket_) keys.Add(key);
    const auto base = DecodeManifest(bucket_.at(keys.whole));
    return keys.tail.empty() ? base : DecodeTail(bucket_.at(keys.tail), *base);
  }

  Manifest manifest_;
  ManifestPublisher publisher_{""};
  std::map<std::string, Bytes> bucket_;
};

TEST_F(ManifestPublisherTest, TwoObjectsMakeUpTheManifestAfterAnyChange) {
  std::mt19937_64 random(1);
  for (int step = 0; step < 3000; ++step) {
    const uint64_t choice = manifest_.chunks.size() < 3 ? 9 : random() % 6;
    if (choice == 0) {
      Commit({manifest_.version, manifest_.start + static_cast<int64_t>(random() % 20), manifest_.end, std::nullopt});
    } else if (choice == 1) {
      const size_t at = random() % (manifest_.chunks.size() - 1);
      Commit(Adding(manifest_, ChunkOf(manifest_.chunks[at].first.value, manifest_.chunks[at + 1].last.value)));
    } else {
      Append();
    }
    ASSERT_EQ(*Published(), manifest_);
    ASSERT_LE(bucket_.size(), 2U);
  }
}

TEST_F(ManifestPublisherTest, AChunkOfTheLongestManifestCostsUnder25KB) {
  constexpr size_t kAppends = 4000;
  manifest_ = ManifestOf(kChunksMax - kAppends);
  size_t bytes = 0;
  for (size_t i = 0; i < kAppends; ++i) bytes += Append();
  EXPECT_LT(bytes / kAppends, 25'000U);
}

TEST_F(ManifestPublisherTest, ATailRefusesAnOlderBase) {
  EXPECT_EQ(DecodeTail(EncodeTail(ManifestOf(9), 5, 8), ManifestOf(7)).error().code, ErrorCode::kNotFound);
}

}  // namespace

}  // namespace chronik::archive

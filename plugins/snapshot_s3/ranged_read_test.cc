// SPDX-License-Identifier: Apache-2.0
// Goal: a read of up to 8 MiB costs one request and one buffer, on a connection that is reused. Method: count the
// requests and connections at a mock bucket, and the buffers at the host.
#include <latch>

#include "plugins/snapshot_s3/store_fixture.h"

namespace chronik_snapshot_s3 {
namespace {

class RangedRead : public StoreFixture {
 protected:
  size_t GetRequests() { return bucket_.Requests("GetObject").size(); }
};

TEST_F(RangedRead, RangeOfUpTo8MiBIsOneRequestOnOneConnection) {
  Open();
  const std::string data = TestData(9 * kMiB);
  Put("key", data);
  size_t reads = 0;
  for (const size_t size : {kMiB, 8 * kMiB}) {
    for (const size_t offset : {size_t{0}, size_t{12345}, data.size() - size}) {
      EXPECT_TRUE(Get("key", offset, size) == data.substr(offset, size));
      EXPECT_EQ(GetRequests(), ++reads) << size << " bytes at " << offset;
    }
  }
  EXPECT_EQ(bucket_.server().connections(), 1U);
}

TEST_F(RangedRead, TrailerComesWithTheLastRange) {
  constexpr size_t kWindow = 65536;
  Open({{"read_bytes", "64KiB"}});
  for (const size_t size : {size_t{0}, size_t{1}, kWindow - 10, kWindow, kWindow + 1, 2 * kWindow}) {
    const std::string data = TestData(size);
    Put("key", data);
    const size_t windows = size > kWindow ? 2 : 1;
    for (const size_t requested : {size_t{0}, size}) {
      const size_t before = GetRequests();
      EXPECT_TRUE(Get("key", 0, requested) == data);
      EXPECT_EQ(GetRequests() - before, windows) << size << " bytes, " << requested << " requested";
    }
  }
}

TEST_F(RangedRead, CorruptObjectFailsItsChecksum) {
  Open();
  Put("key", "data");
  MockRequest corrupt = bucket_.Requests("PutObject").at(0);
  corrupt.body[0] = 'D';
  bucket_.Execute(corrupt);
  EXPECT_EQ(OutcomeOf([&] { Get("key"); }).status, CHR_E_CORRUPT);
}

TEST_F(RangedRead, ServerMayReturnShorterRanges) {
  Open();
  Put("key", "data");
  // The first response ends inside the data, the second and the third inside the trailer.
  for (const char* range : {"bytes=0-1", "bytes=2-9", "bytes=4-13"}) {
    bucket_.Script("GetObject", [this, range](MockRequest request) {
      request.headers["range"] = range;
      return bucket_.Execute(request);
    });
  }
  EXPECT_EQ(Get("key"), "data");
}

TEST_F(RangedRead, PiecesAreViewsOfTheReceiveBuffer) {
  Open();
  Put("key", TestData(2 * kMiB));
  const auto reader = store_->Get("key", 1, kMiB, {});
  const chronik::sdk::Buffer first = reader->Read(1000);
  const chronik::sdk::Buffer rest = reader->Read(kMiB);
  EXPECT_EQ(rest.data(), first.data() + first.size());
  EXPECT_EQ(fake_->live_bytes(), kMiB);
}

TEST_F(RangedRead, ConcurrentReadsOverlapAndKeepTheirConnections) {
  constexpr size_t kReaders = 4;
  Open();
  const std::string data = TestData((kReaders + 1) * 1000);
  Put("key", data);
  for (int round = 0; round < 3; ++round) {
    std::latch all_arrived(kReaders);
    std::vector<std::jthread> readers;
    for (size_t i = 0; i < kReaders; ++i) {
      bucket_.Script("GetObject", [&](const MockRequest& request) {
        all_arrived.arrive_and_wait();
        return bucket_.Execute(request);
      });
      readers.emplace_back([&, i] { EXPECT_EQ(Get("key", i * 1000, 1000), data.substr(i * 1000, 1000)); });
    }
  }
  EXPECT_EQ(GetRequests(), 3 * kReaders);
  EXPECT_EQ(bucket_.server().connections(), kReaders);
}

}  // namespace
}  // namespace chronik_snapshot_s3

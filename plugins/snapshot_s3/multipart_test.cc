// SPDX-License-Identifier: Apache-2.0
// Goal: all parts but the last have the same size and the last is not larger, as Cloudflare R2 requires, and the
// stored bytes are the data followed by the trailer. Method: sizes around the part boundaries, against a mock bucket.
#include <latch>

#include <chronik/sdk/object_trailer.h>

#include "plugins/snapshot_s3/store_fixture.h"

namespace chronik_snapshot_s3 {
namespace {

class Multipart : public StoreFixture {
 protected:
  // Stores `size` bytes, checks the object and returns the sizes of its parts.
  std::vector<size_t> PartSizes(size_t size) {
    Open();
    const std::string data = TestData(size);
    Put("key", data);
    chronik::sdk::ObjectDigest digest;
    digest.Add(std::as_bytes(std::span(data)));
    const auto trailer = chronik::sdk::ObjectTrailer::Encode(digest);
    const std::string expected = data + std::string(reinterpret_cast<const char*>(trailer.data()), trailer.size());
    EXPECT_TRUE(bucket_.Object("/archive/key") == expected);
    std::vector<size_t> sizes;
    for (const MockRequest& part : bucket_.Requests("UploadPart")) sizes.push_back(part.body.size());
    return sizes;
  }
};

TEST_F(Multipart, TrailerAfterAFullPartGetsItsOwnPart) {
  EXPECT_EQ(PartSizes(2 * kTestPartBytes), (std::vector<size_t>{kTestPartBytes, kTestPartBytes, 24}));
}

TEST_F(Multipart, TrailerMaySpanTwoParts) {
  EXPECT_EQ(PartSizes(2 * kTestPartBytes - 23), (std::vector<size_t>{kTestPartBytes, kTestPartBytes, 1}));
}

TEST_F(Multipart, TrailerThatFillsAPartAddsNoEmptyPart) {
  EXPECT_EQ(PartSizes(2 * kTestPartBytes - 24), (std::vector<size_t>{kTestPartBytes, kTestPartBytes}));
}

TEST_F(Multipart, ObjectOfOnePartIsASinglePut) { EXPECT_EQ(PartSizes(kTestPartBytes), std::vector<size_t>()); }

TEST_F(Multipart, PartsOverlapAndAreCompletedInOrder) {
  Open({{"upload_memory", "10MiB"}});
  std::latch all_arrived(3);  // two in the background, and one on the writer's thread
  for (int part = 0; part < 3; ++part) {
    bucket_.Script("UploadPart", [&](const MockRequest& request) {
      all_arrived.arrive_and_wait();
      bucket_.Execute(request);
      return Reply(200, "", {"ETag: " + request.query.substr(0, request.query.find('&'))});
    });
  }
  const std::string data = TestData(2 * kTestPartBytes + 1);
  Put("key", data);
  EXPECT_TRUE(Get("key") == data);
  const std::string completion = bucket_.Requests("CompleteMultipartUpload").at(0).body;
  for (const std::string number : {"1", "2", "3"}) {
    EXPECT_NE(completion.find(number + "</PartNumber><ETag>partNumber=" + number), std::string::npos) << completion;
  }
}

TEST_F(Multipart, FailureOfABackgroundPartAbortsTheUpload) {
  Open({{"upload_memory", "64MiB"}});
  bucket_.Script("UploadPart", ErrorReply(403, "AccessDenied"));
  EXPECT_EQ(OutcomeOf([&] { Put("key", TestData(2 * kTestPartBytes)); }).status, CHR_E_DENIED);
  EXPECT_TRUE(bucket_.Requests("CompleteMultipartUpload").empty());
  EXPECT_EQ(bucket_.Requests("AbortMultipartUpload").size(), 1U);
}

TEST_F(Multipart, DiscardedWriterCancelsAPartThatGetsNoResponse) {
  Open({{"upload_memory", "64MiB"}, {"stall_timeout", "1h"}});
  const auto arrived = std::make_shared<std::latch>(1);
  bucket_.Script("UploadPart", [arrived](const MockRequest&) {
    arrived->count_down();
    return MockResponse{};
  });
  const std::string data = TestData(kTestPartBytes + 1);
  auto writer = store_->Put("key", 0, {});
  writer->Write(std::as_bytes(std::span(data)));
  arrived->wait();
  writer.reset();
  EXPECT_EQ(bucket_.Requests("AbortMultipartUpload").size(), 1U);
}

TEST_F(Multipart, EncryptionIsAskedForWhereAnObjectBegins) {
  Open({{"encryption", "kms"}, {"kms_key_id", "alias/archive"}});
  Put("small", "data");
  Put("large", TestData(2 * kTestPartBytes));
  for (const char* operation : {"PutObject", "CreateMultipartUpload"}) {
    const MockRequest request = bucket_.Requests(operation).at(0);
    EXPECT_EQ(request.Header("x-amz-server-side-encryption"), "aws:kms");
    EXPECT_EQ(request.Header("x-amz-server-side-encryption-aws-kms-key-id"), "alias/archive");
  }
  EXPECT_EQ(bucket_.Requests("UploadPart").at(0).Header("x-amz-server-side-encryption"), "");
}

}  // namespace
}  // namespace chronik_snapshot_s3

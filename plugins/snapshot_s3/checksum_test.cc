// SPDX-License-Identifier: Apache-2.0
// Goal: uploads carry the configured content checksum, and a mismatch is retried. Method: a mock bucket records the
// headers. The expected values come from other implementations of MD5 and CRC-32C.
#include <gmock/gmock.h>

#include "plugins/snapshot_s3/store_fixture.h"

namespace chronik_snapshot_s3 {
namespace {

using testing::HasSubstr;
using testing::Not;

class Checksum : public StoreFixture {
 protected:
  // Uploads two parts. The second holds the digits 1 to 9 and the trailer.
  void PutInParts() { Put("large", std::string(kTestPartBytes, '\0') + "123456789"); }
  MockRequest First(const std::string& operation) { return bucket_.Requests(operation).at(0); }
};

TEST_F(Checksum, Md5IsTheDefault) {
  Open();
  Put("small", "123456789");
  PutInParts();
  EXPECT_EQ(First("PutObject").Header("content-md5"), "kG20jM47oSU54+iI+nO4ug==");
  EXPECT_EQ(First("UploadPart").Header("content-md5"), "XzY+DlipXwbL6bvGYsXftg==");
  EXPECT_EQ(bucket_.Requests("UploadPart").at(1).Header("content-md5"), "FqaigO6xc6UzeUu+6OfEDg==");
  EXPECT_EQ(First("CreateMultipartUpload").Header("x-amz-checksum-algorithm"), "");
  EXPECT_THAT(First("CompleteMultipartUpload").body, Not(HasSubstr("Checksum")));
}

TEST_F(Checksum, Crc32cIsAnnouncedAndRepeatedInTheCompletion) {
  Open({{"checksum", "crc32c"}});
  Put("small", "123456789");
  PutInParts();
  EXPECT_EQ(First("PutObject").Header("x-amz-checksum-crc32c"), "k3SqHw==");
  EXPECT_EQ(First("PutObject").Header("content-md5"), "");
  EXPECT_EQ(First("CreateMultipartUpload").Header("x-amz-checksum-algorithm"), "CRC32C");
  EXPECT_EQ(First("UploadPart").Header("x-amz-checksum-crc32c"), "zqsFQg==");
  EXPECT_THAT(First("CompleteMultipartUpload").body,
              HasSubstr("<ChecksumCRC32C>zqsFQg==</ChecksumCRC32C></Part><Part><PartNumber>2</PartNumber>"
                        "<ETag>\"etag\"</ETag><ChecksumCRC32C>k3SqHw==</ChecksumCRC32C></Part>"));
}

TEST_F(Checksum, NoneSendsNoHeader) {
  Open({{"checksum", "none"}});
  Put("small", "123456789");
  EXPECT_EQ(First("PutObject").Header("content-md5"), "");
  EXPECT_EQ(First("PutObject").Header("x-amz-checksum-crc32c"), "");
}

TEST_F(Checksum, MismatchIsRetried) {
  Open();
  bucket_.Script("PutObject", ErrorReply(400, "BadDigest"));
  bucket_.Script("UploadPart", ErrorReply(400, "XAmzContentChecksumMismatch"));
  Put("small", "123456789");
  PutInParts();
  EXPECT_EQ(bucket_.Requests("PutObject").size(), 2U);
  EXPECT_EQ(bucket_.Requests("UploadPart").size(), 3U);
}

}  // namespace
}  // namespace chronik_snapshot_s3

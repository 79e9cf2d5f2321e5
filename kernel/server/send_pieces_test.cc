// SPDX-License-Identifier: Apache-2.0
// Goal: long ranges of a file are sent with sendfile and all else from memory, in order. Method: the pieces of made-up
// responses, and responses over a socket whose file is whole, short or unreadable.
#include "kernel/server/send_pieces.h"

#include <gmock/gmock.h>
#include <sys/mman.h>
#include <unistd.h>

#include <string>

#include "kernel/server/test_server.h"

namespace chronik::server {
namespace {

constexpr size_t kHalf = kSendfileBytesMin / 2;

Bytes Located(int fd, uint64_t position, size_t size) {
  return WithLocation(Bytes::Copy(std::string(size, 'x')), {fd, position});
}

std::string Pieces(std::initializer_list<Bytes> parts, size_t sent = 0, bool from_files = true) {
  ByteChain response;
  for (const Bytes& part : parts) response.Append(part);
  std::string text;
  for (const SendPiece& piece : SplitForSending(response, sent, from_files)) {
    EXPECT_EQ(boost::asio::buffer_size(piece.parts), piece.size);
    text += std::to_string(piece.size);
    text += piece.file ? " of " + std::to_string(piece.file->fd) + " at " + std::to_string(piece.file->position) : "";
    text += "; ";
  }
  return text;
}

TEST(SplitForSendingTest, AdjacentRangesOfAFileAreOnePiece) {
  EXPECT_EQ(Pieces({Bytes::Copy("head"), Located(7, 100, kHalf), Located(7, 100 + kHalf, kHalf), Bytes::Copy("end")}),
            "4; 65536 of 7 at 100; 3; ");
}

TEST(SplitForSendingTest, AGapOrAnotherFileBeginsANewPiece) {
  EXPECT_EQ(Pieces({Located(7, 0, 70'000), Located(7, 70'001, 70'000), Located(8, 140'001, 70'000)}),
            "70000 of 7 at 0; 70000 of 7 at 70001; 70000 of 8 at 140001; ");
}

TEST(SplitForSendingTest, ShortRangesAreCopiedWithTheirNeighbours) {
  EXPECT_EQ(Pieces({Bytes::Copy("head"), Located(7, 0, 1000), Located(8, 0, 1000), Bytes::Copy("end")}), "2007; ");
}

TEST(SplitForSendingTest, SlicesAndSentBytesMoveThePosition) {
  EXPECT_EQ(Pieces({Bytes::Copy("head"), Located(7, 100, 90'000).Slice(20, 80'000)}, 9), "79995 of 7 at 125; ");
}

TEST(SplitForSendingTest, TlsGetsOnePiece) {
  EXPECT_EQ(Pieces({Bytes::Copy("head"), Located(7, 0, 70'000)}, 0, false), "70004; ");
}

class SendfileTest : public ServerTest {
 protected:
  static constexpr size_t kBodyBytes = 8 << 20;  // more than the socket's buffers
  static constexpr size_t kPosition = 1234;

  class NeverEvicted final : public ResponseSource {
   public:
    size_t kept_bytes() const override { return 0; }
    void Release() override { ADD_FAILURE() << "evicted"; }
    void Rebuild(UniqueFunction<void(ByteChain)> done) override { done({}); }
  };

  void SetUp() override {
    Start({});
    for (size_t i = 0; i < kBodyBytes; ++i) body_[i] = static_cast<char>(i % 251);
    ASSERT_EQ(::pwrite(file_, body_.data(), kBodyBytes, kPosition), kBodyBytes);
  }
  void TearDown() override {
    ServerTest::TearDown();
    ::close(file_);
  }
  void ExpectWholeResponse(int fd) {
    Client client(port_, 64 << 10);
    ASSERT_TRUE(client.Ask("large-request"));
    ASSERT_TRUE(requests_.Came(1));
    ByteChain response;
    response.Append(Bytes::Copy(Framed(body_).substr(0, 4)));
    response.Append(WithLocation(Bytes::Copy(body_), {fd, kPosition}));
    OnShard(0, [&] { requests_.Take(0).Reply(std::move(response), std::make_unique<NeverEvicted>()); });
    EXPECT_TRUE(client.Read() == body_);
  }

  const int file_ = ::memfd_create("segment", MFD_CLOEXEC);
  std::string body_ = std::string(kBodyBytes, '\0');
};

TEST_F(SendfileTest, AResponseArrivesWholeThroughAFullSocket) {
  ExpectWholeResponse(file_);
  EXPECT_TRUE(Becomes("chronik_fetch_sendfile_bytes_total", kBodyBytes));
}

TEST_F(SendfileTest, TheRestIsCopiedIfTheFileEnds) {
  ASSERT_EQ(::ftruncate(file_, kPosition + kBodyBytes / 2), 0);
  ExpectWholeResponse(file_);
  EXPECT_TRUE(Becomes("chronik_fetch_sendfile_bytes_total", kBodyBytes / 2.0));
}

TEST_F(SendfileTest, EverythingIsCopiedIfSendfileFails) {
  ExpectWholeResponse(-1);
  EXPECT_EQ(Metric("chronik_fetch_sendfile_bytes_total"), 0);
}

}  // namespace
}  // namespace chronik::server

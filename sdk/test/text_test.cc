// SPDX-License-Identifier: Apache-2.0
// Goal: text is UTF-8 or refused, and a secret keeps its bytes. Method: each way to save a file, given to each reader.
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>

#include <chronik/sdk/cluster_secret_file.h>
#include <chronik/sdk/text.h>

namespace chronik::sdk {
namespace {

using namespace std::string_literals;

template <class Read>
std::string TextOrError(Read read) try {
  return read();
} catch (const Error& error) {
  return error.what();
}

std::string Decoded(const std::string& bytes, Encoding encoding = Encoding::kUtf8) {
  return TextOrError([&] { return PlainText(bytes, encoding); });
}

TEST(PlainText, IsUtf8WithoutItsMark) {
  for (const std::string text : {"", "a\r\nb", "caf\xC3\xA9 \xF4\x8F\xBF\xBF"}) {
    EXPECT_EQ(Decoded(text), text);
    EXPECT_EQ(Decoded("\xEF\xBB\xBF" + text), text);
  }
}

TEST(PlainText, NamesTheLineThatIsNotUtf8) {
  for (const std::string bad : {"caf\xE9", "\x80", "\xC0\x80", "\xE2\x82", "\xED\xA0\x80", "\xF4\x90\x80\x80"}) {
    EXPECT_EQ(Decoded("a\n" + bad), "line 2 is not UTF-8; save it as UTF-8");
    EXPECT_EQ(Decoded(bad, Encoding::kUtf8OrLatin1), bad);
  }
}

TEST(PlainText, IsNeverUtf16) {
  for (const Encoding encoding : {Encoding::kUtf8, Encoding::kUtf8OrLatin1}) {
    for (const std::string& bytes : {"\xFF\xFEx\0"s, "\xFE\xFF\0x"s})
      EXPECT_EQ(Decoded(bytes, encoding), "the text is UTF-16; save it as UTF-8");
    EXPECT_EQ(Decoded("x\0"s, encoding), "line 1 contains a NUL byte; save it as UTF-8");
  }
}

class SecretFile : public ::testing::Test {
 protected:
  void TearDown() override { std::filesystem::remove(path_); }
  const std::string& Saved(const std::string& bytes) {
    std::ofstream(path_, std::ios::binary) << bytes;
    return path_;
  }
  std::string Password(const std::string& bytes) {
    return TextOrError([&] { return ReadSecret("password_file", Saved(bytes)); });
  }
  std::string OfferedKey(const std::string& bytes) {
    return TextOrError([&] { return ClusterSecretFile::Read(Saved(bytes)).secrets.front(); });
  }

  const std::string path_ = ::testing::TempDir() + "chronik-secret-" + std::to_string(::getpid());
};

TEST_F(SecretFile, ACommentIsNoSecret) {
  EXPECT_EQ(Password("\xEF\xBB\xBF#note\r\n\r\ns3cret\r\n"), "s3cret");
  EXPECT_EQ(Password("#s3cret\n"), "#s3cret");
  EXPECT_EQ(OfferedKey("# managed by a tool\n#0123456789abcdef\n"), "#0123456789abcdef");
}

TEST_F(SecretFile, AClustersKeyMayBeBinary) {
  const std::string key = "\x80\xFF\0 0123456789abcdef"s;
  EXPECT_EQ(OfferedKey(key), key);
}

TEST_F(SecretFile, Utf16IsRefusedWithTheFilesName) {
  const std::string why = " = \"" + path_ + "\": the text is UTF-16; save it as UTF-8";
  EXPECT_EQ(Password("\xFF\xFEx\0"s), "password_file" + why);
  EXPECT_EQ(OfferedKey("\xFF\xFEx\0"s), "secret_file" + why);
}

}  // namespace
}  // namespace chronik::sdk

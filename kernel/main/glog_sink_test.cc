// SPDX-License-Identifier: Apache-2.0
// Goal: a crash is reported and ends the process, wherever it happens, and log files do not fill the disk. Method:
// processes that crash themselves and may not take memory from then on; files that look old.
#include "kernel/main/glog_sink.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <new>

#include "kernel/base/log.h"

namespace {

volatile bool g_crashing = false;
constexpr int kTookMemory = 99;

}  // namespace

// NOLINTBEGIN: as the standard wants them
[[gnu::noinline]] void* operator new(size_t size) {
  if (g_crashing) ::_exit(kTookMemory);
  if (void* const memory = std::malloc(size)) return memory;
  throw std::bad_alloc();
}
[[gnu::noinline]] void operator delete(void* memory) noexcept { std::free(memory); }
[[gnu::noinline]] void operator delete(void* memory, size_t) noexcept { std::free(memory); }
// NOLINTEND

namespace chronik::main {
namespace {

namespace fs = std::filesystem;

class GlogSinkTest : public testing::Test {
 protected:
  GlogSinkTest() {
    GTEST_FLAG_SET(death_test_style, "fast");  // the child goes on with these files
    fs::remove_all(settings_.directory);
    fs::create_directories(settings_.directory);
  }
  ~GlogSinkTest() override { fs::remove_all(settings_.directory); }

  [[noreturn]] void Crash() const {
    if (!StartLogging(settings_).ok()) std::exit(1);
    g_crashing = true;
    std::raise(SIGSEGV);
    std::exit(2);
  }
  [[noreturn]] void Write(size_t lines) const {
    if (!StartLogging(settings_).ok()) std::exit(1);
    for (size_t i = 0; i < lines; ++i) CHRONIK_LOG(kInfo) << std::string(10'000, 'x');
    std::exit(0);
  }

  config::LogSettings settings_{.directory = testing::TempDir() + "glog_sink." + std::to_string(::getpid())};
};

// Memory may be what was in use: malloc would wait for itself.
TEST_F(GlogSinkTest, ACrashIsReportedWithoutTakingMemory) {
  EXPECT_EXIT(Crash(), testing::KilledBySignal(SIGSEGV), "SIGSEGV .*stack trace");
  std::ifstream file(settings_.directory + "/chronikd.crash");
  const std::string report((std::istreambuf_iterator<char>(file)), {});
  EXPECT_NE(report.find("SIGSEGV"), std::string::npos) << report;
}

TEST_F(GlogSinkTest, FilesHaveALimitAndOldOnesGo) {
  settings_.file_bytes_max = 1 << 20;
  settings_.retention_days = 7;
  EXPECT_EXIT(Write(300), testing::ExitedWithCode(0), "");
  EXPECT_EXIT(Write(1), testing::ExitedWithCode(0), "");
  std::vector<fs::path> files;
  for (const auto& entry : fs::directory_iterator(settings_.directory)) {
    if (entry.is_symlink() || entry.path().extension() == ".crash") continue;
    EXPECT_LT(entry.file_size(), 1'200'000u);
    files.push_back(entry.path());
  }
  ASSERT_GE(files.size(), 2u) << "one for each process, and one more for each second in which a file was full";
  fs::last_write_time(files[0], fs::file_time_type::clock::now() - std::chrono::days(8));
  fs::last_write_time(files[1], fs::file_time_type::clock::now() - std::chrono::days(6));
  const fs::path former = settings_.directory + "/chronikd.host.user.log.INFO.20260101-000000.99999999";
  const fs::path foreign = settings_.directory + "/other.log.INFO.20260101-000000.99999999";
  for (const fs::path& file : {former, foreign}) {
    std::ofstream(file) << "x";
    fs::last_write_time(file, fs::file_time_type::clock::now() - std::chrono::days(8));
  }
  EXPECT_EXIT(Write(1), testing::ExitedWithCode(0), "");
  EXPECT_FALSE(fs::exists(files[0]));
  EXPECT_TRUE(fs::exists(files[1]));
  EXPECT_FALSE(fs::exists(former));
  EXPECT_TRUE(fs::exists(foreign));
}

TEST_F(GlogSinkTest, TheFileThatIsWrittenToHasALinkAndStaysHoweverOldItLooks) {
  settings_.retention_days = 7;
  const fs::path link = settings_.directory + "/chronikd.INFO";
  const auto clean = [&] {
    if (!StartLogging(settings_).ok()) std::exit(1);
    CHRONIK_LOG(kInfo) << "x";
    fs::last_write_time(link, fs::file_time_type::clock::now() - std::chrono::days(8));
    RemoveOldLogs(settings_);
    std::exit(0);
  };
  EXPECT_EXIT(clean(), testing::ExitedWithCode(0), "");
  EXPECT_TRUE(fs::is_symlink(link));
  EXPECT_TRUE(fs::exists(link));
}

TEST_F(GlogSinkTest, SoDoesTheLastFileOfAnotherProcessThatLives) {
  settings_.retention_days = 7;
  const std::string mine = "." + std::to_string(::getpid());
  const fs::path rotated = settings_.directory + "/chronikd.log.ERROR.20260101-000000" + mine;
  const fs::path open = settings_.directory + "/chronikd.log.ERROR.20260102-000000" + mine;
  for (const fs::path& file : {rotated, open}) {
    std::ofstream(file) << "x";
    fs::last_write_time(file, fs::file_time_type::clock::now() - std::chrono::days(8));
  }
  EXPECT_EXIT(Write(1), testing::ExitedWithCode(0), "");
  EXPECT_FALSE(fs::exists(rotated));
  EXPECT_TRUE(fs::exists(open));
}

}  // namespace
}  // namespace chronik::main

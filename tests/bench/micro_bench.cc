// SPDX-License-Identifier: Apache-2.0
// Runs all works and prints one row for each of their limits: Markdown, for docs/benchmarks.md. Flags are Google
// Benchmark's; TMPDIR says which disk is measured.
#include "tests/bench/micro_bench.h"

#include <isa-l/crc.h>

#include <algorithm>
#include <cstdio>
#include <cstring>
#include <map>
#include <random>
#include <string_view>

namespace chronik_bench {
namespace {

// Null if the run succeeded. Google Benchmark 1.8 has other names for these fields.
const std::string* ErrorOf(const auto& run) {
  if constexpr (requires { run.skipped; }) {
    return run.skipped ? &run.skip_message : nullptr;
  } else {
    return run.error_occurred ? &run.error_message : nullptr;
  }
}

struct Work {
  std::string name;
  std::vector<std::string> limits;
  Clock clock;
};

std::vector<Work>& Works() {
  static std::vector<Work> works;
  return works;
}

void Register(const std::string& name, Measured run, Clock clock) {
  auto* const added = benchmark::RegisterBenchmark(name.c_str(), std::move(run));
  if (clock == Clock::kWall) added->UseRealTime();
}

std::string InUnits(double seconds) {
  const char* unit = "ns";
  double value = seconds * 1e9;
  for (const char* larger : {"us", "ms"}) {
    if (value < 1000) break;
    value /= 1000;
    unit = larger;
  }
  char text[32];
  std::snprintf(text, sizeof text, "%.*f %s", value < 10 ? 2 : value < 100 ? 1 : 0, value, unit);
  return text;
}

// Keeps the best repetition of each, as the machine may be shared, and prints the table at the end.
class Table final : public benchmark::BenchmarkReporter {
 public:
  bool ReportContext(const Context&) override { return true; }

  void ReportRuns(const std::vector<Run>& runs) override {
    for (const Run& run : runs) {
      if (const std::string* const error = ErrorOf(run)) {
        std::fprintf(stderr, "%s: %s\n", run.run_name.function_name.c_str(), error->c_str());
        failed_ = true;
      } else if (run.run_type == Run::RT_Iteration) {
        const auto turns = static_cast<double>(run.iterations);
        const Seconds took{run.cpu_accumulated_time / turns, run.real_accumulated_time / turns};
        const auto [at, first] = best_.emplace(run.run_name.function_name, took);
        if (!first) at->second = {std::min(at->second.thread, took.thread), std::min(at->second.wall, took.wall)};
      }
    }
  }

  void Finalize() override {
    std::printf("| work | chronik | limit | its time | ratio |\n|---|---|---|---|---|\n");
    for (const Work& work : Works()) {
      const auto chronik = best_.find(work.name + "/chronik");
      for (const std::string& name : work.limits) {
        const auto limit = best_.find(work.name + "/" + name);
        if (chronik == best_.end() || limit == best_.end()) continue;  // not asked for, or failed
        const double ours = chronik->second.On(work.clock);
        const double its = limit->second.On(work.clock);
        std::printf("| %s | %s | %s | %s | %.2f |\n", work.name.c_str(), InUnits(ours).c_str(), name.c_str(),
                    InUnits(its).c_str(), ours / its);
      }
    }
  }

  bool failed() const { return failed_; }

 private:
  struct Seconds {
    double thread;
    double wall;
    double On(Clock clock) const { return clock == Clock::kWall ? wall : thread; }
  };
  std::map<std::string, Seconds> best_;
  bool failed_ = false;
};

Limit OverBytes(const char* name, const chronik::Bytes& bytes, void (*pass)(const chronik::Bytes&, void* copy)) {
  return {name, [bytes, pass](benchmark::State& state) {
            std::vector<uint8_t> copy(bytes.size());
            for (auto _ : state) {
              pass(bytes, copy.data());
              benchmark::ClobberMemory();
            }
          }};
}

void Copy(const chronik::Bytes& bytes, void* copy) { std::memcpy(copy, bytes.data(), bytes.size()); }

void Checksum(const chronik::Bytes& bytes, void*) {
  benchmark::DoNotOptimize(
      crc32_iscsi(const_cast<unsigned char*>(bytes.data()), static_cast<int>(bytes.size()), 0xffffffff));
}

}  // namespace

void Compare(const std::string& work, Measured chronik, std::vector<Limit> limits, Clock clock) {
  Work added{work, {}, clock};
  Register(work + "/chronik", std::move(chronik), clock);
  for (Limit& limit : limits) {
    Register(work + "/" + limit.name, std::move(limit.run), clock);
    added.limits.push_back(std::move(limit.name));
  }
  Works().push_back(std::move(added));
}

Limit Memcpy(const chronik::Bytes& bytes) { return OverBytes("memcpy", bytes, &Copy); }
Limit RawCrc32c(const chronik::Bytes& bytes) { return OverBytes("CRC-32C", bytes, &Checksum); }
Limit MemcpyAndCrc32c(const chronik::Bytes& bytes) {
  return OverBytes("memcpy + CRC-32C", bytes, [](const chronik::Bytes& from, void* copy) {
    Copy(from, copy);
    Checksum(from, copy);
  });
}

std::string Text(size_t bytes, uint32_t seed) {
  static constexpr std::string_view kWords[] = {"{\"user\":",  "\"time\":", "\"event\":", "\"click\"", "\"view\"",
                                                "\"region\":", "\"eu\"",    "\"us\"",     "null",      "}"};
  std::minstd_rand random(seed + 1);
  std::string out;
  while (out.size() < bytes) {
    out += kWords[random() % std::size(kWords)];
    out += std::to_string(random() % 100'000);
  }
  out.resize(bytes);
  return out;
}

}  // namespace chronik_bench

int main(int argc, char** argv) {
  using namespace chronik_bench;
  // Repetitions of all benchmarks are mixed, so that a disturbance does not meet one of them only. Later flags win.
  std::vector<std::string> flags{argv[0], "--benchmark_min_time=0.05", "--benchmark_repetitions=9",
                                 "--benchmark_enable_random_interleaving=true"};
  flags.insert(flags.end(), argv + 1, argv + argc);
  std::vector<char*> raw;
  for (std::string& flag : flags) raw.push_back(flag.data());
  raw.push_back(nullptr);
  int count = static_cast<int>(flags.size());
  benchmark::Initialize(&count, raw.data());
  if (benchmark::ReportUnrecognizedArguments(count, raw.data())) return 2;
  AddRecords();
  AddProtocol();
  AddRaft();
  AddTailCache();
  AddJournal();
  AddBalance();
  Table table;
  const size_t ran = benchmark::RunSpecifiedBenchmarks(&table);
  benchmark::ClearRegisteredBenchmarks();  // with what they hold, a running store among it
  return ran > 0 && !table.failed() ? 0 : 1;
}

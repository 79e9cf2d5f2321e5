// SPDX-License-Identifier: Apache-2.0
// chronik-micro-bench: a piece of work as chronik does it, beside what the machine itself needs for it (the limit) in
// the same run. Each subject is a file that adds its works; micro_bench.cc runs them and prints the table.
#pragma once

#include <benchmark/benchmark.h>

#include <functional>
#include <string>
#include <vector>

#include "kernel/base/bytes.h"

namespace chronik_bench {

// Does the work once in every turn of `for (auto _ : state)`, or calls SkipWithError, which fails the run.
using Measured = std::function<void(benchmark::State&)>;

struct Limit {
  std::string name;
  Measured run;
};

// kThread: the time this thread computed, which other processes disturb least. kWall: for work that waits for a disk.
enum class Clock { kThread, kWall };

void Compare(const std::string& work, Measured chronik, std::vector<Limit> limits, Clock clock = Clock::kThread);

Limit Memcpy(const chronik::Bytes& bytes);
Limit RawCrc32c(const chronik::Bytes& bytes);  // ISA-L, without anything of ours around it
Limit MemcpyAndCrc32c(const chronik::Bytes& bytes);

// Text that compresses about as well as JSON does; the same at each call.
std::string Text(size_t bytes, uint32_t seed);

void AddRecords();
void AddProtocol();
void AddRaft();
void AddTailCache();
void AddJournal();
void AddBalance();

}  // namespace chronik_bench

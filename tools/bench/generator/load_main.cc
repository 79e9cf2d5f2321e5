// SPDX-License-Identifier: Apache-2.0
// chronik-load: a load generator for any Kafka-compatible broker that takes little CPU. Prints one JSON object.
#include <gflags/gflags.h>

#include <chrono>
#include <csignal>
#include <cstdint>
#include <ctime>
#include <format>
#include <functional>
#include <future>
#include <iostream>
#include <string>
#include <vector>

#include <json/json.h>

#include "tools/bench/generator/consumer.h"
#include "tools/bench/generator/discovery.h"
#include "tools/bench/generator/fail.h"
#include "tools/bench/generator/producer.h"
#include "tools/bench/generator/request_pool.h"
#include "tools/bench/generator/totals.h"

DEFINE_string(brokers, "127.0.0.1:9092", "bootstrap servers, host:port[,host:port]");
DEFINE_string(topic, "", "an existing topic that nobody else writes to; all its partitions are used");
DEFINE_int32(wait_seconds, 60, "how long to wait for the topic and its leaders");
DEFINE_int64(batches, 1000, "produce: how many batches, each in a request of its own");
DEFINE_int32(batch_bytes, 1000000, "produce: the largest size of a batch, which has at least one message");
DEFINE_int32(size, 1024, "produce: payload of a message in bytes");
DEFINE_int32(in_flight, 5, "produce: requests in flight on each connection, 1 to 5");
DEFINE_double(seconds, 0, "produce: stop after this time even if batches are left; 0: no limit");
DEFINE_uint32(round_ms, 0, "produce: send one batch to each partition in so many milliseconds; 0: at full speed");
DEFINE_uint64(seed, 1, "produce: seed of the random payloads");

namespace chronik::generator {
namespace {

using SteadyClock = std::chrono::steady_clock;

constexpr int64_t kFlagBytesMax = 64 << 20;

void CheckRange(const std::string& flag, int64_t value, int64_t lowest, int64_t highest) {
  if (value >= lowest && value <= highest) return;
  Fail(std::format("--{} is {}; it must be {} to {}", flag, value, lowest, highest));
}

double OwnCpuSeconds() { return static_cast<double>(std::clock()) / CLOCKS_PER_SEC; }

// Runs `load` for each leader in a thread of its own, and measures them together.
Json::Value Measure(const Topic& topic, const std::function<Totals(const Leader&)>& load) {
  const double cpu_before = OwnCpuSeconds();
  const auto start = SteadyClock::now();
  std::vector<std::future<Totals>> running;
  const auto run = [&load](const Leader& leader) {
    try {
      return load(leader);
    } catch (const client::Failure& failure) {
      Fail(leader.address + ": " + failure.what());
    }
  };
  for (const Leader& leader : topic.leaders) running.push_back(std::async(std::launch::async, run, std::cref(leader)));
  Totals totals;
  for (auto& result : running) totals += result.get();
  const double seconds = std::chrono::duration<double>(SteadyClock::now() - start).count();

  Json::Value out(Json::objectValue);
  out["cpu_seconds"] = OwnCpuSeconds() - cpu_before;
  out["seconds"] = seconds;
  out["partitions"] = topic.partition_count;
  out["leaders"] = static_cast<Json::UInt64>(topic.leaders.size());
  out["batches"] = static_cast<Json::Int64>(totals.batches);
  out["messages"] = static_cast<Json::Int64>(totals.messages);
  out["bytes"] = static_cast<Json::Int64>(totals.bytes);
  out["messages_per_second"] = static_cast<double>(totals.messages) / seconds;
  out["mb_per_second"] = static_cast<double>(totals.bytes) / seconds / 1e6;
  return out;
}

Json::Value RunProduce(std::chrono::seconds wait) {
  CheckRange("batches", FLAGS_batches, 1, INT32_MAX);
  CheckRange("batch_bytes", FLAGS_batch_bytes, 1, kFlagBytesMax);
  CheckRange("size", FLAGS_size, 1, kFlagBytesMax);
  CheckRange("in_flight", FLAGS_in_flight, 1, 5);  // a broker remembers five batches of an idempotent producer
  if (!(FLAGS_seconds >= 0 && FLAGS_seconds <= 1e6)) {
    Fail(std::format("--seconds is {}; it must be 0 to 1000000", FLAGS_seconds));
  }
  const Topic topic = DiscoverTopic(FLAGS_brokers, FLAGS_topic, wait);
  const RequestPool pool(topic.name, InitProducer(FLAGS_brokers, wait),
                         {static_cast<size_t>(FLAGS_size), static_cast<size_t>(FLAGS_batch_bytes), FLAGS_seed});
  const auto limit = std::chrono::duration_cast<SteadyClock::duration>(std::chrono::duration<double>(FLAGS_seconds));
  const ProduceLimits limits{FLAGS_batches, FLAGS_in_flight,
                             FLAGS_seconds > 0 ? SteadyClock::now() + limit : SteadyClock::time_point::max(),
                             std::chrono::milliseconds(FLAGS_round_ms)};
  return Measure(topic, [&](const Leader& leader) { return Produce(topic, leader, pool, limits); });
}

Json::Value RunConsume(std::chrono::seconds wait) {
  for (const char* flag : {"batches", "batch_bytes", "size", "in_flight", "seconds", "round_ms", "seed"}) {
    if (!gflags::GetCommandLineFlagInfoOrDie(flag).is_default) Fail(std::string("--") + flag + " is for produce only");
  }
  const Topic topic = DiscoverTopic(FLAGS_brokers, FLAGS_topic, wait);
  return Measure(topic, [&](const Leader& leader) { return Consume(topic.name, leader); });
}

}  // namespace
}  // namespace chronik::generator

const char* const chronik::client::kClientId = "chronik-load";

int main(int argc, char** argv) try {
  namespace generator = chronik::generator;
  gflags::SetUsageMessage(
      "chronik-load produce|consume --topic NAME [flags]\n"
      "Sends ready-made Produce requests, or fetches a whole topic and discards it. Prints one JSON object.");
  gflags::ParseCommandLineFlags(&argc, &argv, true);
  const std::string workload = argc == 2 ? argv[1] : "";
  if ((workload != "produce" && workload != "consume") || FLAGS_topic.empty()) {
    generator::Fail("usage: chronik-load produce|consume --topic NAME [flags]; --help lists them");
  }
  generator::CheckRange("wait_seconds", FLAGS_wait_seconds, 0, INT32_MAX);
  std::signal(SIGPIPE, SIG_IGN);  // sendfile has no MSG_NOSIGNAL
  const std::chrono::seconds wait(FLAGS_wait_seconds);
  const Json::Value out = workload == "produce" ? generator::RunProduce(wait) : generator::RunConsume(wait);
  std::cout << Json::writeString(Json::StreamWriterBuilder(), out) << std::endl;
  return 0;
} catch (const std::exception& error) {
  chronik::generator::Fail(error.what());
}

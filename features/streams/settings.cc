// SPDX-License-Identifier: Apache-2.0
// The settings of streams groups.
#include "features/streams/pure/options.h"
#include "kernel/config/default_options.h"
#include "kernel/config/schema.h"
#include "kernel/groups/options.h"

namespace chronik::config {
namespace {

std::vector<OptionSpec> TimerOptions() {
  return {{.section = "streams",
           .key = "session_timeout",
           .type = OptionType::kDuration,
           .default_text = "45s",
           .range = "100ms..30m",
           .doc = "How long a member keeps its tasks without a heartbeat.",
           .scope = Scope::kCluster,
           .kafka_names = {"group.streams.session.timeout.ms"},
           .fills = {&streams::Options::session_timeout}},
          {.section = "streams",
           .key = "heartbeat_interval",
           .type = OptionType::kDuration,
           .default_text = "5s",
           .range = "10ms..30s",
           .doc = "The time between a member's heartbeats. It must be below `session_timeout`.",
           .scope = Scope::kCluster,
           .kafka_names = {"group.streams.heartbeat.interval.ms"},
           .fills = {&streams::Options::heartbeat_interval}},
          {.section = "streams",
           .key = "initial_rebalance_delay",
           .type = OptionType::kDuration,
           .default_text = "3s",
           .range = "0s..10m",
           .doc = "How long an empty group waits for more members before its first assignment.",
           .scope = Scope::kCluster,
           .kafka_names = {"group.streams.initial.rebalance.delay.ms"},
           .fills = {&streams::Options::initial_rebalance_delay}},
          {.section = "streams",
           .key = "assignment_interval",
           .type = OptionType::kDuration,
           .default_text = "1s",
           .range = "0s..10m",
           .doc = "The least time between two assignments of a group.",
           .scope = Scope::kCluster,
           .kafka_names = {"group.streams.assignment.interval.ms"},
           .fills = {&streams::Options::assignment_interval}}};
}

std::vector<OptionSpec> StateOptions() {
  return {{.section = "streams",
           .key = "task_offset_interval",
           .type = OptionType::kDuration,
           .default_text = "1m",
           .range = "1ms..596h",
           .doc = "How often members report the offsets of their state.",
           .scope = Scope::kCluster,
           .kafka_names = {"group.streams.task.offset.interval.ms"},
           .fills = {&streams::Options::task_offset_interval}},
          {.section = "streams",
           .key = "acceptable_recovery_lag",
           .type = OptionType::kInt,
           .default_text = "10000",
           .range = "0..9223372036854775807",
           .doc = "The lag of a task's state, in records, up to which members call it caught up.",
           .scope = Scope::kCluster,
           .kafka_names = {"group.streams.acceptable.recovery.lag"},
           .fills = {&streams::Options::acceptable_recovery_lag}},
          {.section = "streams",
           .key = "rack_tags",
           .type = OptionType::kStringList,
           .default_text = "",
           .range = "",
           .doc = "The client tags in which the instances with copies of a task should differ.",
           .scope = Scope::kCluster,
           .kafka_names = {"group.streams.rack.aware.assignment.tags"},
           .fills = {&streams::Options::rack_tags}}};
}

std::vector<std::string> StreamsProblems(const Config& config) {
  return HeartbeatProblems(config, "streams.heartbeat_interval", "streams.session_timeout");
}

}  // namespace

void DeclareStreams(Schema& schema) {
  schema.AddSection({.name = "streams",
                     .rank = 605,
                     .doc = "[Streams groups](streams.md). A group's configs override these defaults.",
                     .problems = &StreamsProblems});
  schema.AddOptions(
      {{.section = "streams",
        .key = "enabled",
        .type = OptionType::kBool,
        .default_text = "true",
        .range = "",
        .doc = "Serves Kafka Streams with `group.protocol=streams`. Without it, that fails with `UNSUPPORTED_VERSION`.",
        .scope = Scope::kCluster,
        .fills = {&groups::Options::streams_protocol}},
       {.section = "streams",
        .key = "standby_replicas",
        .type = OptionType::kInt,
        .default_text = "0",
        .range = "0..100",
        .doc = "How many other instances keep a copy of each task's state.",
        .scope = Scope::kCluster,
        .kafka_names = {"group.streams.num.standby.replicas"},
        .fills = {&streams::Options::standby_replicas}},
       {.section = "streams",
        .key = "max_group_size",
        .type = OptionType::kInt,
        .default_text = "10000",
        .range = "1..2147483647",
        .doc = "The most members of a group. Each stream thread is a member.",
        .scope = Scope::kCluster,
        .kafka_names = {"group.streams.max.size"},
        .fills = {&streams::Options::max_group_size}}});
  schema.AddOptions(TimerOptions());
  schema.AddOptions(StateOptions());
}

}  // namespace chronik::config

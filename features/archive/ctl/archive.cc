// SPDX-License-Identifier: Apache-2.0
// chronikctl archive ...
#include <algorithm>
#include <chrono>
#include <format>
#include <iostream>
#include <memory>
#include <span>
#include <string>
#include <thread>
#include <utility>

#include "features/archive/ctl/comparison.h"
#include "features/archive/ctl/deleted_topics.h"
#include "features/archive/ctl/flush.h"
#include "features/archive/ctl/offline_sink.h"
#include "features/archive/restore/blocking.h"
#include "features/archive/restore/catalog.h"
#include "kernel/base/printable.h"
#include "kernel/base/utc_time.h"
#include "tools/ctl/admin_client.h"
#include "tools/ctl/command_kinds.h"
#include "tools/ctl/help.h"
#include "tools/ctl/log_entry.h"
#include "tools/ctl/omissions.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {
namespace {

struct ArchiveOptions {
  std::string cluster;  // empty: the only one in the sink
  std::string topic;    // empty: all
  bool exports = false;
  bool drops = false;
};

constexpr std::chrono::seconds kVerifyProgressInterval{2};

struct ArchivedPartition {
  std::string topic;
  size_t partition = 0;
  GroupId group;
  Result<archive::Manifest> manifest;
  std::string backup = {};  // the key, if `manifest` stands for a backup of deleted records
};

[[noreturn]] void FailWith(const Error& error) {
  if (error.code == ErrorCode::kInvalidArgument) throw Failure(kUsage, error.message + "; choose one with --cluster");
  if (error.code == ErrorCode::kNotFound) throw Failure(kNotFound, error.message);
  throw Failure(restore::IsDamage(error) ? kDamaged : kFailed, error.message);
}

restore::Catalog LoadCatalog(OfflineSink& sink) {
  restore::Catalog catalog(sink.sink());
  if (const Status loaded = catalog.Load(); !loaded.ok()) throw Failure(kFailed, loaded.error().message);
  return catalog;
}

metadata::ImagePtr ArchivedImage(restore::Catalog& catalog, const ArchiveOptions& options) {
  auto image = catalog.ReadImage(options.cluster);
  if (!image.ok()) FailWith(image.error());
  bool known = options.topic.empty() || (*image)->FindTopic(options.topic);
  (*image)->kept_topics().ForEach(
      [&](const TopicId&, const auto& kept) { known = known || kept->name == options.topic; });
  if (!known) throw Failure(kNotFound, "the archive has no topic '" + options.topic + "'");
  return *std::move(image);
}

std::vector<ArchivedPartition> ReadManifests(restore::Catalog& catalog, const metadata::MetadataImage& image,
                                             const ArchiveOptions& options) {
  std::vector<ArchivedPartition> partitions;
  image.ForEachTopic([&](const metadata::TopicPtr& topic) {
    if (!options.topic.empty() && topic->name != options.topic) return;
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const GroupId group = topic->partitions[i].group;
      partitions.push_back({topic->name, i, group, catalog.ReadManifest(image.cluster_id(), group)});
    }
  });
  image.kept_topics().ForEach([&](const TopicId&, const metadata::KeptTopicPtr& topic) {
    if ((!options.topic.empty() && topic->name != options.topic) || !topic->origin.empty()) return;
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const GroupId group = topic->partitions[i].group;
      auto manifest = catalog.ReadManifest(image.cluster_id(), group);
      if (const auto& kept = topic->partitions[i].archived;
          manifest.ok() && kept.complete && manifest->end.offset < kept.end)
        manifest = Error{ErrorCode::kNotFound, "the archive of the deleted topic '" + topic->name + "' is gone"};
      partitions.push_back({topic->name + " (deleted)", i, group, std::move(manifest)});
    }
  });
  return partitions;
}

std::vector<ArchivedPartition> WithBackups(restore::Catalog& catalog, const std::string& cluster_id,
                                           const std::vector<ArchivedPartition>& partitions) {
  std::vector<ArchivedPartition> all = partitions;
  for (const ArchivedPartition& partition : partitions) {
    for (const std::string& key : catalog.BackupsOf(cluster_id, partition.group)) {
      const Result<archive::Backup> backup = catalog.ReadBackup(key);
      if (!backup.ok() && backup.error().code == ErrorCode::kNotFound) continue;
      Result<archive::Manifest> chunks = backup.ok() ? Result<archive::Manifest>(archive::Manifest{}) : backup.error();
      if (backup.ok()) chunks->chunks = backup->chunks;
      all.push_back({partition.topic + " (deleted records)", partition.partition, partition.group, chunks, key});
    }
  }
  return all;
}

uint64_t ObjectBytes(const archive::Manifest& manifest) {
  uint64_t bytes = 0;
  for (const archive::Chunk& chunk : manifest.chunks) bytes += chunk.object_bytes;
  return bytes;
}

Json::Value NewestRecord(std::span<const ArchivedPartition> partitions) {
  int64_t newest = -1;
  for (const ArchivedPartition& partition : partitions) {
    if (!partition.manifest.ok()) continue;
    for (const archive::Chunk& chunk : partition.manifest->chunks) newest = std::max(newest, chunk.max_timestamp);
  }
  return newest >= 0 ? Json::Value(FormatUtc(newest)) : Json::Value();
}

Json::Value AsJson(const ArchivedPartition& partition) {
  const archive::Manifest& manifest = *partition.manifest;
  Json::Value out;
  out["topic"] = partition.topic;
  out["partition"] = Json::UInt64(partition.partition);
  out["start_offset"] = Json::Int64(manifest.start.value);
  out["end_offset"] = Json::Int64(manifest.end.offset.value);
  out["chunks"] = Json::UInt64(manifest.chunks.size());
  out["bytes"] = Json::UInt64(ObjectBytes(manifest));
  out["newest_record"] = NewestRecord({&partition, 1});
  return out;
}

// Prints the `fields` of each of `rows` below `header`.
void PrintRows(const Json::Value& rows, std::vector<std::string> header, const std::vector<const char*>& fields) {
  Table table(std::move(header));
  for (const Json::Value& row : rows) {
    std::vector<std::string> cells;
    for (const char* field : fields) cells.push_back(Text(row[field]));
    table.Add(std::move(cells));
  }
  table.Print();
}

Status VerifyChunk(restore::Catalog& catalog, const std::string& cluster_id, GroupId group,
                   const archive::Chunk& chunk) {
  CHRONIK_RETURN_IF_ERROR(catalog.CheckListed(cluster_id, group, chunk));
  Expected expected{chunk.first, chunk.first_term, chunk.base_offset};
  return catalog.ReadChunk(cluster_id, group, chunk, [&expected](const std::vector<log::Entry>& block) -> Status {
    for (const log::Entry& entry : block) {
      if (const auto damage = WhatIsDamaged(entry, expected, false))
        return Error{ErrorCode::kCorrupt, std::format("entry {}: {}", entry.meta.index.value, *damage)};
      expected = {entry.meta.index + 1, entry.meta.term, entry.meta.next_offset()};
    }
    return {};
  });
}

// A running cluster merges chunks and lets them expire while they are verified.
bool IsStillNamed(restore::Catalog& catalog, const std::string& cluster_id, const ArchivedPartition& partition,
                  const archive::Chunk& chunk) {
  if (!partition.backup.empty()) return catalog.ReadBackup(partition.backup).ok();
  const auto manifest = catalog.ReadManifest(cluster_id, partition.group);
  return !manifest.ok() || manifest->version == 0 || std::ranges::count(manifest->chunks, chunk) != 0;
}

void Export(const Globals& globals, restore::Catalog& catalog, const restore::UnnamedChunks& of,
            const archive::Object& chunk) {
  const auto entries = catalog.ReadUnnamed(chunk);
  if (!entries.ok()) FailWith(entries.error());
  if (!globals.json()) std::println(std::cout, "{}:", chunk.key);
  for (const log::Entry& entry : *entries) {
    Json::Value described = DescribeEntry(entry, true);
    described["chunk"] = chunk.key;
    if (!of.topic.empty()) {
      described["topic"] = of.topic;
      described["partition"] = of.partition.value;
    }
    globals.json() ? PrintJsonLine(described)
                   : void(std::println(std::cout, "{}", Printable(EntryLine(described), "\n")));
  }
}

void Drop(sink::Sink& sink, const archive::Object& chunk) {
  const Status removed = restore::Start<Status>([&](auto done) { sink.Remove(chunk.key, std::move(done)); }).get();
  if (!removed.ok()) throw Failure(kFailed, removed.error().message);
}

void NoteDamage(const ArchivedPartition& partition, const Error& error, Json::Value& out) {
  if (!restore::IsDamage(error)) FailWith(error);
  Json::Value& problem = out["problems"].append(Json::Value());
  problem["topic"] = partition.topic;
  problem["partition"] = Json::UInt64(partition.partition);
  problem["message"] = error.message;
}

int ArchiveStatus(const Globals& globals, const ArchiveOptions& options) {
  Json::Value status = GetAdmin(globals, "/v1/archive");
  Json::Value partitions(Json::arrayValue);
  for (const Json::Value& partition : status["partitions"]) {
    if (options.topic.empty() || partition["topic"] == options.topic) partitions.append(partition);
  }
  if (!options.topic.empty() && partitions.empty())
    throw Failure(kNotFound, "this broker has no replica of topic '" + options.topic + "'");
  status["partitions"] = partitions;
  if (status["complete"] == false && status["state"] != "off")
    NoteOmission(kNotReachable, "the status is partial, because a node or a shard does not answer");
  if (globals.json()) return PrintOutcome(globals, status, "");
  if (status["state"] == "off") return PrintOutcome(globals, status, "off: this broker has no snapshot sink");
  std::print(std::cout, "{}{}", Text(status["state"]),
             status["complete"] == false ? "\npartial: a node or a shard does not answer\n\n" : "\n\n");
  PrintRows(status["nodes"], {"NODE", "LAG_SECONDS", "PENDING_BYTES", "ERROR"},
            {"id", "lag_seconds", "pending_bytes", "error"});
  std::println(std::cout, "\nreplicas on this broker:");
  PrintRows(partitions, {"TOPIC", "PARTITION", "START", "LOCAL_START", "ARCHIVED", "END", "CHUNKS", "BYTES"},
            {"topic", "partition", "log_start_offset", "local_start_offset", "archived_offset", "high_watermark",
             "chunks", "bytes"});
  return kOk;
}

int ArchiveTakeOver(const Globals& globals) {
  // The lease of a copy that has just stopped looks renewed for a little longer.
  constexpr int kAttempts = 5;
  constexpr std::chrono::seconds kPause{4};
  AdminAnswer answer = AskAdmin(globals, "POST", "/v1/archive/take-over");
  for (int attempt = 1; answer.status == 503 && attempt < kAttempts; ++attempt) {
    if (attempt == 1) std::println(std::cerr, "chronikctl: waiting for the lease to become free");
    std::this_thread::sleep_for(kPause);
    answer = AskAdmin(globals, "POST", "/v1/archive/take-over");
  }
  if (answer.status != 200) ThrowRefused(answer);
  return PrintOutcome(globals, answer.body,
                      "this cluster archives from now on; the chunks of its other copies are being set aside");
}

int ArchiveList(const Globals& globals, const ArchiveOptions& options) {
  OfflineSink sink(globals);
  restore::Catalog catalog = LoadCatalog(sink);
  Json::Value out;
  out["clusters"] = out["partitions"] = Json::Value(Json::arrayValue);
  for (const restore::ArchivedCluster& cluster : catalog.Clusters()) {
    if (!options.cluster.empty() && cluster.id != options.cluster) continue;
    Json::Value& one = out["clusters"].append(Json::Value());
    one["id"] = cluster.id;
    one["objects"] = Json::UInt64(cluster.objects);
    one["bytes"] = Json::UInt64(cluster.bytes);
    one["last_written"] = FormatUtc(cluster.last_written.time_since_epoch().count());
  }
  const bool of_one = out["clusters"].size() == 1 || !options.cluster.empty() || !options.topic.empty();
  if (of_one) {
    for (ArchivedPartition& partition : ReadManifests(catalog, *ArchivedImage(catalog, options), options)) {
      // A running cluster publishes a partition's first manifest after its first chunk.
      if (!partition.manifest.ok() && partition.manifest.error().code == ErrorCode::kNotFound) {
        std::println(std::cerr, "warning: {}", partition.manifest.error().message);
        partition.manifest = archive::Manifest{};
      }
      if (!partition.manifest.ok()) FailWith(partition.manifest.error());
      out["partitions"].append(AsJson(partition));
    }
  }
  if (globals.json()) return PrintOutcome(globals, out, "");
  PrintRows(out["clusters"], {"CLUSTER", "OBJECTS", "BYTES", "LAST_WRITTEN"},
            {"id", "objects", "bytes", "last_written"});
  if (!of_one) return kOk;
  std::println(std::cout);
  PrintRows(out["partitions"], {"TOPIC", "PARTITION", "START", "END", "CHUNKS", "BYTES", "NEWEST_RECORD"},
            {"topic", "partition", "start_offset", "end_offset", "chunks", "bytes", "newest_record"});
  return kOk;
}

int ArchiveSetAside(const Globals& globals, const ArchiveOptions& options) {
  OfflineSink sink(globals);
  restore::Catalog catalog = LoadCatalog(sink);
  const auto unnamed = catalog.FindUnnamed(*ArchivedImage(catalog, options));
  if (!unnamed.ok()) FailWith(unnamed.error());
  Json::Value out;
  out["groups"] = Json::Value(Json::arrayValue);
  for (const restore::UnnamedChunks& some : *unnamed) {
    if (!options.topic.empty() && some.topic != options.topic) continue;
    const bool drops = options.drops && some.abandoned;
    uint64_t bytes = 0;
    for (const archive::Object& chunk : some.chunks) {
      bytes += chunk.bytes;
      if (options.exports) Export(globals, catalog, some, chunk);
      if (drops) Drop(sink.sink(), chunk);
    }
    Json::Value& row = out["groups"].append(Json::Value());
    row["group"] = Json::UInt64(some.group.value);
    row["topic"] = some.topic.empty() ? Json::Value() : Json::Value(some.topic);
    row["partition"] = some.topic.empty() ? Json::Value() : Json::Value(some.partition.value);
    row["chunks"] = Json::UInt64(some.chunks.size());
    row["bytes"] = Json::UInt64(bytes);
    row["state"] = drops ? "dropped" : "kept";
    row["reason"] = some.why;
  }
  if (options.exports) return kOk;
  if (globals.json()) return PrintOutcome(globals, out, "");
  PrintRows(out["groups"], {"GROUP", "TOPIC", "PARTITION", "CHUNKS", "BYTES", "STATE", "REASON"},
            {"group", "topic", "partition", "chunks", "bytes", "state", "reason"});
  return kOk;
}

int ArchiveVerify(const Globals& globals, const ArchiveOptions& options) {
  OfflineSink sink(globals);
  restore::Catalog catalog = LoadCatalog(sink);
  const metadata::ImagePtr image = ArchivedImage(catalog, options);
  const std::vector<ArchivedPartition> partitions = ReadManifests(catalog, *image, options);
  const std::vector<ArchivedPartition> all = WithBackups(catalog, image->cluster_id(), partitions);
  Json::Value out;
  out["problems"] = Json::Value(Json::arrayValue);
  uint64_t total_bytes = 0;
  for (const ArchivedPartition& partition : all) {
    partition.manifest.ok() ? void(total_bytes += ObjectBytes(*partition.manifest))
                            : NoteDamage(partition, partition.manifest.error(), out);
  }
  uint64_t bytes = 0;
  uint64_t chunks = 0;
  auto reported = std::chrono::steady_clock::now();
  for (const ArchivedPartition& partition : all) {
    if (!partition.manifest.ok()) continue;
    for (const archive::Chunk& chunk : partition.manifest->chunks)
      catalog.Expect(image->cluster_id(), partition.group, chunk);
    for (const archive::Chunk& chunk : partition.manifest->chunks) {
      const Status sound = VerifyChunk(catalog, image->cluster_id(), partition.group, chunk);
      if (!sound.ok() && IsStillNamed(catalog, image->cluster_id(), partition, chunk))
        NoteDamage(partition, sound.error(), out);
      bytes += chunk.object_bytes;
      ++chunks;
      if (std::chrono::steady_clock::now() - reported < kVerifyProgressInterval) continue;
      reported = std::chrono::steady_clock::now();
      std::println(std::cerr, "{} of {} MiB read", bytes >> 20, total_bytes >> 20);
    }
  }
  out["cluster_id"] = image->cluster_id();
  out["partitions"] = Json::UInt64(partitions.size());
  out["chunks"] = Json::UInt64(chunks);
  out["bytes"] = Json::UInt64(bytes);
  out["newest_record"] = NewestRecord(partitions);
  CompareWithCluster(globals, sink.sink(), image->cluster_id(), options.topic, out);
  if (!globals.json() && !out["pending"].empty())
    PrintRows(out["pending"], {"TOPIC", "PARTITION", "ARCHIVED", "END"},
              {"topic", "partition", "archived_offset", "end_offset"});
  if (!globals.json() && !out["problems"].empty())
    PrintRows(out["problems"], {"TOPIC", "PARTITION", "PROBLEM"}, {"topic", "partition", "message"});
  PrintOutcome(globals, out,
               std::format("partitions: {}, chunks: {}, bytes: {}, problems: {}\n{}", partitions.size(), chunks, bytes,
                           out["problems"].size(), DescribeReach(out)));
  return out["problems"].empty() ? kOk : kDamaged;
}

void AddArchiveExamples(CLI::App* app) {
  AddExamples(app, {"chronikctl archive status", "chronikctl archive flush --wait", "chronikctl archive take-over",
                    "chronikctl archive list --config /etc/chronik/chronik.toml",
                    "chronikctl archive verify --config /etc/chronik/chronik.toml",
                    "chronikctl archive set-aside --config /etc/chronik/chronik.toml", "chronikctl topic deleted",
                    "chronikctl topic restore refunds --wait", "chronikctl topic purge drafts"});
}

}  // namespace

void AddArchive(CLI::App* app, const LinePtr& line) {
  const auto options = std::make_shared<ArchiveOptions>();
  CLI::App* archive = Group(app, "archive", "The copy of the cluster in the snapshot sink");
  ListBefore("topic", archive);
  CLI::App* status =
      AdminCommand(archive, "status", "Shows how far each node and each local replica is with its uploads", line,
                   [options](Line& l) { return ArchiveStatus(l.globals, *options); });
  AddArchiveFlush(archive, line);
  AdminCommand(archive, "take-over",
               "Lets this copy of the cluster, such as a backup, continue the archive; stop all other copies first",
               line, [](Line& l) { return ArchiveTakeOver(l.globals); });
  CLI::App* list = LocalCommand(
      archive, "list",
      "Lists the clusters in the sink of --config, and where a restore would end each partition; needs no broker", line,
      [options](Line& l) { return ArchiveList(l.globals, *options); });
  CLI::App* verify = LocalCommand(
      archive, "verify",
      "Reads every chunk from the sink of --config and checks it, with progress on standard "
      "error; compares it with the cluster if its broker runs; exit code 11 if something is damaged or missing",
      line, [options](Line& l) { return ArchiveVerify(l.globals, *options); });
  CLI::App* aside = LocalCommand(archive, "set-aside",
                                 "Lists the chunks in the sink of --config that no partition uses, and that may hold "
                                 "the only copy of records; needs no broker",
                                 line, [options](Line& l) { return ArchiveSetAside(l.globals, *options); });
  CLI::Option* exports = aside->add_flag("--export", options->exports, "Prints their records, as `log dump` does");
  aside
      ->add_flag("--drop", options->drops,
                 "Deletes those that a forced recovery, a failover or a take-over has abandoned")
      ->excludes(exports);
  for (CLI::App* command : {status, list, verify, aside})
    command->add_option("-t,--topic", options->topic, "Only this topic")->type_name("NAME");
  for (CLI::App* command : {list, verify, aside})
    command->add_option("--cluster", options->cluster, "Needed if the sink holds several")->type_name("ID");
  AddDeletedTopics(app->get_subcommand("topic"), line);
  AddArchiveExamples(app);
}

}  // namespace chronik::ctl

// SPDX-License-Identifier: Apache-2.0
// The topics of a shard's metadata image, as the group coordinator asks for them.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/controller/context.h"
#include "kernel/groups/coordinator.h"
#include "kernel/groups/overruns.h"
#include "kernel/metadata/dynamic_config.h"
#include "kernel/metadata/image.h"
#include "kernel/metadata/link_claims.h"

namespace chronik::coordinator {

class ImageTopics final : public groups::Topics {
 public:
  // Follows the shard's image as it is replaced.
  ImageTopics(const controller::Context& context, ShardId shard, const groups::Overruns& overruns)
      : context_(context), image_(context.states[shard.value].image), overruns_(overruns) {}

  std::optional<Topic> Find(const std::string& name) const override { return ToTopic(image_->FindTopic(name)); }
  std::optional<Topic> Find(const TopicId& id) const override { return ToTopic(image_->FindTopic(id)); }
  int64_t Version() const override { return static_cast<int64_t>(image_->version()); }

  std::vector<std::string> Names() const override {
    std::vector<std::string> names;
    image_->ForEachTopic([&names](const metadata::TopicPtr& topic) {
      if (!topic->configs.contains(metadata::kLeftBehindConfig)) names.push_back(topic->name);
    });
    return names;
  }

  std::vector<Offset> CommonEnds(const std::string& name, const TopicId& old) const override {
    const metadata::TopicPtr topic = image_->FindTopic(name);
    const metadata::TopicPtr predecessor = topic ? metadata::PredecessorOf(*image_, *topic) : nullptr;
    if (!predecessor || predecessor->id != old) return {};
    std::vector<Offset> ends;
    for (const metadata::Cut& cut : metadata::CutsOf(predecessor->configs)) ends.push_back(cut.stable);
    ends.resize(topic->partitions.size(), Offset(0));
    return ends;
  }

  std::optional<Duration> SessionTimeoutOf(const std::string& group, std::string_view type) const override {
    const std::string name = std::string(type) + ".session.timeout.ms";
    return metadata::GroupConfigInteger(*image_, group, name.c_str()).transform([](int64_t ms) {
      return Duration(groups::Milliseconds(ms));
    });
  }

  // A record goes with its segment.
  groups::Milliseconds RecordLifetime(const std::string& name) const override {
    const metadata::TopicPtr topic = image_->FindTopic(name);
    if (!topic) return {};
    const metadata::TopicSettings settings = context_.topic_defaults.For(*topic, *image_);
    const bool is_endless = settings.retention_ms < 0 || settings.segment_ms > INT64_MAX - settings.retention_ms;
    return is_endless ? groups::Milliseconds::max() : groups::Milliseconds(settings.retention_ms + settings.segment_ms);
  }

  uint64_t RecordsSkipped(const TopicId& topic, int32_t partition, Offset from, Offset to) const override {
    return overruns_.RecordsSkipped(topic, partition, from, to);
  }

  bool StoresMissedRecords() const override { return image_->cluster_version() >= metadata::kMissedRecordsVersion; }

 private:
  static std::optional<Topic> ToTopic(const metadata::TopicPtr& topic) {
    if (!topic) return std::nullopt;
    return Topic{topic->id, topic->name, static_cast<int32_t>(topic->partitions.size())};
  }

  const controller::Context& context_;
  const metadata::ImagePtr& image_;
  const groups::Overruns& overruns_;
};

}  // namespace chronik::coordinator

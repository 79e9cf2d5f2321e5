// SPDX-License-Identifier: Apache-2.0
#include "kernel/broker/missing_features.h"

#include <format>
#include <string>

#include "kernel/partition/partition.h"

namespace chronik::broker {

void MissingFeatures::OnImage(const metadata::MetadataImage& image, const metadata::Effect* /*effect*/) {
  if (!present_.contains("links")) {
    image.clients().links.ForEach(
        [this](const std::string& name, const auto&) { Refuse("link '" + name + "'", "links"); });
  }
  // A pause also keeps leaderships from returning, and only the balancer can end it.
  if (!present_.contains("balancer") && image.balancer_paused()) Refuse("a paused balancer", "balancer");
  if (!present_.contains("datacenters") && image.stretched()) Refuse("a cluster that spans datacenters", "datacenters");
  if (!present_.contains("archive") && image.kept_topics().size() > 0)
    Refuse("a deleted topic that is kept", "archive");
}

void MissingFeatures::OnReady(GroupId group) {
  if (present_.contains("queues")) return;
  const partition::Partition* const local = context_.shards.of(group).Find(group);
  if (local != nullptr && local->context().state.shares().size() > 0)
    Refuse("a queue on topic '" + local->context().topic + "'", "queues");
}

void MissingFeatures::Refuse(const std::string& subject, std::string_view feature) const {
  const Error error{
      ErrorCode::kConfig,
      std::format("the data has {}, but this program was built without the feature '{}'", subject, feature)};
  context_.executor.Post([this, error] { context_.environment.on_fatal(error); });
}

}  // namespace chronik::broker

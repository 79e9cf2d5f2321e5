// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/membership/upgrades.h"

#include <utility>

#include "kernel/planner/upgrade.h"

namespace chronik::controller {

std::map<NodeId, metadata::ClusterVersion> Upgrades::VersionsOfLiveBrokers() const {
  auto versions = guard_.SupportedVersions();
  std::erase_if(versions, [this](const auto& node) {
    return !context_.state().IsAlive(node.first) || peers_.HasOtherDirectory(node.first, *metadata_.image());
  });
  return versions;
}

void Upgrades::Finalize(int64_t version, bool validate_only, Duration timeout, Callback<Status> done) {
  CHRONIK_CHECK_THREAD(context_.executor);
  if (!context_.serving()) return done(ShuttingDown());
  auto finalize = [this, version, validate_only, timeout, done = std::move(done)](const Status& caught_up) mutable {
    if (!caught_up.ok()) return done(caught_up);
    const metadata::MetadataImage& image = *metadata_.image();
    const auto command = planner::PlanUpgrade(image, version, VersionsOfLiveBrokers());
    if (!command.ok() || validate_only || version == image.cluster_version()) return done(StatusOf(command));
    metadata_.Propose(*command, timeout, [done = std::move(done)](const Result<metadata::Effect>& effect) mutable {
      done(StatusOf(effect));
    });
  };
  metadata_.CatchUp(std::move(finalize), timeout);
}

void Upgrades::Describe(model::ClusterReport& report) const {
  const metadata::MetadataImage& image = *metadata_.image();
  const auto versions = VersionsOfLiveBrokers();
  report.cluster_version = image.cluster_version();
  for (model::MemberReport& member : report.members) {
    if (versions.contains(member.id)) member.highest_version = versions.at(member.id);
  }
  const auto upgrade = planner::PlanUpgrade(image, metadata::kNewestClusterVersion, versions);
  if (!upgrade.ok()) report.upgrade_blocked = upgrade.error().message;
}

}  // namespace chronik::controller

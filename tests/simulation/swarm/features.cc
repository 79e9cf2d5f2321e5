// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/swarm/features.h"

#include <algorithm>
#include <sstream>

namespace chronik::sim::swarm {
namespace {

struct FeatureRow {
  std::string_view name;
  Features needs = 0;
  Features excludes = 0;
};

// In the order of Feature.
constexpr auto kFeatureRows = std::to_array<FeatureRow>({
    {.name = "groups"},
    {.name = "transactions"},
    {.name = "compaction"},
    {.name = "retention"},
    {.name = "archive"},
    {.name = "tiering", .needs = Bit(Feature::kArchive)},
    {.name = "balancer", .excludes = Bit(Feature::kOneNode)},
    {.name = "datacenters", .excludes = Bit(Feature::kOneNode)},
    {.name = "versions"},
    {.name = "min-insync", .excludes = Bit(Feature::kOneNode)},
    {.name = "stores"},
    {.name = "queues"},
    {.name = "links"},
    {.name = "rules"},
    {.name = "replicated", .excludes = Bit(Feature::kOneNode)},
    {.name = "one-node"},
    {.name = "crashes"},
    {.name = "network", .excludes = Bit(Feature::kOneNode)},
    {.name = "clocks"},
    {.name = "hung-disk"},
    {.name = "full-disk"},
    {.name = "corrupt-disk"},
    {.name = "sink-faults", .needs = Bit(Feature::kArchive)},
    {.name = "sink-outage", .needs = Bit(Feature::kArchive) | Bit(Feature::kTiering)},
    {.name = "long-absence", .excludes = Bit(Feature::kOneNode)},
    {.name = "slow-return", .excludes = Bit(Feature::kOneNode)},
    {.name = "store-faults", .needs = Bit(Feature::kStores)},
    {.name = "move-crashes", .needs = Bit(Feature::kStores) | Bit(Feature::kOneNode)},
    {.name = "tight-stores", .needs = Bit(Feature::kStores), .excludes = Bit(Feature::kSinkOutage)},
    {.name = "broken-link", .excludes = Bit(Feature::kOneNode)},
    {.name = "clock-ahead", .excludes = Bit(Feature::kOneNode)},
    {.name = "slow-disk", .excludes = Bit(Feature::kOneNode)},
    {.name = "short-stall", .excludes = Bit(Feature::kOneNode)},
    {.name = "damaged-commit", .excludes = Bit(Feature::kOneNode) | Bit(Feature::kDatacenters)},
    {.name = "bad-sector", .excludes = Bit(Feature::kOneNode)},
    {.name = "power-cuts", .excludes = Bit(Feature::kVersions) | Bit(Feature::kDatacenters)},
    {.name = "node-away", .excludes = Bit(Feature::kOneNode) | Bit(Feature::kVersions) | Bit(Feature::kDatacenters)},
    {.name = "configs"},
    {.name = "delete-records"},
    {.name = "topics"},
    {.name = "moves", .excludes = Bit(Feature::kOneNode)},
    {.name = "decommission", .excludes = Bit(Feature::kOneNode)},
    {.name = "replace-disk", .excludes = Bit(Feature::kOneNode)},
    {.name = "forced-recovery", .excludes = Bit(Feature::kOneNode) | Bit(Feature::kDatacenters)},
    {.name = "failover", .needs = Bit(Feature::kDatacenters)},
    {.name = "backup"},
    {.name = "restore", .needs = Bit(Feature::kArchive)},
    {.name = "undelete", .needs = Bit(Feature::kArchive)},
    {.name = "lost-partition",
     .needs = Bit(Feature::kArchive),
     .excludes = Bit(Feature::kOneNode) | Bit(Feature::kDatacenters)},
    {.name = "old-copy", .excludes = Bit(Feature::kOneNode)},
    {.name = "rash-replace", .needs = Bit(Feature::kStores)},
    {.name = "missing-sink", .needs = Bit(Feature::kArchive)},
    {.name = "other-sink", .needs = Bit(Feature::kArchive), .excludes = Bit(Feature::kOneNode)},
    {.name = "emptied-sink", .needs = Bit(Feature::kArchive)},
    {.name = "second-copy", .needs = Bit(Feature::kArchive)},
    {.name = "lasting-fault"},
    {.name = "safe-stop", .excludes = Bit(Feature::kOneNode)},
    {.name = "calm"},
});
static_assert(kFeatureRows.size() == kFeatureCount);

Features WithNeeds(size_t feature) { return Features{1} << feature | kFeatureRows[feature].needs; }

bool IsPossible(Features features) {
  for (size_t i = 0; i < kFeatureCount; ++i) {
    if ((features >> i & 1) != 0 && (features & kFeatureRows[i].excludes) != 0) return false;
  }
  return true;
}

}  // namespace

Features DrawFeatures(Random& random) {
  Features features = random.OneIn(5) ? Bit(Feature::kOneNode) : 0;
  for (uint64_t draws = random.Between(3, 24); draws > 0; --draws) {
    const Features more = features | WithNeeds(random.Below(kFeatureCount));
    if (IsPossible(more)) features = more;
  }
  return features;
}

std::optional<Features> ParseFeatures(std::string_view names) {
  Features features = 0;
  std::istringstream in{std::string(names)};
  for (std::string name; std::getline(in, name, ',');) {
    const auto* const row = std::ranges::find(kFeatureRows, name, &FeatureRow::name);
    if (row == kFeatureRows.end()) return std::nullopt;
    features |= WithNeeds(static_cast<size_t>(row - kFeatureRows.begin()));
  }
  return IsPossible(features) ? std::optional(features) : std::nullopt;
}

std::string NamesOf(Features features) {
  std::string names;
  for (size_t i = 0; i < kFeatureCount; ++i) {
    if ((features >> i & 1) != 0) names += (names.empty() ? "" : ",") + std::string(kFeatureRows[i].name);
  }
  return names;
}

std::vector<Features> MissingPairs(const Pairs& exercised) {
  std::vector<Features> missing;
  for (size_t a = 0; a < kFeatureCount; ++a) {
    for (size_t b = 0; b < a; ++b) {
      if ((exercised[a] >> b & 1) == 0 && IsPossible(WithNeeds(a) | WithNeeds(b)))
        missing.push_back(Features{1} << a | Features{1} << b);
    }
  }
  return missing;
}

}  // namespace chronik::sim::swarm

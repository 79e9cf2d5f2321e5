// SPDX-License-Identifier: Apache-2.0
// The extension point of `export` and `apply`. A feature adds its kinds to Line::feature_kinds.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "tools/ctl/apply/plan.h"

namespace chronik::ctl {

struct ObjectKind {
  const char* section;          // as in [[topics]]
  std::string_view owner_kind;  // begins the keys of its objects; see kernel/metadata/owners.h
  // Returns the TOML lines of each object, in a stable order.
  std::vector<std::string> (*export_all)(const Globals& globals, const NameScope& scope);
  // Adds the steps for the file's entries. Changes nothing, and reports all that a broker would refuse, through
  // Plan::ForEach or as a Failure. It offers every object that the file lacks to Plan::Prunes.
  void (*plan)(const std::vector<Entry>& entries, Plan& plan);
  // Optional, after all steps of --prune, from the last kind to the first. It cancels a deletion that cannot be, or
  // throws Failure.
  void (*review_deletions)(Plan& plan) = nullptr;
};

ManagedObject ManagedTopic(const std::string& name);

extern const ObjectKind kBrokerKind;
extern const ObjectKind kTopicKind;
extern const ObjectKind kUserKind;
extern const ObjectKind kQuotaKind;
extern const ObjectKind kAclKind;

}  // namespace chronik::ctl

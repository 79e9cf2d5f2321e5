// SPDX-License-Identifier: Apache-2.0
// Links in the metadata. A link is an entry of named values. The state of a linked topic is among its configs, so that
// it comes and goes with the topic; clients can neither see nor change these configs.
#pragma once

#include <string>
#include <string_view>

#include "kernel/base/result.h"
#include "kernel/metadata/command.h"
#include "kernel/metadata/link_phase.h"

namespace chronik::metadata {

enum class LinkState : uint8_t { kActive, kPaused, kPromoting, kEnded };  // kEnded is final

struct Link {
  std::string name;
  std::string source = {};  // HOST:PORT[,HOST:PORT...]
  std::string source_cluster = {};
  std::string credentials_file = {};  // only its path, because the metadata is archived
  std::string topics = {};            // regular expressions; an empty one matches nothing
  std::string exclude = {};
  std::string groups = {};
  bool acls = false;
  int64_t bytes_per_second = 0;  // for each node; 0: no limit
  LinkState state = LinkState::kActive;
  bool failback = false;  // see link_cut.h
  // In milliseconds since the epoch; see groups::CopyOffsets. Negative before kLinkOwnersVersion.
  int64_t marks_since = -1;
  int64_t releases = 0;            // how often an operator has given up the records that it keeps; see link::Kept
  bool untrusted_address = false;  // a remote administrator has given `source`

  bool copies() const { return state == LinkState::kActive || state == LinkState::kPromoting; }
  friend bool operator==(const Link&, const Link&) = default;
};

// See topic_restore.h. No link can have this name.
inline constexpr const char* kRestoreLink = "(archive)";

struct TopicLink {
  std::string link;
  std::string source_id;
  LinkPhase phase = LinkPhase::kNone;

  bool restores() const { return link == kRestoreLink && IsReadOnly(phase); }
};

const char* NameOf(LinkState state);
const char* NameOf(LinkPhase phase);

Link LinkOf(const std::string& name, const ConfigMap& values);
ChangeLink CreateLink(const Link& link);
ChangeLink DeleteLink(const std::string& name);
ChangeLink SetLinkState(const std::string& name, LinkState state);
ChangeLink SetLinkRate(const std::string& name, int64_t bytes_per_second);
// Sets the values that differ. The address and the credentials are checked together, so they also change together.
ChangeLink UpdateLink(const Link& before, const Link& after);
// Decides races between operators. `before` is null if there is no such link.
Status CheckLinkChange(const ConfigMap* before, const ChangeLink& change);

inline bool IsLinkConfig(std::string_view name) { return name.starts_with("link."); }
TopicLink TopicLinkOf(const ConfigMap& configs);
ConfigMap ConfigsOf(const TopicLink& link);
SetTopicConfigs SetLinkPhase(TopicId topic, LinkPhase phase);
// Undoes a removal of the link's configs, and a return from kSealing or kPromoted.
void KeepTopicLink(const ConfigMap& before, ConfigMap& after);

}  // namespace chronik::metadata

// SPDX-License-Identifier: Apache-2.0
// The changes that make a cluster match a file.
#pragma once

#include <json/value.h>

#include <format>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kernel/metadata/acl.h"
#include "tools/ctl/apply/ownership.h"
#include "tools/ctl/command.h"
#include "tools/ctl/revocations.h"

namespace chronik::ctl {

// The exit code of `apply --check` if the cluster differs from the file.
inline constexpr int kDrift = 13;

struct ApplyOptions {
  bool execute = false;
  bool check = false;
  bool prune = false;
  bool adopt = false;
  bool add_partitions = false;
  bool set_passwords = false;
  std::optional<std::string> plan_id;  // of the only plan that may run
};

class Plan {
 public:
  // Deletions run after creations and changes, in reverse order. The last two follow, because they can end the
  // caller's access.
  enum class Verb { kCreate, kChange, kDelete, kDeleteAcl, kChangeOwnPassword };

  Plan(const Globals& globals, ApplyOptions options, const ClusterFile& file, Faults& faults);

  const Globals& globals() const { return globals_; }
  const ApplyOptions& options() const { return options_; }
  const NameScope& scope() const { return scope_; }
  Ownership& ownership() { return ownership_; }

  // The objects of a kind that the file does not mention are only reported.
  void BeginSection(const std::string& section, bool mentioned) { absent_section_ = mentioned ? "" : section; }
  // These two go on after a Failure, which ends the run before its first change.
  bool Attempt(const std::function<void()>& part) { return faults_.Collect(part); }
  void ForEach(const std::vector<Entry>& entries, const std::function<void(const Entry&)>& plan_entry);

  // Makes the file the owner of an object that it declares, unless another file is. Add then refuses to change it.
  void Claim(const ManagedObject& object);
  // Whether an object that the file lacks may be of concern to Prunes.
  bool Concerns(const ManagedObject& object);
  // Whether an object that the file lacks is to be deleted. Otherwise it notes why not, if that is of interest. The
  // file's own users and ACLs need no --prune.
  bool Prunes(const ManagedObject& object);
  // Likewise for a part that the entry of an object lacks, such as "retention.ms=5".
  bool Resets(const ManagedObject& object, const std::string& part);
  bool Owns(const ManagedObject& object) { return ownership_.Of(object.key).holder == Ownership::Holder::kThisFile; }
  // Whether the file owns an object that it declares, or will after this run.
  bool Manages(const ManagedObject& object) { return Owns(object) || ownership_.claims().contains(object.key); }
  // Why an object that Prunes has chosen may be another's after all. Empty if it is certainly this file's.
  std::string DoubtAbout(const ManagedObject& object);
  // Whether a user or an ACL that Prunes has chosen is to stay, because it may be another's and has clients.
  bool SparesForClients(const ManagedObject& object, const std::string& principal);
  void NoteSpared(const ManagedObject& object, const std::string& reason);

  // Refuses a second entry for the same object, which is named as in "topic 'orders'".
  void Declare(const std::string& object, const Entry& entry);
  bool Declares(const std::string& object) const { return places_.contains(object); }
  bool Deletes(const std::string& object) const;
  bool MayAlterCluster();
  // Stands in for validate_only, which the changes of users and ACLs lack.
  void RequireAlterCluster(const std::string& object);

  void Add(Verb verb, const std::string& object, const std::string& detail, std::function<void()> run);
  void CancelDeletion(const std::string& object);
  void Note(const std::string& text) { notes_.insert(text); }
  // Reports a difference from the file that stays, and that --check counts.
  void NoteDrift(const std::string& text);
  // Likewise for a user or an ACL that Prunes has chosen. If it may be the file's, --execute ends with a failure.
  void NoteKeptRight(const ManagedObject& object, const std::string& text);
  // Takes the response to a step that may end a right. The run ends only once all nodes follow it.
  void NoteRevocation(const Json::Value& response) { revocations_.Note(response); }
  // Prints the steps, and with --execute carries them out.
  int Finish();

 private:
  struct Step {
    Verb verb;
    std::string object;
    std::string detail;
    std::function<void()> run;
  };

  std::string Id() const;
  std::string Summary() const;
  void RunSteps(Json::Value& done);
  void RecordOwners();
  bool Revokes(const ManagedObject& object);
  bool RevokesFormer(const ManagedObject& object, const std::string& doubt);

  const Globals& globals_;
  const ApplyOptions options_;
  const NameScope scope_;
  Faults& faults_;
  Ownership ownership_;
  std::string absent_section_;
  std::map<std::string, std::string> places_;          // by object
  std::map<std::string, std::string> foreign_;         // by object: why the file must not change it
  std::map<std::string, std::string> principal_uses_;  // see UseOfPrincipal
  std::vector<Step> steps_;
  std::set<std::string> notes_;
  size_t drifts_ = 0;
  std::vector<std::string> kept_rights_;
  Revocations revocations_;
  std::optional<bool> may_alter_cluster_;
};

inline std::string ObjectName(const std::string& noun, const std::string& name) {
  return std::format("{} '{}'", noun, name);
}

// Reads Kafka's bit field of authorized operations.
inline bool IsAuthorized(int32_t operations, metadata::AclOperation operation) {
  return (operations >> static_cast<int>(operation) & 1) != 0;
}

}  // namespace chronik::ctl

// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/apply/plan.h"

#include <algorithm>
#include <format>
#include <iostream>
#include <utility>

#include "kernel/base/printable.h"
#include "kernel/metadata/owners.h"
#include "kernel/protocol/generated/describe_cluster.h"
#include "tools/ctl/apply/principal_use.h"
#include "tools/ctl/kafka_request.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {

namespace {

using Holder = Ownership::Holder;

std::string Counted(size_t count, const std::string& noun) {
  return std::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

}  // namespace

Plan::Plan(const Globals& globals, ApplyOptions options, const ClusterFile& file, Faults& faults)
    : globals_(globals),
      options_(std::move(options)),
      scope_(file.scope),
      faults_(faults),
      ownership_(globals, file.identity) {}

void Plan::ForEach(const std::vector<Entry>& entries, const std::function<void(const Entry&)>& plan_entry) {
  for (const Entry& entry : entries) Attempt([&] { plan_entry(entry); });
}

void Plan::Claim(const ManagedObject& object) {
  const auto [holder, reason] = ownership_.Of(object.key);
  // An ACL has nothing to change, and another owner's password changes only with --set-passwords.
  if ((holder == Holder::kOtherFile || holder == Holder::kUnknown) && !metadata::IsOwnerOfAccess(object.key))
    foreign_[object.label] = reason;
  // A file may name the topics and queues of others, so that a test has them.
  const bool holds_data =
      object.key.starts_with(metadata::kOwnedTopic) || object.key.starts_with(metadata::kOwnedGroup);
  if (scope_.Excludes(object.name) || (holds_data && !scope_.prefixes.empty() && !scope_.Covers(object.name))) return;
  if (holder == Holder::kUnknown) {
    Note(object.label + " is not taken over, because " + reason);
  } else if (holder == Holder::kOtherFile && !options_.adopt) {
    Note(std::format("{} is not this file's, because {}; --adopt takes it over", object.label, reason));
  } else {
    ownership_.Claim(object);
  }
}

bool Plan::Concerns(const ManagedObject& object) {
  return !scope_.Excludes(object.name) && ((options_.prune && scope_.Covers(object.name)) || Owns(object));
}

// Two files of one name, both without `owner`, would otherwise revoke each other's rights at every run.
bool Plan::Revokes(const ManagedObject& object) {
  const std::string doubt = DoubtAbout(object);
  if (doubt.empty() || options_.prune || options_.adopt) return true;
  NoteKeptRight(
      object,
      std::format("{} is not in the file, but stays, because {}; --adopt deletes it. Give each file its own `owner`",
                  object.label, doubt));
  return false;
}

// The file may have granted this right before it changed its prefixes. But a job may also apply the files of several
// teams from one path, so the operator has to decide about a right that --prune alone would not look at.
bool Plan::RevokesFormer(const ManagedObject& object, const std::string& doubt) {
  const bool covered = scope_.Covers(object.name) && absent_section_.empty();
  if (options_.prune && (covered || options_.adopt)) return true;
  NoteKeptRight(
      object,
      std::format(
          "{} is not in the file, and {}; {} deletes it. If it is another file's, give each file its own `owner`",
          object.label, doubt, covered ? "--prune" : "--prune --adopt"));
  return false;
}

bool Plan::Prunes(const ManagedObject& object) {
  if (Declares(object.label) || scope_.Excludes(object.name)) return false;
  if (metadata::IsOwnerOfAccess(object.key)) {
    const Ownership::Owner owner = ownership_.Of(object.key);
    if (owner.holder == Holder::kThisFile) return Revokes(object);
    if (owner.from_this_path() && (!ownership_.is_named() || scope_.Covers(object.name)))
      return RevokesFormer(object, owner.reason);
  }
  if (!Concerns(object)) return false;
  const auto [holder, reason] = ownership_.Of(object.key);
  const std::string stays = object.label + " is no longer in the file, but stays";
  if (!absent_section_.empty()) {
    if (holder == Holder::kThisFile)
      NoteDrift(std::format("{}; --prune needs `{} = []` at the top", stays, absent_section_));
  } else if (holder == Holder::kOtherFile) {
    NoteSpared(object, reason);
  } else if (holder == Holder::kUnknown) {
    NoteDrift(object.label + " is spared, because " + reason);
  } else if (!scope_.Covers(object.name)) {
    NoteDrift(stays + ", because it is outside the prefixes; delete it by hand, or exclude it");
  } else if (!options_.prune) {
    NoteDrift(stays + "; --prune deletes it");
  } else {
    return true;
  }
  return false;
}

bool Plan::Resets(const ManagedObject& object, const std::string& part) {
  const auto [holder, reason] = ownership_.Of(object.key);
  const std::string keeps = object.label + " keeps " + part;
  if (holder == Holder::kUnknown || (holder == Holder::kOtherFile && !options_.adopt)) {
    Note(keeps + ", because " + reason);
  } else if (scope_.Excludes(object.name)) {
    Note(keeps + ", because it is excluded");
  } else if (!scope_.prefixes.empty() && !scope_.Covers(object.name)) {
    Note(keeps + ", because it is outside the prefixes");
  } else if (!options_.prune) {
    NoteDrift(keeps + "; --prune resets it");
  } else {
    return true;
  }
  return false;
}

std::string Plan::DoubtAbout(const ManagedObject& object) {
  return Owns(object) ? ownership_.Of(object.key).reason : "no file owns it";
}

bool Plan::SparesForClients(const ManagedObject& object, const std::string& principal) {
  if (Owns(object)) return false;
  if (options_.adopt && ownership_.Of(object.key).from_this_path()) return false;
  if (!principal_uses_.contains(principal)) principal_uses_[principal] = UseOfPrincipal(globals_, principal);
  const std::string& use = principal_uses_.at(principal);
  if (!use.empty()) NoteKeptRight(object, object.label + " is spared, because no file owns it and " + use);
  return !use.empty();
}

void Plan::NoteSpared(const ManagedObject& object, const std::string& reason) {
  Note(object.label + " is spared, because " + reason);
}

void Plan::NoteDrift(const std::string& text) {
  if (notes_.insert(text).second) ++drifts_;
}

void Plan::NoteKeptRight(const ManagedObject& object, const std::string& text) {
  NoteDrift(text);
  if (Owns(object) || ownership_.Of(object.key).from_this_path()) kept_rights_.push_back(text);
}

void Plan::Declare(const std::string& object, const Entry& entry) {
  const auto [first, is_new] = places_.emplace(object, entry.Place());
  if (!is_new) entry.Refuse("", object + " is already declared at " + first->second);
}

bool Plan::Deletes(const std::string& object) const {
  return std::ranges::any_of(steps_,
                             [&](const Step& step) { return step.verb == Verb::kDelete && step.object == object; });
}

bool Plan::MayAlterCluster() {
  if (!globals_.remote) return true;
  if (!may_alter_cluster_) {
    protocol::DescribeClusterRequest request;
    request.include_cluster_authorized_operations = true;
    const auto response = Ask<protocol::DescribeClusterResponse>(globals_, request);
    may_alter_cluster_ = IsAuthorized(response.cluster_authorized_operations, metadata::AclOperation::kAlter);
  }
  return *may_alter_cluster_;
}

void Plan::RequireAlterCluster(const std::string& object) {
  if (!MayAlterCluster()) throw Failure(kFailed, object + ": authorization failed: this needs alter on the cluster");
}

void Plan::Add(Verb verb, const std::string& object, const std::string& detail, std::function<void()> run) {
  if (verb == Verb::kChange && foreign_.contains(object) && !options_.adopt) {
    throw Failure(
        kFailed, std::format("the file would change {} ({}), but {}; remove that from the file, or add --adopt", object,
                             detail, foreign_.at(object)));
  }
  steps_.push_back({verb, object, detail, std::move(run)});
}

void Plan::CancelDeletion(const std::string& object) {
  std::erase_if(steps_, [&](const Step& step) { return step.verb == Verb::kDelete && step.object == object; });
}

std::string Plan::Id() const {
  std::string text;
  for (const Step& step : steps_)
    text += std::format("{}\n{}\n{}\n", static_cast<int>(step.verb), step.object, step.detail);
  for (const auto& [key, label] : ownership_.claims()) text += key + "\n";
  return ChecksumText(text);
}

std::string Plan::Summary() const {
  std::string text = Counted(steps_.size(), "change") + (options_.execute ? " made" : " planned");
  if (steps_.empty()) text = drifts_ == 0 ? "no changes" : "nothing is changed";
  if (!steps_.empty() && !options_.execute) text += "; add --execute --plan " + Id();
  if (drifts_ > 0) text += "; the notes name " + Counted(drifts_, "remaining difference");
  return text;
}

void Plan::RecordOwners() {
  try {
    if (options_.execute) ownership_.Record();
  } catch (const Failure& failure) {
    throw Failure(failure.code,
                  std::string("cannot record the owners: ") + failure.what() + "\napply the file again to continue");
  }
  if (globals_.json() || ownership_.claims().empty()) return;
  const std::string owned = " as the owner of " + Counted(ownership_.claims().size(), "object");
  std::println(std::cout, "{}",
               Printable((options_.execute ? "recorded " : "--execute records ") + ownership_.name() + owned));
}

void Plan::RunSteps(Json::Value& done) {
  bool recorded = false;
  for (const Step& step : steps_) {
    // An owner needs its object, and the later steps may end the caller's access.
    if (step.verb > Verb::kChange && !std::exchange(recorded, true)) RecordOwners();
    const bool deletes = step.verb == Verb::kDelete || step.verb == Verb::kDeleteAcl;
    const std::string action = step.verb == Verb::kCreate ? "create" : deletes ? "delete" : "change";
    try {
      if (options_.execute) step.run();
    } catch (const Failure& failure) {
      throw Failure(failure.code,
                    std::format("cannot {} {}: {}\n{} of {} made; apply the file again to continue", action,
                                step.object, failure.what(), done.size(), Counted(steps_.size(), "change")));
    }
    Json::Value& one = done.append(Json::Value());
    one["action"] = action;
    one["object"] = step.object;
    one["detail"] = step.detail;
    if (!globals_.json())
      std::cout << Printable(std::format("{} {}{}", action, step.object, step.detail.empty() ? "" : ": " + step.detail))
                << std::endl;
  }
  if (!recorded) RecordOwners();
}

int Plan::Finish() {
  faults_.ThrowIfAny();
  const auto stage = [](const Step& step) { return std::max(step.verb, Verb::kChange); };
  std::ranges::stable_sort(steps_, {}, stage);
  for (const Verb verb : {Verb::kDelete, Verb::kDeleteAcl})
    std::ranges::reverse(std::ranges::equal_range(steps_, verb, {}, stage));
  if (options_.plan_id && *options_.plan_id != Id()) {
    throw Failure(kFailed, std::format("the plan is {}, not '{}': the file, the options or the cluster have changed; "
                                       "read the plan again, without --execute",
                                       Id(), *options_.plan_id));
  }
  const bool drift = !steps_.empty() || drifts_ > 0;
  Json::Value out;
  out["steps"] = out["notes"] = out["claims"] = Json::Value(Json::arrayValue);
  out["executed"] = options_.execute;
  out["plan"] = Id();
  out["owner"] = ownership_.name();
  out["drift"] = drift;
  for (const std::string& note : notes_) {
    out["notes"].append(note);
    if (!globals_.json()) std::println(std::cout, "note: {}", Printable(note));
  }
  RunSteps(out["steps"]);
  for (const auto& [key, label] : ownership_.claims()) out["claims"].append(label);
  revocations_.Await(globals_);
  PrintOutcome(globals_, out, Summary());
  if (options_.execute && !kept_rights_.empty()) {
    throw Failure(kFailed, std::format("the file has dropped {} that did not end: {}",
                                       Counted(kept_rights_.size(), "right"), kept_rights_.front()));
  }
  if (options_.check && drift) return kDrift;
  return kOk;
}

}  // namespace chronik::ctl

// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/apply/plan.h"

#include <algorithm>
#include <iostream>
#include <utility>

#include "kernel/base/printable.h"
#include "kernel/protocol/generated/describe_cluster.h"
#include "tools/ctl/kafka_request.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {

bool NameScope::Covers(const std::string& name) const {
  return std::ranges::any_of(prefixes, [&name](const std::string& prefix) { return name.starts_with(prefix); });
}

Plan::Plan(const Globals& globals, const ApplyOptions& options, NameScope scope)
    : globals_(globals), options_(options), scope_(std::move(scope)) {}

void Plan::Declare(const std::string& object, const Entry& entry) {
  const auto [first, is_new] = places_.emplace(object, entry.Place());
  if (!is_new) entry.Refuse("", object + " is already declared at " + first->second);
}

bool Plan::Deletes(const std::string& object) const {
  return std::ranges::any_of(steps_,
                             [&](const Step& step) { return step.verb == Verb::kDelete && step.object == object; });
}

void Plan::RequireAlterCluster(const std::string& object) {
  if (!globals_.remote || may_alter_cluster_) return;
  protocol::DescribeClusterRequest request;
  request.include_cluster_authorized_operations = true;
  const auto response = Ask<protocol::DescribeClusterResponse>(globals_, request);
  may_alter_cluster_ = IsAuthorized(response.cluster_authorized_operations, metadata::AclOperation::kAlter);
  if (!may_alter_cluster_) throw Failure(kFailed, object + ": authorization failed: this needs alter on the cluster");
}

void Plan::Add(Verb verb, const std::string& object, const std::string& detail, std::function<void()> run) {
  steps_.push_back({verb, object, detail, std::move(run)});
}

int Plan::Finish() {
  const auto stage = [](const Step& step) { return std::max(step.verb, Verb::kChange); };
  std::ranges::stable_sort(steps_, {}, stage);
  for (const Verb verb : {Verb::kDelete, Verb::kDeleteAcl})
    std::ranges::reverse(std::ranges::equal_range(steps_, verb, {}, stage));
  Json::Value out;
  out["steps"] = out["notes"] = Json::Value(Json::arrayValue);
  out["executed"] = options_.execute;
  for (const std::string& note : notes_) {
    out["notes"].append(note);
    if (!globals_.json()) std::cout << "note: " << Printable(note) << "\n";
  }
  const std::string count = std::to_string(steps_.size()) + (steps_.size() == 1 ? " change" : " changes");
  for (const Step& step : steps_) {
    const bool deletes = step.verb == Verb::kDelete || step.verb == Verb::kDeleteAcl;
    const std::string action = step.verb == Verb::kCreate ? "create" : deletes ? "delete" : "change";
    try {
      if (options_.execute) step.run();
    } catch (const Failure& failure) {
      throw Failure(failure.code, "cannot " + action + " " + step.object + ": " + failure.what() + "\n" +
                                      std::to_string(out["steps"].size()) + " of " + count +
                                      " made; apply the file again to continue");
    }
    Json::Value& one = out["steps"].append(Json::Value());
    one["action"] = action;
    one["object"] = step.object;
    one["detail"] = step.detail;
    if (!globals_.json())
      std::cout << Printable(action + " " + step.object + (step.detail.empty() ? "" : ": " + step.detail)) << std::endl;
  }
  return PrintOutcome(globals_, out,
                      steps_.empty() ? "no changes" : count + (options_.execute ? " made" : " planned; add --execute"));
}

}  // namespace chronik::ctl

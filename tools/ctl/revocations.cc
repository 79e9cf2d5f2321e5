// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/revocations.h"

#include <algorithm>
#include <format>
#include <iostream>
#include <string>
#include <thread>

#include "kernel/base/joined.h"

namespace chronik::ctl {

void Revocations::Note(const Json::Value& response) {
  if (response["unreached"].empty()) return;
  for (const Json::Value& node : response["unreached"]) unreached_.insert(node.asInt64());
  const Json::Value& refuse_in = response["unreached_refuse_in_ms"];
  ends_ = ends_ && !refuse_in.isNull();
  end_ = std::max(end_, std::chrono::steady_clock::now() + std::chrono::milliseconds(refuse_in.asInt64()));
}

void Revocations::Await(const Globals& globals) const {
  if (unreached_.empty()) return;
  const std::string nodes = Joined(unreached_);
  const std::string missed =
      "the change is stored, but has not reached " + std::string(unreached_.size() == 1 ? "node " : "nodes ") + nodes;
  if (!ends_) {
    throw Failure(kNotInTime, missed +
                                  "; the upgrade is not finalized, and a node of release 0.5.0 admits clients by the "
                                  "former rights until it is reached or stopped");
  }
  const auto left = std::max(std::chrono::ceil<std::chrono::seconds>(end_ - std::chrono::steady_clock::now()),
                             std::chrono::seconds(0));
  const std::string notice = std::format("{}; the former rights end there within {} s", missed, left.count());
  if (left.count() > globals.timeout_s) throw Failure(kNotInTime, notice + " (security.max_metadata_age)");
  std::println(std::cerr, "chronikctl: {}; waiting for that", notice);
  std::this_thread::sleep_until(end_);
}

void AwaitRevocation(const Globals& globals, const Json::Value& response) {
  Revocations revocations;
  revocations.Note(response);
  revocations.Await(globals);
}

}  // namespace chronik::ctl

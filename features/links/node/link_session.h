// SPDX-License-Identifier: Apache-2.0
// A session of the link source, with the thread for its blocking calls.
#pragma once

#include <memory>
#include <vector>

#include "features/links/node/link_plugin.h"
#include "features/links/pure/source.h"

namespace chronik::main {

class LinkSession final : public link::Session {
 public:
  LinkSession(LinkPlugin& plugin, Executor& home, const metadata::Link& link);
  ~LinkSession() override;
  LinkSession(const LinkSession&) = delete;
  LinkSession& operator=(const LinkSession&) = delete;

  void Fetch(link::FetchRequest request, Callback<std::vector<link::Fetched>> done) override;
  void Describe(Callback<Result<link::Catalog>> done) override;

 private:
  struct Worker;

  Executor& home_;
  std::unique_ptr<Worker> worker_;  // outlives this until its call has returned
};

}  // namespace chronik::main

// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/peers/self_tests.h"

#include <chrono>
#include <vector>

#include "kernel/base/gather.h"
#include "kernel/cluster/rpc.h"

namespace chronik::controller {
namespace {

constexpr std::chrono::milliseconds kSelfTestTime{1800};
constexpr std::chrono::milliseconds kSelfTestCallTime{2500};

}  // namespace

SelfTests::SelfTests(Context& context, StoreMonitor& store) : context_(context), store_(store) {
  using cluster::Empty;
  cluster::Serve<Empty, Empty>(context.calls, cluster::Method::kPing,
                               [](NodeId, Empty, auto respond) { respond(Empty{}); });
  cluster::Serve<Empty, model::SelfTest>(context.calls, cluster::Method::kSelfTest,
                                         [this](NodeId, Empty, auto respond) { Run(std::move(respond)); });
}

void SelfTests::AskPeers(Callback<Results> done) {
  const std::vector<NodeId> peers(context_.state().connected.begin(), context_.state().connected.end());
  auto finish = [peers, done = std::move(done)](const std::vector<model::SelfTest>& tests) mutable {
    Results results;
    for (size_t i = 0; i < peers.size(); ++i) results[peers[i]] = tests[i];
    done(std::move(results));
  };
  GatherAll<model::SelfTest>(peers.size(), std::move(finish), [&](size_t i, Callback<model::SelfTest> slot) {
    cluster::Call<model::SelfTest>(context_.calls, peers[i], cluster::Method::kSelfTest, cluster::Empty{},
                                   kSelfTestCallTime,
                                   [slot = std::move(slot)](const Result<model::SelfTest>& test) mutable {
                                     slot(test.ok() ? *test : model::SelfTest{});
                                   });
  });
}

// The last slot is the store's.
void SelfTests::Run(Callback<Result<model::SelfTest>> done) {
  if (!context_.serving()) return done(ShuttingDown());
  const std::vector<NodeId> peers(context_.state().connected.begin(), context_.state().connected.end());
  auto finish = [peers, done = std::move(done)](const std::vector<bool>& passed) mutable {
    model::SelfTest test{passed.back()};
    for (size_t i = 0; i < peers.size(); ++i) {
      if (passed[i]) test.reached.push_back(peers[i]);
    }
    done(std::move(test));
  };
  GatherAll<bool>(peers.size() + 1, std::move(finish), [&](size_t i, Callback<bool> slot) {
    if (i == peers.size()) return store_.Test(kSelfTestTime, std::move(slot));
    if (context_.links.IsRelayed(peers[i])) return slot(false);  // the relay may be the node that is to stop
    cluster::Call<cluster::Empty>(
        context_.calls, peers[i], cluster::Method::kPing, cluster::Empty{}, kSelfTestTime,
        [slot = std::move(slot)](const Result<cluster::Empty>& pong) mutable { slot(pong.ok()); });
  });
}

}  // namespace chronik::controller

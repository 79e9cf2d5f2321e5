// SPDX-License-Identifier: Apache-2.0
// Brings the reports of partitions to the endpoint's thread, where judging, rendering and freeing them holds no shard.
// Requests for all partitions share rounds, so there is one such list in memory however many ask.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "kernel/broker/admin.h"

namespace chronik::admin {

class PartitionRounds {
 public:
  using Reports = Result<std::vector<model::PartitionReport>>;
  using Reader = Callback<const Reports&>;

  // `thread` may be null if the broker answers on its caller's thread.
  PartitionRounds(broker::Admin& broker, Executor* thread) : broker_(broker), thread_(thread) {}

  // Any thread. An empty `topic` means all. The reports are taken after this call, as safe-to-stop requires.
  void Ask(const std::string& topic, Reader reader) {
    // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): the callback frees its heap storage
    if (!topic.empty()) return broker_.DescribePartitions(topic, OnThread<Reports>(std::move(reader)));
    OnThread<Reader>([this](Reader arrived) {
      waiting_.push_back(std::move(arrived));
      if (!under_way_) BeginRound();
    })(std::move(reader));
  }

 private:
  template <class T>
  Callback<T> OnThread(Callback<T> done) {
    return thread_ != nullptr ? AnswerOn(*thread_, std::move(done)) : std::move(done);
  }

  void BeginRound() {
    under_way_ = true;
    auto read = [this, readers = std::exchange(waiting_, {})](const Reports& reports) mutable {
      for (Reader& reader : readers) reader(reports);
      under_way_ = false;
      if (!waiting_.empty()) BeginRound();
    };
    broker_.DescribePartitions("", OnThread<Reports>(std::move(read)));
  }

  broker::Admin& broker_;
  Executor* const thread_;
  std::vector<Reader> waiting_;  // for the next round
  bool under_way_ = false;
};

}  // namespace chronik::admin

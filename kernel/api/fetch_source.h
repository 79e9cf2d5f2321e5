// SPDX-License-Identifier: Apache-2.0
// Rebuilds a Fetch response whose records were evicted, by reading the same batches from the log again.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "kernel/base/response_source.h"
#include "kernel/broker/broker.h"
#include "kernel/protocol/generated/fetch.h"
#include "kernel/protocol/header.h"

namespace chronik::api {

class FetchSource final : public ResponseSource {
 public:
  FetchSource(broker::Broker& broker, protocol::RequestHeader header, protocol::FetchResponse response);

  size_t kept_bytes() const override;
  void Release() override;
  void Rebuild(UniqueFunction<void(ByteChain)> done) override;

 private:
  // The records of one partition of the response, as far as is needed to find and recognise them.
  struct Released {
    size_t topic;      // index in the response
    size_t partition;  // index in the topic
    Offset offset;     // in the first batch
    size_t batches;
    size_t bytes;
    uint32_t fingerprint;
  };

  ByteChain Encode(const std::vector<model::FetchOutcome>& outcomes) const;

  broker::Broker& broker_;
  const protocol::RequestHeader header_;
  protocol::FetchResponse response_;
  std::vector<Released> released_;
};

}  // namespace chronik::api

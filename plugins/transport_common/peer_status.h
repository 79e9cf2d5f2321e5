// SPDX-License-Identifier: Apache-2.0
// Tells the host when a peer comes up or goes down. Each side dials a session of its own, and both often end for the
// same reason, which is reported once. [loop]
#pragma once

#include <cstdint>
#include <format>
#include <string>
#include <utility>

#include <chronik/sdk/transport.h>
#include "plugins/transport_common/reports.h"

namespace chronik_transport_common {

class PeerStatus {
 public:
  PeerStatus(const chronik::sdk::TransportSink& sink, QuietLog& log, uint64_t id) : sink_(sink), log_(log), id_(id) {}

  bool removed() const { return removed_; }
  void OnRemoved() { removed_ = true; }
  void OnDial() { dial_failure_ = {CHR_OK, {}}; }
  void OnUp() {
    OnDial();
    ReportUp();
  }
  void OnPong() {
    if (!up_ && !removed_) ReportUp();
  }
  void OnDown(const Loss& loss) {
    if (up_ || inbound_failure_ != loss) ReportDown(dial_failure_, loss);
  }
  void OnDialFailed(const Loss& loss) {
    if (dial_failure_ != loss) ReportDown(dial_failure_, loss);
  }
  // Returns whether the loss is news.
  bool OnInboundDown(const Loss& loss) {
    if (!up_ && (dial_failure_ == loss || inbound_failure_ == loss)) return false;
    ReportDown(inbound_failure_, loss);
    return true;
  }
  // While this node is `connected` to the peer, the refused connection was somebody else's.
  void OnInboundRefused(const Loss& loss, bool connected) {
    if (inbound_failure_ == loss) return;
    if (!connected) return ReportDown(inbound_failure_, loss);
    if (std::exchange(refusal_, loss.why) != loss.why)
      log_.Warn(std::format("another that claims to be node {} is {}", id_, loss.why));
  }

 private:
  void ReportUp() {
    up_ = true;
    inbound_failure_ = {CHR_OK, {}};
    sink_.PeerUp(id_);
  }
  void ReportDown(Loss& last, const Loss& loss) {
    last = loss;
    up_ = false;
    if (!removed_) sink_.PeerDown(id_, loss.status, loss.why);
  }

  const chronik::sdk::TransportSink& sink_;
  QuietLog& log_;
  const uint64_t id_;
  bool removed_ = false;
  bool up_ = false;       // as the host was told
  Loss dial_failure_;     // last reported, of this node's session
  Loss inbound_failure_;  // and of the peer's
  std::string refusal_;   // last logged
};

}  // namespace chronik_transport_common

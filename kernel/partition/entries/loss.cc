// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/entries/loss.h"

#include <algorithm>
#include <format>
#include <string>

namespace chronik::partition {
namespace {

constexpr uint8_t kLossBodyVersion = 1;

void PutLoss(WireWriter& out, const LogLoss& loss) {
  out.Put(loss.epoch);
  out.Put(loss.end);
}

LogLoss TakeLoss(WireReader& in) {
  const LogLoss loss{in.Take<int32_t>(), in.TakeId<Offset>()};
  if (loss.epoch <= 0 || loss.end < Offset(0)) in.Fail();
  return loss;
}

}  // namespace

Bytes EncodeLoss(const LogLoss& loss) {
  WireWriter out;
  out.Put(kLossBodyVersion);
  PutLoss(out, loss);
  return Bytes::Copy(out.bytes());
}

Result<LogLoss> DecodeLoss(ByteView body) {
  WireReader in(body);
  if (const auto version = in.Take<uint8_t>(); in.ok() && version != kLossBodyVersion)
    return Error{ErrorCode::kUnsupportedVersion, std::format("a loss entry has the unknown version {}", version)};
  const LogLoss loss = TakeLoss(in);
  if (!in.done()) return Error{ErrorCode::kCorrupt, "a loss entry is malformed"};
  return loss;
}

void PutLosses(WireWriter& out, const LogLosses& losses) {
  out.PutCount(losses.size());
  for (const LogLoss& loss : losses) PutLoss(out, loss);
}

LogLosses TakeLosses(WireReader& in) {
  LogLosses losses(in.TakeCount(kLogLossesMax, sizeof(Offset)));
  for (LogLoss& loss : losses) loss = TakeLoss(in);
  return losses;
}

void AddLoss(LogLosses& losses, const LogLoss& loss) {
  if (std::ranges::find(losses, loss) != losses.end()) return;
  if (losses.size() == kLogLossesMax) losses.erase(losses.begin());
  losses.push_back(loss);
}

}  // namespace chronik::partition

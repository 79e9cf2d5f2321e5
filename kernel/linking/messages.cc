// SPDX-License-Identifier: Apache-2.0
#include "kernel/linking/messages.h"

#include <utility>

namespace chronik::linking {

void Write(WireWriter& out, const ReportsResponse& message) {
  out.PutCount(message.reports.copies.size());
  for (const auto& [group, copy] : message.reports.copies) {
    out.Put(group);
    for (const int64_t figure : {copy.end.value, copy.lag, copy.lag_ms, copy.gain_per_second}) out.Put(figure);
    for (const bool flag : {copy.drained, copy.sealed}) out.Put(static_cast<uint8_t>(flag));
    out.Put(copy.problem);
  }
  out.PutCount(message.reports.remarks.size());
  for (const auto& [name, remarks] : message.reports.remarks) {
    out.Put(name);
    for (const auto* const texts : {&remarks.problems, &remarks.notes}) {
      out.PutCount(texts->size());
      for (const std::string& text : *texts) out.Put(text);
    }
  }
}

void Read(WireReader& in, ReportsResponse& message) {
  for (size_t left = in.TakeCount(in.left(), sizeof(uint64_t)); left > 0; --left) {
    link::CopyReport& copy = message.reports.copies[in.TakeId<GroupId>()];
    for (int64_t* const figure : {&copy.end.value, &copy.lag, &copy.lag_ms, &copy.gain_per_second})
      *figure = in.Take<int64_t>();
    for (bool* const flag : {&copy.drained, &copy.sealed}) *flag = in.Take<uint8_t>() != 0;
    copy.problem = in.TakeString(in.left());
  }
  for (size_t left = in.TakeCount(in.left(), sizeof(uint64_t)); left > 0; --left) {
    link::Remarks& remarks = message.reports.remarks[in.TakeString(in.left())];
    for (auto* const texts : {&remarks.problems, &remarks.notes}) {
      texts->resize(in.TakeCount(in.left(), sizeof(uint32_t)));
      for (std::string& text : *texts) text = in.TakeString(in.left());
    }
  }
}

void Write(WireWriter& out, const OffsetsRequest& message) {
  out.Put(message.group);
  out.PutCount(message.offsets.size());
  for (const auto& [name, committed] : message.offsets) {
    out.Put(name.first);
    out.Put(name.second);
    out.Put(committed.offset);
    out.Put(committed.metadata);
  }
}

void Read(WireReader& in, OffsetsRequest& message) {
  message.group = in.TakeString(in.left());
  for (size_t left = in.TakeCount(in.left(), sizeof(uint64_t)); left > 0; --left) {
    const std::pair<std::string, int32_t> name{in.TakeString(in.left()), in.Take<int32_t>()};
    message.offsets[name] = {in.TakeId<Offset>(), in.TakeString(in.left())};
  }
}

}  // namespace chronik::linking

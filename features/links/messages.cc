// SPDX-License-Identifier: Apache-2.0
#include "features/links/messages.h"

namespace chronik::link {
namespace {

void PutCopiesAndRemarks(WireWriter& out, const ReportsResponse& message) {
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

void TakeCopiesAndRemarks(WireReader& in, ReportsResponse& message) {
  for (size_t left = in.TakeCount(in.left(), sizeof(uint64_t)); left > 0; --left) {
    CopyReport& copy = message.reports.copies[in.TakeId<GroupId>()];
    for (int64_t* const figure : {&copy.end.value, &copy.lag, &copy.lag_ms, &copy.gain_per_second})
      *figure = in.Take<int64_t>();
    for (bool* const flag : {&copy.drained, &copy.sealed}) *flag = in.Take<uint8_t>() != 0;
    copy.problem = in.TakeString(in.left());
  }
  for (size_t left = in.TakeCount(in.left(), sizeof(uint64_t)); left > 0; --left) {
    Remarks& remarks = message.reports.remarks[in.TakeString(in.left())];
    for (auto* const texts : {&remarks.problems, &remarks.notes}) {
      texts->resize(in.TakeCount(in.left(), sizeof(uint32_t)));
      for (std::string& text : *texts) text = in.TakeString(in.left());
    }
  }
}

}  // namespace

void Write(WireWriter& out, const ReportsResponse& message) {
  PutCopiesAndRemarks(out, message);
  for (const auto& [group, copy] : message.reports.copies) {
    out.Put(static_cast<uint8_t>(copy.stuck));
    out.Put(copy.kept_before);
    out.Put(static_cast<uint8_t>(copy.cut.has_value()));
    if (copy.cut) metadata::PutCut(&out, *copy.cut);
  }
  out.PutCount(message.reports.rounds.size());
  for (const auto& [link, round] : message.reports.rounds) {
    out.Put(link);
    out.Put(round.lag_ms);
    for (const auto* const names : {&round.moved_groups, &round.stuck_topics}) {
      out.PutCount(names->size());
      for (const std::string& name : *names) out.Put(name);
    }
  }
  // Nothing is counted before cluster version 6, so older nodes never get this part.
  for (const auto& [group, copy] : message.reports.copies) {
    if (copy.missed == 0) continue;
    out.Put(group);
    out.Put(copy.missed);
  }
}

void Read(WireReader& in, ReportsResponse& message) {
  TakeCopiesAndRemarks(in, message);
  for (auto& [group, copy] : message.reports.copies) {
    copy.stuck = in.Take<uint8_t>() != 0;
    copy.kept_before = in.TakeId<Offset>();
    if (in.Take<uint8_t>() != 0) copy.cut = metadata::TakeCut(&in);
  }
  for (size_t left = in.TakeCount(in.left(), sizeof(uint64_t)); left > 0; --left) {
    RoundReport& round = message.reports.rounds[in.TakeString(in.left())];
    round.lag_ms = in.Take<int64_t>();
    for (auto* const names : {&round.moved_groups, &round.stuck_topics}) {
      for (size_t count = in.TakeCount(in.left(), sizeof(uint32_t)); count > 0; --count)
        names->insert(in.TakeString(in.left()));
    }
  }
  while (in.ok() && in.left() > 0) {
    CopyReport& copy = message.reports.copies[in.TakeId<GroupId>()];
    copy.missed = in.Take<int64_t>();
  }
}

void Write(WireWriter& out, const CopyRequest& message) {
  out.Put(message.group);
  out.Put(static_cast<uint8_t>(message.share));
  out.Put(message.marks_since.time_since_epoch().count());
  out.PutCount(message.partitions.size());
  for (const groups::CopyOffsets::Partition& one : message.partitions) {
    out.Put(one.topic);
    out.Put(one.topic_id);
    out.Put(one.partition);
    out.Put(one.offset);
    out.Put(one.metadata);
    out.Put(static_cast<uint8_t>(one.capped));
  }
}

void Read(WireReader& in, CopyRequest& message) {
  message.group = in.TakeString(in.left());
  message.share = in.Take<uint8_t>() != 0;
  message.marks_since = WallTime(std::chrono::milliseconds(in.Take<int64_t>()));
  message.partitions.resize(in.TakeCount(in.left(), sizeof(TopicId)));
  for (groups::CopyOffsets::Partition& one : message.partitions)
    one = {in.TakeString(in.left()), in.TakeTopicId(),         in.Take<int32_t>(),
           in.Take<int64_t>(),       in.TakeString(in.left()), in.Take<uint8_t>() != 0};
}

void Write(WireWriter& out, const CopyResponse& message) {
  out.Put(message.own);
  out.Put(message.behind);
}

void Read(WireReader& in, CopyResponse& message) {
  message.own = in.Take<uint32_t>();
  message.behind = in.Take<uint32_t>();
}

void Write(WireWriter& out, const CopiedEndRequest& message) { out.Put(message.group); }
void Read(WireReader& in, CopiedEndRequest& message) { message.group = in.TakeId<GroupId>(); }

void Write(WireWriter& out, const CopiedEndResponse& message) {
  out.Put(message.end);
  if (message.start) out.Put(*message.start);
}

void Read(WireReader& in, CopiedEndResponse& message) {
  message.end = in.TakeId<Offset>();
  if (in.left() > 0) message.start = in.TakeId<Offset>();
}

}  // namespace chronik::link

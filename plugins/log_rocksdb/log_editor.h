// SPDX-License-Identifier: Apache-2.0
// Turns an operation on a log into writes of a batch, and into the log's next state.
#pragma once

#include <map>
#include <span>

#include "log_reader.h"

namespace chronik_log_rocksdb {

// Opcodes beside CHR_LOG_*, for the calls that share their queue.
inline constexpr uint32_t kRewrite = 100;
inline constexpr uint32_t kDestroy = 101;

class LogEditor {
 public:
  LogEditor(const Database& database, uint64_t group, Log& log, rocksdb::WriteBatch& batch)
      : database_(database), group_(group), state_(log.state), terms_(log.terms), batch_(batch) {}

  // Whether Apply reads the log from the database, which must then have all its earlier operations.
  static bool Reads(const Log& log, const chr_log_op& op);
  // Returns about how many stored bytes become garbage. After an exception, the log and the batch are half changed.
  uint64_t Apply(const chr_log_op& op);

 private:
  void Append(std::span<const chr_log_entry> entries);
  void TruncatePrefix(uint64_t index);
  void Reset(const chr_log_op& op);
  void Rewrite(std::span<const chr_log_entry> entries);
  void Replace(const LogReader& reader, const chr_log_entry& entry);
  void KeepGapBefore(const LogReader& reader, uint64_t index, Header gap, const chr_log_entry& entry);
  void KeepGapAfter(uint64_t index, Header gap, const chr_log_entry& entry);
  void Destroy();
  void PutEntry(const chr_log_entry& entry);
  void PutTerms();
  void DeleteEntries(uint64_t begin, uint64_t end);
  void DeleteKey(uint64_t index);
  void DeleteKeys(uint64_t begin, uint64_t end);

  const Database& database_;
  const uint64_t group_;
  LogState& state_;
  std::vector<chr_log_term>& terms_;
  rocksdb::WriteBatch& batch_;
  uint64_t garbage_ = 0;
  std::map<uint64_t, Header> shortened_;  // gaps whose new header is only in the batch, by index
};

}  // namespace chronik_log_rocksdb

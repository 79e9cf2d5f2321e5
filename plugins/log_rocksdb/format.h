// SPDX-License-Identifier: Apache-2.0
// The keys and values of the database; README.md describes them.
#pragma once

#include <rocksdb/slice.h>

#include <bit>
#include <cstring>
#include <string>
#include <vector>

#include <chronik/sdk/log_ends.h>
#include <chronik/sdk/log_store.h>

namespace chronik_log_rocksdb {

namespace sdk = chronik::sdk;

enum class Kind : char { kCheckpoint = 'c', kEntry = 'e', kState = 's', kTerms = 't' };

struct LogState {
  sdk::LogEnds ends;
  uint64_t prev_term = 0;
  int64_t first_offset = 0;
  uint64_t bytes = 0;
  chr_hard_state hard_state{};
};

struct Header {
  uint64_t term;
  int64_t base_offset;
  int64_t max_timestamp;
  uint32_t offset_count;
  uint32_t kind;
  uint64_t size;

  int64_t next_offset() const { return base_offset + offset_count; }
};

static_assert(std::endian::native == std::endian::little && sizeof(LogState) == 80 && sizeof(Header) == 40,
              "values are stored as they are in memory");

// All that is kept in memory of a log.
struct Log {
  LogState state;
  std::vector<chr_log_term> terms;
};

// Big-endian, so that the entries of a group are in order.
inline std::string Key(Kind kind, uint64_t group, uint64_t index = 0) {
  std::string key(1, static_cast<char>(kind));
  for (const uint64_t number : {group, index}) {
    for (int shift = 56; shift >= 0; shift -= 8) key += static_cast<char>(number >> shift);
  }
  return key;
}

inline uint64_t GroupOfKey(rocksdb::Slice key) {
  uint64_t group = 0;
  for (const char byte : key.ToStringView().substr(1, sizeof group)) group = group << 8 | static_cast<uint8_t>(byte);
  return group;
}

inline rocksdb::Slice AsSlice(const void* data, size_t size) { return {static_cast<const char*>(data), size}; }

template <class Value>
Value Decode(rocksdb::Slice bytes) {
  if (bytes.size() != sizeof(Value))
    throw sdk::Error(CHR_E_CORRUPT, "a stored value has " + std::to_string(bytes.size()) + " bytes");
  Value value{};
  std::memcpy(static_cast<void*>(&value), bytes.data(), sizeof value);
  return value;
}

}  // namespace chronik_log_rocksdb

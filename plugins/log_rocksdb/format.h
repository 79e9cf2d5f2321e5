// SPDX-License-Identifier: Apache-2.0
// The keys and values of the database; README.md describes them.
#pragma once

#include <rocksdb/slice.h>

#include <bit>
#include <cstddef>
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
  uint64_t span;  // stored only for a gap

  uint64_t FirstIndex(uint64_t index) const { return span > 0 ? index + 1 - span : index; }
  int64_t next_offset() const { return base_offset + offset_count; }
};

static_assert(std::endian::native == std::endian::little && sizeof(LogState) == 80 && sizeof(Header) == 48,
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

inline uint64_t NumberInKey(rocksdb::Slice key, size_t at) {
  uint64_t number = 0;
  for (const char byte : key.ToStringView().substr(at, sizeof number))
    number = number << 8 | static_cast<uint8_t>(byte);
  return number;
}

inline uint64_t GroupOfKey(rocksdb::Slice key) { return NumberInKey(key, 1); }
inline uint64_t IndexOfKey(rocksdb::Slice key) { return NumberInKey(key, 1 + sizeof(uint64_t)); }

inline rocksdb::Slice AsSlice(const void* data, size_t size) { return {static_cast<const char*>(data), size}; }

template <class Value>
Value Decode(rocksdb::Slice bytes) {
  if (bytes.size() != sizeof(Value))
    throw sdk::Error(CHR_E_CORRUPT, "a stored value has " + std::to_string(bytes.size()) + " bytes");
  Value value{};
  std::memcpy(static_cast<void*>(&value), bytes.data(), sizeof value);
  return value;
}

inline rocksdb::Slice EncodeHeader(const Header& header) {
  return AsSlice(&header, header.span > 0 ? sizeof header : offsetof(Header, span));
}

inline Header DecodeHeader(rocksdb::Slice bytes) {
  if (bytes.size() != offsetof(Header, span)) return Decode<Header>(bytes);
  Header header{};
  std::memcpy(&header, bytes.data(), offsetof(Header, span));
  return header;
}

}  // namespace chronik_log_rocksdb

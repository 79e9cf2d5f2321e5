// SPDX-License-Identifier: Apache-2.0
#include "schema_table.h"

#include <algorithm>
#include <format>

namespace chronik_validator_schema {
namespace {

constexpr auto kInUse = std::chrono::minutes(1);
constexpr auto kShortageLasts = std::chrono::minutes(5);

// Misses count nothing, so that they displace no schema.
size_t WeightOf(const CacheEntry& entry) { return entry.known() ? entry.text_bytes() + 1024 : 0; }

}  // namespace

SchemaTable::Row* SchemaTable::Find(const SchemaKey& key) {
  const auto found = rows_.find(key);
  return found != rows_.end() ? &found->second : nullptr;
}

SchemaTable::Row& SchemaTable::FindOrAdd(const SchemaKey& key, Instant now) {
  return rows_.try_emplace(key, Row{CacheEntry(times_), now}).first->second;
}

void SchemaTable::Trim(const SchemaKey& newest, Instant now) {
  DropMisses(now);
  size_t bytes = 0;
  for (const auto& [key, row] : rows_) bytes += WeightOf(row.entry);
  if (bytes <= bytes_max_) return;
  std::multimap<Instant, decltype(rows_)::iterator> by_use;
  for (auto it = rows_.begin(); it != rows_.end(); ++it) {
    if (it->second.entry.known() && it->first != newest) by_use.emplace(it->second.used, it);
  }
  // Frees a tenth more, so that a full table is not sorted for each schema.
  for (const auto& [used, row] : by_use) {
    if (bytes <= bytes_max_ / 10 * 9) break;
    if (now - used < kInUse) too_small_until_ = now + kShortageLasts;
    bytes -= WeightOf(row->second.entry);
    rows_.erase(row);
  }
}

// A miss is kept, so that a wrong id does not pass for a new one each time. Clients choose the ids, so a flood shortens
// that.
void SchemaTable::DropMisses(Instant now) {
  constexpr ptrdiff_t kMissesMax = 4096;
  const auto is_miss = [](const auto& item) { return !item.second.entry.known(); };
  const auto kept =
      std::ranges::count_if(rows_, is_miss) > kMissesMax ? std::chrono::seconds(5) : std::chrono::hours(1);
  std::erase_if(rows_, [&](const auto& item) { return is_miss(item) && now - item.second.used > kept; });
}

std::string SchemaTable::Problem(Instant now) const {
  for (const auto& [key, row] : rows_) {
    if (row.entry.doubted() && now - row.used < kInUse) return "a schema in use is kept for now: " + row.doubt;
  }
  if (now >= too_small_until_) return "";
  return std::format("the schemas in use exceed cache_size of {} bytes, so batches wait for them", bytes_max_);
}

}  // namespace chronik_validator_schema

// SPDX-License-Identifier: Apache-2.0
#include "blob_mover.h"

#include <rocksdb/utilities/debug.h>

#include <algorithm>
#include <string>
#include <vector>

namespace chronik_log_rocksdb {
namespace {

struct BlobReference {
  std::string_view encoded;
  uint64_t file = 0;  // 0: the value is no reference
  uint64_t size = 0;
};

uint64_t TakeVarint(std::string_view& bytes) {
  uint64_t number = 0;
  for (int shift = 0; shift < 64 && !bytes.empty(); shift += 7) {
    const char byte = bytes.front();
    bytes.remove_prefix(1);
    number |= static_cast<uint64_t>(byte & 0x7F) << shift;
    if ((byte & 0x80) == 0) break;
  }
  return number;
}

// In table files, a reference is a type byte and three varints: the file's number, the position and the size.
BlobReference DecodeReference(const rocksdb::KeyVersion& version) {
  constexpr int kTypeBlobIndex = 0x11;
  if (version.type != kTypeBlobIndex || !version.value.starts_with('\1')) return {};
  std::string_view rest = std::string_view(version.value).substr(1);
  const uint64_t file = TakeVarint(rest);
  TakeVarint(rest);
  return {version.value, file, TakeVarint(rest)};
}

// Replaces a payload by itself, which puts it into a new blob file.
class MovingFilter final : public rocksdb::CompactionFilter {
 public:
  explicit MovingFilter(BlobMover::Source source) : source_(std::move(source)) {}

  const char* Name() const override { return "chronik.MovingFilter"; }

  // kUndetermined makes RocksDB read the payload and call FilterV2.
  Decision FilterBlobByKey(int /*level*/, const rocksdb::Slice& key, std::string* /*new_value*/,
                           std::string* /*skip_until*/) const override {
    return source_.files.contains(Find(key).file) ? Decision::kUndetermined : Decision::kKeep;
  }

  Decision FilterV2(int /*level*/, const rocksdb::Slice& key, ValueType /*type*/, const rocksdb::Slice& value,
                    std::string* new_value, std::string* /*skip_until*/) const override {
    // RocksDB 7.8 passes the reference in place of a blob that is empty.
    const BlobReference blob = Find(key);
    const bool is_empty = blob.size == 0 && value.ToStringView() == blob.encoded;
    new_value->assign(value.data(), is_empty ? 0 : value.size());
    return Decision::kChangeValue;
  }

 private:
  // A filter is not told where a blob is. Keys come in ascending order, so they are looked up a page at a time.
  BlobReference Find(const rocksdb::Slice& key) const {
    constexpr size_t kPageKeys = 1024;
    if (page_.empty() || key.compare(page_.back().user_key) > 0) {
      const rocksdb::Slice after_all("\xFF");
      if (!rocksdb::GetAllKeyVersions(source_.db, source_.family, key, after_all, kPageKeys, &page_).ok())
        page_.clear();
    }
    const auto newest = std::ranges::partition_point(
        page_, [&key](const rocksdb::KeyVersion& version) { return key.compare(version.user_key) > 0; });
    return newest != page_.end() && key == newest->user_key ? DecodeReference(*newest) : BlobReference();
  }

  const BlobMover::Source source_;
  mutable std::vector<rocksdb::KeyVersion> page_;
};

}  // namespace

std::unique_ptr<rocksdb::CompactionFilter> BlobMover::CreateCompactionFilter(
    const rocksdb::CompactionFilter::Context& context) {
  if (!context.is_manual_compaction || source_.files.empty()) return nullptr;
  return std::make_unique<MovingFilter>(source_);
}

}  // namespace chronik_log_rocksdb

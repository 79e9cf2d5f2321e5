// SPDX-License-Identifier: Apache-2.0
#include "kernel/records/record.h"

#include <string>
#include <utility>

#include "kernel/records/compression.h"
#include "kernel/records/varint.h"

namespace chronik::records {
namespace {

[[gnu::cold, gnu::noinline]] Error Malformed(const char* what) {
  return Error{ErrorCode::kInvalidRecord, std::string("malformed record: ") + what};
}

// A length and that many bytes; -1 is null. false if malformed.
[[gnu::always_inline]] inline bool TakeNullable(ByteView* rest, std::optional<ByteView>* out) {
  int32_t length = 0;
  if (!TakeVarint(rest, &length) || length < -1) return false;
  if (length == -1) {
    *out = std::nullopt;
    return true;
  }
  const auto size = static_cast<size_t>(length);
  if (size > rest->size()) return false;
  *out = rest->first(size);
  *rest = rest->subspan(size);
  return true;
}

bool TakeHeader(ByteView* rest, RecordHeader* out) {
  std::optional<ByteView> key;
  if (!TakeNullable(rest, &key) || !key || !TakeNullable(rest, &out->value)) return false;
  out->key = AsText(*key);
  return true;
}

}  // namespace

std::vector<RecordHeader> RecordView::Headers() const {
  std::vector<RecordHeader> headers(static_cast<size_t>(header_count));
  ByteView rest = raw_headers;
  for (RecordHeader& header : headers) {
    CHRONIK_CHECK(TakeHeader(&rest, &header)) << "headers of a record that was not parsed";
  }
  return headers;
}

namespace {

// As ParseRecord; what is malformed, or null. Every record of every produced batch comes through here.
const char* Parse(ByteView* rest, RecordView* out) {
  int32_t length = 0;
  if (!TakeVarint(rest, &length) || length < 0 || static_cast<size_t>(length) > rest->size()) return "length";
  ByteView body = rest->first(static_cast<size_t>(length));
  *rest = rest->subspan(body.size());

  if (body.empty()) return "no attributes";
  body = body.subspan(1);  // record attributes: unused in v2
  if (!TakeVarlong(&body, &out->timestamp_delta) || !TakeVarint(&body, &out->offset_delta))
    return "timestamp or offset delta";
  if (!TakeNullable(&body, &out->key)) return "key";
  if (!TakeNullable(&body, &out->value)) return "value";
  int32_t headers = 0;
  // A header takes two bytes at least, so this also bounds what Headers() allocates.
  if (!TakeVarint(&body, &headers) || headers < 0 || static_cast<size_t>(headers) > body.size() / 2)
    return "header count";
  out->header_count = headers;
  out->raw_headers = body;
  RecordHeader header;
  for (int32_t i = 0; i < headers; ++i) {
    if (!TakeHeader(&body, &header)) return "header";
  }
  return body.empty() ? nullptr : "bytes after the headers";
}

}  // namespace

Result<RecordView> ParseRecord(ByteView* rest) {
  RecordView record;
  if (const char* const malformed = Parse(rest, &record)) return Malformed(malformed);
  return record;
}

RecordIterator::RecordIterator(BatchView batch, Bytes plain)
    : plain_(std::move(plain)),
      rest_(batch.codec() == Codec::kNone ? batch.payload() : ByteView(plain_)),
      base_offset_(batch.base_offset()),
      base_timestamp_(batch.base_timestamp()),
      max_timestamp_(batch.max_timestamp()),
      timestamp_type_(batch.timestamp_type()),
      left_(batch.record_count()) {}

Result<RecordIterator> RecordIterator::Open(BatchView batch, size_t max_decompressed_bytes) {
  if (!batch.codec_known()) {
    return Error{ErrorCode::kUnsupportedCompression, "compression codec " + std::to_string(batch.codec_id())};
  }
  if (batch.codec() == Codec::kNone) return RecordIterator(batch, {});
  Result<Bytes> plain = Decompress(batch.codec(), batch.payload(), max_decompressed_bytes);
  if (!plain) return plain.error();
  return RecordIterator(batch, *std::move(plain));
}

// With all that it calls inlined, the views stay in registers. clang flattens only the direct calls.
[[gnu::flatten]] Result<bool> RecordIterator::Next() {
  if (left_ <= 0) {
    if (!rest_.empty()) return Malformed("bytes after the last one");
    return false;
  }
  if (const char* const malformed = Parse(&rest_, &record_)) return Malformed(malformed);
  --left_;
  return true;
}

}  // namespace chronik::records

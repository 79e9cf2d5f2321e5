// SPDX-License-Identifier: Apache-2.0
#include "features/validators/node/plugin_validator.h"

#include <algorithm>
#include <format>
#include <vector>

#include "kernel/host/abi_text.h"

namespace chronik::validators {
namespace {

// A record or a header takes many times its bytes as a struct, so a large batch is passed in slices.
constexpr size_t kSliceRecords = 4096;
constexpr size_t kHeadersMax = 10'000;
constexpr size_t kReasonBytesMax = 400;
constexpr size_t kHintsOfABatchMax = 1000;

chr_str BytesToAbi(const std::optional<ByteView>& bytes) {
  return bytes ? host::ToAbi({reinterpret_cast<const char*>(bytes->data()), bytes->size()}) : chr_str{nullptr, 0};
}

struct Slice {
  // Takes the next records, which may be none. False at the end.
  bool Advance(records::RecordIterator& batch) {
    first += static_cast<int32_t>(records.size()) + (std::exchange(skips_next, false) ? 1 : 0);
    records.clear();
    headers.clear();
    while (records.size() < kSliceRecords && headers.size() < kHeadersMax && *batch.Next()) {
      const records::RecordView& record = batch.record();
      const auto count = static_cast<size_t>(record.header_count);
      if (count > kHeadersMax) {
        judgement.uncheckable = std::format("a record with more than {} headers cannot be checked", kHeadersMax);
        skips_next = true;
        break;
      }
      records.push_back({BytesToAbi(record.key), BytesToAbi(record.value), nullptr, count});
      for (const records::RecordHeader& header : record.Headers())
        headers.push_back({host::ToAbi(header.key), BytesToAbi(header.value)});
    }
    const chr_record_header* next = headers.data();
    for (chr_record& record : records) record.headers = std::exchange(next, next + record.header_count);
    return !records.empty() || skips_next;
  }

  static void Reject(void* context, uint32_t index, chr_str reason) noexcept {
    Slice& slice = *static_cast<Slice*>(context);
    std::vector<records::BadRecord>& bad_records = slice.judgement.bad_records;
    if (index >= slice.records.size() || bad_records.size() == records::kBadRecordsMax) return;
    const size_t size = reason.data == nullptr ? 0 : std::min<size_t>(reason.size, kReasonBytesMax);
    bad_records.push_back({slice.first + static_cast<int32_t>(index), Printable({reason.data, size})});
  }

  static void Share(void* context, chr_str hint) noexcept {
    std::vector<std::string>& hints = static_cast<Slice*>(context)->judgement.hints;
    if (hint.data != nullptr && hint.size <= CHR_VALIDATION_HINT_MAX && hints.size() < kHintsOfABatchMax)
      hints.emplace_back(hint.data, hint.size);
  }

  int32_t first = 0;  // the index of records[0] in the batch
  std::vector<chr_record> records;
  std::vector<chr_record_header> headers;
  bool skips_next = false;  // the record after `records` is not passed to the plugin
  Judgement judgement;
};

}  // namespace

Judgement PluginValidator::Judge(std::string_view topic, std::string_view argument, records::RecordIterator& records) {
  if (std::string failure = Failure(); !failure.empty()) return {.undecided = std::move(failure)};
  Slice slice;
  Judgement& judgement = slice.judgement;
  while (judgement.bad_records.empty() && slice.Advance(records)) {
    if (slice.records.empty()) continue;
    const chr_validation batch{.struct_size = sizeof batch,
                               .record_count = static_cast<uint32_t>(slice.records.size()),
                               .records = slice.records.data(),
                               .topic = host::ToAbi(topic),
                               .argument = host::ToAbi(argument),
                               .ctx = &slice,
                               .reject = &Slice::Reject,
                               .share = &Slice::Share};
    host::AbiError error;
    const int32_t verdict = instance_->Call("validate", &chr_validator::validate, instance_->self(), &batch, &error);
    if (verdict != CHR_VALIDATION_ACCEPT && verdict != CHR_VALIDATION_REJECT && verdict != CHR_VALIDATION_UNCHECKABLE) {
      judgement.undecided = error.text();
      judgement.bad_records.clear();
    } else if ((verdict == CHR_VALIDATION_REJECT) == judgement.bad_records.empty()) {
      judgement.undecided = "the plugin's verdict contradicts its calls of reject";
      judgement.bad_records.clear();
    } else if (verdict == CHR_VALIDATION_UNCHECKABLE) {
      judgement.uncheckable = Printable(error.text());
    }
  }
  if (!judgement.bad_records.empty()) judgement.undecided.reset();  // a later slice has decided the batch
  return std::move(judgement);
}

Status PluginValidator::CheckArgument(std::string_view argument) {
  if (const std::string failure = Failure(); !failure.empty()) return Error{ErrorCode::kPlugin, failure};
  host::AbiError error;
  if (instance_->Call("check_argument", &chr_validator::check_argument, instance_->self(), host::ToAbi(argument),
                      &error) == CHR_OK)
    return {};
  return Error{ErrorCode::kInvalidConfig, error.text()};
}

std::string PluginValidator::Trouble() {
  if (std::string failure = Failure(); !failure.empty()) return failure;
  host::AbiError error;
  return instance_->Call("health", &chr_validator::health, instance_->self(), &error) == CHR_OK ? "" : error.text();
}

void PluginValidator::Prepare(std::string_view hint) {
  if (instance_->Offers(&chr_validator::prepare) && Failure().empty())
    instance_->Call("prepare", &chr_validator::prepare, instance_->self(), host::ToAbi(hint));
}

std::string PluginValidator::Failure() const {
  const std::string failure = instance_->failure();
  return failure.empty() ? "" : "the plugin has failed until a restart: " + failure;
}

}  // namespace chronik::validators

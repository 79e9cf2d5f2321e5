// SPDX-License-Identifier: Apache-2.0
// Prints the records of `consume` in the form that its options choose.
#pragma once

#include <librdkafka/rdkafka.h>

#include <cstdint>
#include <optional>
#include <string>

#include "tools/ctl/messages.h"
#include "tools/ctl/record_client.h"
#include "tools/ctl/record_decoder.h"
#include "tools/ctl/record_format.h"

namespace chronik::ctl {

class RecordPrinter {
 public:
  // Failure(kUsage) if the options are faulty. The arguments must outlive the printer.
  RecordPrinter(const Globals& globals, const ConsumeOptions& options);

  void Print(const rd_kafka_message_t& message);
  // The keys and values that were printed without being decoded. Each has drawn a warning.
  int64_t undecoded() const { return undecoded_; }

 private:
  // Returns nothing if the part is null, is not to be decoded, or cannot be. `part` is "key" or "value".
  std::optional<std::string> Decode(const std::string& part, const OwnedRecord& record, int32_t partition);
  bool Decodes(const std::string& part) const;
  void PrintAsJson(const rd_kafka_message_t& message);
  std::string FormattedText(const RecordFormat& format, const rd_kafka_message_t& message,
                            const OwnedRecord& record) const;

  const Globals& globals_;
  const ConsumeOptions& options_;
  const std::string null_text_;
  const std::string key_separator_;
  std::optional<RecordFormat> format_;
  RecordDecoder decoder_;
  int64_t undecoded_ = 0;
};

}  // namespace chronik::ctl

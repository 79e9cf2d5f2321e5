// SPDX-License-Identifier: Apache-2.0
// Checks one batch: finds the schema of each key and value, and applies it.
#pragma once

#include <chronik/sdk/validator.h>

#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "argument.h"
#include "lookup.h"

namespace chronik_validator_schema {

namespace sdk = chronik::sdk;

struct Limits {
  size_t record_bytes;
  std::chrono::nanoseconds batch_time;
};

class BatchCheck {
 public:
  // The id is empty for a schema of the file.
  using Find = std::function<Lookup(const Part& part, std::string_view id)>;

  BatchCheck(sdk::Validation& batch, Limits limits, Find find);

  // Throws if the verdict needs a schema that is not there yet.
  void Run();

 private:
  void FindSchemas();
  void CheckPart(const chr_record& record, const Part& part);

  sdk::Validation& batch_;
  const std::vector<Part> parts_;
  const size_t record_bytes_max_;
  const Find find_;
  Walk walk_;
  std::map<std::pair<const Part*, std::string_view>, Lookup> lookups_;
};

}  // namespace chronik_validator_schema

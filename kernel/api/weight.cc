// SPDX-License-Identifier: Apache-2.0
#include "kernel/api/weight.h"

#include <algorithm>
#include <span>
#include <string>

#include "kernel/api/table.h"
#include "kernel/protocol/generated/all_messages.h"

namespace chronik::api {

Result<size_t> WeightOf(const Rows& rows, const Bytes& frame, size_t weight_max) {
  protocol::Reader reader(frame);
  protocol::RequestHeader header;
  if (!header.Decode(reader).ok()) return size_t{0};
  const ApiEntry* const api = rows.Find(header.api_key);
  if (api == nullptr) return size_t{0};
  reader.OnlyWeigh(api->cost.element_bytes, weight_max);
  protocol::ForEachRequest([&]<class Request>(std::type_identity<Request>) {
    if (Request::kApiKey == header.api_key) (void)Request().Decode(reader, header.api_version);
  });
  if (reader.weight() <= weight_max) return api->cost.held_until_answer ? reader.weight() : 0;
  return Error{ErrorCode::kPolicyViolation,
               "a request of " + std::string(api->name) + " would take more than " + std::to_string(weight_max >> 20) +
                   " MiB to serve; its lists may have about " + std::to_string(weight_max / api->cost.element_bytes) +
                   " elements in all (broker.memory_budget)"};
}

}  // namespace chronik::api

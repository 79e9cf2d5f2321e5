// SPDX-License-Identifier: Apache-2.0
#include "kernel/api/weight.h"

#include <algorithm>
#include <format>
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
               std::format("a request of {} would take more than {} MiB to serve; its lists may have about {} elements "
                           "in all (broker.memory_budget)",
                           api->name, weight_max >> 20, weight_max / api->cost.element_bytes)};
}

}  // namespace chronik::api

// SPDX-License-Identifier: Apache-2.0
// Goal: any push is rejected or labelled, and none of a client's labels survives. Method: labelling a request again
// must give the same bytes as labelling the push. The input is also the value of the first label.
#include <cstdlib>
#include <string>

#include "plugins/telemetry_otlp/export_request.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace sdk = chronik::sdk;
  const auto labelled = [](std::string_view client_id, std::string_view otlp) {
    const chr_client_label label{sdk::ToStr("client_id"), sdk::ToStr(client_id)};
    return chronik_telemetry_otlp::ExportRequest({&label, 1}, otlp);
  };
  const std::string_view push(reinterpret_cast<const char*>(data), size);
  std::string request;
  try {
    request = labelled(push, push);
  } catch (const sdk::Error& error) {
    if (error.status() != CHR_E_INVALID) std::abort();
    return 0;
  }
  if (labelled("", request) != labelled("", push)) std::abort();
  return 0;
}

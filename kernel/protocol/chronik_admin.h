// SPDX-License-Identifier: Apache-2.0
// ChronikAdmin, a private API that carries a request of docs/admin-api.md over a Kafka listener. ApiVersions does not
// list it, because it is no part of Kafka's protocol.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "kernel/protocol/reader.h"
#include "kernel/protocol/writer.h"

namespace chronik::protocol {

struct ChronikAdminRequest {
  static constexpr int16_t kApiKey = 17000;
  static constexpr int16_t kHighestVersion = 0;
  static constexpr std::string_view kName = "ChronikAdminRequest";

  Status Decode(Reader& reader, int16_t) {
    method = reader.ReadString(Encoding::kClassic);
    target = reader.ReadString(Encoding::kClassic);
    body = reader.ReadBytes(Encoding::kClassic);
    return reader.status();
  }
  void Encode(Writer& writer, int16_t) const {
    writer.WriteString(method, Encoding::kClassic);
    writer.WriteString(target, Encoding::kClassic);
    writer.WriteBytes(body, Encoding::kClassic);
  }

  std::string method;
  std::string target;  // path and query, percent-encoded
  Bytes body;
};

struct ChronikAdminResponse {
  static constexpr int16_t kApiKey = ChronikAdminRequest::kApiKey;
  static constexpr std::string_view kName = "ChronikAdminResponse";

  Status Decode(Reader& reader, int16_t) {
    status = reader.ReadInt<int16_t>();
    body = reader.ReadBytes(Encoding::kClassic);
    return reader.status();
  }
  void Encode(Writer& writer, int16_t) const {
    writer.WriteInt(status);
    writer.WriteBytes(body, Encoding::kClassic);
  }

  int16_t status = 0;  // of HTTP
  Bytes body;          // JSON
};

}  // namespace chronik::protocol

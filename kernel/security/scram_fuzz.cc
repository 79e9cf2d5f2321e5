// SPDX-License-Identifier: Apache-2.0
// Any two lines as the messages of SCRAM: none proves a password, because no password has the stored key.
#include <cstddef>
#include <cstdint>

#include "kernel/base/bytes.h"
#include "kernel/security/sasl.h"
#include "kernel/security/scram.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using chronik::metadata::ScramMechanism;
  using namespace chronik::security;
  std::string_view last = chronik::AsText({data, size});
  const std::string_view first = TakeField(last, '\n').value_or(last);
  for (const ScramMechanism mechanism : {ScramMechanism::kSha256, ScramMechanism::kSha512}) {
    const std::string key(ScramKeyBytes(mechanism), 'k');
    chronik::metadata::ClientState clients;
    clients.users.Put("user", {{mechanism, {"salt", kMinScramIterations, key, key}}});
    ScramServer server(mechanism, "server");
    if (server.Challenge(first, clients, "decoy").ok()) CHRONIK_CHECK(!server.Verify(last).ok());
  }
  return 0;
}

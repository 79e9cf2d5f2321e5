// SPDX-License-Identifier: Apache-2.0
// Any bytes as the message of PLAIN and of OAUTHBEARER: a session only ever asks for a check, or fails.
#include <cstddef>
#include <cstdint>

#include "kernel/security/audit.h"
#include "kernel/security/session.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace chronik::security;
  const std::string_view message = chronik::AsText({data, size});
  for (const Mechanism mechanism : {Mechanism::kPlain, Mechanism::kOAuthBearer}) {
    Session session("SASL", "::1", true);
    CHRONIK_CHECK(session.Begin({mechanism}).ok());
    const Session::Step step = session.Feed(message, *chronik::metadata::MetadataImage::Empty(), {});
    const auto* const credentials = std::get_if<Credentials>(&step);
    CHRONIK_CHECK(!session.identified());
    CHRONIK_CHECK(credentials != nullptr ? !credentials->secret.empty() : session.state() == Session::State::kFailed);
    const std::string line = FormatAuditEvent({{}, session.claimed_user(), "", "", "", session.failure()}, {}, 0);
    CHRONIK_CHECK(!line.contains('\n'));
  }
  return 0;
}

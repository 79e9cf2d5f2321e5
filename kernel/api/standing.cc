// SPDX-License-Identifier: Apache-2.0
#include "kernel/api/standing.h"

#include <string>

namespace chronik::api {

bool DependsOnMetadata(const Call& call) {
  const security::Session& session = call.session;
  const bool has_password =
      session.state() != security::Session::State::kFixed && session.mechanism() != security::Mechanism::kOAuthBearer;
  const security::Authorizer* const authorizer = call.services.security().authorizer;
  return has_password || (authorizer != nullptr && !authorizer->IsSuperUser(session.principal()));
}

void CloseForEndedLease(Call& call) {
  const std::string why = "this node could not confirm its users and ACLs within security.max_metadata_age";
  const security::Session& session = call.session;
  if (security::AuditSink* const audit = call.services.security().audit) {
    audit->Record({security::AuditEvent::Kind::kAuthenticationFailed,
                   session.identified() ? session.principal() : session.claimed_user(), session.listener(),
                   session.address(), "connection", why});
  }
  call.Close(why);
}

}  // namespace chronik::api

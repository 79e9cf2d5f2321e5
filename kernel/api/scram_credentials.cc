// SPDX-License-Identifier: Apache-2.0
// DescribeUserScramCredentials (key 50) and AlterUserScramCredentials (key 51): the cluster's users (KIP-554).
#include <format>
#include <map>
#include <utility>

#include "kernel/api/client_change.h"
#include "kernel/api/table.h"
#include "kernel/metadata/long_names.h"
#include "kernel/protocol/generated/alter_user_scram_credentials.h"
#include "kernel/protocol/generated/describe_user_scram_credentials.h"
#include "kernel/security/scram.h"

namespace chronik::api {
namespace {

using metadata::ScramMechanism;
using protocol::AlterUserScramCredentialsRequest;
using protocol::AlterUserScramCredentialsResponse;
using protocol::KafkaError;

// All changes of one user succeed or fail together.
struct UserChange {
  void Refuse(KafkaError code, std::string reason) {
    if (error != KafkaError::kNone) return;
    error = code;
    why = std::move(reason);
  }
  // Null if the change is refused.
  std::optional<metadata::ScramCredential>* Add(const std::string& name, int8_t number) {
    const auto mechanism = static_cast<ScramMechanism>(number);
    command.name = name;
    if (name.empty() || name.size() > security::kMaxUserBytes) {
      Refuse(KafkaError::kUnacceptableCredential,
             std::format("a user name has 1 to {} bytes", security::kMaxUserBytes));
    } else if (mechanism != ScramMechanism::kSha256 && mechanism != ScramMechanism::kSha512) {
      Refuse(KafkaError::kUnsupportedSaslMechanism, std::format("there is no SCRAM mechanism {}", number));
    } else if (command.credentials.contains(mechanism)) {
      Refuse(KafkaError::kDuplicateResource, "the request changes a credential twice");
    }
    return error == KafkaError::kNone ? &command.credentials[mechanism] : nullptr;
  }

  metadata::ChangeUser command;
  KafkaError error = KafkaError::kNone;
  std::optional<std::string> why;
};

void AddUpsertion(const AlterUserScramCredentialsRequest::ScramCredentialUpsertion& wire, UserChange& change) {
  auto* const credential = change.Add(wire.name, wire.mechanism);
  if (credential == nullptr) return;
  const auto mechanism = static_cast<ScramMechanism>(wire.mechanism);
  if (wire.iterations < security::kMinScramIterations || wire.iterations > security::kMaxScramIterations) {
    return change.Refuse(KafkaError::kUnacceptableCredential,
                         std::format("iterations must be {} to {}, not {}", security::kMinScramIterations,
                                     security::kMaxScramIterations, wire.iterations));
  }
  if (wire.salt.size() > metadata::kMaxNameBytes || wire.salted_password.size() != security::ScramKeyBytes(mechanism))
    return change.Refuse(KafkaError::kUnacceptableCredential, "the salt or the salted password has a wrong length");
  *credential = security::CredentialOfSalted(mechanism, wire.salted_password.text(), std::string(wire.salt.text()),
                                             wire.iterations);
}

void AlterUsers(CallPtr call, const AlterUserScramCredentialsRequest& request, const Status& allowed) {
  const metadata::ImagePtr image = call->broker.cluster.image();
  std::map<std::string, UserChange> users;
  for (const auto& deletion : request.deletions) {
    UserChange& change = users[deletion.name];
    if (!allowed.ok() || change.Add(deletion.name, deletion.mechanism) == nullptr) continue;
    const auto* const stored = image->clients().users.Find(deletion.name);
    if (stored == nullptr || !stored->contains(static_cast<ScramMechanism>(deletion.mechanism)))
      change.Refuse(KafkaError::kResourceNotFound, "the user has no such credential");
  }
  for (const auto& upsertion : request.upsertions) {
    UserChange& change = users[upsertion.name];
    if (allowed.ok()) AddUpsertion(upsertion, change);
  }
  AlterUserScramCredentialsResponse response;
  ClientCommands commands;
  for (auto& [name, change] : users) {
    if (const Status fits = metadata::CheckLongNames(change.command); !fits.ok())
      change.Refuse(KafkaError::kUnacceptableCredential, fits.error().message);
    response.results.push_back({name, protocol::ToInt16(change.error), change.why});
    if (!allowed.ok() || change.error != KafkaError::kNone) continue;
    for (const auto& [mechanism, credential] : change.command.credentials) {
      call->access.NoteChange(
          std::format("{}{} of user '{}'", credential ? "set " : "delete ", security::ScramName(mechanism), name));
    }
    commands.emplace_back(std::move(change.command));
  }
  FailRemaining(response.results, allowed);
  CommitAndReply(std::move(call), std::move(commands), std::move(response),
                 &AlterUserScramCredentialsResponse::results);
}

}  // namespace

void HandleDescribeUserScramCredentials(CallPtr call) {
  protocol::DescribeUserScramCredentialsRequest request;
  if (!call->Decode(&request)) return;
  protocol::DescribeUserScramCredentialsResponse response;
  std::map<std::string, int> times_named;
  if (request.users) {
    for (const auto& user : *request.users) ++times_named[user.name];
  }
  if (const Status allowed = CheckCluster(*call, kDescribeCluster); !allowed.ok()) {
    for (const auto& [name, times] : times_named) response.results.emplace_back().user = name;
    FailRemaining(response.results, allowed);
    SetError(response, allowed.error());
    return call->Reply(response);
  }
  const metadata::ImagePtr image = call->broker.cluster.image();
  const auto& users = image->clients().users;
  if (times_named.empty()) users.ForEach([&](const std::string& name, const auto&) { times_named[name] = 1; });
  for (const auto& [name, times] : times_named) {
    auto& result = response.results.emplace_back();
    result.user = name;
    const auto* const stored = users.Find(name);
    if (times > 1) {
      result.error_code = protocol::ToInt16(KafkaError::kDuplicateResource);
      result.error_message = "the user is named more than once";
    } else if (stored == nullptr) {
      SetError(result, {ErrorCode::kNotFound, "there is no such user"});
    } else {
      for (const auto& [mechanism, credential] : *stored)
        result.credential_infos.push_back({static_cast<int8_t>(mechanism), credential.iterations});
    }
  }
  call->Reply(response);
}

void HandleAlterUserScramCredentials(CallPtr call) {
  AlterUserScramCredentialsRequest request;
  if (!call->Decode(&request)) return;
  const Status allowed = CheckCluster(*call, kAlterCluster);
  if (!allowed.ok() || request.deletions.empty()) return AlterUsers(std::move(call), request, allowed);
  AfterCatchUp(std::move(call), [request = std::move(request)](CallPtr asked, const Status& caught_up) {
    AlterUsers(std::move(asked), request, caught_up);
  });
}

}  // namespace chronik::api

// SPDX-License-Identifier: Apache-2.0
// The authorization and the audit trail of one request. Each check reads the shard's current metadata, so a revoked
// right ends on open connections. Without authorization everything is allowed.
#pragma once

#include <cstdint>
#include <format>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/api/permission.h"
#include "kernel/api/services.h"
#include "kernel/security/session.h"

namespace chronik::api {

class Access {
 public:
  Access(const SecurityServices& security, const broker::ClusterView& cluster, security::Session& session)
      : security_(security), cluster_(cluster), session_(session) {}

  // Permissions that the rule does not list are denied.
  void Begin(std::string_view api, Rule rule) {
    api_ = api;
    rule_ = rule;
  }
  bool enforced() const { return security_.authorizer != nullptr; }

  // For a resource that the client has named. Returns 0, or the error code of the denial, which goes to the audit log.
  int16_t Check(Permission permission, std::string_view name = metadata::kClusterResource) const {
    const security::Verdict verdict = Judge(permission, name);
    return verdict.allowed ? int16_t{0} : Deny(permission, name, verdict.group);
  }
  // For filtering a list, and for a right that another one can replace: nothing is logged.
  bool Allows(Permission permission, std::string_view name = metadata::kClusterResource) const {
    return Judge(permission, name).allowed;
  }
  // Whether it is allowed on at least one resource.
  bool AllowsAny(Permission permission) const { return Judge(permission, std::nullopt).allowed; }
  // As Allows, with the deciding group. That is valid until the next check.
  security::Verdict Judge(Permission permission, std::optional<std::string_view> name) const {
    return enforced() ? Enforce(permission, name) : security::Verdict{true};
  }
  // The client's groups that can affect a decision under `image`. Only if enforced().
  const security::PrincipalGroups& Groups(const metadata::MetadataImage& image) const;
  // The allowed operations as bits by their numbers (KIP-430). None for a cluster that the client may not describe.
  int32_t Operations(ResourceType type, std::string_view name = metadata::kClusterResource) const;

  // Notes an administrative change that the client has asked for. Finish writes the notes to the audit log.
  void NoteChange(std::string what) { changes_.push_back({std::move(what)}); }
  // Gives the next `count` noted changes their own error code, so that they do not share the errors of the response.
  void NoteResult(int16_t code, size_t count = 1);
  void NoteResultOfAll(int16_t code) { NoteResult(code, changes_.size()); }
  // For a request that makes one change, `what`, to many parts. Parts with the same code share a line.
  void NotePart(std::string_view what, std::string_view part, int16_t code);
  // See AuditEvent::series.
  void NoteSeries(std::string series) { series_ = std::move(series); }
  // `errors` are those of the whole response. Also records it if the request has failed the session.
  void Finish(std::span<const int16_t> errors);

 private:
  struct Change {
    std::string what;
    std::optional<int16_t> code = {};
  };

  void RecordFailedAuthentication() const;
  security::Verdict Enforce(Permission permission, std::optional<std::string_view> name) const;
  security::Verdict Decide(Permission permission, std::optional<std::string_view> name) const;
  int16_t Deny(Permission permission, std::string_view name, std::string_view group) const;

  const SecurityServices& security_;
  const broker::ClusterView& cluster_;
  security::Session& session_;
  std::string_view api_;
  Rule rule_ = Rule::Open();
  std::vector<Change> changes_;
  size_t results_ = 0;
  std::string series_;
  mutable std::vector<std::string> allowing_groups_;  // for the audit of changes
};

inline constexpr const char* kDeniedMessage = "authorization failed";

inline std::string PartitionLabel(const std::string& topic, int32_t partition) {
  constexpr size_t kTopicNameMax = 249;
  return std::format("{}-{}", topic.substr(0, kTopicNameMax), partition);
}

// Puts the result of Access::Check into an entry of a response, and returns whether it is a denial.
template <class Entry>
bool IsDenied(Entry& entry, int16_t code) {
  if (code == 0) return false;
  entry.error_code = code;
  if constexpr (requires { entry.error_message; }) entry.error_message = kDeniedMessage;
  return true;
}

}  // namespace chronik::api

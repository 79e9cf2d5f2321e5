// SPDX-License-Identifier: Apache-2.0
#include "kernel/admin/user_routes.h"

#include <sys/random.h>

#include <format>
#include <functional>
#include <utility>

#include "kernel/admin/errors.h"
#include "kernel/admin/json.h"
#include "kernel/controller/main/controller.h"
#include "kernel/security/crypto.h"
#include "kernel/security/password_hashes.h"
#include "kernel/security/scram.h"

namespace chronik::admin {
namespace {

using metadata::ScramMechanism;

struct UserAction {
  const char* verb;     // for the audit log
  const char* outcome;  // the field of the response
  bool takes_password;
  bool user_exists;
};

Error InvalidUser(std::string why) { return {ErrorCode::kInvalidArgument, std::move(why)}; }

Result<metadata::ScramCredential> SaltedCredential(ScramMechanism mechanism, const std::string& password) {
  std::string salt(security::kSaltBytes, '\0');
  if (::getrandom(salt.data(), salt.size(), 0) != static_cast<ssize_t>(salt.size()))
    return Error{ErrorCode::kInternal, "getrandom failed to provide a salt"};
  return security::CredentialOfPassword(mechanism, password, std::move(salt));
}

// A mechanism without a hash loses its credential, so that the former password ends.
Result<metadata::ChangeUser> WithHashes(metadata::ChangeUser change, const Json::Value& hashes) {
  metadata::ChangeUser given;
  for (const Json::Value& hash : hashes) {
    if (!hash.isString() || !security::AddHash(hash.asString(), given))
      return InvalidUser("each hash must be 'MECHANISM ITERATIONS SALT STORED_KEY SERVER_KEY', one for a mechanism");
  }
  for (auto& [mechanism, credential] : given.credentials) change.credentials[mechanism] = std::move(credential);
  return change;
}

// The errors quote nothing from the body, because a password may be in the wrong field.
Result<metadata::ChangeUser> ParseUserChange(const std::string& body, bool takes_password) {
  const Json::Value root = ParseObject(body);
  const bool has_hashes = root["hashes"].isArray() && !root["hashes"].empty();
  if (root.size() != (takes_password ? 2U : 1U) || !root["name"].isString() ||
      (takes_password && !has_hashes && !root["password"].isString())) {
    return InvalidUser(takes_password ? R"(the body must have "name", and either "hashes" or "password")"
                                      : R"(the body must be {"name": "..."})");
  }
  metadata::ChangeUser change{root["name"].asString(), {{ScramMechanism::kSha256, {}}, {ScramMechanism::kSha512, {}}}};
  if (change.name.empty() || change.name.size() > security::kMaxUserBytes) {
    return InvalidUser(
        std::format("a user name must have 1 to {} bytes, not {}", security::kMaxUserBytes, change.name.size()));
  }
  if (!takes_password) return change;
  // SASL PLAIN separates its fields with NUL.
  if (change.name.contains('\0')) return InvalidUser("the user name must not contain a NUL byte");
  if (has_hashes) return WithHashes(std::move(change), root["hashes"]);
  const std::string password = root["password"].asString();
  if (password.empty()) return InvalidUser("the password must not be empty");
  if (password.contains('\0')) return InvalidUser("the password must not contain a NUL byte");
  for (auto& [mechanism, credential] : change.credentials) {
    const auto salted = SaltedCredential(mechanism, password);
    if (!salted.ok()) return salted.error();
    credential = *salted;
  }
  return change;
}

// Derives the keys on the endpoint's thread: that takes milliseconds, too long for a shard.
void ApplyUserAction(const AccessParts& parts, UserAction action, const Request& request, Responder reply) {
  Result<metadata::ChangeUser> parsed = ParseUserChange(request.body, action.takes_password);
  if (!parsed.ok()) return reply(Failed(parsed.error()));
  const std::string user = "user '" + parsed->name + "'";
  reply.AuditAs(action.verb + (" " + user));
  parts.node.admin().ReadMetadata([parts, action, user, change = *std::move(parsed),
                                   reply = std::move(reply)](const Result<metadata::ImagePtr>& image) mutable {
    if (!image.ok()) return reply(Failed(image.error()));
    const bool exists = (*image)->clients().users.Find(change.name) != nullptr;
    if (exists && !action.user_exists) return reply(ErrorResponse(409, "user_exists", user + " already exists"));
    if (!exists && action.user_exists) return reply(Failed({ErrorCode::kNotFound, "there is no " + user}));
    Json::Value out;
    out["name"] = change.name;
    out[action.outcome] = true;
    CommitAccessChange(parts, std::move(change), exists, std::move(out), std::move(reply));
  });
}

std::string RenderUsers(const metadata::ImagePtr& image) {
  Json::Value out;
  Json::Value& users = out["users"] = Json::Value(Json::arrayValue);
  image->clients().users.ForEach([&users](const std::string& name, const auto& credentials) {
    Json::Value& user = users.append(Json::Value());
    user["name"] = name;
    for (const auto& [mechanism, credential] : credentials)
      user["mechanisms"].append(std::string(security::ScramName(mechanism)));
  });
  return Text(out);
}

// Every SCRAM login shows these, too.
std::string RenderSalts(const metadata::ImagePtr& image) {
  Json::Value out;
  Json::Value& users = out["users"] = Json::Value(Json::arrayValue);
  image->clients().users.ForEach([&users](const std::string& name, const auto& credentials) {
    Json::Value& user = users.append(Json::Value());
    user["name"] = name;
    for (const auto& [mechanism, credential] : credentials) {
      Json::Value& salt = user["salts"].append(Json::Value());
      salt["mechanism"] = std::string(security::ScramName(mechanism));
      salt["iterations"] = credential.iterations;
      salt["salt"] = security::EncodeBase64(credential.salt);
    }
  });
  return Text(out);
}

// The request for the salts has brought the image up to date.
void ComparePassword(broker::BrokerNode* node, const Request& request, Responder reply) {
  const auto name = request.query.find("name");
  const auto digest = request.query.find("digest");
  if (name == request.query.end() || digest == request.query.end())
    return reply(BadRequest("this path needs the parameters name and digest"));
  reply.Run([node](auto done) { done(node->controller().metadata().image()); },
            [name = name->second, digest = digest->second](const metadata::ImagePtr& image) {
              const auto* const stored = image->clients().users.Find(name);
              Json::Value out;
              out["same"] = stored != nullptr && security::SameSecret(security::DigestOfHashes(*stored), digest);
              return Text(out);
            });
}

}  // namespace

Routes UserRoutes(const AccessParts& parts) {
  broker::BrokerNode& node = parts.node;
  using enum Right;
  constexpr UserAction kCreate{.verb = "create", .outcome = "created", .takes_password = true, .user_exists = false};
  constexpr UserAction kSet{
      .verb = "set the password of", .outcome = "changed", .takes_password = true, .user_exists = true};
  constexpr UserAction kDelete{.verb = "delete", .outcome = "deleted", .takes_password = false, .user_exists = true};
  const auto list = [&node](const Request&, Responder reply) {
    node.admin().ReadMetadata(reply.Rendering(RenderUsers));
  };
  const auto salts = [&node](const Request&, Responder reply) {
    node.admin().ReadMetadata(reply.Rendering(RenderSalts));
  };
  const RouteOptions secret{.body = Body::kSecret};
  return {
      {"GET", "/v1/users", kDescribe, list, {.parameters = Names{}}},
      // These two need the right to replace a password, because they let a client test guesses.
      {"GET", "/v1/users/salts", kAlter, salts, {.parameters = Names{}}},
      {"GET",
       "/v1/users/compare",
       kAlter,
       std::bind_front(ComparePassword, &node),
       {.parameters = Names{"name", "digest"}}},
      {"POST", "/v1/users/create", kAlter, std::bind_front(ApplyUserAction, parts, kCreate), secret},
      {"POST", "/v1/users/set-password", kAlter, std::bind_front(ApplyUserAction, parts, kSet), secret},
      {"POST", "/v1/users/delete", kAlter, std::bind_front(ApplyUserAction, parts, kDelete), secret},
  };
}

}  // namespace chronik::admin

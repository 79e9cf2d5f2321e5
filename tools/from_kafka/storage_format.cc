// SPDX-License-Identifier: Apache-2.0
#include "tools/from_kafka/storage_format.h"

#include <algorithm>
#include <format>
#include <map>
#include <string_view>
#include <utility>

#include "kernel/metadata/config_value.h"
#include "kernel/security/crypto.h"
#include "kernel/security/scram.h"
#include "tools/from_kafka/kafka_settings.h"

namespace chronik::from_kafka {
namespace {

using metadata::ScramMechanism;
using security::Digest;

Error BadArgument(std::string why) { return {ErrorCode::kConfig, std::move(why)}; }

std::string SaltFor(const std::string& user, ScramMechanism mechanism, const std::string& entropy) {
  const std::string purpose = std::string(security::ScramName(mechanism)) + ' ' + user;
  return security::Hmac(Digest::kSha256, entropy, purpose).substr(0, security::kSaltBytes);
}

void SetSalted(SaltedPassword& out, const std::string& password) {
  const Digest digest = out.mechanism == ScramMechanism::kSha256 ? Digest::kSha256 : Digest::kSha512;
  out.salted = security::Pbkdf2(digest, password, out.salt, out.iterations);
}

// name=alice,password="secret"
std::map<std::string, std::string> ScramFields(std::string_view text) {
  std::map<std::string, std::string> fields;
  for (const std::string& field : Items(text)) {
    const std::string name = field.substr(0, field.find('='));
    const std::string value = field.substr(std::min(name.size() + 1, field.size()));
    const bool quoted = value.size() >= 2 && value.starts_with('"') && value.ends_with('"');
    fields[name] = quoted ? value.substr(1, value.size() - 2) : value;
  }
  return fields;
}

// SCRAM-SHA-256=[FIELDS]
Result<SaltedPassword> ParseScram(const std::string& text, const std::string& entropy) {
  const Error malformed = BadArgument("--add-scram is not SCRAM-SHA-256=[name=USER,password=PASSWORD], or so with 512");
  const size_t open = text.find("=[");
  const ScramMechanism mechanism =
      text.starts_with("SCRAM-SHA-256") ? ScramMechanism::kSha256 : ScramMechanism::kSha512;
  if (text.substr(0, open) != security::ScramName(mechanism) || !text.ends_with(']') || text.contains('\n'))
    return malformed;
  std::map<std::string, std::string> fields = ScramFields(text.substr(open + 2, text.size() - open - 3));
  const auto take = [&fields](const char* name) {
    auto field = fields.extract(name);
    return field ? field.mapped() : "";
  };
  SaltedPassword out{take("name"), mechanism, security::kMinScramIterations, "", ""};
  if (const std::string iterations = take("iterations"); !iterations.empty()) {
    const int64_t count = metadata::ParseConfigInteger(iterations).value_or(0);
    if (count < security::kMinScramIterations || count > security::kMaxScramIterations)
      return BadArgument("--add-scram: the iterations are not 4096 to 16384");
    out.iterations = static_cast<int32_t>(count);
  }
  const std::string salt = take("salt");
  out.salt = salt.empty() ? SaltFor(out.user, mechanism, entropy) : security::DecodeBase64(salt).value_or("");
  out.salted = security::DecodeBase64(take("saltedpassword")).value_or("");
  const std::string password = take("password");
  if (!password.empty() && !out.salt.empty()) SetSalted(out, password);
  const bool whole = !out.user.empty() && out.salted.size() == security::ScramKeyBytes(mechanism) &&
                     (!password.empty() || !salt.empty()) && !out.salt.empty();
  return whole && fields.empty() ? Result<SaltedPassword>(out) : malformed;
}

// The short option and the long one.
using Spellings = std::pair<std::string_view, std::string_view>;
bool Is(std::string_view option, Spellings spellings) {
  return option == spellings.first || option == spellings.second;
}

}  // namespace

Result<StorageFormat> ParseStorageFormat(const std::vector<std::string>& arguments, const std::string& entropy) {
  StorageFormat format;
  for (size_t i = 0; i < arguments.size(); ++i) {
    const std::string option = arguments[i].substr(0, arguments[i].find('='));
    format.joins = format.joins || Is(option, {"-N", "--no-initial-controllers"});
    if (Is(option, {"-N", "--no-initial-controllers"}) || Is(option, {"-s", "--standalone"}) ||
        Is(option, {"-g", "--ignore-formatted"}))
      continue;
    if (!option.starts_with('-')) return BadArgument(std::format("argument {} is no option", i + 1));
    const bool attached = option.size() < arguments[i].size();
    if (!attached && ++i == arguments.size()) return BadArgument(Quoted(option) + " needs a value");
    const std::string value = attached ? arguments[i].substr(option.size() + 1) : arguments[i];
    if (Is(option, {"-t", "--cluster-id"})) {
      format.cluster_id = value;
    } else if (Is(option, {"-I", "--initial-controllers"})) {
      format.initial_controllers = value;
    } else if (Is(option, {"-S", "--add-scram"})) {
      Result<SaltedPassword> password = ParseScram(value, entropy);
      if (!password.ok()) return password.error();
      format.passwords.push_back(*std::move(password));
    } else if (!Is(option, {"-c", "--config"}) && !Is(option, {"-r", "--release-version"}) &&
               !Is(option, {"-f", "--feature"})) {
      return BadArgument(Quoted(option) + " is no option of kafka-storage format");
    }
  }
  return format;
}

std::vector<std::string> ArgumentsOf(const StorageFormat& format) {
  std::vector<std::string> arguments;
  if (!format.cluster_id.empty()) arguments.push_back("--cluster-id=" + format.cluster_id);
  if (!format.initial_controllers.empty()) arguments.push_back("--initial-controllers=" + format.initial_controllers);
  if (format.joins) arguments.emplace_back("--no-initial-controllers");
  for (const SaltedPassword& one : format.passwords) {
    arguments.push_back(std::format("--add-scram={}=[name={},iterations={},salt={},saltedpassword={}]",
                                    security::ScramName(one.mechanism), one.user, one.iterations,
                                    security::EncodeBase64(one.salt), security::EncodeBase64(one.salted)));
  }
  return arguments;
}

SaltedPassword Salted(const std::string& user, const std::string& password, ScramMechanism mechanism,
                      const std::string& entropy) {
  SaltedPassword out{user, mechanism, security::kMinScramIterations, SaltFor(user, mechanism, entropy), ""};
  SetSalted(out, password);
  return out;
}

void AddCredential(const SaltedPassword& password, std::vector<metadata::ChangeUser>& users) {
  auto user = std::ranges::find(users, password.user, &metadata::ChangeUser::name);
  if (user == users.end()) user = users.insert(user, {password.user, {}});
  user->credentials[password.mechanism] =
      security::CredentialOfSalted(password.mechanism, password.salted, password.salt, password.iterations);
}

}  // namespace chronik::from_kafka

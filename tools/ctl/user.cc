// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/user.h"

#include <chronik/sdk/secret_file.h>

#include <format>
#include <iostream>

#include "kernel/base/printable.h"
#include "tools/ctl/admin_client.h"
#include "tools/ctl/deletion_guards.h"
#include "tools/ctl/output.h"
#include "tools/ctl/passwords.h"
#include "tools/ctl/revocations.h"

namespace chronik::ctl {
namespace {

std::string ReadPassword() {
  constexpr size_t kPasswordBytesMax = 4096;
  std::string password(kPasswordBytesMax + 3, '\0');  // CRLF, and one byte that shows an excess
  std::cin.read(password.data(), static_cast<std::streamsize>(password.size()));
  password.resize(static_cast<size_t>(std::cin.gcount()));
  if (password.ends_with('\n')) password.erase(password.size() - (password.ends_with("\r\n") ? 2 : 1));
  const std::string subject = "the password on standard input ";
  if (password.empty()) throw Failure(kUsage, subject + "is empty");
  if (password.size() > kPasswordBytesMax)
    throw Failure(kUsage, std::format("{}has more than {} bytes", subject, kPasswordBytesMax));
  std::vector<std::string> lines;
  try {
    lines = sdk::WithoutComments(sdk::FilledLines(sdk::PlainText(password), "\r"));  // spaces may be part of a password
  } catch (const sdk::Error& error) {
    throw Failure(kUsage, std::format("{}cannot be read: {}", subject, error.what()));
  }
  if (lines.size() == 1) {
    password = lines.front();
  } else {
    std::println(std::cerr, "chronikctl: warning: {}has {} lines of text, and is taken as it is", subject,
                 lines.size());
  }
  return password;
}

int PrintUser(const Globals& globals, const Json::Value& response, const std::string& name,
              const std::string& outcome) {
  AwaitRevocation(globals, response);
  return PrintOutcome(globals, response, std::format("user {} {}", Printable(name), outcome));
}

}  // namespace

int UserList(const Globals& globals) {
  const Json::Value response = GetAdmin(globals, "/v1/users");
  if (globals.json()) {
    PrintJson(response);
    return kOk;
  }
  Table table({"USER", "MECHANISMS"});
  for (const Json::Value& user : response["users"]) table.Add({user["name"].asString(), Text(user["mechanisms"])});
  table.Print();
  return kOk;
}

int UserCreate(const Globals& globals, const std::string& name) {
  return PrintUser(globals, PostPassword(globals, "create", name, ReadPassword()), name, "created");
}

int UserSetPassword(const Globals& globals, const std::string& name) {
  return PrintUser(globals, PostPassword(globals, "set-password", name, ReadPassword()), name, "has a new password");
}

int UserDelete(const Globals& globals, const std::string& name, bool force) {
  if (!force && SuperUsersWithPassword(globals) == std::set{name})
    throw Failure(kFailed, "user '" + name + "' is the only super user with a password; --force deletes it");
  Json::Value body;
  body["name"] = name;
  return PrintUser(globals, PostAdminJson(globals, "/v1/users/delete", body), name, "deleted");
}

}  // namespace chronik::ctl

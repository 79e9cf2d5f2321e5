// SPDX-License-Identifier: Apache-2.0
// The [[users]] of a cluster file.
#include <chronik/sdk/secret_file.h>

#include <filesystem>
#include <format>

#include "kernel/metadata/owners.h"
#include "kernel/security/scram.h"
#include "tools/ctl/admin_client.h"
#include "tools/ctl/apply/object_kind.h"
#include "tools/ctl/deletion_guards.h"
#include "tools/ctl/passwords.h"

namespace chronik::ctl {
namespace {

std::set<std::string> ReadUsers(const Globals& globals) {
  const Json::Value response = GetAdmin(globals, "/v1/users");
  std::set<std::string> names;
  for (const Json::Value& user : response["users"]) names.insert(user["name"].asString());
  return names;
}

std::vector<std::string> ExportUsers(const Globals& globals, const NameScope& scope) {
  std::vector<std::string> entries;
  for (const std::string& name : ReadUsers(globals)) {
    // Escaping keeps a name with slashes inside the folder.
    if (scope.Covers(name))
      entries.push_back(TomlLine("name", name) + TomlLine("password_file", "passwords/" + Escape(name)));
  }
  return entries;
}

std::string DeclaredPassword(const Entry& entry) try {
  return sdk::ReadSecret("password_file", entry.Path("password_file"));
} catch (const sdk::Error& error) {
  entry.Refuse("password_file", error.what());
}

void AddUserStep(Plan::Verb verb, const std::string& name, std::function<Json::Value()> post, Plan& plan) {
  const std::string object = ObjectName("user", name);
  const bool changes = verb == Plan::Verb::kChange || verb == Plan::Verb::kChangeOwnPassword;
  plan.RequireAlterCluster(object);
  plan.Add(verb, object, changes ? "password" : "", [&plan, post = std::move(post)] { plan.NoteRevocation(post()); });
}

ManagedObject ManagedUser(const std::string& name) {
  return {ObjectName("user", name), metadata::OwnerKey(metadata::kOwnedUser, name), name};
}

// `stored` is read for the first user that needs it.
bool NeedsNewPassword(const Entry& entry, const std::string& name, std::optional<StoredPasswords>& stored, Plan& plan) {
  if (!entry.Has("password_file")) return false;
  if (plan.options().set_passwords) return true;
  const auto stays = [&](const std::string& reason) {
    plan.Note(std::format("the password of {} is not compared, because {}", ObjectName("user", name), reason));
    return false;
  };
  if (!plan.Manages(ManagedUser(name))) return stays("the file does not own the user; --set-passwords sets it");
  // An export names files that it cannot write.
  if (std::error_code error; !std::filesystem::exists(entry.Path("password_file"), error) && !error)
    return stays("its password_file does not exist");
  if (!plan.MayAlterCluster()) return stays("that needs alter on the cluster");
  if (!stored) stored.emplace(plan.globals());
  const std::optional<bool> matches = stored->Matches(name, DeclaredPassword(entry));
  if (!matches && plan.options().check) return stays("this broker cannot; --execute sets it");
  return !matches.value_or(false);
}

void PlanUser(const Entry& entry, const std::set<std::string>& live, std::optional<StoredPasswords>& stored,
              Plan& plan) {
  if (entry.Has("name")) plan.Declare(ObjectName("user", entry.String("name")), entry);
  if (entry.Has("password")) entry.Refuse("password", "a password does not belong in this file; use password_file");
  entry.AllowOnly({"name", "password_file"});
  const std::string name = entry.String("name");
  if (name.empty() || name.size() > security::kMaxUserBytes)
    entry.Refuse("name", std::format("name must have 1 to {} bytes, not {}", security::kMaxUserBytes, name.size()));
  plan.Claim(ManagedUser(name));
  const bool exists = live.contains(name);
  if (exists && !NeedsNewPassword(entry, name, stored, plan)) return;
  const auto post = [&plan, exists, name, password = DeclaredPassword(entry)] {
    return PostPassword(plan.globals(), exists ? "set-password" : "create", name, password);
  };
  const Plan::Verb change =
      name == plan.globals().client.username ? Plan::Verb::kChangeOwnPassword : Plan::Verb::kChange;
  entry.Blame("name", [&] { AddUserStep(exists ? change : Plan::Verb::kCreate, name, post, plan); });
}

void PlanUsers(const std::vector<Entry>& entries, Plan& plan) {
  const std::set<std::string> live = ReadUsers(plan.globals());
  std::optional<StoredPasswords> stored;
  plan.ForEach(entries, [&](const Entry& entry) { PlanUser(entry, live, stored, plan); });
  std::set<std::string> super_users = SuperUsersWithPassword(plan.globals());
  for (const std::string& name : live) {
    if (!plan.Prunes(ManagedUser(name))) continue;
    if (name == plan.globals().client.username) {
      plan.NoteKeptRight(ManagedUser(name),
                         ObjectName("user", name) + " is kept, because this command logs in with it");
      continue;
    }
    if (plan.SparesForClients(ManagedUser(name), "User:" + name)) continue;
    if (super_users == std::set{name}) {
      plan.NoteKeptRight(ManagedUser(name), ObjectName("user", name) + " is kept, because it is the only super user");
      continue;
    }
    super_users.erase(name);
    Json::Value body;
    body["name"] = name;
    AddUserStep(
        Plan::Verb::kDelete, name, [&plan, body] { return PostAdminJson(plan.globals(), "/v1/users/delete", body); },
        plan);
  }
}

}  // namespace

const ObjectKind kUserKind{"users", metadata::kOwnedUser, &ExportUsers, &PlanUsers};

}  // namespace chronik::ctl

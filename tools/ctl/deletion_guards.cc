// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/deletion_guards.h"

#include <format>

#include "kernel/config/node_value.h"
#include "tools/ctl/admin_client.h"
#include "tools/ctl/apply/topic_use.h"
#include "tools/ctl/where.h"

namespace chronik::ctl {
namespace {

// Returns the value as TOML. It is empty if the client may not read the broker's config, which a deletion does not
// need.
std::string RunningSetting(const Globals& globals, const std::string& key) {
  const AdminAnswer running = AskAdmin(globals, "GET", "/v1/config");
  for (const Json::Value& setting : running.body["settings"]) {
    if (setting["key"] == key) return setting["value"].asString();
  }
  return "";
}

// False also if the broker has no admin API.
bool KeepsDeletedTopics(Globals globals) try {
  ChooseAdminRoute(globals);
  return RunningSetting(globals, "archive.keep_deleted").find_first_of("123456789") != std::string::npos;
} catch (const Failure&) {
  return false;
}

}  // namespace

void RefuseTopicInUse(const Globals& globals, const std::string& topic) {
  TopicUses uses = FindWrittenTopics(globals, {topic});
  // `topic restore` brings those records back, but it does not spare the readers their outage.
  if (uses.empty() || KeepsDeletedTopics(globals)) uses = FindReadTopics(globals, {topic}, Queues::kCounted);
  if (!uses.empty())
    throw Failure(kFailed,
                  std::format("topic '{}' is not deleted, because {}; --force deletes it", topic, uses.at(topic)));
}

std::set<std::string> SuperUsersWithPassword(const Globals& globals) {
  const std::string super_users = RunningSetting(globals, "security.super_users");
  const Json::Value listed = GetAdmin(globals, "/v1/users");
  std::set<std::string> names;
  for (const Json::Value& user : listed["users"]) {
    if (const std::string name = user["name"].asString(); super_users.contains(config::QuoteToml("User:" + name)))
      names.insert(name);
  }
  return names;
}

}  // namespace chronik::ctl

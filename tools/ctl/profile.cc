// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/profile.h"

#include <cstdlib>
#include <filesystem>
#include <map>
#include <vector>

#include "kernel/config/nearest.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {
namespace {

std::string Variable(const char* name) {
  const char* const value = std::getenv(name);
  return value != nullptr ? value : "";
}

std::string ProfileDirectory() {
  const std::string base = Variable("XDG_CONFIG_HOME");
  return (base.empty() ? Variable("HOME") + "/.config" : base) + "/chronik";
}

// The files by name. A user's own profile hides the machine's.
std::map<std::string, std::string> Profiles() {
  std::map<std::string, std::string> files;
  for (const std::string& directory : {ProfileDirectory(), std::string("/etc/chronik")}) {
    std::error_code ignored;
    for (const auto& entry : std::filesystem::directory_iterator(directory, ignored)) {
      if (entry.path().extension() == ".properties") files.emplace(entry.path().stem(), entry.path());
    }
  }
  return files;
}

}  // namespace

client::ClientConfig ChooseClientConfig(const std::string& file, std::string profile) {
  if (!file.empty()) return client::ReadClientConfig(file);
  if (profile.empty()) profile = Variable("CHRONIKCTL_PROFILE");
  if (profile.empty()) return {};
  std::vector<std::string> names;
  for (const auto& [name, path] : Profiles()) {
    if (name == profile) return client::ReadClientConfig(path);
    names.push_back(name);
  }
  throw Failure(kUsage, "there is no profile " + ProfileDirectory() + "/" + profile + ".properties" +
                            config::Suggestion(profile, names));
}

int ProfileList(const Globals& globals) {
  Json::Value out;
  out["profiles"] = Json::Value(Json::arrayValue);
  Table table({"PROFILE", "FILE"});
  for (const auto& [name, path] : Profiles()) {
    Json::Value& one = out["profiles"].append(Json::Value());
    one["name"] = name;
    one["file"] = path;
    table.Add({name, path});
  }
  return PrintOutcome(globals, out, table);
}

}  // namespace chronik::ctl

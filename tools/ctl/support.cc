// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/support.h"

#include <fcntl.h>
#include <json/writer.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <cstring>
#include <ctime>
#include <format>
#include <fstream>
#include <iostream>
#include <vector>

#include "tools/ctl/admin_client.h"
#include "tools/ctl/omissions.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {
namespace {

Json::Value LinesOf(std::istream& text) {
  Json::Value lines(Json::arrayValue);
  for (std::string line; std::getline(text, line);) lines.append(line);
  return lines;
}

bool BrokerAnswers(const Globals& globals) try {
  GetAdmin(globals, "/v1/version");
  return true;
} catch (const Failure&) {
  return false;
}

// A part that cannot be had holds the reason: a bundle is wanted most when the broker is unwell. A broker without a
// feature has no such part. Once the broker is `gone`, no part waits for it.
template <class Read>
Json::Value PartOrError(const Globals& globals, const std::string& name, bool& gone, Read read) {
  try {
    if (gone) throw Failure(kNotReachable, "the broker has stopped answering");
    return read();
  } catch (const Failure& failure) {
    gone = gone || (failure.code == kNotReachable && !BrokerAnswers(globals));
    if (failure.code != kNotFound)
      NoteOmission(failure.code, std::format("the bundle lacks '{}': {}", name, failure.what()));
    Json::Value error;
    error["error"] = failure.what();
    return error;
  }
}

Json::Value DescribeMachine() {
  Json::Value out;
  if (utsname system{}; ::uname(&system) == 0) out["kernel"] = std::string(system.release) + " " + system.machine;
  out["cores"] = Json::Int64(::sysconf(_SC_NPROCESSORS_ONLN));
  out["unix_time"] = Json::Int64(std::time(nullptr));
  for (const char* path : {"/etc/os-release", "/proc/loadavg", "/proc/meminfo", "/proc/diskstats", "/proc/pressure/cpu",
                           "/proc/pressure/io", "/proc/pressure/memory"}) {
    if (std::ifstream file(path); file) out[path] = LinesOf(file);
  }
  return out;
}

void WriteNewFile(const std::string& path, const std::string& text) {
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (file < 0) throw Failure(kFailed, path + ": " + std::strerror(errno));
  const bool written = ::write(file, text.data(), text.size()) == static_cast<ssize_t>(text.size());
  if (::close(file) == 0 && written) return;
  ::unlink(path.c_str());
  throw Failure(kFailed, path + " cannot be written; is the disk full?");
}

}  // namespace

int ConfigShow(const Globals& globals, bool with_defaults) {
  const Json::Value config = GetAdmin(globals, "/v1/config");
  Json::Value out;
  out["settings"] = Json::Value(Json::arrayValue);
  out["warnings"] = config["warnings"];
  Table table({"KEY", "FROM", "VALUE"});
  for (const Json::Value& setting : config["settings"]) {
    if (!with_defaults && setting["default"].asBool()) continue;
    out["settings"].append(setting);
    table.Add({setting["key"].asString(), setting["origin"].asString(), setting["value"].asString()});
  }
  if (globals.json()) {
    PrintJson(out);
    return kOk;
  }
  table.Print();
  for (const Json::Value& warning : config["warnings"]) std::println(std::cout, "warning: {}", Text(warning));
  return kOk;
}

int SupportBundle(const Globals& globals, const std::string& path) {
  Json::Value bundle;
  bundle["version"] = GetAdmin(globals, "/v1/version");
  std::vector<std::string> routes = {"/v1/config",     "/v1/plugins", "/v1/cluster", "/v1/cluster/health",
                                     "/v1/partitions", "/v1/archive", "/v1/balance", "/v1/datacenters",
                                     "/v1/stores",     "/v1/groups"};
  bool gone = false;
  bundle["listings"] = PartOrError(globals, "listings", gone, [&] { return GetAdmin(globals, "/v1/listings"); });
  for (const Json::Value& route : bundle["listings"].get("paths", {})) routes.push_back(route.asString());
  const auto add = [&](const std::string& route) {
    const std::string name = route.substr(route.rfind('/') + 1);
    bundle[name] = PartOrError(globals, name, gone, [&] { return GetAdmin(globals, route); });
    return !bundle[name].isMember("error");
  };
  for (const std::string& route : routes) add(route);
  // Each of these waits for the metadata's quorum, so one failure ends the attempts.
  for (const char* route : {"/v1/users", "/v1/acls", "/v1/config/dynamic", "/v1/deleted-topics"}) {
    if (!add(route)) break;
  }
  bundle["metrics"] = PartOrError(globals, "metrics", gone, [&] { return GetAdmin(globals, "/v1/metrics")["lines"]; });
  if (!globals.remote) bundle["machine"] = DescribeMachine();
  if (path.empty()) {
    PrintJson(bundle);
    return kOk;
  }
  WriteNewFile(path, bundle.toStyledString());
  Json::Value out;
  out["file"] = path;
  return PrintOutcome(globals, out,
                      "wrote " + path + "; it names topics, groups, users and hosts, and has no records or secrets");
}

}  // namespace chronik::ctl

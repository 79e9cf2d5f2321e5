// SPDX-License-Identifier: Apache-2.0
// Lets a test be the host of one session of a link source. Each line of input is a call:
//   describe PARTS
//   fetch TOPIC MAX_BYTES [PARTITION OFFSET]...
// Each call of the listener is a line of output. The last line of a call is "end", with the error if it has failed.
#include <chronik/link_source.h>
#include <chronik/sdk/guard.h>

#include <iostream>
#include <map>
#include <sstream>
#include <string>
#include <vector>

#include "sdk/conformance/common/kit.h"
#include "sdk/conformance/common/sinkless_instance.h"

namespace chronik_conformance {
namespace {

std::ostream& operator<<(std::ostream& out, chr_str text) { return out << sdk::ToView(text); }

void PrintLine(const char* kind, auto... fields) {
  std::cout << kind;
  ((std::cout << ' ' << fields), ...);
  std::cout << '\n';
}

struct Probe {
  chr_link_listener Listener() {
    return {
        sizeof(chr_link_listener),
        0,
        this,
        [](void* ctx, size_t, const chr_link_records* told) noexcept {
          if (told->route != CHR_LINK_NO_ROUTE) static_cast<Probe*>(ctx)->route = told->route;
          const char* const failed = told->flags == CHR_LINK_THROTTLED ? "throttled" : "failed";
          PrintLine(told->status == CHR_OK ? "records" : failed, told->end_offset, told->batches.size);
        },
        [](void*, chr_str) noexcept {},
        [](void* ctx, chr_str name, chr_str id, int32_t) noexcept {
          static_cast<Probe*>(ctx)->ids[std::string(sdk::ToView(name))] = sdk::ToView(id);
          PrintLine("topic", name);
          return 1;
        },
        [](void*, chr_str) noexcept { return 1; },
        [](void*, auto... fields) noexcept { PrintLine("config", fields...); },
        [](void*, auto... fields) noexcept { PrintLine("offset", fields...); },
        [](void*, const chr_link_acl*) noexcept {},
        [](void*, chr_str text, int32_t is_problem) noexcept { PrintLine(is_problem != 0 ? "problem" : "note", text); },
        [](void*, auto... fields) noexcept { PrintLine("share", fields...); },
        [](void*, auto... fields) noexcept { PrintLine("group_config", fields...); }};
  }

  chr_status Call(std::istringstream line, chr_error* error) {
    const chr_link_listener listener = Listener();
    std::string verb;
    std::string topic;
    uint32_t number = 0;
    if (line >> verb && verb == "describe" && line >> number) return table.describe(session, number, &listener, error);
    line >> topic >> number;
    std::vector<chr_link_position> positions;
    for (chr_link_position at{sdk::ToStr(topic), sdk::ToStr(ids[topic]), 0, 0, -1, number, 0};
         line >> at.partition >> at.offset;)
      positions.push_back(at);
    const chr_link_fetch fetch{sizeof fetch, route, number, 0, positions.data(), positions.size()};
    return table.fetch(session, &fetch, &listener, error);
  }

  const chr_link_source& table = *static_cast<const chr_link_source*>(TheTable(CHR_LINK_SOURCE_1));
  chr_link_session* session = nullptr;
  std::map<std::string, std::string> ids;
  int32_t route = CHR_LINK_NO_ROUTE;
};

int RunProbe(int argc, char** argv) {
  std::string source;
  std::string file;
  std::string host;
  const auto into = [](std::string& kept) { return [&kept](const std::string& value) { kept = value; }; };
  ParseKitOptions(argc, argv,
                  {{"--source", "HOST:PORT", into(source)},
                   {"--credentials", "FILE", into(file)},
                   {"--host", "local|remote", into(host)}});
  const SinklessInstance instance(CHR_LINK_SOURCE_1);
  chr_link_settings settings{sizeof settings,  0,  sdk::ToStr(source),
                             sdk::ToStr(file), {}, host == "remote" ? CHR_LINK_UNTRUSTED_ADDRESS : 0};
  Probe probe;
  chr_error error{sizeof error, 0, 0, 0, {}};
  if (probe.table.open(instance.self(), &settings, &probe.session, &error) != CHR_OK) return 1;
  for (std::string line; std::getline(std::cin, line);)
    PrintLine("end", probe.Call(std::istringstream(line), &error) == CHR_OK ? "" : error.message);
  probe.table.close(probe.session);
  return 0;
}

}  // namespace
}  // namespace chronik_conformance

int main(int argc, char** argv) { return chronik_conformance::RunProbe(argc, argv); }

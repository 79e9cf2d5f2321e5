// SPDX-License-Identifier: Apache-2.0
// Goal: a name that no name server speaks of holds up neither other peers nor the host. Method: this program's own
// getaddrinfo, which the plugin finds before the C library's, keeps silent about some names.
#include <dlfcn.h>
#include <gtest/gtest.h>
#include <netdb.h>

#include <algorithm>
#include <condition_variable>
#include <mutex>
#include <string>
#include <string_view>

#include "sdk/conformance/transport/node.h"
#include "sdk/conformance/transport/options.h"

namespace chronik_conformance {
namespace {

constexpr std::string_view kSilent = "silent-";  // names that begin so

std::mutex g_mutex;
std::condition_variable g_answer;
bool g_silent = false;
int g_asking = 0;       // threads that wait for an answer
int g_most_asking = 0;  // at any time

int AskInVain() {
  std::unique_lock lock(g_mutex);
  g_most_asking = std::max(g_most_asking, ++g_asking);
  g_answer.wait(lock, [] { return !g_silent; });
  --g_asking;
  return EAI_AGAIN;
}

// As long as it lives. Destroy it before the nodes, which wait for the threads that they lent.
class Silence {
 public:
  Silence() { Set(true); }
  ~Silence() { Set(false); }

 private:
  static void Set(bool silent) {
    const std::scoped_lock lock(g_mutex);
    g_silent = silent;
    g_answer.notify_all();
  }
};

TEST(Names, ThatNobodyAnswersHoldUpNeitherOtherPeersNorTheHost) {
  Node b({.id = 2});
  Node a({.id = 1});
  const Silence silence;
  for (const uint64_t id : {3, 4, 5}) a.SetPeer(id, std::string(kSilent) + std::to_string(id) + ".invalid:1");
  for (const uint64_t id : {3, 4, 5})
    a.AwaitDown(id, 0, "on_peer: a name without an answer is a failure to connect", NoticeDeadline());
  a.SetPeer(2, b.address());
  a.AwaitUp(2);
  a.Stop();  // with a lookup under way
  const std::scoped_lock lock(g_mutex);
  EXPECT_LE(g_most_asking, 1) << "set_peer: lookups take one thread of the host at a time";
}

}  // namespace
}  // namespace chronik_conformance

extern "C" __attribute__((visibility("default"))) int getaddrinfo(const char* node, const char* service,
                                                                  const addrinfo* hints, addrinfo** out) {
  using namespace chronik_conformance;
  const bool name = hints == nullptr || (hints->ai_flags & AI_NUMERICHOST) == 0;
  if (name && node != nullptr && std::string_view(node).starts_with(kSilent)) return AskInVain();
  // Reserved by RFC 6761, so no test needs to wait for the machine's name server to say so.
  if (name && node != nullptr && std::string_view(node).ends_with(".invalid")) return EAI_NONAME;
  static const auto real = reinterpret_cast<decltype(&::getaddrinfo)>(::dlsym(RTLD_NEXT, "getaddrinfo"));
  return real(node, service, hints, out);
}

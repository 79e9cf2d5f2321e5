// SPDX-License-Identifier: Apache-2.0
// Goal: a transport with the options of <chronik/sdk/node_tls_settings.h> can turn TLS on and change its secret node by
// node. Method: pairs of nodes with different settings. Skipped unless the command line gives tls and secret_file.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <string>

#include "sdk/conformance/transport/node.h"
#include "sdk/conformance/transport/options.h"

namespace chronik_conformance {
namespace {

class Secret : public testing::Test {
 protected:
  void SetUp() override {
    const auto& options = Options().plugin_options;
    if (!options.contains("tls") || !options.contains("secret_file")) GTEST_SKIP() << "no --option tls and secret_file";
  }

  static NodeSetup InMode(uint64_t id, const std::string& mode) {
    NodeSetup setup{.id = id, .options = {{"tls", mode}}};
    if (mode == "off") setup.options["secret_file"] = "";
    return setup;
  }

  // Replaces the secret file of node `id`, and returns the setup of a node that uses it.
  NodeSetup WriteSecrets(uint64_t id, const std::string& text) const {
    const std::string path = dir_.path() + "/secret-" + std::to_string(id);
    std::ofstream(path + ".new") << text;
    std::filesystem::rename(path + ".new", path);
    return {.id = id, .options = {{"secret_file", path}}};
  }

  static bool HasLogged(Node& node, const std::string& words) {
    return std::ranges::any_of(node.host().logs(),
                               [&](const auto& line) { return line.text.find(words) != std::string::npos; });
  }

  static void ExpectFramesFlow(Node& a, Node& b) {
    Connect(a, b);
    a.SendAll(b.id(), CHR_LANE_CONTROL, "there");
    EXPECT_EQ(b.NextFrame(a.id(), CHR_LANE_CONTROL), "there");
    b.SendAll(a.id(), CHR_LANE_CONTROL, "back");
    EXPECT_EQ(a.NextFrame(b.id(), CHR_LANE_CONTROL), "back");
  }

  static void ExpectRefused(Node& dialler, Node& listener, const std::string& cause) {
    dialler.SetPeer(listener.id(), listener.address());
    dialler.AwaitDown(listener.id(), 0, "TR-15: on_peer: a refused connection is reported");
    listener.Await("the listener logs the cause", [&] { return HasLogged(listener, cause); }, NoticeDeadline());
    const auto guard = listener.lock();
    EXPECT_TRUE(listener.hellos.empty()) << "TR-13: on_hello: is not asked about a node that proved nothing";
  }

 private:
  const sdk::testing::TempDir dir_;
};

TEST_F(Secret, NeighbouringModesTalkToEachOther) {
  const std::array<std::string, 4> modes{"off", "accept", "prefer", "required"};
  for (size_t i = 1; i < modes.size(); ++i) {
    for (const std::string& other : {modes[i - 1], modes[i]}) {
      SCOPED_TRACE(modes[i] + " with " + other);
      Node a(InMode(1, modes[i]));
      Node b(InMode(2, other));
      ExpectFramesFlow(a, b);
      const bool required = modes[i] == "required";
      EXPECT_EQ((a.caps().flags & CHR_TRANSPORT_CAP_ENCRYPTED) != 0, required);
      EXPECT_EQ(HasLogged(a, "still admits clear text"), !required);
    }
  }
}

TEST_F(Secret, TlsDoesNotFallBackToClearText) {
  Node dialler(InMode(1, "prefer"));
  Node listener(InMode(2, "off"));
  ExpectRefused(dialler, listener, "the peer uses TLS, but this node has tls = off");
}

TEST_F(Secret, RequiredRefusesClearText) {
  Node dialler(InMode(1, "accept"));
  Node listener(InMode(2, "required"));
  ExpectRefused(dialler, listener, "the peer does not use TLS, but this node has tls = required");
}

TEST_F(Secret, IsRotatedWithoutARestart) {
  const std::array<std::string, 4> steps{"the old secret..\n", "the old secret..\nthe new secret..\n",
                                         "  the new secret..\r\n\r\nthe old secret..", "the new secret.."};
  Node rotated(WriteSecrets(1, steps[0]));
  for (size_t step = 1; step < steps.size(); ++step) {
    SCOPED_TRACE(step);
    WriteSecrets(1, steps[step]);
    Node behind(WriteSecrets(1 + step, steps[step - 1]));
    ExpectFramesFlow(rotated, behind);
    rotated.RemovePeer(behind.id());
  }
  Node outdated(WriteSecrets(9, steps[0]));
  outdated.SetPeer(1, rotated.address());
  outdated.AwaitDown(1, 0, "TR-15: on_peer: a refused connection is reported");
  rotated.Await("the listener logs the cause", [&] { return HasLogged(rotated, "the same secret"); }, NoticeDeadline());
}

TEST_F(Secret, ACommentAboveItIsNoKey) {
  const std::string comment = "# managed by a tool\n";
  Node listener(WriteSecrets(1, comment + "the shared secret\n"));
  Node member(WriteSecrets(2, "the shared secret\n"));
  ExpectFramesFlow(listener, member);
  Node stranger(WriteSecrets(3, comment + "another secret..\n"));
  stranger.SetPeer(1, listener.address());
  stranger.AwaitDown(1, 0, "TR-15: on_peer: a refused connection is reported");
  listener.Await(
      "the listener logs the cause", [&] { return HasLogged(listener, "the same secret"); }, NoticeDeadline());
}

TEST_F(Secret, ThatCannotBeUsedFailsTheStart) {
  for (const char* text : {"", " \n", "  only 15 bytes..  \n", "sixteen bytes...\nshort",
                           "sixteen bytes..1\nsixteen bytes..2\nsixteen bytes..3"}) {
    NodeSetup setup = WriteSecrets(1, text);
    setup.lenient_start = true;
    EXPECT_EQ(Node(setup).start_status(), CHR_E_CONFIG) << text;
  }
}

}  // namespace
}  // namespace chronik_conformance

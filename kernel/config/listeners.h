// SPDX-License-Identifier: Apache-2.0
// The Kafka listeners, as [[broker.listeners]] in a file and as the text of CHRONIK_BROKER_LISTENERS:
//   INSIDE@0.0.0.0:9092;protocol=plaintext;advertised=broker:9092,OUTSIDE@0.0.0.0:9093;protocol=sasl_plaintext
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/config/config.h"
#include "kernel/config/peers.h"

namespace chronik::config {

inline constexpr const char* kDefaultListenerName = "PLAINTEXT";  // of broker.listen

Result<std::vector<Listener>> ParseListeners(std::string_view text);
std::optional<Value> ListenersOfNode(const Node& node, std::vector<NodeProblem>* problems);
std::string FormatListeners(const std::vector<Listener>& listeners);  // the file's form, on one line

// broker.listen is a listener unless broker.listeners has some and neither it nor advertised_listener is set.
bool HasDefaultListener(const Config& config);
// broker.listeners. One on a wildcard address that does not say where it is advertised gets the host of this node's
// peer entry, if there is one.
std::vector<Listener> NamedListeners(const Config& config);
// Those, after the default listener if there is one.
std::vector<Listener> AllListeners(const Config& config);

std::string ListenerTable(const Listener& listener);  // as it stands in a file
// Those that the listener names itself.
std::vector<std::string> MechanismsOf(const Listener& listener);

}  // namespace chronik::config

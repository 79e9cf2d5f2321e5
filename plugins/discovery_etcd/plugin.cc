// SPDX-License-Identifier: Apache-2.0
// The descriptor of discovery_etcd.
#include "plugins/discovery_etcd/etcd_registry.h"
#include "plugins/registry/options.h"
#include "plugins/registry/registry_discovery.h"

namespace chronik_discovery_etcd {
namespace {

using namespace chronik_registry;

constexpr chr_option kOptions[] = {
    kNodesOption,
    kEndpointsOption,
    {"prefix", "string", "/chronik/nodes/", nullptr, "Where the nodes' keys are. Each cluster needs its own.", 0},
    {"username", "string", "", nullptr, "The etcd user, if authentication is enabled.", 0},
    {"password", "secret", "", nullptr, "That user's password.", 0},
    kTtlOption,
    kTimeoutOption,
    kCaOption,
    kCertOption,
    kKeyOption,
    chronik::sdk::kTlsKeyPasswordFileOption,
};

constexpr chronik::sdk::PluginInfo kInfo{.id = "chronik.discovery.etcd",
                                         .version = "1.0.0",
                                         .vendor = "chronik",
                                         .license = "Apache-2.0",
                                         .options = kOptions};

}  // namespace
}  // namespace chronik_discovery_etcd

CHRONIK_DISCOVERY_PLUGIN(chronik_registry::DiscoveryBy<chronik_discovery_etcd::EtcdRegistry>,
                         chronik_discovery_etcd::kInfo);

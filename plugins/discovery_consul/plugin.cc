// SPDX-License-Identifier: Apache-2.0
// The descriptor of discovery_consul.
#include "plugins/discovery_consul/consul_registry.h"
#include "plugins/registry/options.h"
#include "plugins/registry/registry_discovery.h"

namespace chronik_discovery_consul {
namespace {

using namespace chronik_registry;

constexpr chr_option kOptions[] = {
    kNodesOption,
    kEndpointsOption,
    {"service", "string", "chronik", nullptr, "The name of the service. Each cluster needs its own.", 0},
    {"token", "secret", "", nullptr, "An ACL token with service:write for it, and node:read.", 0},
    kTtlOption,
    kTimeoutOption,
    kCaOption,
    kCertOption,
    kKeyOption,
    chronik::sdk::kTlsKeyPasswordFileOption,
};

constexpr chronik::sdk::PluginInfo kInfo{.id = "chronik.discovery.consul",
                                         .version = "1.0.0",
                                         .vendor = "chronik",
                                         .license = "Apache-2.0",
                                         .options = kOptions};

}  // namespace
}  // namespace chronik_discovery_consul

CHRONIK_DISCOVERY_PLUGIN(chronik_registry::DiscoveryBy<chronik_discovery_consul::ConsulRegistry>,
                         chronik_discovery_consul::kInfo);

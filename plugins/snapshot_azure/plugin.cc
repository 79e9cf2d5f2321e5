// SPDX-License-Identifier: Apache-2.0
// The plugin's descriptor and entry point.
#include "plugins/snapshot_azure/azure_store.h"
#include "plugins/snapshot_azure/options.h"

namespace chronik_snapshot_azure {
namespace {

constexpr chronik::sdk::PluginInfo kInfo{
    .id = "chronik.snapshot.azure",
    .version = "1.0.0",
    .vendor = "chronik",
    .license = "Apache-2.0",
    .url = "",
    .options = kOptions,
};

using Sink = chronik::sdk::BlockingSink<AzureStore>;

}  // namespace
}  // namespace chronik_snapshot_azure

CHRONIK_SNAPSHOT_SINK_PLUGIN(chronik_snapshot_azure::Sink, chronik_snapshot_azure::kInfo);

// SPDX-License-Identifier: Apache-2.0
// The plugin's descriptor and options.
#include <array>

#include "store.h"

namespace {

constexpr auto kOptions = std::to_array<chr_option>({
    {"memtable_size", "bytes", "16MiB", "1MiB..1GiB",
     "Payloads kept in memory before they become a blob file. RocksDB uses up to four times as much. Capped at an "
     "eighth of the store's share of the memory budget.",
     0},
    {"max_inflight", "bytes", "16MiB", "1MiB..1GiB", "Bytes a lane takes before it pushes back.", 0},
    {"read_threads", "int", "4", "1..64", "Threads that read entries.", 0},
    {"erase_delay", "duration", "5m", "1s..24h",
     "The time within which deleted records leave all files, whatever has deleted them.", 0},
});

constexpr chronik::sdk::PluginInfo kInfo{
    .id = "chronik.log.rocksdb", .version = "1.1.0", .vendor = "chronik", .license = "Apache-2.0", .options = kOptions};

}  // namespace

CHRONIK_LOG_STORE_PLUGIN(chronik_log_rocksdb::Store, kInfo);

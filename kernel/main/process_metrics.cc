// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/process_metrics.h"

#include <unistd.h>
#include <cmath>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>

namespace chronik::main {
namespace {

const std::time_t kProcessStart = std::time(nullptr);

// NaN if /proc does not tell, as when no descriptor is left to read it with.
double ProcessStatus(std::string_view key) {
  std::ifstream status("/proc/self/status");
  double value = 0;
  for (std::string word; status >> word;) {
    if (word == key && status >> value) return value;
  }
  return NAN;
}

double OpenDescriptors() {
  std::error_code error;
  double count = -1;  // the listing's own
  for (std::filesystem::directory_iterator at("/proc/self/fd", error), end; !error && at != end; at.increment(error))
    ++count;
  return error ? NAN : count;
}

}  // namespace

std::vector<host::ComputedGauge> ExportProcessMetrics(host::MetricsRegistry& registry) {
  return {
      registry.CounterFrom("process_cpu_seconds_total", "User and system CPU time", {},
                           [] { return static_cast<double>(std::clock()) / CLOCKS_PER_SEC; }),
      registry.GaugeFrom("process_resident_memory_bytes", "Resident memory", {},
                         [] { return ProcessStatus("VmRSS:") * 1024; }),
      registry.GaugeFrom("process_virtual_memory_bytes", "Virtual memory", {},
                         [] { return ProcessStatus("VmSize:") * 1024; }),
      registry.GaugeFrom("process_threads", "Threads", {}, [] { return ProcessStatus("Threads:"); }),
      registry.GaugeFrom("process_open_fds", "Open file descriptors", {}, &OpenDescriptors),
      registry.GaugeFrom("process_max_fds", "Limit of open file descriptors", {},
                         [] { return static_cast<double>(::sysconf(_SC_OPEN_MAX)); }),
      registry.GaugeFrom("process_start_time_seconds", "Start of the process, since 1970", {},
                         [] { return static_cast<double>(kProcessStart); }),
  };
}

}  // namespace chronik::main

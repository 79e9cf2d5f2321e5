// SPDX-License-Identifier: Apache-2.0
// Sends the kernel's log lines and its dying words to glog.
#pragma once

#include "kernel/base/result.h"
#include "kernel/config/settings.h"

namespace chronik::main {

// Once, before other threads run. kConfig: log.directory cannot be made or written to.
Status StartLogging(const config::LogSettings& settings);

// Those in log.directory that were not written to for log.retention_days: called at the start, and to be called daily.
void RemoveOldLogs(const config::LogSettings& settings);

// Overrides the variable GLOG_logtostdout, for a process whose standard output is read by a program.
void KeepLogsOffStandardOutput();

}  // namespace chronik::main

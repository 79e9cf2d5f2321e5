// SPDX-License-Identifier: Apache-2.0
// Turns the result of a log store's read into entries.
#pragma once

#include <vector>

#include <chronik/log_store.h>

#include "kernel/log/entry.h"

namespace chronik::log {

std::vector<Entry> CopyEntries(const chr_log_store& table, void* store, const chr_log_slice& slice);
chr_log_entry ToAbi(const Entry& entry, const chr_buf* body, bool store_has_gaps);

}  // namespace chronik::log

// SPDX-License-Identifier: Apache-2.0
// Reads the label of a store whose plugin has started, and that no broker uses yet.
#pragma once

#include "kernel/log/log_store.h"
#include "kernel/stores/catalog.h"

namespace chronik::main {

// Blocks.
inline Result<stores::Label> ReadStoreLabel(log::LogStore& store) {
  const auto record = store.OpenGroup(stores::kRecordGroup, ShardId(0), false);
  if (!record.ok()) return Error{record.error().code, "its label: " + record.error().message};
  Result<stores::Label> label = stores::DecodeLabel(record->checkpoint);
  store.CloseGroup(record->handle);
  return label;
}

}  // namespace chronik::main

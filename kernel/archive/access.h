// SPDX-License-Identifier: Apache-2.0
// A node's present rights in the archive. It may always read.
#pragma once

#include "kernel/metadata/archive_lease.h"

namespace chronik::archive {

struct Access {
  bool uploads = false;
  bool deletes = false;
  metadata::TermFloor floor = {};

  friend bool operator==(const Access&, const Access&) = default;
};

}  // namespace chronik::archive

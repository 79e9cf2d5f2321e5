// SPDX-License-Identifier: Apache-2.0
// The keys of [archive] that need this feature. Those of the uploads are the kernel's.
#include "kernel/archive/options.h"
#include "kernel/config/schema.h"

namespace chronik::config {

void DeclareArchive(Schema& schema) {
  using enum OptionType;
  // clang-format off
  schema.AddOptions({
      {.section = "archive", .key = "keep_deleted", .type = kDuration, .default_text = "0s", .range = "0s..36500d",
       .doc = "How long the archive keeps deleted topics and records for `chronikctl topic restore`, such as \"7d\". With 0 "
              "it deletes them too. Needs a sink.",
       .scope = Scope::kCluster, .fills = {&archive::Options::keep_deleted}},
  });
  // clang-format on
}

}  // namespace chronik::config

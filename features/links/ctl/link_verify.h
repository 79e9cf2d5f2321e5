// SPDX-License-Identifier: Apache-2.0
// `chronikctl link verify`.
#pragma once

#include "features/links/ctl/link_sides.h"

namespace chronik::ctl {

struct VerifyOptions {
  int within_s = 30;
  bool skips_groups = false;
};

// Compares topics, records and group offsets. A running link has `within_s` seconds to reach the source's ends, and as
// long again for the offsets. kDamaged if something differs; otherwise the code of a failure to read, if there was one.
int VerifyLink(const Globals& globals, const LinkSelection& selection, const VerifyOptions& options);
// Compares only the records that the link has copied, so the source may be ahead.
int VerifyCopiedRecords(const Globals& globals, const LinkSelection& selection);

}  // namespace chronik::ctl

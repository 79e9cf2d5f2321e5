// SPDX-License-Identifier: Apache-2.0
// Reads the coordinators' logs and the latest markers from an archive, for a TransactionCut. Blocks.
#pragma once

#include "features/archive/restore/restore.h"
#include "features/archive/restore/transaction_cut.h"

namespace chronik::restore {

Result<Cut> FindCut(Catalog& catalog, const metadata::MetadataImage& source, const RestoreTarget& target);

}  // namespace chronik::restore

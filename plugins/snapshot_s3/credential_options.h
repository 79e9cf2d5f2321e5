// SPDX-License-Identifier: Apache-2.0
// Maps the option `credentials` to its provider and checks the options that belong to each source.
#pragma once

#include <memory>

#include <chronik/sdk/host.h>

#include "plugins/snapshot_s3/common.h"

namespace chronik_snapshot_s3 {

// Throws Error(CHR_E_CONFIG) for a malformed URL or an option of a source that is not selected.
void ValidateCredentialOptions(const chronik::sdk::Host& host);

// Logs a warning for each option of `environment` or `file` that has no effect. Configurations that select one of these
// two and set options of the other have been accepted by a release, so they are not rejected.
void WarnOfUnusedCredentialOptions(const chronik::sdk::Host& host);

// Returns null for `environment` and `file`. Opens no connection.
std::unique_ptr<CredentialProvider> MakeCredentialProvider(const chronik::sdk::Host& host);

}  // namespace chronik_snapshot_s3

// SPDX-License-Identifier: Apache-2.0
// The forms in which the hashes of a password travel, so that the password itself need not.
#pragma once

#include <string>

#include "kernel/metadata/client_commands.h"
#include "kernel/metadata/client_state.h"

namespace chronik::security {

// "SCRAM-SHA-512 ITERATIONS SALT STORED_KEY SERVER_KEY", with the last three in base64.
std::string FormatHash(metadata::ScramMechanism mechanism, const metadata::ScramCredential& credential);
// False if the text has another form, or `user` has that mechanism already.
bool AddHash(const std::string& text, metadata::ChangeUser& user);

// Is equal for equal hashes, and helps with no login. In URL-safe base64.
std::string DigestOfHashes(const metadata::ClientState::Credentials& credentials);

}  // namespace chronik::security

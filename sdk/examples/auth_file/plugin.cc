// SPDX-License-Identifier: Apache-2.0
// The descriptor and the options of auth_file.
#include <chronik/sdk/auth_plugin.h>

#include <array>

#include "file_authenticator.h"
#include "file_authorizer.h"

namespace {

constexpr std::array kOptions{
    chr_option{"password_file", "path", "", nullptr, "Users and their password hashes. The authenticator needs it.", 0},
    chr_option{"threads", "int", "2", "1..64", "Threads that check passwords.", 0},
    chr_option{"max_pending", "int", "256", "1..65536",
               "Checks that may wait or run. Further clients are disconnected and try again.", 0},
    chr_option{"lifetime", "duration", "0s", "0s..8760h", "When a client must authenticate again; 0s means never.", 0},
    chr_option{"rules_file", "path", "", nullptr, "Allow and deny rules. The authorizer needs it.", 0},
    chr_option{"reload_interval", "duration", "1s", "10ms..1h", "How often rules_file is checked for a change.", 0},
};

constexpr chronik::sdk::PluginInfo kInfo{.id = "org.example.auth_file",
                                         .version = "1.0.0",
                                         .vendor = "chronik",
                                         .license = "Apache-2.0",
                                         .options = kOptions};

}  // namespace

CHRONIK_AUTH_PLUGIN(auth_file::FileAuthenticator, auth_file::FileAuthorizer, kInfo);

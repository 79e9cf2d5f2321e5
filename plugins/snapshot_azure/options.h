// SPDX-License-Identifier: Apache-2.0
// The plugin's options.
#pragma once

#include "plugins/sink_common/options.h"

namespace chronik_snapshot_azure {

inline constexpr chr_option kOptions[] = {
    {"account", "string", nullptr, nullptr, "The storage account.", 0},
    {"container", "string", nullptr, nullptr, "The container; it must exist.", 0},
    chronik_sink_common::kPrefixOption,
    {"endpoint", "string", "", nullptr,
     "URL of the account's blob service, without the container. Empty: https://ACCOUNT.blob.core.windows.net.", 0},
    {"credentials", "enum:shared_key,sas,workload_identity,managed_identity", "shared_key", nullptr,
     "How requests are authorized. Secrets are never part of this file.", 0},
    {"credentials_file", "path", "", nullptr,
     "For shared_key and sas: file with the key or the token, read for every request. Empty: the value of "
     "AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN.",
     0},
    {"client_id", "string", "", nullptr,
     "For both identities: the client id. Empty: AZURE_CLIENT_ID, or for managed_identity the system-assigned one.", 0},
    {"tenant_id", "string", "", nullptr, "For workload_identity: the tenant. Empty: AZURE_TENANT_ID.", 0},
    {"federated_token_file", "path", "", nullptr,
     "For workload_identity: file with the service account's token. Empty: AZURE_FEDERATED_TOKEN_FILE.", 0},
    {"authority_host", "string", "", nullptr,
     "For workload_identity: URL of Microsoft Entra ID. Empty: AZURE_AUTHORITY_HOST, or that of the public cloud.", 0},
    {"instance_metadata_endpoint", "string", "", nullptr,
     "For managed_identity: URL of the metadata service. Empty: that of Azure's virtual machines.", 0},
    chronik_sink_common::kCaFileOption,
    chronik_sink_common::kPartBytesOption,
    chronik_sink_common::kUploadMemoryOption,
    {"checksum", "enum:md5,none", "md5", nullptr, "Checksum that the server verifies on every upload.", 0},
    {"encryption_scope", "string", "", nullptr,
     "Encryption scope that every upload asks for. Empty: the container's default.", 0},
    chronik_sink_common::kReadBytesOption,
    {"threads", "int", "16", "1..64", "Requests at a time, besides the parts in upload_memory.", 0},
    chronik_sink_common::kOpenPutsOption,
    chronik_sink_common::kConnectTimeoutOption,
    chronik_sink_common::kStallTimeoutOption,
    chronik_sink_common::kRetryTimeoutOption,
};

// Throws Error(CHR_E_CONFIG) that starts with the option's name. Reads no secret and opens no connection.
void ValidateOptions(const chronik::sdk::Host& host);

// Returns the URL of the blob service without a trailing slash.
std::string ServiceUrl(const chronik::sdk::Host& host);

bool UsesIdentity(const chronik::sdk::Host& host);

}  // namespace chronik_snapshot_azure

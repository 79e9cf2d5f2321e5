// SPDX-License-Identifier: Apache-2.0
// The plugin's options.
#pragma once

#include <chronik/plugin.h>

#include "plugins/sink_common/options.h"

namespace chronik_snapshot_s3 {

inline constexpr chr_option kOptions[] = {
    {"endpoint", "string", nullptr, nullptr,
     "URL of the server, like https://s3.eu-central-1.amazonaws.com; without a path.", 0},
    {"bucket", "string", nullptr, nullptr, "The bucket; it must exist.", 0},
    chronik_sink_common::kPrefixOption,
    {"region", "string", "us-east-1", nullptr, "The region that requests are signed for.", 0},
    {"addressing", "enum:path,host", "path", nullptr,
     "Where the bucket stands in a URL: in the path, or in front of the host name.", 0},
    {"redirect_hosts", "string", "", nullptr,
     "Hosts besides the endpoint's that a redirect may lead to, as host or host:port, separated by commas. They "
     "receive signed requests and data.",
     0},
    {"credentials", "enum:environment,file,web_identity,container,instance_role,google_identity", "environment",
     nullptr, "Where the keys come from; they never stand in this file.", 0},
    {"access_key_env", "string", "AWS_ACCESS_KEY_ID", nullptr, "Environment variable with the access key.", 0},
    {"secret_key_env", "string", "AWS_SECRET_ACCESS_KEY", nullptr, "Environment variable with the secret key.", 0},
    {"session_token_env", "string", "AWS_SESSION_TOKEN", nullptr,
     "Environment variable with the session token; it may be unset.", 0},
    {"credentials_file", "path", "", nullptr,
     "File in the form of ~/.aws/credentials, read anew for every request, so that keys can be exchanged.", 0},
    {"profile", "string", "default", nullptr, "Section of that file.", 0},
    {"web_identity_token_file", "path", "", nullptr,
     "For web_identity: file with the OpenID Connect token. Empty: AWS_WEB_IDENTITY_TOKEN_FILE.", 0},
    {"role_arn", "string", "", nullptr, "For web_identity: the role to assume. Empty: AWS_ROLE_ARN.", 0},
    {"role_session_name", "string", "", nullptr,
     "For web_identity: the name of the session. Empty: AWS_ROLE_SESSION_NAME, or chronik.", 0},
    {"sts_endpoint", "string", "", nullptr,
     "For web_identity: URL of the token service. Empty: AWS_ENDPOINT_URL_STS, or Amazon's for the region.", 0},
    {"container_endpoint", "string", "", nullptr,
     "For container: URL that AWS_CONTAINER_CREDENTIALS_RELATIVE_URI is appended to. Empty: the ECS agent's.", 0},
    {"instance_metadata_endpoint", "string", "", nullptr,
     "For instance_role: URL of the metadata service. Empty: AWS_EC2_METADATA_SERVICE_ENDPOINT, or that of EC2.", 0},
    {"google_metadata_endpoint", "string", "", nullptr,
     "For google_identity: URL of the metadata server. Empty: the host in GCE_METADATA_HOST, or Google's.", 0},
    chronik_sink_common::kCaFileOption,
    chronik_sink_common::kPartBytesOption,
    chronik_sink_common::kUploadMemoryOption,
    {"checksum", "enum:md5,crc32c,none", "md5", nullptr,
     "Checksum that the server verifies on every upload. crc32c needs less CPU, but not every server supports it. "
     "Buckets with Object Lock reject none.",
     0},
    {"encryption", "enum:bucket_default,aes256,kms", "bucket_default", nullptr,
     "Server-side encryption that every upload asks for, as some bucket policies demand.", 0},
    {"kms_key_id", "string", "", nullptr, "For kms: the id, alias or ARN of the key. Empty: the account's default key.",
     0},
    chronik_sink_common::kReadBytesOption,
    {"threads", "int", "16", "1..64", "Requests at a time, besides the parts in upload_memory.", 0},
    chronik_sink_common::kOpenPutsOption,
    chronik_sink_common::kConnectTimeoutOption,
    chronik_sink_common::kStallTimeoutOption,
    chronik_sink_common::kRetryTimeoutOption,
    {"abandoned_after", "duration", "24h", "0s..720h",
     "Unfinished uploads of the archive that are older are removed at start. 0s also ends those of other brokers.", 0},
};

}  // namespace chronik_snapshot_s3

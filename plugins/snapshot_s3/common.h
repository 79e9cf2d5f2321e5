// SPDX-License-Identifier: Apache-2.0
// The names of the SDK and of sink_common that this plugin uses throughout.
#pragma once

#include <chronik/sdk/credential_inputs.h>
#include <chronik/sdk/url.h>

#include "plugins/sink_common/checksum.h"
#include "plugins/sink_common/credential_cache.h"
#include "plugins/sink_common/credential_inputs.h"
#include "plugins/sink_common/credential_provider.h"
#include "plugins/sink_common/credential_request.h"
#include "plugins/sink_common/http_client.h"
#include "plugins/sink_common/redaction.h"
#include "plugins/sink_common/response_body.h"
#include "plugins/sink_common/signing.h"
#include "plugins/sink_common/xml.h"

namespace chronik_snapshot_s3 {

using chronik::sdk::CheckedServiceUrl;
using chronik::sdk::EnvironmentVariable;
using chronik::sdk::ParseUrl;
using chronik::sdk::QuoteUrl;
using chronik::sdk::Url;
using chronik_sink_common::CanonicalHeaders;
using chronik_sink_common::ChecksumHeaderName;
using chronik_sink_common::ChecksumKind;
using chronik_sink_common::ComputeChecksum;
using chronik_sink_common::CredentialCache;
using chronik_sink_common::CredentialProvider;
using chronik_sink_common::CredentialRequest;
using chronik_sink_common::Credentials;
using chronik_sink_common::DocumentDefect;
using chronik_sink_common::ElementText;
using chronik_sink_common::FetchLimits;
using chronik_sink_common::ForEachElement;
using chronik_sink_common::HttpRequest;
using chronik_sink_common::HttpResponse;
using chronik_sink_common::IsWellFormed;
using chronik_sink_common::NumberOf;
using chronik_sink_common::OptionOrVariable;
using chronik_sink_common::ParseChecksumKind;
using chronik_sink_common::ParseContentRange;
using chronik_sink_common::PercentEncode;
using chronik_sink_common::RangeDefect;
using chronik_sink_common::Redact;
using chronik_sink_common::RootElement;
using chronik_sink_common::SendCredentialRequest;
using chronik_sink_common::TemporaryCredentials;

}  // namespace chronik_snapshot_s3

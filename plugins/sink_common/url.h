// SPDX-License-Identifier: Apache-2.0
// The parts of an http or https URL, parsed by libcurl so that checks see the host that libcurl will connect to.
#pragma once

#include <optional>
#include <string>

namespace chronik_sink_common {

struct Url {
  bool https = false;
  std::string host;  // in lower case; an IPv6 address has its brackets
  std::string port;  // empty for the scheme's default
  std::string path;  // starts with '/'
  bool has_user_info = false;
  bool has_query = false;  // or a fragment

  bool IsLoopback() const;
  std::string Authority() const { return port.empty() ? host : host + ":" + port; }
  std::string Origin() const { return (https ? "https://" : "http://") + Authority(); }
};

// Resolves `text` against `base` unless that is empty. Returns nullopt unless the result is an http or https URL.
std::optional<Url> ParseUrl(const std::string& text, const std::string& base = "");

}  // namespace chronik_sink_common

// SPDX-License-Identifier: Apache-2.0
// HTTP Basic authentication (RFC 7617) of one user.
#pragma once

#include <array>
#include <string>
#include <string_view>

namespace chronik_metrics_prometheus {

class BasicAuth {
 public:
  // Throws chronik::sdk::Error(CHR_E_CONFIG) unless the file has exactly one line.
  BasicAuth(const std::string& username, const std::string& password_file);

  // Whether the value of an Authorization header has the credentials. Its duration does not depend on how much matches.
  bool Admits(std::string_view authorization) const;

 private:
  using Digest = std::array<unsigned char, 32>;
  static Digest DigestOf(std::string_view token);

  Digest expected_{};   // digests are compared, so that the length of the password is hidden too
  Digest with_mark_{};  // Prometheus sends the byte order mark of its password file
};

}  // namespace chronik_metrics_prometheus

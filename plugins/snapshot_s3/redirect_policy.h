// SPDX-License-Identifier: Apache-2.0
// Decides which redirects a request may follow. A redirected request is signed again and carries the session token and
// the data, so its target must belong to the same service.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "plugins/snapshot_s3/common.h"

namespace chronik_snapshot_s3 {

class RedirectPolicy {
 public:
  // `trusted_hosts` is the option redirect_hosts. Throws Error(CHR_E_CONFIG) if it or `endpoint` is malformed.
  RedirectPolicy(const std::string& endpoint, std::string bucket, std::string_view trusted_hosts);

  // Returns the reason why a request to `from` must not continue at `to`, or an empty string if it may.
  std::string Objection(const Url& from, const Url& to) const;

 private:
  bool IsRelated(const Url& to) const;
  // Returns `host` without the bucket's name in front.
  std::string_view WithoutBucket(std::string_view host) const;

  const std::string bucket_;
  Url endpoint_;
  std::vector<std::string> trusted_;  // "host" or "host:port"
};

}  // namespace chronik_snapshot_s3

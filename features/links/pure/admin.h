// SPDX-License-Identifier: Apache-2.0
// An operator's access to links. The threading rules are those of broker::Admin.
#pragma once

#include <functional>
#include <string>

#include "features/links/pure/operations.h"
#include "features/links/pure/reports.h"
#include "kernel/base/async.h"

namespace chronik::link {

struct Overview {
  metadata::ImagePtr image;
  Reports reports;
};

class Admin {
 public:
  virtual ~Admin() = default;
  // Reads the source, and creates the link unless `only_check` or the survey has problems.
  virtual void Create(metadata::Link link, bool only_check, Callback<Result<Survey>> done) = 0;
  // Applies `edit` to the current settings. A new address or new credentials are tried first.
  virtual void Update(std::string name, std::function<void(metadata::Link&)> edit, Callback<Status> done) = 0;
  // A promotion has only begun when this calls back.
  virtual void Operate(Operation operation, Callback<Status> done) = 0;
  virtual void Describe(Callback<Result<Overview>> done) = 0;
};

}  // namespace chronik::link

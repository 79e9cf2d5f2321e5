// SPDX-License-Identifier: Apache-2.0
// An operator's access to links. The threading rules are those of broker::Admin.
#pragma once

#include "kernel/base/async.h"
#include "kernel/link/operations.h"
#include "kernel/link/reports.h"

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
  // A promotion has only begun when this calls back.
  virtual void Operate(Operation operation, Callback<Status> done) = 0;
  virtual void Describe(Callback<Result<Overview>> done) = 0;
};

}  // namespace chronik::link

// SPDX-License-Identifier: Apache-2.0
// An operator's access to deleted topics. The threading rules are those of broker::Admin.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "kernel/base/async.h"
#include "kernel/base/result.h"
#include "kernel/metadata/image.h"

namespace chronik::undelete {

struct Selection {
  std::string name;
  std::string id = {};  // needed if several deleted topics have the name
};

struct RestoreRequest {
  Selection topic;
  std::string as = {};               // empty: its former name
  int16_t replicas = 0;              // 0: as many as it had, or as there are brokers
  metadata::ConfigMap configs = {};  // these replace the former ones
};

struct RestoreProgress {
  std::string topic;
  TopicId source;
  int64_t offsets = 0;
  int64_t offsets_left = 0;
  std::string problem = {};  // the first one
  bool has_room = true;
  bool done = true;
};

struct Overview {
  metadata::ImagePtr image;
  std::vector<RestoreProgress> restores;
};

class Admin {
 public:
  virtual ~Admin() = default;
  virtual void Describe(Callback<Result<Overview>> done) = 0;
  // The restore has only begun when this calls back. Repeating the request while it runs changes nothing.
  virtual void Restore(RestoreRequest request, Callback<Result<metadata::KeptTopicPtr>> done) = 0;
  virtual void Purge(Selection topic, Callback<Result<metadata::KeptTopicPtr>> done) = 0;
};

}  // namespace chronik::undelete

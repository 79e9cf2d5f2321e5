// SPDX-License-Identifier: Apache-2.0
// Keeps the replicas of a topic on brokers that have its storage class. The choice of a store within the class is each
// broker's own: kernel/stores/placement.h.
#pragma once

#include <string>
#include <vector>

#include "kernel/metadata/image.h"
#include "kernel/metadata/topic_config.h"

namespace chronik::planner {

class StorageRule {
 public:
  // The arguments outlive the rule.
  StorageRule(const metadata::MetadataImage& image, const metadata::ConfigMap& configs);

  const std::string& name() const { return name_; }
  bool is_default() const;
  // kInvalidConfig, with the reason, if the node cannot hold the topic.
  Status Check(NodeId node) const;
  Status Check(const std::vector<NodeId>& nodes) const;
  // It can, and a store of the class takes new replicas now. Also true if no broker has the class, as after a restore:
  // the topic must still get its replicas.
  bool IsAvailable(NodeId node) const;

 private:
  const metadata::StorageClass* ClassAt(NodeId node) const;

  const metadata::MetadataImage& image_;
  const metadata::ConfigMap& configs_;
  const std::string name_;
  bool offered_ = false;  // by some broker; false for the default class
};

}  // namespace chronik::planner

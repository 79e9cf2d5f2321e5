// SPDX-License-Identifier: Apache-2.0
#include "kernel/planner/storage_rule.h"

#include <algorithm>
#include <format>

#include "kernel/metadata/storage_class.h"

namespace chronik::planner {

StorageRule::StorageRule(const metadata::MetadataImage& image, const metadata::ConfigMap& configs)
    : image_(image), configs_(configs), name_(metadata::StorageClassOf(configs)) {
  offered_ = !is_default() && std::ranges::any_of(image.Brokers(), [this](const metadata::Broker& broker) {
    return ClassAt(broker.id) != nullptr;
  });
}

bool StorageRule::is_default() const { return name_ == metadata::kDefaultStorageClass; }

const metadata::StorageClass* StorageRule::ClassAt(NodeId node) const {
  const auto& classes = image_.FindBroker(node)->storage_classes;
  const auto found = std::ranges::find(classes, name_, &metadata::StorageClass::name);
  return found != classes.end() ? &*found : nullptr;
}

// An unknown broker is left to the check of the assignment.
Status StorageRule::Check(NodeId node) const {
  if (is_default() || image_.FindBroker(node) == nullptr) return {};
  const auto refuse = [&](const std::string& why) {
    return Error{ErrorCode::kInvalidConfig, std::format("storage.class '{}': broker {} {}", name_, node.value, why)};
  };
  const metadata::StorageClass* const offered = ClassAt(node);
  if (offered == nullptr) {
    std::string others = metadata::kDefaultStorageClass;
    for (const metadata::StorageClass& other : image_.FindBroker(node)->storage_classes) others += ", " + other.name;
    return refuse("has no store of that class; it has: " + others);
  }
  const metadata::TopicSettings settings = metadata::SettingsOf(configs_, {.max_message_bytes = 0});
  if (settings.compact && !offered->compacts) return refuse("cannot compact in that class, as cleanup.policy demands");
  if (std::cmp_less_equal(settings.max_message_bytes, offered->entry_bytes_max)) return {};
  return refuse(std::format("takes batches of up to {} bytes in that class, and max.message.bytes is {}",
                            offered->entry_bytes_max, settings.max_message_bytes));
}

Status StorageRule::Check(const std::vector<NodeId>& nodes) const {
  for (const NodeId node : nodes) CHRONIK_RETURN_IF_ERROR(Check(node));
  return {};
}

bool StorageRule::IsAvailable(NodeId node) const {
  return !offered_ || (ClassAt(node) != nullptr && ClassAt(node)->available && Check(node).ok());
}

}  // namespace chronik::planner

// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/apply/ownership.h"

#include <algorithm>
#include <format>
#include <vector>

#include "kernel/metadata/owners.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {
namespace {

// An implied owner is stored with the place of its file, after this text, which no key `owner` can contain.
constexpr const char* kPlaceMark = " @";
// A named owner is stored with this place if it was applied from a folder.
constexpr const char* kFolderPlace = " @folder";

std::string WithoutPlace(const std::string& stored) { return stored.substr(0, stored.rfind(kPlaceMark)); }

}  // namespace

const Ownership::Listing& Ownership::ListingOf(std::string_view kind) {
  if (const auto known = listings_.find(kind); known != listings_.end()) return known->second;
  Listing listing;
  try {
    listing.owners = ReadOwners(globals_, kind);
  } catch (const Failure& failure) {
    if (failure.code == kNotReachable) throw;
    listing.error = failure.what();
  }
  return listings_[kind] = std::move(listing);
}

Ownership::Owner Ownership::Judge(const std::string& stored) const {
  const std::string owner = WithoutPlace(stored);
  if (owner == name() && stored.ends_with(kFolderPlace) && !identity_.is_folder)
    return {Holder::kOtherFile, "its owner " + owner + " is a folder, and this is one file"};
  if (owner == identity_.owner) return {Holder::kThisFile};
  if (owner == identity_.implied) {
    const bool same_place = stored.ends_with(kPlaceMark + identity_.place);
    return {Holder::kThisFile, same_place ? "" : "its owner " + owner + " was applied from another path"};
  }
  // Either the file has changed its prefixes, or another one is applied from the same path.
  if (stored.ends_with(kPlaceMark + identity_.place))
    return {Holder::kNone, "its owner " + owner + " was applied from this path"};
  return {Holder::kOtherFile, "its owner is " + owner};
}

Ownership::Owner Ownership::Of(const std::string& key) {
  const Listing& listing = ListingOf(metadata::KindOfOwnerKey(key));
  if (!listing.error.empty()) return {Holder::kUnknown, "its owner cannot be read: " + listing.error};
  return listing.owners && listing.owners->contains(key) ? Judge(listing.owners->at(key)) : Owner();
}

bool Ownership::OwnsAny(std::string_view kind) {
  const Listing& listing = ListingOf(kind);
  return listing.owners && std::ranges::any_of(*listing.owners, [this](const auto& each) {
           const Owner owner = Judge(each.second);
           return owner.holder == Holder::kThisFile || owner.from_this_path();
         });
}

void Ownership::Claim(const ManagedObject& object) {
  const auto& owners = ListingOf(metadata::KindOfOwnerKey(object.key)).owners;
  if (!owners) return;
  const std::string stored = owners->contains(object.key) ? owners->at(object.key) : "";
  // A job in CI has another path each time, which is not worth recording.
  if (identity_.owner.empty() ? WithoutPlace(stored) != name() : stored != StoredName())
    claims_[object.key] = object.label;
}

std::string Ownership::StoredName() const {
  if (identity_.owner.empty()) return name() + kPlaceMark + identity_.place;
  return identity_.is_folder ? name() + kFolderPlace : name();
}

void Ownership::Record() {
  std::vector<std::string> keys;
  keys.reserve(claims_.size());
  for (const auto& [key, label] : claims_) keys.push_back(key);
  for (const std::string& key : WriteOwners(globals_, keys, StoredName())) {
    Warn(std::format("the owner of {} is not recorded: this needs {}", claims_[key],
                     metadata::IsOwnerOfAccess(key) ? "alter on the cluster" : "alter_configs"));
    claims_.erase(key);
  }
}

}  // namespace chronik::ctl

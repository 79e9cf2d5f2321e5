// SPDX-License-Identifier: Apache-2.0
// Tells whose an object is, as one file sees it, and records the objects that the file takes.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "tools/ctl/apply/cluster_file.h"
#include "tools/ctl/apply/owner_store.h"

namespace chronik::ctl {

struct ManagedObject {
  std::string label;  // as in "topic 'orders'"
  std::string key;    // of metadata::OwnerKey
  std::string name;   // is compared with the prefixes and the exclusions
};

class Ownership {
 public:
  enum class Holder { kNone, kThisFile, kOtherFile, kUnknown };
  struct Owner {
    // A file at this path has recorded the object, under other prefixes or another owner.
    bool from_this_path() const { return holder == Holder::kNone && !reason.empty(); }

    Holder holder = Holder::kNone;
    std::string reason = {};  // why the object is not this file's; for kThisFile, why it may not be
  };

  Ownership(const Globals& globals, FileIdentity identity) : globals_(globals), identity_(std::move(identity)) {}

  const std::string& name() const { return identity_.owner.empty() ? identity_.implied : identity_.owner; }
  Owner Of(const std::string& key);
  bool is_named() const { return !identity_.owner.empty(); }
  // Counts the objects from this path, too.
  bool OwnsAny(std::string_view kind);

  // Does nothing if the owner is recorded already, or cannot be.
  void Claim(const ManagedObject& object);
  const std::map<std::string, std::string>& claims() const { return claims_; }  // labels by key
  // Stores the claims. Warns of those that the caller lacks the right for, and forgets them.
  void Record();

 private:
  struct Listing {
    std::optional<OwnersByKey> owners;  // or else the error
    std::string error;
  };

  const Listing& ListingOf(std::string_view kind);
  std::string StoredName() const;
  Owner Judge(const std::string& stored) const;

  const Globals& globals_;
  const FileIdentity identity_;
  std::map<std::string_view, Listing> listings_;  // by kind
  std::map<std::string, std::string> claims_;
};

}  // namespace chronik::ctl

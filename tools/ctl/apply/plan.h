// SPDX-License-Identifier: Apache-2.0
// The changes that make a cluster match a file.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "kernel/metadata/acl.h"
#include "tools/ctl/apply/entry.h"
#include "tools/ctl/command.h"

namespace chronik::ctl {

// The names that a file is responsible for.
struct NameScope {
  std::vector<std::string> prefixes;
  bool Covers(const std::string& name) const;
};

struct ApplyOptions {
  bool execute = false;
  bool prune = false;
  bool add_partitions = false;
  bool set_passwords = false;
};

class Plan {
 public:
  // Deletions run after creations and changes, in reverse order. The last two follow, because they can end the
  // caller's access.
  enum class Verb { kCreate, kChange, kDelete, kDeleteAcl, kChangeOwnPassword };

  Plan(const Globals& globals, const ApplyOptions& options, NameScope scope);

  const Globals& globals() const { return globals_; }
  const ApplyOptions& options() const { return options_; }
  // Whether an object of this name is to be deleted if the file lacks it.
  bool Prunes(const std::string& name) const { return options_.prune && scope_.Covers(name); }

  // Refuses a second entry for the same object, which is named as in "topic 'orders'".
  void Declare(const std::string& object, const Entry& entry);
  bool Declares(const std::string& object) const { return places_.contains(object); }
  bool Deletes(const std::string& object) const;
  // Stands in for validate_only, which the changes of users and ACLs lack.
  void RequireAlterCluster(const std::string& object);

  void Add(Verb verb, const std::string& object, const std::string& detail, std::function<void()> run);
  // Reports a difference that stays.
  void Note(const std::string& text) { notes_.insert(text); }
  // Prints the steps, and with --execute carries them out.
  int Finish();

 private:
  struct Step {
    Verb verb;
    std::string object;
    std::string detail;
    std::function<void()> run;
  };

  const Globals& globals_;
  const ApplyOptions options_;
  const NameScope scope_;
  std::map<std::string, std::string> places_;  // by object
  std::vector<Step> steps_;
  std::set<std::string> notes_;
  bool may_alter_cluster_ = false;
};

inline std::string ObjectName(const std::string& noun, const std::string& name) { return noun + " '" + name + "'"; }

// Reads Kafka's bit field of authorized operations.
inline bool IsAuthorized(int32_t operations, metadata::AclOperation operation) {
  return (operations >> static_cast<int>(operation) & 1) != 0;
}

}  // namespace chronik::ctl

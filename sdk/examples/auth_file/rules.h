// SPDX-License-Identifier: Apache-2.0
// The rule file in memory. To use a policy engine, replace this class.
#pragma once

#include <chronik/sdk/authorizer.h>

#include <cstdint>
#include <string>
#include <vector>

namespace auth_file {

class Rules {
 public:
  // Throws sdk::Error if the file cannot be read or has a malformed line.
  explicit Rules(const std::string& path);

  // A matching deny rule wins over a matching allow rule. Without either, the result is kAbstain.
  chronik::sdk::Decision Decide(const chronik::sdk::Action& action) const;

 private:
  struct Rule {
    std::string principal;   // a pattern
    uint32_t operation;      // 0: any
    uint32_t resource_type;  // 0: any
    std::string name;        // a pattern

    // Compares everything but the name.
    bool AppliesTo(const chronik::sdk::Action& action) const;
  };

  void Add(const std::vector<std::string>& words);
  bool DeniesAll(const chronik::sdk::Action& action, const std::string& pattern) const;

  std::vector<Rule> allow_;
  std::vector<Rule> deny_;
};

}  // namespace auth_file

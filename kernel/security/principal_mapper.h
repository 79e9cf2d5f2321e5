// SPDX-License-Identifier: Apache-2.0
// Makes a principal of the subject of a client's certificate, by Kafka's ssl.principal.mapping.rules (KIP-371):
//   RULE:^CN=(.*?),OU=Services$/$1/,RULE:^CN=(.*?),OU=(.*)$/$1@$2/L,DEFAULT
// The first pattern that matches the whole subject applies. L and U change the case; DEFAULT keeps the subject.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/base/regular_expression.h"
#include "kernel/base/result.h"

namespace chronik::security {

class PrincipalMapper {
 public:
  // kConfig names the rule at fault.
  static Result<PrincipalMapper> Parse(std::string_view rules);

  // `subject` is in the form of RFC 2253. Returns "User:name", or nothing if no rule yields a name.
  std::optional<std::string> PrincipalOf(const std::string& subject) const;

 private:
  struct Rule {
    RegularExpression pattern;  // null: DEFAULT
    std::string rewrite;        // in RE2's syntax
    char letter_case = 0;       // 'L', 'U' or none
  };
  static Result<Rule> TakeRule(std::string_view& text);

  std::vector<Rule> rules_;
};

}  // namespace chronik::security

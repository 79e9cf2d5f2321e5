// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/omissions.h"

#include <algorithm>
#include <iostream>
#include <utility>
#include <vector>

#include "kernel/base/printable.h"

namespace chronik::ctl {
namespace {

using Omission = std::pair<ExitCode, std::string>;

std::vector<Omission>& Omissions() {
  static std::vector<Omission> omissions;
  return omissions;
}

}  // namespace

void NoteOmission(ExitCode code, const std::string& text) {
  if (std::ranges::count(Omissions(), text, &Omission::second) == 0) Omissions().emplace_back(code, text);
}

int ReportOmissions(int code) {
  constexpr size_t kLinesMax = 10;
  const std::vector<Omission>& all = Omissions();
  for (size_t i = 0; i < std::min(all.size(), kLinesMax); ++i)
    std::println(std::cerr, "chronikctl: {}", Printable(all[i].second));
  if (all.size() > kLinesMax) std::println(std::cerr, "chronikctl: {} more parts are left out", all.size() - kLinesMax);
  return code == kOk && !all.empty() ? all.front().first : code;
}

}  // namespace chronik::ctl

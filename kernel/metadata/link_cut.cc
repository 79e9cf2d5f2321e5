// SPDX-License-Identifier: Apache-2.0
#include "kernel/metadata/link_cut.h"

#include <algorithm>
#include <charconv>
#include <format>
#include <string>
#include <string_view>
#include <system_error>

namespace chronik::metadata {
namespace {

constexpr size_t kCutsPerConfig = 500;  // within kMaxConfigValueBytes

std::string CutConfig(size_t index) { return std::format("link.cut.{}", index); }

// Removes a number and its separator from the front of `text`.
template <class Number>
bool TakeCutField(std::string_view& text, Number& number) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  text.remove_prefix(std::min(text.size(), static_cast<size_t>(end - text.data()) + 1));
  return error == std::errc();
}

}  // namespace

std::vector<Cut> CutsOf(const ConfigMap& configs) {
  std::vector<Cut> cuts;
  for (size_t i = 0; configs.contains(CutConfig(i)); ++i) {
    for (std::string_view text = configs.at(CutConfig(i)); !text.empty();) {
      Cut& cut = cuts.emplace_back();
      if (!TakeCutField(text, cut.stable.value) || !TakeCutField(text, cut.end.value) ||
          !TakeCutField(text, cut.last_batch) || cut.stable > cut.end)
        return {};
    }
  }
  return cuts;
}

ConfigMap ConfigsOfCuts(const std::vector<Cut>& cuts) {
  ConfigMap configs;
  for (size_t i = 0; i < cuts.size(); ++i) {
    std::string& text = configs[CutConfig(i / kCutsPerConfig)];
    text +=
        std::format("{}{}:{}:{}", text.empty() ? "" : ",", cuts[i].stable.value, cuts[i].end.value, cuts[i].last_batch);
  }
  return configs;
}

void PutCut(WireWriter* out, const Cut& cut) {
  out->Put(cut.stable);
  out->Put(cut.end);
  out->Put(cut.last_batch);
}

Cut TakeCut(WireReader* in) { return {in->TakeId<Offset>(), in->TakeId<Offset>(), in->Take<uint32_t>()}; }

}  // namespace chronik::metadata

// SPDX-License-Identifier: Apache-2.0
#include "kernel/admin/uri.h"

#include <algorithm>
#include <boost/url/pct_string_view.hpp>
#include <utility>

namespace chronik::admin {
namespace {

// Boost's parse_origin_form would refuse what curl sends unescaped, such as host=[::1] or a name in UTF-8.
std::optional<std::string> Decode(std::string_view text, bool slash_allowed) {
  const auto encoded = boost::urls::make_pct_string_view(text);
  if (!encoded) return std::nullopt;
  std::string out = encoded->decode();
  if (out.contains('\0') || (!slash_allowed && std::ranges::count(out, '/') != std::ranges::count(text, '/')))
    return std::nullopt;
  return out;
}

}  // namespace

std::optional<Request> SplitTarget(std::string_view target) {
  if (!target.starts_with('/')) return std::nullopt;
  Request request;
  const size_t mark = target.find('?');
  auto path = Decode(target.substr(0, mark), false);
  if (!path) return std::nullopt;
  request.path = *std::move(path);
  if (mark == std::string_view::npos) return request;
  std::string_view rest = target.substr(mark + 1);
  while (!rest.empty()) {
    const std::string_view pair = rest.substr(0, rest.find('&'));
    rest.remove_prefix(std::min(rest.size(), pair.size() + 1));
    const size_t equals = pair.find('=');
    auto name = Decode(pair.substr(0, equals), true);
    auto value = Decode(equals == std::string_view::npos ? "" : pair.substr(equals + 1), true);
    if (!name || !value) return std::nullopt;
    if (!name->empty()) request.query[*std::move(name)] = *std::move(value);
  }
  return request;
}

std::vector<std::string> Segments(std::string_view path) {
  std::vector<std::string> out;
  while (!path.empty()) {
    path.remove_prefix(1);  // '/'
    const std::string_view segment = path.substr(0, path.find('/'));
    path.remove_prefix(segment.size());
    out.emplace_back(segment);
  }
  return out;
}

}  // namespace chronik::admin

// SPDX-License-Identifier: Apache-2.0
#include "plugins/sink_common/response_body.h"

#include <charconv>
#include <format>

#include "plugins/sink_common/xml.h"

namespace chronik_sink_common {
namespace {

// Removes `prefix` and the number after it from the front of `text`.
bool ConsumeNumber(std::string_view* text, std::string_view prefix, uint64_t* number) {
  if (!text->starts_with(prefix)) return false;
  text->remove_prefix(prefix.size());
  const auto [end, code] = std::from_chars(text->data(), text->data() + text->size(), *number);
  text->remove_prefix(static_cast<size_t>(end - text->data()));
  return code == std::errc();
}

// Returns the text from the root's start tag on, skipping the XML declaration, a doctype and comments.
std::string_view FromRoot(std::string_view xml) {
  for (size_t at = xml.find('<'); at != std::string_view::npos; at = xml.find('<', at + 1)) {
    const std::string_view rest = xml.substr(at);
    if (!rest.starts_with("<?") && !rest.starts_with("<!")) return rest;
  }
  return {};
}

}  // namespace

uint64_t NumberOf(std::string_view text) {
  uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

std::optional<ContentRange> ParseContentRange(std::string_view header) {
  ContentRange range;
  const bool parsed = ConsumeNumber(&header, "bytes ", &range.first) && ConsumeNumber(&header, "-", &range.last) &&
                      ConsumeNumber(&header, "/", &range.object_bytes) && header.empty();
  if (!parsed || range.first > range.last || range.last >= range.object_bytes) return std::nullopt;
  return range;
}

std::string_view RootElement(std::string_view xml) {
  const std::string_view root = FromRoot(xml);
  return root.empty() ? root : root.substr(1, root.find_first_of(" \t\r\n/>") - 1);
}

std::string RangeDefect(const HttpResponse& response, uint64_t offset) {
  if (response.status != 206) return "the server ignored the Range header";
  const std::optional<ContentRange> range = ParseContentRange(response.Header("content-range"));
  if (!range) return "the Content-Range header is missing or malformed";
  if (range->first != offset) {
    return std::format("the range starts at {} instead of {}", range->first, offset);
  }
  if (response.overflowed) return "the response body is longer than the requested range";
  const uint64_t announced = range->last - range->first + 1;
  if (response.into_bytes == announced) return "";
  return std::format("received {} bytes of a range of {}", response.into_bytes, announced);
}

std::string DocumentDefect(std::string_view body, bool required) {
  constexpr const char* kCutOff = "the response body is cut off";
  const size_t first = body.find_first_not_of(" \t\r\n");
  if (first == std::string_view::npos) return required ? kCutOff : "";
  if (RootElement(body) == "Error" || body.find("<Error>") != std::string_view::npos) {
    return "the response body is an error";
  }
  // A web page is no XML, and another attempt would get it again. The caller reports that the server is not S3.
  if (RootElement(body) == "html" || RootElement(body) == "HTML") return "";
  const bool is_xml = body[first] == '<' || body.starts_with("\xEF\xBB\xBF<");  // with a byte order mark
  return is_xml && !IsWellFormed(body) ? kCutOff : "";
}

}  // namespace chronik_sink_common

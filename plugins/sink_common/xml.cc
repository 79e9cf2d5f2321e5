// SPDX-License-Identifier: Apache-2.0
#include "plugins/sink_common/xml.h"

namespace chronik_sink_common {
namespace {

pugi::xml_document ParseXml(std::string_view xml) {
  pugi::xml_document document;
  if (!document.load_buffer(xml.data(), xml.size(), pugi::parse_default, pugi::encoding_utf8)) document.reset();
  return document;
}

}  // namespace

bool IsWellFormed(std::string_view xml) { return !ParseXml(xml).first_child().empty(); }

void ForEachElement(std::string_view xml, std::string_view name, const std::function<void(pugi::xml_node)>& visit) {
  ParseXml(xml).find_node([&](pugi::xml_node node) {
    if (node.name() == name) visit(node);
    return false;
  });
}

std::string ElementText(pugi::xml_node parent, std::string_view name) {
  return parent.find_node([&](pugi::xml_node node) { return node.name() == name; }).child_value();
}

std::string ElementText(std::string_view xml, std::string_view name) { return ElementText(ParseXml(xml), name); }

}  // namespace chronik_sink_common

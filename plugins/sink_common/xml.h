// SPDX-License-Identifier: Apache-2.0
// Elements of XML responses, by name and at any depth. A document that is not well-formed has none.
#pragma once

#include <functional>
#include <pugixml.hpp>
#include <string>
#include <string_view>

namespace chronik_sink_common {

bool IsWellFormed(std::string_view xml);
void ForEachElement(std::string_view xml, std::string_view name, const std::function<void(pugi::xml_node)>& visit);

// The text of the first <name>; empty if there is none.
std::string ElementText(pugi::xml_node parent, std::string_view name);
std::string ElementText(std::string_view xml, std::string_view name);

}  // namespace chronik_sink_common

// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/output.h"

#include <json/writer.h>
#include <uniwidth.h>

#include <algorithm>
#include <iostream>

#include "kernel/base/printable.h"

namespace chronik::ctl {
namespace {

std::string Written(const Json::Value& value, const char* indentation) {
  Json::StreamWriterBuilder builder;
  builder["indentation"] = indentation;
  builder["emitUTF8"] = true;
  // JSON escapes only the controls below 0x20; terminals also obey DEL and U+0080 to U+009F.
  const std::string json = Json::writeString(builder, value);
  std::string out;
  for (size_t i = 0; i < json.size(); ++i) {
    const bool two_bytes = json[i] == '\xc2' && (json[i + 1] & 0xe0) == 0x80;
    if (!two_bytes && json[i] != '\x7f') {
      out += json[i];
      continue;
    }
    constexpr std::string_view kHex = "0123456789abcdef";
    const auto code = static_cast<uint8_t>(json[two_bytes ? ++i : i]);
    out.append("\\u00").append({kHex[code >> 4], kHex[code & 15]});
  }
  return out;
}

size_t ColumnsOf(const std::string& printable) {
  return static_cast<size_t>(u8_width(reinterpret_cast<const uint8_t*>(printable.data()), printable.size(), "UTF-8"));
}

}  // namespace

void FlushOutput() {
  if (!std::cout.flush()) throw Failure(kFailed, "the output cannot be written");
}

void PrintJson(const Json::Value& value) { std::cout << Written(value, "  ") << "\n"; }

void PrintJsonLine(const Json::Value& value) { std::cout << Written(value, "") << "\n"; }

std::string JsonLine(const Json::Value& value) { return Written(value, ""); }

void Table::Add(std::vector<std::string> row) {
  for (std::string& cell : row) cell = Printable(cell);
  rows_.push_back(std::move(row));
}

void Table::Print() const {
  std::vector<size_t> widths(rows_.front().size());
  for (const auto& row : rows_) {
    for (size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], ColumnsOf(row[i]));
  }
  for (const auto& row : rows_) {
    std::string line;
    for (size_t i = 0; i < row.size(); ++i) {
      line += row[i];
      if (i + 1 < row.size()) line.append(widths[i] - ColumnsOf(row[i]) + 2, ' ');
    }
    std::cout << line << "\n";
  }
}

std::string Text(const Json::Value& value) {
  if (value.isNull()) return "-";
  if (!value.isArray()) return Printable(value.asString());
  std::string out;
  for (const Json::Value& element : value) out += (out.empty() ? "" : ",") + element.asString();
  return out.empty() ? "-" : Printable(out);
}

int PrintOutcome(const Globals& globals, const Json::Value& json, const std::string& text) {
  if (globals.json()) {
    PrintJson(json);
  } else {
    std::cout << Printable(text, "\n") << "\n";
  }
  return kOk;
}

int PrintOutcome(const Globals& globals, const Json::Value& json, const Table& table) {
  globals.json() ? PrintJson(json) : table.Print();
  return kOk;
}

void Warn(const std::string& text) { std::cerr << "chronikctl: warning: " << Printable(text) << "\n"; }

}  // namespace chronik::ctl

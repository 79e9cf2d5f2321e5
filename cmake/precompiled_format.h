// SPDX-License-Identifier: Apache-2.0
// The engine of std::format, compiled once in precompiled_format.cc. libstdc++ does that itself for C++20 only; in
// C++23 each unit that formats would spend a second or two on a copy of its own.
#pragma once

#include <format>

#if _GLIBCXX_RELEASE == 16
namespace std::__format {
extern template _Sink_iter<char> __do_vformat_to<char, 1>(_Sink_iter<char>, string_view, format_context&);
}  // namespace std::__format
#endif

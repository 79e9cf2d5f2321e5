// SPDX-License-Identifier: Apache-2.0
#include "precompiled_format.h"

#if _GLIBCXX_RELEASE == 16
namespace std::__format {
template _Sink_iter<char> __do_vformat_to<char, 1>(_Sink_iter<char>, string_view, format_context&);
}  // namespace std::__format
#endif

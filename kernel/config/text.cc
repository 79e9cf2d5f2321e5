// SPDX-License-Identifier: Apache-2.0
#include "kernel/config/text.h"

#include "kernel/base/utf8.h"

namespace chronik::config {

Status CheckText(std::string_view text) {
  if (text.contains('\0')) return Error{ErrorCode::kConfig, "must not hold a NUL character"};
  return IsUtf8(text) ? Status() : Error{ErrorCode::kConfig, "is not UTF-8"};
}

}  // namespace chronik::config

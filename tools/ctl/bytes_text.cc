// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/bytes_text.h"

#include "kernel/base/utf8.h"
#include "kernel/security/crypto.h"

namespace chronik::ctl {

void PutBytes(Json::Value* out, const std::string& name, std::optional<std::string_view> bytes) {
  if (!bytes) {
    (*out)[name] = Json::Value();
  } else if (IsUtf8(*bytes)) {
    (*out)[name] = std::string(*bytes);
  } else {
    (*out)[name + "_base64"] = security::EncodeBase64(*bytes);
  }
}

}  // namespace chronik::ctl

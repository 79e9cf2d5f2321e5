// SPDX-License-Identifier: Apache-2.0
#include "features/node.h"

namespace chronik::main {

Status AddFeatures(const FeatureHost& host) {
#define CHRONIK_ADD(name) CHRONIK_RETURN_IF_ERROR(Add##name(host));
  CHRONIK_FEATURES(CHRONIK_ADD)
#undef CHRONIK_ADD
  return {};
}

}  // namespace chronik::main

// SPDX-License-Identifier: Apache-2.0
// Takes the place of features/node.cc, so that the kernel is linked alone.

#include "kernel/main/feature_host.h"

namespace chronik::main {

Status AddFeatures(const FeatureHost& /*host*/) { return {}; }

}  // namespace chronik::main

// SPDX-License-Identifier: Apache-2.0
// The kernel's rows of the schema, by group.
#pragma once

#include "kernel/config/schema.h"

namespace chronik::config {

// All of them, the groups below included.
void DeclareKernel(Schema& schema);

void DeclareKernelPlugins(Schema& schema);
void DeclareArchiveOptions(Schema& schema);
void DeclareBalancerOptions(Schema& schema);
void DeclareTopicDefaults(Schema& schema);

}  // namespace chronik::config

// SPDX-License-Identifier: Apache-2.0
// Builds descriptors from .proto files, as text or as the base64 of a FileDescriptorProto.
#pragma once

#include <google/protobuf/descriptor.h>

#include "schema.h"

namespace chronik_validator_schema {

namespace pb = google::protobuf;

// Returns the last file. Types of absent imports become placeholders. Throws BadSchema.
const pb::FileDescriptor* BuildProtoFiles(const SchemaTexts& texts, pb::DescriptorPool& pool);

}  // namespace chronik_validator_schema

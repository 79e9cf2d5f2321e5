// SPDX-License-Identifier: Apache-2.0
// The steps of a failback in the metadata; see metadata/link_cut.h. Pure.
#pragma once

#include <map>
#include <string>

#include "features/links/pure/plan.h"

namespace chronik::link {

using LeftBehind = std::map<std::string, metadata::TopicPtr>;  // by id

LeftBehind LeftBehindBy(const metadata::MetadataImage& image, const std::string& link);
// Null if the copy has no seed, or no longer.
metadata::TopicPtr SeedOf(const metadata::Topic& copy, const LeftBehind& left);

// Whether `source` was copied from `local`, and then promoted.
bool IsOriginOf(const metadata::Topic& local, const Catalog::Topic& source);
// If the new copy replaces a topic, now or earlier, it gets that one's nodes and own configs.
void Succeed(const Round& round, const LeftBehind& left, const Catalog::Topic& source, model::NewTopic& copy,
             Plan& plan);
// Negative if unknown.
int64_t OffsetsLeftIn(const metadata::Topic& left, const Reports& reports);
// Deletes the topics in which no record is left.
void PlanLeftBehind(const Round& round, const LeftBehind& left, Plan& plan);

}  // namespace chronik::link

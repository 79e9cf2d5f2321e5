// SPDX-License-Identifier: Apache-2.0
// Translations of texts, and their results as the broker reads them.
#pragma once

#include <gmock/gmock.h>

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "kernel/config/loader.h"
#include "tools/from_kafka/draft.h"

namespace chronik::from_kafka {

using Texts = std::map<std::string, std::string>;

// `files` are those that settings may name.
inline Inputs InputsOf(const std::string& properties, const Texts& variables = {}, const Texts& files = {}) {
  Inputs inputs{properties.empty() ? "" : "server.properties", properties, variables, [] { return "box"; }, "/data"};
  inputs.entropy = "seeded";
  inputs.read_file = [files](const std::string& path) {
    return files.contains(path) ? std::optional(files.at(path)) : std::nullopt;
  };
  return inputs;
}

inline Translation Of(const std::string& properties, const Texts& variables = {}, const Texts& files = {}) {
  return Translate(InputsOf(properties, variables, files));
}

inline std::string ReportOf(const Translation& translation) { return Joined(translation.Report(), "\n"); }

// A key's value as the broker's own loader reads it from the translation; or else why there is none.
inline std::string Loaded(const Translation& translation, const std::string& key) {
  if (translation.refused()) return ReportOf(translation);
  config::Inputs inputs;
  inputs.files = {{"translated.toml", translation.toml.substr(0, translation.toml.find("[plugins.transport]"))}};
  const Result<config::Config> loaded = config::Loader(std::move(inputs), config::ProgramSchema()).Finish();
  return loaded.ok() ? config::FormatValue(SpecOf(key), loaded->Find(key)->value) : loaded.error().message;
}

// Each of `cases` is a file and a part of the reason. "hunter2" stands for a secret.
inline void ExpectRefusals(const Texts& cases, const Texts& files = {}) {
  for (const auto& [properties, reason] : cases) {
    const Translation translation = Of(properties, {}, files);
    EXPECT_TRUE(translation.refused() && translation.toml.empty() && translation.files.empty()) << properties;
    EXPECT_THAT(ReportOf(translation),
                testing::AllOf(testing::HasSubstr(reason), testing::Not(testing::HasSubstr("hunter2"))));
  }
}

}  // namespace chronik::from_kafka

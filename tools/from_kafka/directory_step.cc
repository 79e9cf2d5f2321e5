// SPDX-License-Identifier: Apache-2.0
// Translates log.dirs into the data directory and further stores.
#include <string>
#include <vector>

#include "tools/from_kafka/draft.h"

namespace chronik::from_kafka {
namespace {

// Kafka does not start with a foreign folder in a log directory, so not even one below it will do.
std::string BesideKafkas(const std::string& directory) {
  return directory.substr(0, directory.find_last_not_of('/') + 1) + "-chronik";
}

}  // namespace

void TranslateDirectories(Draft& draft) {
  const Setting* const several = draft.settings.Take("log.dirs");
  const Setting* const one = draft.settings.Take("log.dir");
  const Setting* const setting = several != nullptr ? several : one;
  draft.Note(Outcome::kNeedless, one);
  std::vector<std::string> directories = setting != nullptr ? Items(setting->value) : std::vector<std::string>();
  if (setting != nullptr && directories.empty()) draft.Refuse(setting, "names no directory");
  if (setting == nullptr && !draft.inputs.default_data_dir.empty()) directories = {draft.inputs.default_data_dir};

  draft.result.kafka_directories = directories;
  if (const Setting* const metadata = draft.settings.Take("metadata.log.dir")) {
    draft.result.kafka_directories.push_back(metadata->value);
    draft.Note(Outcome::kNeedless, metadata);
  }
  if (directories.empty()) return;
  if (draft.inputs.beside_kafka) {
    for (std::string& directory : directories) directory = BesideKafkas(directory);
  }
  draft.values["broker.data_dir"] = directories.front();
  draft.store_directories.assign(directories.begin() + 1, directories.end());
  std::string text = directories.size() > 1 ? "broker.data_dir and [[stores]]" : "broker.data_dir";
  if (draft.inputs.beside_kafka)
    text +=
        ", beside Kafka's: " + Printable(Joined(directories, ", ")) + "; check that this is on the disk that you mean";
  draft.Note(Outcome::kTranslated, setting, text);
}

}  // namespace chronik::from_kafka

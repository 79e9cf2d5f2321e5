// SPDX-License-Identifier: Apache-2.0
// What a plugin makes of files that are replaced while it runs, such as certificates.
#pragma once

#include <exception>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include <chronik/sdk/file_versions.h>
#include <chronik/sdk/host.h>

CHRONIK_SDK_BEGIN

template <class T>
class Reloadable {
 public:
  using Load = std::function<std::shared_ptr<T>()>;  // throws if the files cannot be used

  // Throws what `load` throws.
  Reloadable(const Host& host, std::vector<std::string> files, Load load)
      : host_(host), files_(std::move(files)), load_(std::move(load)), versions_(VersionsOf(files_)), value_(load_()) {}

  // Of the files as they are now; as long as they cannot be used, what was made before. [any]
  std::shared_ptr<T> Get() {
    const std::scoped_lock lock(mutex_);
    FileVersions versions = VersionsOf(files_);
    if (versions == versions_) return value_;
    std::string said;
    try {
      value_ = load_();
      versions_ = std::move(versions);
      host_.Info("read again, as they were replaced: " + files_.front() + " and what belongs to it");
    } catch (const std::exception& e) {
      said = e.what();
      if (said != said_) host_.Warn("what was read before stays in use, as the new files cannot be used: " + said);
    }
    said_ = std::move(said);
    return value_;
  }

 private:
  const Host& host_;
  const std::vector<std::string> files_;
  const Load load_;
  std::mutex mutex_;
  FileVersions versions_;  // that value_ was made of
  std::shared_ptr<T> value_;
  std::string said_;  // why the newer ones cannot be used
};

CHRONIK_SDK_END

// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/first_user.h"

#include <vector>

#include "kernel/base/log.h"
#include "kernel/base/printable.h"
#include "kernel/controller/main/controller.h"
#include "kernel/main/start_step.h"
#include "kernel/main/users_file.h"

namespace chronik::main {
namespace {

constexpr const char* kFirstUserKey = "security.first_user_file";

bool IsNewCluster(const metadata::MetadataImage& image) {
  return image.topic_count() == 0 && image.clients().users.size() == 0 && image.clients().acls.size() == 0;
}

Status CreateIfClusterIsNew(const std::string& file, broker::BrokerNode& broker, Executor& shard) {
  const auto image =
      AwaitOnShard<Result<metadata::ImagePtr>>(shard, [&broker](auto done) { broker.admin().ReadMetadata(done); });
  if (!image.ok()) return image.error();
  if (!IsNewCluster(**image)) return {};
  const auto users = ReadUsersFile(kFirstUserKey, file);
  if (!users.ok()) return users.error();
  const auto create = [&](auto done) { broker.controller().clients().Change({users->begin(), users->end()}, done); };
  CHRONIK_RETURN_IF_ERROR(AwaitOnShard<Status>(shard, create));
  for (const metadata::ChangeUser& user : *users)
    CHRONIK_LOG(kInfo) << "created the user '" << Printable(user.name) << "' of " << kFirstUserKey;
  return {};
}

}  // namespace

std::string FirstUserFile(const config::Config& config, const model::Life& life) {
  return life.cluster_id.empty() ? config.Get<std::string>(kFirstUserKey) : "";
}

Status CreateFirstUser(const std::string& file, broker::BrokerNode& broker, Executor& first_shard, int stop_event) {
  // The node's own copy decides first, so that a later start needs no quorum.
  const auto looks_new = [&broker](auto done) { done(IsNewCluster(*broker.controller().metadata().image())); };
  if (file.empty() || !AwaitOnShard<bool>(first_shard, looks_new)) return {};
  return RetryStartStep(kFirstUserKey, stop_event, [&] { return CreateIfClusterIsNew(file, broker, first_shard); });
}

}  // namespace chronik::main

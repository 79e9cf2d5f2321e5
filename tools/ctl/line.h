// SPDX-License-Identifier: Apache-2.0
// The options of all commands: parsing fills them, and the command that runs reads them.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "tools/ctl/acl.h"
#include "tools/ctl/cluster.h"
#include "tools/ctl/group.h"
#include "tools/ctl/log.h"
#include "tools/ctl/membership.h"
#include "tools/ctl/messages.h"
#include "tools/ctl/placement.h"
#include "tools/ctl/quota.h"
#include "tools/ctl/recover.h"
#include "tools/ctl/topic.h"
#include "tools/ctl/topic_config.h"
#include "tools/ctl/topic_data.h"

namespace chronik::ctl {

struct ObjectKind;

struct Line {
  Globals globals;
  std::function<int()>* run = nullptr;
  std::string topic;
  TransferOptions transfer;
  RecoverOptions recover;
  AddOptions add;
  LeaveOptions leave;
  NewTopicOptions new_topic;
  TopicConfigOptions topic_config;
  ProduceOptions produce;
  ConsumeOptions consume;
  DumpOptions dump;
  std::string plugin;
  GroupOptions group;
  PlacementOptions placement;
  std::string user;
  AclOptions acl;
  QuotaOptions quota;
  DeleteRecordsOptions delete_records;
  std::string client_config;
  std::string profile;
  bool all = false;
  std::string out;
  std::vector<const ObjectKind*> feature_kinds;  // features add theirs for `export` and `apply`
};
using LinePtr = std::shared_ptr<Line>;

}  // namespace chronik::ctl

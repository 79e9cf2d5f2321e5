// SPDX-License-Identifier: Apache-2.0
// Goal: users, ACLs, quotas, group configs and listeners survive the log and snapshots, and change as a whole or not at
// all.
#include "kernel/metadata/client_state.h"

#include <gtest/gtest.h>

#include "kernel/metadata/client_wire.h"
#include "kernel/metadata/long_names.h"
#include "kernel/metadata/snapshot.h"
#include "kernel/metadata/test_images.h"

namespace chronik::metadata {
namespace {

Acl AclOn(std::string topic) {
  return {"User:a",
          {ResourceType::kTopic, PatternType::kPrefixed, std::move(topic)},
          {"*", AclOperation::kRead, AclPermission::kAllow}};
}

ChangeClients OneOfEach() {
  return {
      {ChangeAcls{{AclOn("x"), AclOn("y")}, {}},
       ChangeUser{"a", {{ScramMechanism::kSha512, ScramCredential{"salt", 4096, "stored", "server"}}}},
       ChangeQuotas{{{QuotaName::Match::kExact, "a"}, {QuotaName::Match::kDefault}}, {{QuotaKind::kMutations, 0.5}}},
       ChangeGroupConfigs{"g", {{"name", "value"}}}}};
}

ImagePtr AtSecurityVersion() {
  ImagePtr image = WithBrokers(1);
  MustApply(&image, SetClusterVersion{kSelfManagingVersion, {image->ReplicaOf(NodeId(1))}});
  return image;
}

TEST(ClientState, EverythingSurvivesTheLogAndASnapshot) {
  ImagePtr image = AtSecurityVersion();
  for (const Command& command :
       {Command(OneOfEach()), Command(SetBrokerListeners{NodeId(1), {{"SSL", "host", 9093}}})}) {
    EXPECT_EQ(Apply(*WithBrokers(1), command).error().code, ErrorCode::kUnsupportedVersion);
    EXPECT_TRUE(*DecodeCommand(EncodeCommand(command)) == command);
    MustApply(&image, command);
  }
  MustApply(&image, Founder(1));  // a restart registers again
  const ImagePtr read = *DecodeImage(EncodeImage(*image));
  EXPECT_TRUE(*read == *image);
  EXPECT_TRUE(read->clients().AsCommands() == OneOfEach().commands);
  EXPECT_EQ(read->FindBroker(NodeId(1))->listeners.at(0).port, 9093);
}

TEST(ClientState, RemovalsLeaveNothingAndOlderImagesUnchanged) {
  ImagePtr image = AtSecurityVersion();
  MustApply(&image, OneOfEach());
  const ImagePtr before = image;
  MustApply(&image, ChangeClients{{ChangeAcls{{}, {AclOn("x"), AclOn("y"), AclOn("absent")}},
                                   ChangeUser{"a", {{ScramMechanism::kSha512, std::nullopt}}},
                                   ChangeQuotas{std::get<ChangeQuotas>(OneOfEach().commands[2]).entity,
                                                {{QuotaKind::kMutations, std::nullopt}}},
                                   ChangeGroupConfigs{"g", {{"name", std::nullopt}}}}});
  EXPECT_TRUE(image->clients().AsCommands().empty());
  EXPECT_TRUE(before->clients().AsCommands() == OneOfEach().commands);
}

TEST(ClientState, LongNamesNeedTheirVersionAndShareALimit) {
  const auto user = [](size_t number, bool exists = true) {
    const auto credential = exists ? std::optional(ScramCredential{"salt", 4096, "stored", "server"}) : std::nullopt;
    std::string name = std::to_string(number);
    name.resize(kMaxLongNameBytes, 'x');
    return ChangeUser{name, {{ScramMechanism::kSha512, credential}}};
  };
  const ChangeClients acl{{ChangeAcls{{AclOn(std::string(kMaxLongNameBytes, 'x'))}, {}}}};
  ImagePtr image = AtSecurityVersion();
  MustApply(&image, SetClusterVersion{kLongNamesVersion - 1, {image->ReplicaOf(NodeId(1))}});
  EXPECT_EQ(Apply(*image, acl).error().code, ErrorCode::kUnsupportedVersion);
  MustApply(&image, SetClusterVersion{kLongNamesVersion, {image->ReplicaOf(NodeId(1))}});
  ChangeClients users;
  for (size_t i = 0; i < kMaxBytesOfLongNames / kMaxLongNameBytes; ++i) users.commands.emplace_back(user(i));
  MustApply(&image, users);
  EXPECT_EQ(Apply(*image, acl).error().code, ErrorCode::kPolicyViolation);
  MustApply(&image, OneOfEach());
  MustApply(&image, ChangeClients{{user(0, false)}});
  MustApply(&image, acl);
  EXPECT_TRUE(**DecodeImage(EncodeImage(*image)) == *image);
}

TEST(ClientState, WhatAReplicaCouldNotDecodeIsRefused) {
  for (const ClientCommand& bad : std::vector<ClientCommand>{
           ChangeAcls{{AclOn("")}, {}}, ChangeAcls{{AclOn(std::string(kMaxLongNameBytes + 1, 'x'))}, {}},
           ChangeGroupConfigs{std::string(kMaxNameBytes + 1, 'g'), {}},
           ChangeQuotas{{}, {{QuotaKind::kMutations, -1.0}}}}) {
    EXPECT_FALSE(CheckStorable(bad).ok());
    ChangeClients both = OneOfEach();
    both.commands.push_back(bad);
    EXPECT_FALSE(Apply(*AtSecurityVersion(), both).ok());
  }
}

}  // namespace
}  // namespace chronik::metadata

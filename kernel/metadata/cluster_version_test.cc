// SPDX-License-Identifier: Apache-2.0
// Goal: the commands and snapshots of every cluster version keep their meaning.
#include "kernel/metadata/cluster_version.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "kernel/metadata/replication_throttle.h"
#include "kernel/metadata/snapshot.h"
#include "kernel/metadata/test_images.h"

namespace chronik::metadata {
namespace {

using testing::HasSubstr;

std::string HexOf(const Bytes& bytes) {
  std::string text;
  for (const uint8_t byte : bytes.view()) text += {"0123456789abcdef"[byte >> 4], "0123456789abcdef"[byte & 15]};
  return text;
}

// Two brokers, and a topic of two partitions of which an operator has touched the first.
ImagePtr AtVersion1() {
  ImagePtr image = MetadataImage::Empty();
  MustApply(&image, SetClusterId{"c", {NodeId(1)}});
  for (const uint64_t node : {1, 2}) MustApply(&image, Founder(node));
  MustApply(&image, CreateTopic{"t", MakeTopicId(1), OnBroker1(2), {}, ""});
  MustApply(&image, ReassignPartitions{MakeTopicId(1), {{PartitionId(0), {NodeId(2)}}}});
  return image;
}

std::vector<Command> CommandsOfVersion2() {
  return {SetBrokerConfigs{NodeId(1), {{"a", "1"}}, {"b"}, false},
          MovePartitions{MakeTopicId(1), {{{PartitionId(1), {NodeId(2)}}, 0, MoveCause::kDisk}}},
          UnpinTopic{MakeTopicId(1)}, SetBrokerMaintenance{NodeId(2), true}, SetBalancerPaused{true}};
}

const SetClusterVersion kToVersion2{2, {ReplicaId(1), ReplicaId(2)}};

TEST(ClusterVersion, Version1RefusesTheLaterCommandsAndNamesTheRemedy) {
  for (const Command& command : CommandsOfVersion2()) {
    EXPECT_THAT(CheckVersion(command, 1).error().message, HasSubstr("chronikctl cluster upgrade finalize"));
    EXPECT_EQ(Apply(*AtVersion1(), command).error().code, ErrorCode::kUnsupportedVersion);
  }
}

TEST(ClusterVersion, TheBytesOfCommandsNeverChange) {
  const std::string topic = "01" + std::string(30, '0');
  std::vector<Command> commands = CommandsOfVersion2();
  commands.insert(commands.end(),
                  {SetClusterId{"c", {}}, SetClusterId{"c", {}, 2}, SetClusterVersion{2, {ReplicaId(1)}}});
  std::vector<std::string> expected{"0100 0e00 0100000000000000 01000000 0100000061 0100000031 01000000 0100000062 00",
                                    "0100 0f00" + topic + "01000000 01000000 01000000 0200000000000000 00000000 06",
                                    "0100 1000" + topic,
                                    "0100 1100 0200000000000000 01",
                                    "0100 1200 01",
                                    "0100 0700 0100000063 00000000",
                                    "0100 0700 0100000063 00000000 0200",
                                    "0100 0d00 0200 01000000 0100000000000000"};
  for (size_t i = 0; i < commands.size(); ++i) {
    std::erase(expected[i], ' ');
    EXPECT_EQ(HexOf(EncodeCommand(commands[i])), expected[i]);
    EXPECT_EQ(*DecodeCommand(EncodeCommand(commands[i])), commands[i]);
  }
}

ImagePtr ImageOf(const std::string& hex) {
  std::string bytes;
  for (size_t at = 0; at < hex.size(); at += 2) bytes += static_cast<char>(std::stoi(hex.substr(at, 2), nullptr, 16));
  const Result<ImagePtr> image = DecodeImage(AsBytes(bytes));
  return image.ok() ? *image : MetadataImage::Empty();
}

TEST(ClusterVersion, TheSnapshotsOfVersions1And2AreRead) {
  const std::string format3 =
      "4348524d0300000005000000000000000100000063040000000000000000000000000000000100000001000000000000000200000001"
      "000000000000000100000000000000000000000100000068842300000000050000007270633a31000200000000000000020000000000"
      "0000000000000100000068842300000000050000007270633a3200000000000100000001000000000000000000000000000000010000"
      "007400000000000000000200000002000000000000000100000002000000000000000100000001000000000000000100000001000000"
      "000000000000000001000000010000000000000001000000030000000000000001000000010000000000000001000000010000000000"
      "00000000000000000000000000000000000000000000c650bcd7";
  const std::string format4 =
      "4348524d0400000006000000000000000100000063040000000000000000000000000000000100000001000000000000000200000001"
      "000000000000000100000000000000000000000100000068842300000000050000007270633a31000000000000000000000000020000"
      "00000000000200000000000000000000000100000068842300000000050000007270633a320000000000000000000000000000000001"
      "000000010000000000000000000000000000000100000074000000000000000002000000020000000000000001000000020000000000"
      "000001000000010000000000000001000000010000000000000000000000010000000100000000000000010000000100000000000000"
      "000003000000000000000100000001000000000000000100000001000000000000000000000000000000000000000000000000000000"
      "0000000000000000000002000000000000000000000000000000d0d04fef";
  ImagePtr image = AtVersion1();
  EXPECT_EQ(*ImageOf(format3), *image);
  EXPECT_EQ(**DecodeImage(EncodeImage(*image)), *image);
  MustApply(&image, kToVersion2);
  EXPECT_EQ(*ImageOf(format4), *image);
  for (const Command& command : CommandsOfVersion2()) {
    MustApply(&image, command);
    EXPECT_EQ(**DecodeImage(EncodeImage(*image)), *image);
  }
}

TEST(ClusterVersion, FinalizingPinsWhatWasMovedBefore) {
  ImagePtr image = AtVersion1();
  MustApply(&image, kToVersion2);
  EXPECT_TRUE(image->FindTopic("t")->partitions[0].pinned);
  EXPECT_FALSE(image->FindTopic("t")->partitions[1].pinned);
}

TEST(ClusterVersion, MaintenanceOutlivesARestartAndAPauseStopsPlannedMoves) {
  ImagePtr image = AtVersion1();
  MustApply(&image, kToVersion2);
  MustApply(&image, SetBrokerMaintenance{NodeId(2), true});
  MustApply(&image, Founder(2));
  EXPECT_TRUE(image->FindBroker(NodeId(2))->maintenance);
  MustApply(&image, SetBalancerPaused{true});
  EXPECT_FALSE(Apply(*image, CommandsOfVersion2()[1]).ok());
}

TEST(ReplicationThrottle, ListsAreReadAsKafkasToolWritesThem) {
  const ThrottledReplicas listed = ParseThrottledReplicas(" 0:1, 2:3,").value_or(ThrottledReplicas{});
  EXPECT_TRUE(listed.Contains(PartitionId(2), NodeId(3)));
  EXPECT_FALSE(listed.Contains(PartitionId(2), NodeId(1)));
  EXPECT_TRUE(ParseThrottledReplicas("*").value_or(ThrottledReplicas{}).Contains(PartitionId(9), NodeId(9)));
  for (const char* bad : {"1", "*,0:1", "a:1", "0:-1", "0:1:2"})
    EXPECT_THAT(CheckTopicConfig(kFollowerThrottledReplicas, bad).error().message, HasSubstr(bad));
}

TEST(ClusterVersion, TheArchiveLeaseNeedsVersion3AndSurvivesASnapshot) {
  const RenewArchiveLease take_over{7, {Term(8), GroupId(90)}};
  EXPECT_EQ(HexOf(EncodeCommand(take_over)), "01001900070000000000000008000000000000005a00000000000000");
  ImagePtr image = AtVersion1();
  MustApply(&image, kToVersion2);
  EXPECT_EQ(Apply(*image, take_over).error().code, ErrorCode::kUnsupportedVersion);
  MustApply(&image, SetClusterVersion{3, kToVersion2.checked});
  const uint64_t changes = image->changes();
  MustApply(&image, take_over);
  MustApply(&image, RenewArchiveLease{6});
  EXPECT_EQ(image->archive_lease(), (ArchiveLease{7, 2, take_over.floor}));
  EXPECT_EQ(image->next_group_id(), GroupId(90));
  EXPECT_EQ(image->changes(), changes);
  EXPECT_TRUE(**DecodeImage(EncodeImage(*image)) == *image);
}

}  // namespace
}  // namespace chronik::metadata

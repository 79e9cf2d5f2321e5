// SPDX-License-Identifier: Apache-2.0
// Goal: once a partition may take records again, the deletion that had frozen it cannot be committed.
#include "kernel/metadata/deletion_attempt.h"

#include <gtest/gtest.h>

#include "kernel/metadata/test_images.h"
#include "kernel/metadata/topic_config.h"

namespace chronik::metadata {
namespace {

class DeletionAttemptTest : public testing::Test {
 protected:
  DeletionAttemptTest() {
    MustApply(&image_, SetClusterId{"c", {NodeId(1)}, kDeletionAttemptVersion});
    MustApply(&image_, Founder(1));
    MustApply(&image_, CreateTopic{"t", id_, OnBroker1(1), {}, ""});
  }
  uint64_t Current() const { return CurrentDeletionAttempt(*image_->FindTopic(id_)); }
  bool Deletes(uint64_t attempt) const {
    return Apply(*image_, DeleteAndKeepTopic{id_, {}, {}, {ArchivedRange()}, attempt}).ok();
  }

  const TopicId id_ = MakeTopicId(1);
  ImagePtr image_ = MetadataImage::Empty();
};

TEST_F(DeletionAttemptTest, AnAbandonedAttemptIsRefused) {
  ASSERT_EQ(Current(), 1U);
  EXPECT_TRUE(Deletes(1));
  MustApply(&image_, AbandonDeletion(id_, 1));
  EXPECT_EQ(SettingsOf(image_->FindTopic(id_)->configs).abandoned_deletion, 1U);
  EXPECT_FALSE(Deletes(1));
  EXPECT_TRUE(Deletes(Current()));
}

TEST_F(DeletionAttemptTest, NoChangeOfConfigsRevivesAnAttempt) {
  MustApply(&image_, AbandonDeletion(id_, 10));
  MustApply(&image_, AbandonDeletion(id_, 9));
  MustApply(&image_, SetTopicConfigs{.id = id_, .set = {{"retention.ms", "1"}}, .remove = {}, .replace = true});
  EXPECT_FALSE(Deletes(10));
  EXPECT_EQ(Current(), 11U);
}

TEST_F(DeletionAttemptTest, APartitionThatWasNotFrozenRefusesTheDeletion) {
  MustApply(&image_, AddPartitions{id_, OnBroker1(1, 1)});
  EXPECT_FALSE(Deletes(Current()));
  EXPECT_TRUE(Deletes(0)) << "the logs of cluster version 4 are applied as they were";
}

}  // namespace
}  // namespace chronik::metadata

// SPDX-License-Identifier: Apache-2.0
// Goal: a payload that a store locates is in that file, for as long as its owner is retained (LS-34). Method: large
// committed entries are read after a restart, and compared with the file after their group was destroyed.
#include <gtest/gtest.h>
#include <unistd.h>

#include <memory>
#include <string>
#include <string_view>

#include "sdk/conformance/log_store/instance.h"

namespace chronik_conformance {
namespace {

constexpr uint64_t kLocatedEntries = 16;
constexpr size_t kLocatedBytes = 500'001;

void AppendCommitted(Instance& store) {
  const Group group = store.Open(1);
  ModelLog log;
  for (uint64_t index = 1; index <= kLocatedEntries; ++index) {
    Op op = AppendOp(log, 1, kLocatedBytes);
    op.hard_state = HardState{1, 0, index};
    ASSERT_EQ(store.Run(group, op).status, CHR_OK);
    log.Apply(op);
  }
}

TEST(Locate, AFileHasThePayloadUntilItsOwnerIsReleased) {
  const sdk::testing::TempDir dir;
  auto store = std::make_unique<Instance>(dir.path());
  if (store->table().locate == nullptr) return;  // the slot is optional
  AppendCommitted(*store);
  if (store->durable()) {
    store.reset();
    store = std::make_unique<Instance>(dir.path());
  }
  const Group group = store->Open(1);
  const chr_log_read what{sizeof what, CHR_LOG_BY_INDEX, 2, kLocatedEntries + 1, kLocatedBytes, 1, 0, 0};
  chr_log_slice slice{};
  ASSERT_EQ(store->ReadSlice(group, what, &slice), CHR_OK);
  ASSERT_EQ(slice.count, 1U);
  const chr_buf payload = slice.entries[0].bufs[0];
  chr_log_location at{};
  const chr_status status = store->table().locate(store->self(), &payload, &at);
  payload.owner->retain(payload.owner);
  slice.owner->release(slice.owner);
  store->Close(group);
  EXPECT_EQ(store->Destroy(1), CHR_OK);

  if (status == CHR_OK) {
    std::string in_file(payload.size, '\0');
    EXPECT_EQ(::pread(at.fd, in_file.data(), in_file.size(), static_cast<off_t>(at.position)), payload.size) << "LS-34";
    EXPECT_TRUE(in_file == std::string_view(static_cast<const char*>(payload.data), payload.size)) << "LS-34";
  } else {
    EXPECT_EQ(status, CHR_E_NOT_FOUND) << "LS-34";
  }
  payload.owner->release(payload.owner);
}

}  // namespace
}  // namespace chronik_conformance

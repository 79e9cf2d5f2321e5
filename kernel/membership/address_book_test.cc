// SPDX-License-Identifier: Apache-2.0
// Goal: a working connection is never disturbed, every recent address is tried, and only unwanted nodes are forgotten.
// Method: seeded random histories.
#include <gtest/gtest.h>

#include <random>
#include <set>

#include "kernel/membership/address_book.h"

namespace chronik::membership {
namespace {

constexpr NodeId kSelf(1);
constexpr NodeId kPeer(2);

// Applies a random event, and returns whether the peer is connected afterwards.
bool Disturb(AddressBook& book, std::mt19937& random, bool connected) {
  const std::string address = "host" + std::to_string(random() % 12);
  switch (random() % 6) {
    case 0: book.Learn(kPeer, address); break;
    case 1: book.OnDiscovered({{kPeer, address}, {kSelf, "self"}}, true, Instant()); break;
    case 2: book.OnFallback({{kPeer, address}}); break;
    case 3: book.Settle(); break;
    case 4: book.Rotate(); break;
    default: book.SetConnected(kPeer, !connected); return !connected;
  }
  return connected;
}

TEST(AddressBookTest, AStoredAddressIsDialledAfterTheConfiguredOne) {
  constexpr NodeId kUnlisted(3);
  AddressBook book(kSelf, {{kPeer, "configured"}});
  book.LearnAsLast(kPeer, "stored");
  book.LearnAsLast(kUnlisted, "unlisted");
  book.Settle();
  EXPECT_EQ(book.TakeChanges(), (AddressBook::Addresses{{kUnlisted, "unlisted"}}));
  book.Rotate();
  EXPECT_EQ(book.dialled(kPeer), "stored");
}

TEST(AddressBookTest, AConnectedNodeIsNotRedialledAndTheTransportHearsOfEveryChange) {
  std::mt19937 random(1);
  AddressBook book(kSelf, {{kPeer, "configured"}});
  AddressBook::Addresses transport{{kPeer, "configured"}};
  bool connected = false;
  for (int step = 0; step < 10'000; ++step) {
    const bool was_connected = std::exchange(connected, Disturb(book, random, connected));
    const AddressBook::Addresses changes = book.TakeChanges();
    ASSERT_TRUE(changes.empty() || !(was_connected && connected)) << step;
    for (const auto& [node, address] : changes) transport[node] = address;
    ASSERT_EQ(transport, (AddressBook::Addresses{{kPeer, book.dialled(kPeer)}})) << step;
  }
}

TEST(AddressBookTest, RotationReachesARecentAddressAfterAnyHistory) {
  for (unsigned seed = 1; seed <= 200; ++seed) {
    std::mt19937 random(seed);
    AddressBook book(kSelf, {});
    bool connected = false;
    for (int step = 0; step < 50; ++step) connected = Disturb(book, random, connected);
    book.Learn(kPeer, "right");
    for (size_t i = 1; i < AddressBook::kAddressesPerNodeMax; ++i) connected = Disturb(book, random, connected);
    book.SetConnected(kPeer, false);
    std::set<std::string> tried;
    for (size_t i = 0; i < AddressBook::kAddressesPerNodeMax; ++i) {
      book.Rotate();
      tried.insert(book.dialled(kPeer));
    }
    ASSERT_TRUE(tried.contains("right")) << seed;
  }
}

TEST(AddressBookTest, OnlyANodeThatNobodyNamesIsForgotten) {
  const Instant later = Instant() + std::chrono::seconds(1);
  const auto is_member = [](NodeId node) { return node == NodeId(5); };
  AddressBook book(kSelf, {{NodeId(2), "configured"}});
  book.OnDiscovered({{NodeId(3), "discovered"}}, true, Instant());
  book.SetConnected(NodeId(4), true);
  for (uint64_t node = 2; node <= 6; ++node) book.ExpireAfter(NodeId(node), later);
  EXPECT_TRUE(book.Expire(Instant(), is_member).empty());
  EXPECT_EQ(book.Expire(later, is_member), std::vector{NodeId(6)});
  book.OnDiscovered({}, false, later);
  EXPECT_TRUE(book.Expire(later, is_member).empty());
  book.OnDiscovered({}, true, later);
  EXPECT_EQ(book.Expire(later, is_member), std::vector{NodeId(3)});
}

}  // namespace
}  // namespace chronik::membership

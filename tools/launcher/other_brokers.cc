// SPDX-License-Identifier: Apache-2.0
#include "tools/launcher/other_brokers.h"

#include <chrono>
#include <thread>

#include "tools/launcher/companion.h"
#include "tools/launcher/zookeeper_session.h"

namespace chronik::launcher {

using from_kafka::Meeting;

Result<std::optional<std::string>> MeetOtherBrokers(const from_kafka::Seeker& seeker) {
  constexpr std::chrono::milliseconds kPollInterval{100};
  const auto start = std::chrono::steady_clock::now();
  const auto elapsed = [start] {
    return std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::steady_clock::now() - start);
  };
  // A ZooKeeper that has just come up gets its brokers at once, so the meeting has a timeout of its own.
  std::chrono::milliseconds deadline = Meeting::kQuietTime;
  std::string obstacle;
  for (; elapsed() < deadline; std::this_thread::sleep_for(kPollInterval)) {
    for (const config::HostPort& server : seeker.servers) {
      ZooKeeperSession session(server);
      if (!session.ok() && server.IsLoopback()) continue;
      const auto meeting_end = elapsed() + seeker.timeout + Meeting::kQuietTime;
      if (obstacle.empty()) deadline = meeting_end;
      obstacle = "ZooKeeper does not answer at " + server.ToString();
      Meeting meeting(seeker);
      for (; session.ok() && elapsed() < meeting_end; std::this_thread::sleep_for(kPollInterval)) {
        session.Post(seeker.znode, NoticeOf(seeker));
        const std::vector<std::string> notices = session.Children(seeker.znode);
        if (!session.ok()) break;
        if (auto voters = meeting.Observe(notices, elapsed())) return voters;
        obstacle = meeting.obstacle();
      }
      if (session.ok()) return Error{ErrorCode::kConfig, obstacle};
    }
  }
  if (obstacle.empty()) return std::optional<std::string>();
  return Error{ErrorCode::kConfig, obstacle};
}

void KeepNotice(const from_kafka::Seeker& seeker, const std::string& voters) {
  constexpr std::chrono::seconds kRenewalInterval{2};
  if (!ForkCompanion()) return;
  for (;; std::this_thread::sleep_for(kRenewalInterval)) {
    for (const config::HostPort& server : seeker.servers) {
      for (ZooKeeperSession session(server); session.ok(); std::this_thread::sleep_for(kRenewalInterval))
        session.Post(seeker.znode, NoticeOf(seeker, voters));
    }
  }
}

}  // namespace chronik::launcher

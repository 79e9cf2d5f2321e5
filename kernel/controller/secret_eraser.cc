// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/secret_eraser.h"

#include <algorithm>
#include <optional>
#include <string>
#include <variant>

namespace chronik::controller {
namespace {

using metadata::ScramCredential;

constexpr std::chrono::seconds kSearchPause{1};
constexpr uint64_t kSearchBytes = 256 << 10;

std::optional<ScramCredential> CredentialOf(const metadata::MetadataImage& image, const std::string& user,
                                            metadata::ScramMechanism mechanism) {
  const auto* const credentials = image.clients().users.Find(user);
  if (credentials == nullptr || !credentials->contains(mechanism)) return std::nullopt;
  return credentials->at(mechanism);
}

// Whether the command holds a credential that `now` lacks, or has removed one that `before` had.
bool LeavesSecret(const metadata::Command& command, const metadata::MetadataImage& before,
                  const metadata::MetadataImage& now) {
  const auto* const changes = std::get_if<metadata::ChangeClients>(&command);
  if (changes == nullptr) return false;
  for (const metadata::ClientCommand& change : changes->commands) {
    const auto* const user = std::get_if<metadata::ChangeUser>(&change);
    if (user == nullptr) continue;
    for (const auto& [mechanism, given] : user->credentials) {
      const auto valid = CredentialOf(now, user->name, mechanism);
      const auto old = CredentialOf(before, user->name, mechanism);
      if ((given && given != valid) || (old && old != valid)) return true;
    }
  }
  return false;
}

}  // namespace

void SecretEraser::Start() {
  search_end_ = replica_.applied().index;
  if (search_end_ >= replica_.first_index()) search_timer_.Start(kSearchPause, [this] { Search(LogIndex{}); });
}

void SecretEraser::Stop() {
  search_timer_.Cancel();
  cut_timer_.Cancel();
}

void SecretEraser::OnApplied(LogIndex index, const metadata::Command& command, const metadata::MetadataImage& before) {
  if (LeavesSecret(command, before, *image_)) CutLater(index + 1);
}

// A search that cannot read on is repeated less often, as a repair may take long.
void SecretEraser::Search(LogIndex next) {
  if (replica_.closing()) return;
  next = std::max(next, replica_.first_index());
  if (next > search_end_) return;
  replica_.ReadEntries(next, kSearchBytes, [this, next](const Result<std::vector<log::Entry>>& entries) {
    if (replica_.closing()) return;
    if (entries.ok() && !entries->empty()) return OnFound(*entries);
    search_timer_.Start(entries.ok() ? kSearchPause : kDelay, [this, next] { Search(next); });
  });
}

void SecretEraser::OnFound(const std::vector<log::Entry>& entries) {
  for (const log::Entry& entry : entries) {
    if (entry.meta.kind != raft::EntryKind::kCommand) continue;
    const auto command = metadata::DecodeCommand(entry.body);
    if (command.ok() && LeavesSecret(*command, *image_, *image_)) {
      cut_before_ = std::max(cut_before_, search_end_ + 1);
      return Cut(search_end_ + 1);
    }
  }
  search_timer_.Start(Duration(0), [this, next = entries.back().meta.index + 1] { Search(next); });
}

void SecretEraser::CutLater(LogIndex before) {
  cut_before_ = std::max(cut_before_, before);
  if (cut_timer_.pending() || replica_.closing() || cut_before_ <= replica_.first_index()) return;
  cut_timer_.Start(kDelay, [this] { Cut(cut_before_); });
}

// After a failure the log still begins too early, and CutLater tries again.
void SecretEraser::Cut(LogIndex before) {
  if (replica_.truncating() || before > replica_.applied().index + 1) return CutLater(before);
  replica_.TruncatePrefix(before, [this](const Status& /*status*/) { CutLater(cut_before_); });
}

}  // namespace chronik::controller

// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/ballast.h"

#include <algorithm>
#include <cerrno>
#include <mutex>

namespace chronik_log_wal {

void Ballast::Open() {
  if (bytes_ == 0) return;
  const std::scoped_lock lock(mutex_);
  if (fs_.Open(path_, false, &file_) == ENOENT) {
    uint64_t free = 0;
    if (fs_.FreeBytes(path_.substr(0, path_.rfind('/')), &free) != 0 || free < kFreeFactorMin * bytes_) return;
    if (fs_.Open(path_, true, &file_) == 0 && file_->Allocate(bytes_) != 0) {
      file_.reset();
      (void)fs_.Remove(path_);
    }
  }
  if (!file_) return;
  for (FilePtr holder; inodes_ < kInodes && fs_.Open(InodePath(inodes_), false, &holder) == 0;) ++inodes_;
  is_whole_.store(!IsFull(TakeSpace()) && !IsFull(TakeInodes()));
}

int Ballast::WithRoom(const std::function<int()>& step) {
  int error = step();
  if (!IsFull(error) || !Lend()) return error;
  error = step();
  if (IsFull(error) && GiveUpInode()) error = step();
  EndLoan();
  return error;
}

// Any error but a full disk is left for the journal to meet.
bool Ballast::Refill() {
  if (is_whole_.load()) return true;
  const std::scoped_lock lock(mutex_);
  is_whole_.store(loans_ == 0 && !IsFull(TakeSpace()) && !IsFull(TakeInodes()));
  return is_whole_.load();
}

bool Ballast::Lend() {
  const std::scoped_lock lock(mutex_);
  if (!file_ || file_->Truncate(0) != 0) return false;
  is_whole_.store(false);
  ++loans_;
  return true;
}

bool Ballast::GiveUpInode() {
  const std::scoped_lock lock(mutex_);
  if (inodes_ == 0 || fs_.Remove(InodePath(inodes_ - 1)) != 0) return false;
  --inodes_;
  return true;
}

// Inodes come first: a file system may want free space to make one.
void Ballast::EndLoan() {
  const std::scoped_lock lock(mutex_);
  if (--loans_ > 0) return;
  (void)TakeInodes();
  (void)TakeSpace();
}

// As much as there is.
int Ballast::TakeSpace() {
  constexpr uint64_t kSteps = 32;
  uint64_t size = 0;
  int error = file_->Size(&size);
  while (error == 0 && size < bytes_) {
    size = std::min(bytes_, size + std::max<uint64_t>(bytes_ / kSteps, 1));
    error = file_->Allocate(size);
  }
  return error;
}

int Ballast::TakeInodes() {
  for (FilePtr holder; inodes_ < kInodes; ++inodes_) {
    if (const int error = fs_.Open(InodePath(inodes_), true, &holder)) return error;
  }
  return 0;
}

}  // namespace chronik_log_wal

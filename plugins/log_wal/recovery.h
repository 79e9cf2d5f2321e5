// SPDX-License-Identifier: Apache-2.0
// Reads the journal files that an earlier run left and rebuilds the groups from them and from their segments. No
// file is written before all checks have passed; a torn end of a lane's last file is passed over, anything else that
// does not add up refuses the start and says where. Holds one journal file in memory at a time, then what is not in
// segments.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "plugins/log_wal/store.h"

namespace chronik_log_wal {

class Recovery {
 public:
  explicit Recovery(Store& store) : store_(store) {}
  Failure Run();

 private:
  struct Frame {
    uint64_t position;
    FrameHeader header;
  };
  struct FoundFile {
    JournalFile file;
    std::vector<Frame> frames;
    uint64_t end = 0;            // position after the last valid frame
    bool ends_in_frame = false;  // the file ends before its last frame does
    bool later_frames = false;   // frames that were written after the one at `end` was synced exist behind it
    uint64_t unvouched = 0;      // position of the first frame that no later one tells to be on disk
    Buffer window;               // what is from there to `end`
    uint64_t last_frame() const { return file.header.first_frame + frames.size() - 1; }
  };

  // A group's appends by reference.
  struct References {
    uint64_t left = 0;  // to be replayed; its segments are loaded once, at the last one
    // The latest consecutive ones. A lane syncs all earlier rows before it begins such a sequence.
    std::shared_ptr<JournaledRows> rows;
    bool interrupted = false;  // by entries with their payloads in the journal
  };

  Failure ReadFiles();
  Failure ReadFile(const std::string& name);
  Failure ReadFrames(FoundFile& found);
  static void KeepWindow(FoundFile& found, const Buffer& content);
  bool HasSyncedFrameBehind(const FoundFile& found, const Buffer& content) const;
  Failure CheckChains();
  Failure CheckMark();
  Failure CheckLength(const FoundFile& found, bool last_frame_is_marked);
  Failure Replay();
  Failure ReplayFrame(FoundFile& found, const Frame& frame);
  Failure ApplyRecord(const Record& record);
  Failure ApplyState(const Record& record);
  void NoteRows(const Group& group, const Record& record);
  Failure RestoreJournaledRows();
  Failure LoadSegments(const GroupPtr& group);
  Failure CheckGroups();
  Failure FindDeadFiles(const GroupPtr& group);
  Failure MakeDurable(FoundFile& found);
  GroupPtr AddGroup(const Record& record);

  Store& store_;
  std::vector<FoundFile> files_;
  std::vector<std::string> free_files_;
  std::set<std::string> doomed_;               // directories of groups that were destroyed
  std::map<uint64_t, References> references_;  // by group
  uint64_t number_max_ = 0;
};

}  // namespace chronik_log_wal

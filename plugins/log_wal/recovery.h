// SPDX-License-Identifier: Apache-2.0
// Reads the journal files that an earlier run left and rebuilds the groups from them and from their segments. No
// file is written before all checks have passed; a torn end of a lane's last file is passed over, anything else that
// does not add up refuses the start and says where. Holds one frame in memory at a time.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "plugins/log_wal/journaled_tail.h"
#include "plugins/log_wal/store.h"

namespace chronik_log_wal {

class Recovery {
 public:
  explicit Recovery(Store& store) : store_(store) {}
  // Leaves the groups' tails empty.
  Failure Run();
  // Reads the tails from the journal, and writes what exceeds Options::recovery_bytes_max to segments. After the lanes
  // have taken their disk space, and before the flusher starts.
  Failure FillTails();

 private:
  struct Frame {
    uint64_t position;
    FrameHeader header;
    uint64_t end() const { return AlignUp(position + kFrameHeaderBytes + header.body_bytes); }
  };
  struct FoundFile {
    JournalFile file;
    std::vector<Frame> frames;
    uint64_t end = 0;            // position after the last valid frame
    bool ends_in_frame = false;  // the file ends before its last frame does
    bool later_frames = false;   // frames that were written after the one at `end` was synced exist behind it
    bool unsound_frame = false;  // the frame at `end` has a valid header, but not a valid body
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
  static Failure FindSyncedFrameBehind(FoundFile& found);
  static Failure ReadAgain(const FoundFile& found, const Frame& frame, Buffer* bytes, std::vector<Record>* records);
  Failure CheckChains();
  Failure CheckMark();
  Failure CheckLength(const FoundFile& found, bool last_frame_is_marked);
  Failure Replay();
  Failure ReplayFrame(FoundFile& found, const Frame& frame);
  std::string CheckPlace(const FoundFile& found, const Record& record);
  Failure ApplyRecord(const Record& record);
  Failure ApplyState(const Record& record);
  void NoteTail(Group& group, const Record& record);
  uint64_t AddToTail(const Record& record);
  bool SpillTails();
  void NoteRows(const Group& group, const Record& record);
  Failure RestoreJournaledRows();
  Failure LoadSegments(const GroupPtr& group);
  void CheckTerms(Group& group);
  Failure CheckGroups();
  Failure FindDeadFiles(const GroupPtr& group);
  Failure MakeDurable(FoundFile& found);
  GroupPtr AddGroup(const Record& record);

  Store& store_;
  std::vector<FoundFile> files_;
  std::vector<std::string> free_files_;
  std::set<std::string> doomed_;               // directories of groups that were destroyed
  std::map<uint64_t, References> references_;  // by group
  std::vector<std::pair<FoundFile*, const Frame*>> in_order_;
  std::map<uint64_t, JournaledTail> tails_;           // by group
  std::map<uint64_t, const FoundFile*> state_files_;  // by group: the latest file with its current state
  std::map<uint64_t, uint64_t> last_residences_;      // by group; its segments are not loaded for an earlier one
  std::map<uint64_t, std::vector<UnknownTerms>> unknown_terms_;  // by group: see Group::FinishLoading
  uint64_t record_number_ = 0;
  uint64_t number_max_ = 0;
};

}  // namespace chronik_log_wal

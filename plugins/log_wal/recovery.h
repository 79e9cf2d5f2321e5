// SPDX-License-Identifier: Apache-2.0
// Reads the journal files that an earlier run left and rebuilds the groups from them and from their segments. No
// file is written before all checks have passed. A torn end of a lane's last file is passed over, and lost payloads
// become damaged entries; anything else that does not add up refuses the start and says where. Holds one frame in
// memory at a time.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "plugins/log_wal/early_references.h"
#include "plugins/log_wal/found_journal.h"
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
  // False if the disk was too full for the lists of groups that may have lost commits.
  bool has_noted_losses() const { return has_noted_losses_; }

 private:
  using Frame = FoundJournal::Frame;

  // A group's appends by reference.
  struct References {
    uint64_t left = 0;  // to be replayed; its segments are loaded once, at the last one
    // The latest consecutive ones. A lane syncs all earlier rows before it begins such a sequence.
    std::shared_ptr<JournaledRows> rows;
    bool interrupted = false;  // by entries with their payloads in the journal
  };

  Failure ReadMark();
  Failure ReadFiles();
  Failure ReadFile(const std::string& name, const std::vector<std::string>& names);
  Failure CheckChains();
  Failure CheckMark();
  Failure CheckNewestJournals() const;
  Failure CheckLength(const FoundJournal& found, bool last_frame_is_marked);
  Failure OrderFrames();
  Failure Replay();
  Failure ReplayAroundMissingEntries();
  Failure ReplayFrame(FoundJournal& found, const Frame& frame);
  std::string CheckPlace(const FoundJournal& found, const Record& record);
  Failure ApplyRecord(const Record& record);
  Failure ApplyState(const Record& record);
  void NoteTail(Group& group, const Record& record);
  uint64_t AddToTail(const Record& record);
  bool SpillTails();
  void NoteRows(const Group& group, const Record& record);
  Failure RestoreJournaledRows();
  Failure MakeMissingFiles(const Group& group, Segment& segment);
  Failure LoadSegments(const GroupPtr& group);
  void AddMissingSegments(Group& group);
  void CheckTerms(Group& group);
  Failure CheckGroups();
  Failure FindDeadFiles(const GroupPtr& group);
  Failure NoteDroppedCommits();
  Failure NoteLossesOf(FoundJournal& found, bool kept_cache);
  void NoteLane(DroppedCommits& list, uint32_t lane);
  Failure MakeDurable(FoundJournal& found);
  GroupPtr AddGroup(const Record& record);

  Store& store_;
  std::vector<FoundJournal> files_;
  EarlyReferences early_references_{store_};
  std::vector<std::string> free_files_;
  FlushMark::Sequences marked_;
  Receipts::Found receipts_;
  std::vector<std::string> warnings_;          // logged once the start is sure to go on
  std::set<uint64_t> incomplete_;              // groups whose files lack entries
  std::set<std::string> doomed_;               // directories of groups that were destroyed
  std::map<uint64_t, References> references_;  // by group
  std::vector<std::pair<FoundJournal*, const Frame*>> in_order_;
  std::map<uint64_t, JournaledTail> tails_;              // by group
  std::map<uint64_t, const FoundJournal*> state_files_;  // by group: the latest file with its current state
  std::map<uint64_t, uint64_t> last_residences_;         // by group; its segments are not loaded for an earlier one
  std::map<uint64_t, std::vector<UnknownTerms>> unknown_terms_;  // by group: see Group::FinishLoading
  uint64_t record_number_ = 0;
  uint64_t number_max_ = 0;
  bool has_noted_losses_ = true;
};

}  // namespace chronik_log_wal

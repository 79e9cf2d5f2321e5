# The durable log store: one journal per lane, group commit, per-partition segments written behind. FORMAT.md has the bytes.
# log_wal_core is everything but the C face, so that tests link what the plugin links.
chronik_library(log_wal_core
  SOURCES bulk_writer.cc flush_mark.cc flusher.cc format.cc group.cc group_life.cc journal_pool.cc lane.cc locked_mapping.cc
    packed.cc parallel_loop.cc posix_file_system.cc read_cache.cc reader.cc recovery.cc rewrite.cc segment.cc segment_appender.cc
    read_plan.cc
    eraser.cc lane_table.cc segment_copier.cc segment_loader.cc staging_pool.cc store.cc submit.cc trash.cc
    ballast.cc early_references.cc flipped_bit.cc found_journal.cc frame_salvage.cc gatherer.cc salvaged_file.cc
    dropped_commits.cc journal_writer.cc receipts.cc sync_threads.cc cache_id.cc torn_write.cc
  PUBLIC chronik_interfaces isal zstd Threads::Threads)
set_target_properties(log_wal_core PROPERTIES CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON)
chronik_plugin(log_wal SOURCES plugin.cc LIBS log_wal_core)

if(CHRONIK_TESTS)
  chronik_library(log_wal_rig SOURCES faulty_file_system.cc store_rig.cc PUBLIC log_wal_core)
  chronik_test(log_wal_bulk_test SOURCES bulk_test.cc deferred_sync_test.cc early_references_test.cc read_cache_test.cc
    read_plan_test.cc LIBS log_wal_rig)
  chronik_test(log_wal_crash_test SOURCES crash_test.cc LIBS log_wal_rig)
  chronik_test(log_wal_damage_test SOURCES damage_test.cc damaged_files_test.cc dropped_commits_test.cc
    frame_salvage_test.cc misplaced_record_test.cc LIBS log_wal_rig)
  chronik_test(log_wal_posix_file_system_test SOURCES locked_mapping_test.cc posix_file_system_test.cc LIBS log_wal_rig)
  chronik_test(log_wal_store_test SOURCES store_test.cc LIBS log_wal_rig)
  chronik_test(log_wal_lanes_test SOURCES gatherer_test.cc journals_test.cc lanes_test.cc sync_threads_test.cc
    LIBS log_wal_rig)
  chronik_test(log_wal_rewrite_test SOURCES packed_test.cc rewrite_test.cc LIBS log_wal_rig)
  chronik_test(log_wal_shortage_test SOURCES memory_test.cc parallel_loop_test.cc shortage_test.cc LIBS log_wal_rig)
  chronik_test(log_wal_aging_test SOURCES aging_test.cc eraser_test.cc gap_crash_test.cc LIBS log_wal_rig)
  chronik_test(log_wal_golden_test SOURCES golden_test.cc LIBS log_wal_rig)
  chronik_fuzzer(recovery_fuzz SOURCES recovery_fuzz.cc LIBS log_wal_rig chronik_base
    CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
  chronik_executable(log-wal-bench SOURCES bench.cc LIBS log_wal_rig)
endif()

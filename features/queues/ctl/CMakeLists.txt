# The sources of `chronikctl queue`.
set(feature_sources blocking_keys.cc dead_letters.cc queue.cc queue_checks.cc queue_commands.cc queue_config.cc
    queue_defaults.cc queue_describe.cc queue_entry.cc queue_kind.cc queue_lifecycle.cc queue_list.cc redrive.cc
    redrive_lock.cc rights.cc
  PARENT_SCOPE)

# The sources of `chronikctl queue`.
set(feature_sources dead_letters.cc queue.cc queue_commands.cc queue_config.cc redrive.cc redrive_lock.cc rights.cc)

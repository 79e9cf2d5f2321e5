# The sources of `chronikctl archive`, and of `topic deleted`, `restore` and `purge`.
set(feature_sources archive.cc comparison.cc deleted_topics.cc flush.cc offline_sink.cc PARENT_SCOPE)
target_link_libraries(chronikctl PRIVATE chronik_catalog)

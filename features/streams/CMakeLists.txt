# Streams groups (KIP-1071), in which the broker assigns the tasks of Kafka Streams; see docs/streams.md.
add_subdirectory(pure)
chronik_library(chronik_streams SOURCES streams_service.cc PUBLIC chronik_broker chronik_streams_pure)
add_subdirectory(node)

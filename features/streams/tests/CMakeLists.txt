# Streams groups on real brokers.
# Some commands of chronikctl use librdkafka, whose threads crash under ThreadSanitizer.
if(CHRONIK_SANITIZE STREQUAL "thread")
  return()
endif()
chronik_python_test(streams_groups_test FILE streams_groups_test.py TIMEOUT 300 LABEL cluster)
set_property(TEST streams_groups_test APPEND PROPERTY LABELS sanitize)

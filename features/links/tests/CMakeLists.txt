# Links between real brokers.
chronik_python_test(links_test FILE links_test.py TIMEOUT 600 LABEL cluster TESTS Clusters)
set_property(TEST links_test APPEND PROPERTY LABELS sanitize)
# Some commands of chronikctl use librdkafka, whose threads crash under ThreadSanitizer.
if(CHRONIK_SANITIZE STREQUAL "thread")
  return()
endif()
chronik_python_test(link_operations_test FILE links_test.py TIMEOUT 600 LABEL cluster TESTS Operations)
chronik_python_test(link_kafka_conformance FILE links_test.py TIMEOUT 600 LABEL cluster TESTS Kit)
chronik_python_test(link_commands_test FILE link_commands_test.py TIMEOUT 600 LABEL cluster)
chronik_python_test(link_failback_test FILE link_failback_test.py TIMEOUT 600 LABEL cluster)
chronik_python_test(link_owners_test FILE link_owners_test.py TIMEOUT 600 LABEL cluster)
chronik_python_test(link_source_test FILE link_source_test.py TIMEOUT 600 LABEL cluster)
set_property(TEST link_failback_test link_operations_test link_owners_test APPEND PROPERTY LABELS sanitize)

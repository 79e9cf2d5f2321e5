# Streams groups on real brokers.
chronik_python_test(streams_groups_test FILE streams_groups_test.py TIMEOUT 300 LABEL cluster)
set_property(TEST streams_groups_test APPEND PROPERTY LABELS sanitize)

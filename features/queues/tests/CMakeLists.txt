# Queues on real brokers.
chronik_python_test(queues_test FILE queues_test.py TIMEOUT 600 LABEL cluster)
chronik_python_test(queue_commands_test FILE queue_commands_test.py TIMEOUT 600 LABEL cluster)
chronik_python_test(key_order_test FILE key_order_test.py TIMEOUT 300 LABEL cluster)
set_property(TEST key_order_test queues_test queue_commands_test APPEND PROPERTY LABELS sanitize)

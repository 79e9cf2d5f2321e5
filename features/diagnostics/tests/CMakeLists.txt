# Real brokers with planted faults.
chronik_python_test(diagnostics_test FILE diagnostics_test.py TIMEOUT 600 LABEL cluster)
set_property(TEST diagnostics_test APPEND PROPERTY LABELS sanitize)

# Real brokers with planted faults.
chronik_python_test(diagnostics_test FILE diagnostics_test.py TIMEOUT 600 LABEL cluster)

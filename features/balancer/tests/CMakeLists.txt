# The balancer, with real brokers.
chronik_python_test(balancer_test FILE balance_test.py TIMEOUT 600 LABEL cluster)

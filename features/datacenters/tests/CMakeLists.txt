# Datacenters, with real brokers.
chronik_python_test(datacenters_test FILE datacenters_test.py TIMEOUT 900 LABEL cluster)
chronik_python_test(single_node_homes_test FILE single_node_homes_test.py TIMEOUT 600 LABEL cluster)
chronik_python_test(datacenters_test_thrift FILE datacenters_test.py TIMEOUT 900 LABEL faults CONFIGURATION faults
  TRANSPORT transport_thrift)

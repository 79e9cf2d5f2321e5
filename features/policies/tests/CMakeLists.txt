# Real brokers with the bundled policy.
if(TARGET policy_rules)
  chronik_python_test(policies_test FILE policies_test.py TIMEOUT 600 LABEL cluster)
endif()

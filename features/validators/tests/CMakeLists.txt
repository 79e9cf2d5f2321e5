# Real brokers with the example validator.
if(TARGET validator_header)
  chronik_python_test(validators_test FILE validators_test.py TIMEOUT 600 LABEL cluster)
  set_property(TEST validators_test APPEND PROPERTY LABELS sanitize)
endif()

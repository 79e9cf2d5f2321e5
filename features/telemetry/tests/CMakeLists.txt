# The tests of client telemetry, and of the plugin telemetry_otlp.
if(TARGET telemetry_otlp AND TARGET chronikctl)
  chronik_python_test(telemetry_test FILE telemetry_test.py TIMEOUT 600 LABEL cluster)
  set_property(TEST telemetry_test APPEND PROPERTY LABELS sanitize)
  chronik_python_test(interop_telemetry_test FILE interop_telemetry_test.py TIMEOUT 600 LABEL interop CONFIGURATION interop)
endif()

# Runs the commands of the manual (deployment, operations, recovery, migration) against real brokers.
if(TARGET chronikctl AND TARGET transport_tcp AND TARGET discovery_dns)
  chronik_python_test(manual_test FILE manual_test.py TIMEOUT 900 LABEL cluster TESTS Manual)
  chronik_python_test(manual_layouts_test FILE manual_test.py TIMEOUT 3600 LABEL faults CONFIGURATION faults TESTS OtherLayouts)
  chronik_python_test(developer_pages_test FILE developer_pages_test.py TIMEOUT 900 LABEL cluster)
  chronik_python_test(tutorial_test FILE tutorial_test.py TIMEOUT 900 LABEL cluster TESTS PythonClient)
  chronik_python_test(interop_tutorial_test FILE tutorial_test.py TIMEOUT 900 LABEL interop CONFIGURATION interop TESTS JavaClient)
endif()
chronik_python_test(installed_manual_test FILE installed_manual_test.py TIMEOUT 120 LABEL sdk)

# Tests that a release's data, interfaces and plugins keep working in this build. See README.md.
foreach(plugin IN ITEMS log_wal log_memory metrics_prometheus transport_tcp transport_thrift discovery_static discovery_dns
                        snapshot_local link_kafka policy_rules validator_header)
  if(NOT TARGET ${plugin})
    return()
  endif()
endforeach()
chronik_python_test(compat_data_test FILE stored_data_test.py TIMEOUT 600 LABEL compat TESTS Recorded)
chronik_python_test(compat_stretched_test FILE stretched_data_test.py TIMEOUT 600 LABEL compat TESTS Recorded)
chronik_python_test(compat_linked_test FILE linked_data_test.py TIMEOUT 600 LABEL compat TESTS Recorded)
chronik_python_test(compat_surface_test FILE surface_test.py TIMEOUT 900 LABEL compat TESTS Current Detection)
chronik_python_test(compat_sdk_test FILE sdk_test.py TIMEOUT 600 LABEL compat TESTS Current)
chronik_python_test(compat_behaviour_test FILE behaviour_test.py TIMEOUT 600 LABEL compat TESTS Detection)
chronik_python_test(compat_aged_test FILE aged_data_test.py TIMEOUT 600 LABEL compat TESTS Recorded)
chronik_python_test(compat_upgrade_test FILE upgrade_test.py TIMEOUT 600 LABEL compat TESTS WithCeiling)
chronik_python_test(compat_recovered_ids_test FILE recovered_ids_test.py TIMEOUT 600 LABEL compat TESTS Current)

# These run the releases' own programs. The first of them to start builds those from git.
foreach(name IN ITEMS stored_data stretched_data linked_data aged_data surface sdk upgrade recovered_ids)
  chronik_python_test(release_${name}_test FILE ${name}_test.py TIMEOUT 3600 LABEL release CONFIGURATION release
    TESTS WithRelease)
endforeach()
# The last release's process tests, which take the whole machine.
chronik_python_test(release_behaviour_test FILE behaviour_test.py TIMEOUT 3600 LABEL release CONFIGURATION release TESTS WithRelease)
set_tests_properties(release_behaviour_test PROPERTIES RUN_SERIAL ON)

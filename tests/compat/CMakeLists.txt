# Tests that a release's data, interfaces and plugins keep working in this build. See README.md.
foreach(plugin IN ITEMS log_wal log_memory metrics_prometheus transport_tcp transport_thrift discovery_static discovery_dns
                        snapshot_local link_kafka policy_rules validator_header)
  if(NOT TARGET ${plugin})
    return()
  endif()
endforeach()
chronik_python_test(compat_data_test FILE stored_data_test.py TIMEOUT 600 LABEL compat TESTS Recorded)
chronik_python_test(compat_migration_test FILE migration_test.py TIMEOUT 600 LABEL compat TESTS Migration)
chronik_python_test(compat_stretched_test FILE stretched_data_test.py TIMEOUT 600 LABEL compat TESTS Recorded)
chronik_python_test(compat_linked_test FILE linked_data_test.py TIMEOUT 600 LABEL compat TESTS Recorded)
chronik_python_test(compat_sdk_test FILE sdk_test.py TIMEOUT 600 LABEL compat TESTS Current)
chronik_python_test(compat_aged_test FILE aged_data_test.py TIMEOUT 600 LABEL compat TESTS Recorded)
chronik_python_test(compat_segmented_test FILE segmented_data_test.py TIMEOUT 600 LABEL compat TESTS Recorded)
chronik_python_test(compat_upgrade_test FILE upgrade_test.py TIMEOUT 600 LABEL compat TESTS WithCeiling)
chronik_python_test(compat_recovered_ids_test FILE recovered_ids_test.py TIMEOUT 600 LABEL compat TESTS Current)
chronik_python_test(compat_references_test FILE references_test.py TIMEOUT 120 LABEL compat TESTS Detection)

# These need the last release from git. The first of them that runs its programs builds them.
foreach(file IN ITEMS stored_data_test.py stretched_data_test.py linked_data_test.py aged_data_test.py segmented_data_test.py
                      sdk_test.py upgrade_test.py secured_upgrade_test.py recovered_ids_test.py references_test.py
                      old_manual_test.py)
  get_filename_component(name ${file} NAME_WE)
  chronik_python_test(release_${name} FILE ${file} TIMEOUT 3600 LABEL release CONFIGURATION release TESTS WithRelease)
endforeach()

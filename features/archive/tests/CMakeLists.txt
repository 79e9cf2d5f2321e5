# Backups and deleted topics, with real brokers.
chronik_python_test(archive_backup_test FILE backup_test.py TIMEOUT 600 LABEL cluster)
chronik_python_test(undelete_test FILE undelete_test.py TIMEOUT 600 LABEL cluster)
set_property(TEST undelete_test APPEND PROPERTY LABELS sanitize)

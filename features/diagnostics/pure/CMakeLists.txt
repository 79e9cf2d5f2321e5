# The bounded tables of diagnostics.
chronik_library(chronik_diagnostics_pure SOURCES client_table.cc event_log.cc PUBLIC chronik_security)
chronik_test(diagnostic_tables_test SOURCES tables_test.cc LIBS chronik_diagnostics_pure)

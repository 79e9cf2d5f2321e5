# Transactions: Kafka's transaction coordinator of one partition of `__transaction_state`, as a pure state machine, and
# the records of that topic. No I/O, thread, clock or log.
chronik_library(chronik_txn
  SOURCES coordinator.cc end.cc failed.cc init.cc record.cc reports.cc
  PUBLIC chronik_base)
chronik_test(txn_test SOURCES coordinator_test.cc property_test.cc record_test.cc recovery_test.cc LIBS chronik_txn)
chronik_fuzzer(txn_fuzz SOURCES txn_fuzz.cc LIBS chronik_txn CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)

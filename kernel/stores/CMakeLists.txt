# The log stores of a node: which of them can be trusted, and which holds each replica.
chronik_library(chronik_stores
  SOURCES catalog.cc catch_up_room.cc placement.cc record.cc replacement.cc store.cc store_set.cc
  PUBLIC chronik_model chronik_log)
chronik_test(store_rules_test
  SOURCES catalog_test.cc catch_up_room_test.cc placement_test.cc replacement_test.cc
  LIBS chronik_stores)

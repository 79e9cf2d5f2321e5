# What a node knows about its cluster: how it joins, where its peers are, and who leads each partition. Pure: no I/O, thread,
# clock or log. kernel/controller drives these state machines.
chronik_library(chronik_membership
  SOURCES address_book.cc admission.cc bootstrap.cc leader_table.cc stamp_keeper.cc
  PUBLIC chronik_model)
chronik_test(membership_test SOURCES address_book_test.cc bootstrap_test.cc leader_table_test.cc node_liveness_test.cc
  stamp_keeper_test.cc LIBS chronik_membership)

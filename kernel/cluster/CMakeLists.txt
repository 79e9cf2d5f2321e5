# What nodes say to each other, over a transport plugin: frames, hello, links between shards, calls. And where they are, by a
# discovery plugin.
chronik_library(chronik_cluster
  SOURCES calls.cc discovery.cc fault_messages.cc hello.cc links.cc message_wire.cc pieces.cc relay.cc routes.cc rpc_messages.cc usage_messages.cc
  PUBLIC chronik_base chronik_model chronik_replica
  PRIVATE chronik_records)

chronik_alone(links.cc)
if(CHRONIK_TESTS)
  # A network to order for the tests of this folder and of those above.
  chronik_library(chronik_test_transport SOURCES test_transport.cc PUBLIC chronik_base)
endif()
chronik_test(cluster_wire_test SOURCES message_wire_test.cc pieces_test.cc routes_test.cc rpc_messages_test.cc LIBS chronik_cluster chronik_records)
chronik_test(cluster_links_test SOURCES links_test.cc LIBS chronik_cluster chronik_test_transport)
chronik_test(cluster_discovery_test SOURCES discovery_test.cc LIBS chronik_cluster)
chronik_fuzzer(cluster_fuzz SOURCES cluster_fuzz.cc LIBS chronik_cluster CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)

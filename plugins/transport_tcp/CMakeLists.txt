# The transport over plain TCP or TLS: framed messages in three lanes and bulk streams. PROTOCOL.md has the bytes.
find_package(OpenSSL 3 REQUIRED)

# Everything but the C face, so that tests link what the plugin links. Asio is compiled once, in boost_impl.cc.
chronik_library(transport_tcp_core
  SOURCES acceptor.cc boost_impl.cc connection.cc dialer.cc inbound.cc inlet.cc io_threads.cc outbound_lanes.cc
    outlet.cc peer.cc resolve.cc send_queue.cc socket.cc stream.cc stripe_dialer.cc tls_socket.cc
    transport.cc wire.cc
  PUBLIC chronik_sdk OpenSSL::SSL OpenSSL::Crypto isal Threads::Threads
  PRIVATE Boost::boost)
chronik_alone(inbound.cc)  # names of dialer.cc
set_target_properties(transport_tcp_core PROPERTIES CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON)
chronik_plugin(transport_tcp SOURCES plugin.cc LIBS transport_tcp_core)

chronik_test(transport_tcp_wire_test SOURCES wire_test.cc LIBS transport_tcp_core)
chronik_test(transport_tcp_lanes_test SOURCES lanes_test.cc LIBS transport_tcp_core)
chronik_test(transport_tcp_stripes_test SOURCES stripes_test.cc LIBS transport_tcp_core Boost::boost)

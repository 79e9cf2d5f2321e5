# Shard threads, the Kafka listener and its connections.
find_package(OpenSSL 3 REQUIRED)
chronik_library(chronik_server
  SOURCES asio_impl.cc certificate_subject.cc connection.cc evictable_write.cc greeting.cc request_metrics.cc round_trip.cc
          send_pieces.cc server.cc server_state.cc shard.cc stall_meter.cc tls_channel.cc tls_context.cc
  PUBLIC chronik_base chronik_host chronik_api
  PRIVATE chronik_sdk Boost::boost OpenSSL::SSL)
chronik_alone(round_trip.cc)

chronik_test(server_test
  SOURCES connection_order_test.cc connection_pace_test.cc connection_test.cc evictable_write_test.cc
          send_backlog_test.cc send_pieces_test.cc server_test.cc shard_test.cc
  LIBS chronik_server)
# A program of its own, because it replaces the sink of the log.
chronik_test(stall_meter_test SOURCES stall_meter_test.cc LIBS chronik_server)

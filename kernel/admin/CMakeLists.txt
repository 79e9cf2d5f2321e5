# The admin endpoint: HTTP and JSON for operators and chronikctl over a unix socket. docs/admin-api.md has every path.
find_package(Boost 1.81 CONFIG REQUIRED COMPONENTS url)
find_package(jsoncpp REQUIRED)

# The judgement of health alone, which the simulator checks too.
chronik_library(chronik_health SOURCES health.cc PUBLIC chronik_model)

# Beast is compiled once, in boost_impl.cc; Asio in chronik_server.
chronik_library(chronik_admin
  SOURCES api.cc audit.cc boost_impl.cc cluster_metrics.cc endpoint.cc errors.cc json.cc listen_socket.cc named_body.cc render.cc
          session.cc status_source.cc topic_usage.cc uri.cc
          acl_routes.cc cluster_routes.cc kernel_routes.cc report_routes.cc store_routes.cc user_routes.cc
          listener_routes.cc owner_routes.cc revocation.cc
  PUBLIC chronik_base chronik_config chronik_broker chronik_health chronik_security chronik_server
  PRIVATE Boost::boost Boost::url jsoncpp_lib)
target_compile_definitions(chronik_admin PRIVATE BOOST_BEAST_SEPARATE_COMPILATION)

chronik_test(admin_test
  SOURCES api_test.cc endpoint_test.cc health_test.cc listen_socket_test.cc status_test.cc topic_usage_test.cc
          uri_test.cc
  LIBS chronik_admin jsoncpp_lib)
chronik_test(admin_commands_test SOURCES cluster_routes_test.cc security_routes_test.cc
  LIBS chronik_admin chronik_test_log_store chronik_test_transport jsoncpp_lib)

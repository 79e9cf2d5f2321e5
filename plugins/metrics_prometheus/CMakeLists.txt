# The metrics exporter for Prometheus: an HTTP endpoint with /metrics, /livez and /readyz. See README.md.
find_package(prometheus-cpp CONFIG REQUIRED)
find_package(OpenSSL 3 REQUIRED)

# Asio and Beast are compiled once, in boost_impl.cc.
chronik_library(metrics_prometheus_http
  SOURCES basic_auth.cc boost_impl.cc http_server.cc http_session.cc security.cc
  PUBLIC chronik_sdk OpenSSL::SSL OpenSSL::Crypto Threads::Threads
  PRIVATE Boost::boost)
target_compile_definitions(metrics_prometheus_http PRIVATE BOOST_BEAST_SEPARATE_COMPILATION)
target_compile_options(metrics_prometheus_http PRIVATE -Wno-deprecated-declarations)  # Beast 1.81 uses std::aligned_storage
set_target_properties(metrics_prometheus_http PROPERTIES CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON)

chronik_plugin(metrics_prometheus
  SOURCES exposition.cc plugin.cc
  LIBS metrics_prometheus_http prometheus-cpp::core)

chronik_test(metrics_prometheus_http_test SOURCES basic_auth_test.cc http_server_test.cc LIBS metrics_prometheus_http)
# Loads the plugin as the broker does, and asks it over TCP.
if(CHRONIK_TESTS AND TARGET chronik_host)
  chronik_test(metrics_prometheus_test SOURCES metrics_prometheus_test.cc LIBS chronik_host chronik_sdk)
  add_dependencies(metrics_prometheus_test metrics_prometheus)
endif()

# The common part of discovery_etcd and discovery_consul; not a plugin itself. See README.md.
find_package(CURL REQUIRED)
find_package(OpenSSL 3 REQUIRED)
find_package(jsoncpp REQUIRED)
chronik_library(registry_core
  SOURCES http_client.cc registry_discovery.cc
  PUBLIC chronik_sdk CURL::libcurl OpenSSL::Crypto jsoncpp_lib Threads::Threads)
set_target_properties(registry_core PROPERTIES CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON)

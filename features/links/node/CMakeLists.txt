# The parts of links that chronikd has and the simulator lacks.
find_package(jsoncpp REQUIRED)
chronik_library(chronik_links_node
  SOURCES feature.cc link_listener.cc link_plugin.cc link_routes.cc link_session.cc
  PUBLIC chronik_links chronik_admin chronik_api chronik_setup
  PRIVATE chronik_sdk jsoncpp_lib)

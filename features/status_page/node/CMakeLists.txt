# Only chronikd has the status page.
find_package(jsoncpp REQUIRED)
find_package(Boost 1.81 CONFIG REQUIRED COMPONENTS url)
chronik_library(chronik_status_page_node
  SOURCES feature.cc group_page.cc group_parts.cc inventory.cc listing_source.cc node_parts.cc rate_graph.cc status_page.cc usage_part.cc
  PUBLIC chronik_admin chronik_api chronik_setup jsoncpp_lib
  PRIVATE Boost::url)
chronik_test(status_page_test SOURCES status_page_test.cc usage_part_test.cc LIBS chronik_status_page_node)

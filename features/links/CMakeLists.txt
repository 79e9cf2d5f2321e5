# Links copy topics from another cluster at the same offsets; see docs/links.md.
add_subdirectory(pure)
chronik_library(chronik_links
  SOURCES copier.cc exchange.cc link_service.cc messages.cc seed.cc seed_trimmer.cc supervisor.cc
  PUBLIC chronik_broker chronik_links_pure)
add_subdirectory(node)
chronik_test(link_service_test SOURCES link_service_test.cc LIBS chronik_links chronik_test_log_store)

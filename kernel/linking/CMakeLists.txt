# Runs links: fetches for the partitions that this node leads, and follows each source's topics and groups.
chronik_library(chronik_linking
  SOURCES ../../features/links/copier.cc ../../features/links/exchange.cc ../../features/links/link_service.cc ../../features/links/messages.cc ../../features/links/seed.cc ../../features/links/seed_trimmer.cc ../../features/links/supervisor.cc
  PUBLIC chronik_controller chronik_link)

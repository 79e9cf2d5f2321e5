# Runs links: fetches for the partitions that this node leads, and follows each source's topics and groups.
chronik_library(chronik_linking
  SOURCES copier.cc exchange.cc link_service.cc messages.cc seed.cc seed_trimmer.cc supervisor.cc
  PUBLIC chronik_controller chronik_link)

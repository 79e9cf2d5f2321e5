# The parts of policies that only chronikd has.
find_package(jsoncpp REQUIRED)
chronik_library(chronik_policies_node SOURCES feature.cc plugin_policy.cc review.cc
  PUBLIC chronik_admin chronik_api chronik_setup
  PRIVATE jsoncpp_lib)

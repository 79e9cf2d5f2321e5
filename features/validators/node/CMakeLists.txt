# The parts of validators that only chronikd has.
find_package(jsoncpp REQUIRED)
chronik_library(chronik_validators_node SOURCES feature.cc plugin_validator.cc
  PUBLIC chronik_admin chronik_api chronik_setup chronik_validators
  PRIVATE jsoncpp_lib)

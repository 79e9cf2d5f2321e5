# Builds copies of two bundled plugins as a vendor would; tests/sdk/bundled.sh puts them into plugins/.
cmake_minimum_required(VERSION 4.4)
project(bundled LANGUAGES C CXX)

find_package(chronik-sdk 1.4 REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(RE2 REQUIRED IMPORTED_TARGET re2)

foreach(name IN ITEMS link_kafka policy_rules)
  file(GLOB sources CONFIGURE_DEPENDS plugins/${name}/*.cc)
  list(FILTER sources EXCLUDE REGEX "_(test|fuzz)\\.cc$")
  chronik_add_plugin(${name} ${sources})
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR})
endforeach()

chronik_add_kafka_client(kafka_client)
target_link_libraries(link_kafka PRIVATE kafka_client)
target_link_libraries(policy_rules PRIVATE PkgConfig::RE2)

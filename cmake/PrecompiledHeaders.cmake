# Two precompiled headers that all C++ targets share: the standard library for the product, and that with GoogleTest for
# tests. Parsing them is most of the time that a small source takes. `.ci/run headers` and clang-tidy compile without them,
# and so find a missing include.
set(_chronik_product_headers
  <algorithm> <array> <atomic> <charconv> <chrono> <condition_variable> <deque> <filesystem> <functional> <map> <memory> <mutex>
  <optional> <set> <span> <sstream> <string> <string_view> <thread> <unordered_map> <utility> <variant> <vector>)
set(_chronik_test_headers <gtest/gtest.h> <gmock/gmock.h> <fstream> <future> <random> ${_chronik_product_headers})

# A precompiled header fits only sources that are compiled with the same code generation flags. CMake would compile
# programs with -fPIE and libraries with -fPIC, and some packages add -pthread.
function(_chronik_precompile_flags target kind)
  set_target_properties(${target} PROPERTIES POSITION_INDEPENDENT_CODE OFF)
  target_compile_options(${target} PRIVATE -fPIC -pthread)
  if(kind STREQUAL "test")
    target_compile_options(${target} PRIVATE ${CHRONIK_TEST_FLAGS})
    target_link_libraries(${target} PRIVATE GTest::gtest)
  endif()
endfunction()

# chronik_precompile(target product|test): compiles the target with the flags and the precompiled header of that kind.
function(chronik_precompile target kind)
  set(owner chronik_${kind}_pch)
  if(NOT TARGET ${owner})
    file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/${owner}.cc CONTENT "")
    add_library(${owner} OBJECT ${PROJECT_BINARY_DIR}/${owner}.cc)
    _chronik_precompile_flags(${owner} ${kind})
    target_precompile_headers(${owner} PRIVATE ${_chronik_${kind}_headers})
  endif()
  _chronik_precompile_flags(${target} ${kind})
  target_precompile_headers(${target} REUSE_FROM ${owner})
endfunction()

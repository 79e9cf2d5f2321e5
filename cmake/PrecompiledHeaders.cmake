# Precompiled headers that the C++ targets share. Parsing headers and instantiating their templates is most of the time that a
# small source takes. `.ci/run headers` and clang-tidy compile without them, and so find a missing include.
set(_chronik_product_headers [["cmake/precompiled_format.h"]]
  <algorithm> <array> <atomic> <charconv> <chrono> <cmath> <condition_variable> <deque> <filesystem> <fstream> <functional> <future>
  <map> <memory> <mutex> <optional> <print> <random> <ranges> <set> <span> <sstream> <string> <string_view> <thread> <unordered_map>
  <unordered_set> <utility> <variant> <vector>)
set(_chronik_test_headers ${_chronik_product_headers} <gtest/gtest.h> <gmock/gmock.h>)

# With clang, two layers of the kernel also precompile the headers that many of their units include.
set(_chronik_lower_folders kernel/metadata kernel/security kernel/archive kernel/health kernel/planner kernel/membership
  kernel/partition/entries kernel/security/auth)
set(_chronik_lower_headers [["kernel/metadata/command.h"]] [["kernel/metadata/image.h"]] [["kernel/model/settings.h"]])
set(_chronik_upper_folders kernel/stores kernel/archive/sink kernel/replica kernel/cluster features/archive/restore kernel/partition
  kernel/controller
  kernel/coordinator kernel/broker kernel/api kernel/server kernel/admin
  kernel/main features tests/bare tests/simulation)
foreach(feature IN LISTS CHRONIK_FEATURES)
  list(APPEND _chronik_lower_folders features/${feature}/pure)
  list(APPEND _chronik_upper_folders features/${feature} features/${feature}/node)
endforeach()
set(_chronik_upper_headers [["kernel/api/group_call.h"]] [["kernel/api/lookup.h"]] [["kernel/api/table.h"]]
  [["kernel/broker/broker_node.h"]] [["kernel/broker/shard_coordinators.h"]] [["kernel/controller/main/controller.h"]]
  [["kernel/main/feature_host.h"]] [["kernel/partition/partition_manager.h"]] [["cmake/precompiled_templates.h"]])

# CMake's prologue would make the project's headers system headers, which draw no warnings.
set(CMAKE_PCH_PROLOGUE "")
# CMake would also name the header's source, by an absolute path that makes ccache miss in every other clone.
if(CHRONIK_CLANG)
  set(CMAKE_CXX_COMPILE_OPTIONS_USE_PCH -Xclang -include-pch -Xclang <PCH_FILE>)
endif()

# A precompiled header fits only sources that are compiled with the same code generation flags. CMake would compile
# programs with -fPIE and libraries with -fPIC, and some packages add -pthread.
function(_chronik_precompile_flags target kind)
  set_target_properties(${target} PROPERTIES POSITION_INDEPENDENT_CODE OFF)
  target_compile_options(${target} PRIVATE -fPIC -pthread)
  if(kind STREQUAL "test")
    target_compile_options(${target} PRIVATE ${CHRONIK_TEST_FLAGS})
    target_link_libraries(${target} PRIVATE GTest::gtest)
  endif()
  # clang's header holds no code and serves every optimization level, but its validation insists on one. The build tool keeps
  # the header up to date.
  if(CHRONIK_CLANG AND NOT CMAKE_DISABLE_PRECOMPILE_HEADERS)
    target_compile_options(${target} PRIVATE "SHELL:-Xclang -fno-validate-pch")
  endif()
endfunction()

# clang's precompiled header has absolute paths, so each clone compiles its own. For the sources that use it, ccache hashes
# the .sum file in its place. That file can be constant, because clang lists the header's inputs among a source's dependencies.
function(_chronik_keep_out_of_ccache owner)
  set_property(TARGET ${owner} PROPERTY CXX_COMPILER_LAUNCHER "")
  file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/${owner}.dir/cmake_pch.hxx.pch.sum CONTENT ${owner})
endfunction()

# chronik_precompile(target product|test): compiles the target with the flags and the precompiled header of that kind.
function(chronik_precompile target kind)
  set(owner chronik_${kind}_pch)
  set(headers ${_chronik_${kind}_headers})
  file(RELATIVE_PATH folder ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  foreach(layer IN ITEMS lower upper)
    if(CHRONIK_CLANG AND folder IN_LIST _chronik_${layer}_folders)
      set(owner chronik_${kind}_${layer}_pch)
      list(APPEND headers ${_chronik_${layer}_headers})
    endif()
  endforeach()
  if(NOT TARGET ${owner})
    file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/${owner}.cc CONTENT "")
    add_library(${owner} OBJECT ${PROJECT_BINARY_DIR}/${owner}.cc)
    _chronik_root(${owner} ALONE)
    _chronik_precompile_flags(${owner} ${kind})
    target_link_libraries(${owner} PRIVATE chronik_interfaces)
    target_precompile_headers(${owner} PRIVATE ${headers})
    if(owner MATCHES upper)
      add_dependencies(${owner} chronik_protocol)  # for its generated headers
    endif()
    if(CHRONIK_CLANG)
      _chronik_keep_out_of_ccache(${owner})
    endif()
  endif()
  _chronik_precompile_flags(${target} ${kind})
  if(NOT CMAKE_DISABLE_PRECOMPILE_HEADERS)  # CMake 4 would warn once for each target
    target_precompile_headers(${target} REUSE_FROM ${owner})
    target_link_libraries(${target} PRIVATE chronik_format)
  endif()
endfunction()

# Helpers for the folders' CMakeLists: chronik_library, chronik_executable, chronik_plugin, chronik_test, chronik_fuzzer.
# Every target gets the same language level, warnings, include root and output folders.
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
# Every C source is a plugin or a check of the ABI, which promises C11.
set(CMAKE_C_STANDARD 11)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS OFF)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
set(CMAKE_LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib)
set(CMAKE_ARCHIVE_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib)
set(CHRONIK_PLUGIN_DIR ${CMAKE_BINARY_DIR}/lib/chronik/plugins)
set(CHRONIK_EXAMPLE_DIR ${CMAKE_BINARY_DIR}/lib/chronik/examples)
set(CHRONIK_TEST_DIR ${CMAKE_BINARY_DIR}/test)
string(COMPARE EQUAL "${CMAKE_CXX_COMPILER_ID}" Clang CHRONIK_CLANG)

if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release CACHE STRING "" FORCE)
endif()
set(CHRONIK_OPTIMIZE -O2)
if(CHRONIK_SANITIZE AND NOT CHRONIK_FUZZ)
  set(CHRONIK_OPTIMIZE -O1)  # compiles in two thirds of the time
endif()
set(CMAKE_CXX_FLAGS_RELEASE ${CHRONIK_OPTIMIZE})
# Line tables take an eighth of the compile time. Stack traces and profiles name functions without them.
if(CHRONIK_SANITIZE OR CHRONIK_FULL_OPTIMIZATION)
  string(APPEND CMAKE_CXX_FLAGS_RELEASE " -g1")
endif()
set(CMAKE_C_FLAGS_RELEASE ${CMAKE_CXX_FLAGS_RELEASE})

find_program(CHRONIK_CCACHE ccache)
if(CHRONIK_CCACHE)
  # A base directory makes all paths relative, so that the cache serves a clone in another folder. Precompiled headers carry
  # times and defines that ccache must be told to look through. In depend mode a cache miss does not run the preprocessor a
  # second time. Huge pages for the compiler's heap save page faults and TLB misses, which are costly in a virtual machine.
  # A heap that grows in large steps and caches more small blocks saves another 3 %.
  set(CMAKE_CXX_COMPILER_LAUNCHER
      env GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.top_pad=67108864:glibc.malloc.tcache_count=127
      CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1 CCACHE_PCH_EXTSUM=1
      CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime ${CHRONIK_CCACHE})
  set(CMAKE_C_COMPILER_LAUNCHER ${CMAKE_CXX_COMPILER_LAUNCHER})
endif()

# mold links the programs, where it is installed and the compiler can use it. Plugins keep the default linker, which is the
# one that vendors use.
include(CheckLinkerFlag)
check_linker_flag(CXX -fuse-ld=mold CHRONIK_HAS_MOLD)
if(CHRONIK_HAS_MOLD)
  string(APPEND CMAKE_EXE_LINKER_FLAGS " -fuse-ld=mold")
endif()

# A newer compiler or library may warn where ours do not, and that must not stop a user's build.
set(CMAKE_COMPILE_WARNING_AS_ERROR ${CHRONIK_WERROR})

add_compile_options(-Wall -Wextra -Wpedantic -Wshadow -Wcast-qual -Wformat=2 -Wimplicit-fallthrough -Wundef
                    -fno-omit-frame-pointer -fstack-protector-strong)
add_compile_options($<$<COMPILE_LANGUAGE:CXX>:-Wnon-virtual-dtor> $<$<COMPILE_LANGUAGE:CXX>:-Woverloaded-virtual>
                    $<$<AND:$<COMPILE_LANGUAGE:CXX>,$<CXX_COMPILER_ID:GNU>>:-fno-gnu-unique>
                    # In a unit of several sources, g++ takes each of them for a header.
                    $<$<AND:$<COMPILE_LANGUAGE:CXX>,$<CXX_COMPILER_ID:GNU>>:-Wno-subobject-linkage>)
if(CHRONIK_CLANG)
  add_compile_options(-Wno-unknown-warning-option -Wno-ignored-optimization-argument)
endif()
# Without it the fuzzers see which branches their own source takes, and none of the code under test.
if(CHRONIK_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()
# gcc sees use-after-free and overflows that are not there once sanitizers rewrite the code.
if(CHRONIK_SANITIZE STREQUAL "address")
  add_compile_options(-fsanitize=address,undefined -fno-sanitize-recover=all -Wno-maybe-uninitialized)
  add_link_options(-fsanitize=address,undefined)
  add_library(chronik_sanitizer_options OBJECT ${PROJECT_SOURCE_DIR}/cmake/asan_options.cc)
elseif(CHRONIK_SANITIZE STREQUAL "thread")
  add_compile_options(-fsanitize=thread -Wno-tsan -Wno-maybe-uninitialized)
  add_link_options(-fsanitize=thread)
  add_library(chronik_sanitizer_options OBJECT ${PROJECT_SOURCE_DIR}/cmake/tsan_options.cc
              ${PROJECT_SOURCE_DIR}/cmake/tsan_c11_threads.cc)
elseif(CHRONIK_SANITIZE)
  message(FATAL_ERROR "CHRONIK_SANITIZE is address, thread or empty, not '${CHRONIK_SANITIZE}'")
endif()
if(CHRONIK_CLANG AND CHRONIK_SANITIZE STREQUAL "address")
  # The ABI's callbacks are noexcept in C++ only, so the check of function types would reject calls between C and C++.
  add_compile_options($<$<COMPILE_LANGUAGE:C>:-fno-sanitize=function>)
elseif(CHRONIK_CLANG AND CHRONIK_SANITIZE STREQUAL "thread")
  # The C++ driver always links ThreadSanitizer's operator new, which collides with those of tests.
  add_link_options(--driver-mode=gcc -lstdc++ -lm)
endif()
# How many times longer a test may take.
set(CHRONIK_SLOWDOWN 1)
if(CHRONIK_SANITIZE)
  set(CHRONIK_SLOWDOWN 5)
endif()

# The virtual environment of tools/dev comes first, because it has the clients of the tests.
file(STRINGS ${PROJECT_SOURCE_DIR}/.python-version python_version)
find_program(CHRONIK_PYTHON python${python_version} HINTS ${PROJECT_SOURCE_DIR}/build/python/bin
             NO_CMAKE_PATH NO_CMAKE_ENVIRONMENT_PATH REQUIRED)

# The package file of Debian 12's jsoncpp asks for the policies of CMake 3.0, which CMake 4 lacks.
set(CMAKE_POLICY_VERSION_MINIMUM 3.10)
set(THREADS_PREFER_PTHREAD_FLAG ON)
find_package(Threads REQUIRED)
# Boost 1.81, header-only: Debian also ships 1.74, so the version is pinned.
find_package(Boost 1.81 CONFIG REQUIRED)
add_compile_definitions(BOOST_DLL_USE_STD_FS BOOST_ASIO_SEPARATE_COMPILATION BOOST_ASIO_NO_DEPRECATED)
add_compile_definitions(CHRONIK_VERSION="${PROJECT_VERSION}")
if(CHRONIK_TESTS)
  enable_testing()
  find_package(GTest REQUIRED)
  include(GoogleTest)
endif()

include(Features)
include(Mutants)
include(Optimization)
include(PrecompiledHeaders)
include(UnityBuild)

# chronikd and the bundled plugins.
add_custom_target(broker)

# Adds each folder that exists, or only those in CHRONIK_ONLY.
function(chronik_folders)
  foreach(folder IN LISTS ARGN)
    if(CHRONIK_ONLY AND NOT folder IN_LIST CHRONIK_ONLY)
      continue()
    endif()
    if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt)
      add_subdirectory(${folder})
    endif()
  endforeach()
endfunction()

# _chronik_root(target [ALONE]): the settings that all targets share. ALONE leaves the target out of the unity build.
function(_chronik_root target)
  # -iquote, not -I: a file in the root can never shadow a system header.
  target_compile_options(${target} PRIVATE "SHELL:-iquote \"${PROJECT_SOURCE_DIR}\"" "SHELL:-iquote \"${PROJECT_BINARY_DIR}\"")
  chronik_optimize(${target})
  if(NOT "ALONE" IN_LIST ARGN)
    chronik_unify(${target})
  endif()
  get_target_property(type ${target} TYPE)
  if(TARGET chronik_sanitizer_options AND type STREQUAL "EXECUTABLE")
    target_link_libraries(${target} PRIVATE chronik_sanitizer_options)
  endif()
endfunction()

# The part of std::format that the precompiled headers leave out.
add_library(chronik_format STATIC ${PROJECT_SOURCE_DIR}/cmake/precompiled_format.cc)
_chronik_root(chronik_format ALONE)
target_link_libraries(chronik_format PRIVATE chronik_interfaces)  # clang-tidy reads the headers of cmake/ with these flags

# chronik_library(name SOURCES a.cc ... [PUBLIC libs that its headers need] [PRIVATE libs that its .cc need])
function(chronik_library name)
  cmake_parse_arguments(A "" "" "SOURCES;PUBLIC;PRIVATE" ${ARGN})
  add_library(${name} STATIC ${A_SOURCES})
  _chronik_root(${name})
  chronik_precompile(${name} product)
  target_link_libraries(${name} PUBLIC ${A_PUBLIC} PRIVATE ${A_PRIVATE})
endfunction()

# chronik_executable(name SOURCES ... [LIBS ...] [INSTALL component] [GTEST]) -> <build>/bin/name; component: broker or sdk.
# GTEST: a GoogleTest program with its own main, compiled as tests are.
function(chronik_executable name)
  cmake_parse_arguments(A "GTEST" "INSTALL" "SOURCES;LIBS" ${ARGN})
  add_executable(${name} ${A_SOURCES})
  _chronik_root(${name})
  if(A_GTEST)
    chronik_precompile(${name} test)
  else()
    chronik_precompile(${name} product)
  endif()
  target_link_libraries(${name} PRIVATE ${A_LIBS} Threads::Threads)
  if(A_INSTALL)
    install(TARGETS ${name} RUNTIME DESTINATION bin COMPONENT ${A_INSTALL})
  endif()
endfunction()

# chronik_plugin(name SOURCES ... [LIBS ...]) -> <build>/lib/chronik/plugins/name.so, linked as the SDK links a vendor's.
# It is installed with the broker. DIR puts it elsewhere and keeps it out of the installation (test fixtures, examples).
include(${PROJECT_SOURCE_DIR}/sdk/cmake/ChronikPlugin.cmake)
function(chronik_plugin name)
  cmake_parse_arguments(A "" "DIR" "SOURCES;LIBS" ${ARGN})
  chronik_add_plugin(${name} ${A_SOURCES})
  _chronik_root(${name})
  if(A_SOURCES MATCHES "\\.cc")
    chronik_precompile(${name} product)
  endif()
  target_link_libraries(${name} PRIVATE ${A_LIBS})
  if(A_DIR)
    set_target_properties(${name} PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${A_DIR})
  else()
    set_target_properties(${name} PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CHRONIK_PLUGIN_DIR})
    add_dependencies(broker ${name})
    install(TARGETS ${name} LIBRARY DESTINATION lib/chronik/plugins COMPONENT broker)
  endif()
endfunction()

# chronik_test(name SOURCES ... [LIBS ...] [TIMEOUT seconds] [LABELS ...]): a GoogleTest program, one ctest case a program.
function(chronik_test name)
  if(NOT CHRONIK_TESTS)
    return()
  endif()
  cmake_parse_arguments(A "" "TIMEOUT" "SOURCES;LIBS;LABELS" ${ARGN})
  if(NOT A_TIMEOUT)
    set(A_TIMEOUT 600)
  endif()
  math(EXPR A_TIMEOUT "${A_TIMEOUT} * ${CHRONIK_SLOWDOWN}")
  if(NOT TARGET chronik_test_main)
    string(CONCAT test_main
      "#include <gtest/gtest.h>\nint main(int argc, char** argv) {\n  testing::InitGoogleTest(&argc, argv);\n"
      "  GTEST_FLAG_SET(death_test_style, \"threadsafe\");\n  return RUN_ALL_TESTS();\n}\n")
    file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/test_main.cc CONTENT "${test_main}")  # written if it is another one
    add_library(chronik_test_main STATIC ${PROJECT_BINARY_DIR}/test_main.cc)
    target_link_libraries(chronik_test_main PUBLIC GTest::gtest GTest::gmock Threads::Threads)
    chronik_precompile(chronik_test_main test)
  endif()
  add_executable(${name} ${A_SOURCES})
  _chronik_root(${name})
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CHRONIK_TEST_DIR})
  chronik_precompile(${name} test)
  target_link_libraries(${name} PRIVATE ${A_LIBS} chronik_test_main)
  add_test(NAME ${name} COMMAND ${name})
  set_tests_properties(${name} PROPERTIES TIMEOUT ${A_TIMEOUT} LABELS "${A_LABELS}"
    ENVIRONMENT "CHRONIK_BUILD=${CMAKE_BINARY_DIR};CHRONIK_SOURCE=${PROJECT_SOURCE_DIR}")
endfunction()

# chronik_fuzzer(name SOURCES x_fuzz.cc [LIBS ...] CORPUS dir): with CHRONIK_FUZZ and clang a libFuzzer program; otherwise a
# program that replays the corpus, run by ctest. The source defines LLVMFuzzerTestOneInput.
function(chronik_fuzzer name)
  if(NOT CHRONIK_TESTS)
    return()
  endif()
  cmake_parse_arguments(A "" "CORPUS" "SOURCES;LIBS" ${ARGN})
  if(CHRONIK_FUZZ)
    add_executable(${name} ${A_SOURCES})
    target_compile_options(${name} PRIVATE -fsanitize=fuzzer)
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
  else()
    add_executable(${name} ${A_SOURCES} ${PROJECT_SOURCE_DIR}/tests/fuzz/replay_main.cc)
    add_test(NAME ${name} COMMAND ${name} ${A_CORPUS})
    set_tests_properties(${name} PROPERTIES TIMEOUT 600 LABELS fuzz)
    chronik_precompile(${name} test)
  endif()
  _chronik_root(${name})
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CHRONIK_TEST_DIR})
  target_link_libraries(${name} PRIVATE ${A_LIBS} Threads::Threads)
endfunction()

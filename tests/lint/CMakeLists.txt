# The checks of tools/lint as tests, their own test, and every header compiled alone: the ABI's in each build, the others by
# `.ci/run headers`.
set(lint ${PROJECT_SOURCE_DIR}/tools/lint)
add_test(NAME reviewed_remarks_test COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/reviewed_remarks_test.py)
add_test(NAME lint_test COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/lint_test.py)
add_test(NAME lint_layers COMMAND Python3::Interpreter ${lint}/layers.py)
add_test(NAME lint_protocol COMMAND Python3::Interpreter ${lint}/protocol.py)
add_test(NAME lint_names COMMAND Python3::Interpreter ${lint}/names.py)
add_test(NAME lint_size COMMAND Python3::Interpreter ${lint}/size.py)
if(TARGET chronikd)
  add_test(NAME lint_docs COMMAND Python3::Interpreter ${lint}/docs.py --chronikd $<TARGET_FILE:chronikd>
    --chronikctl $<TARGET_FILE:chronikctl>)
else()
  add_test(NAME lint_docs COMMAND Python3::Interpreter ${lint}/docs.py)
endif()
set_tests_properties(lint_test lint_layers lint_protocol lint_size lint_docs PROPERTIES
  LABELS lint TIMEOUT 600 ENVIRONMENT "PYTHONDONTWRITEBYTECODE=1")
# Needs the linters, which `.ci/run lint` installs.
add_test(NAME lint_new_code_test COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/new_code_test.py CONFIGURATIONS linters)
set_tests_properties(lint_new_code_test PROPERTIES LABELS linters TIMEOUT 600)
if(TARGET chronik_raft_test_cluster)
  add_test(NAME lint_raft_alone COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/raft_alone_test.py)
  set_tests_properties(lint_raft_alone PROPERTIES LABELS lint TIMEOUT 600
    ENVIRONMENT "CHRONIK_BUILD=${CMAKE_BINARY_DIR};PYTHONDONTWRITEBYTECODE=1")
endif()

# One generated source per header, which includes nothing else: what does not compile needed something it did not include.
if(CHRONIK_SANITIZE OR CHRONIK_ONLY)
  return()
endif()
function(chronik_header_check name language)
  set(sources)
  foreach(header IN LISTS ARGN)
    file(RELATIVE_PATH path ${PROJECT_SOURCE_DIR} ${header})
    string(REPLACE "/" "." mangled ${path})
    if(path MATCHES "^(interfaces|sdk/include)/(.*)$")
      set(include "<${CMAKE_MATCH_2}>")
    else()
      set(include "\"${path}\"")
    endif()
    set(source ${CMAKE_CURRENT_BINARY_DIR}/${name}/${mangled}.${language})
    file(CONFIGURE OUTPUT ${source} CONTENT "#include ${include}\n")
    list(APPEND sources ${source})
  endforeach()
  if(sources)
    add_library(${name} OBJECT ${sources})
    target_compile_options(${name} PRIVATE -O0 -g0)
    _chronik_root(${name} ALONE)
    target_link_libraries(${name} PRIVATE chronik_interfaces)
  endif()
endfunction()

# The ABI: as C and as C++; gcc also refuses padding that a compiler would have to insert, which would hide in the layout.
file(GLOB_RECURSE abi CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/interfaces/chronik/*.h)
chronik_header_check(chronik_abi_headers_c c ${abi})
chronik_header_check(chronik_abi_headers_cc cc ${abi})
if(CMAKE_C_COMPILER_ID STREQUAL "GNU")
  target_compile_options(chronik_abi_headers_c PRIVATE -Wpadded)
endif()

file(GLOB_RECURSE headers CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/kernel/*.h ${PROJECT_SOURCE_DIR}/plugins/*.h
  ${PROJECT_SOURCE_DIR}/features/*.h ${PROJECT_SOURCE_DIR}/sdk/include/*.h ${PROJECT_SOURCE_DIR}/sdk/conformance/*.h)
chronik_header_check(chronik_headers cc ${headers})
set_target_properties(chronik_headers PROPERTIES EXCLUDE_FROM_ALL ON)  # tools/lint/alone.py uses its compile commands
# With what those headers are made of that include generated ones.
find_package(jsoncpp QUIET)
foreach(library IN ITEMS chronik_sdk jsoncpp_lib GTest::gtest transport_thrift_rpc)
  if(TARGET ${library})
    target_link_libraries(chronik_headers PRIVATE ${library})
  endif()
endforeach()
# The protocol's headers are generated.
if(TARGET chronik_protocol)
  add_dependencies(chronik_headers chronik_protocol)
endif()

# The nemesis with recorded histories; see README.md. Only faulty_machine is part of the default build.
if(CHRONIK_SANITIZE OR NOT TARGET chronikd OR NOT TARGET chronikctl OR NOT TARGET log_wal OR NOT TARGET snapshot_local)
  return()
endif()
set(output ${CMAKE_BINARY_DIR}/histories)

add_library(faulty_machine MODULE faulty_machine.cc)
target_link_libraries(faulty_machine PRIVATE ${CMAKE_DL_LIBS})

# A broker with known bugs (cmake/Mutants.cmake), in the folders whose bugs the nemesis looks for.
set(mutated ${CHRONIK_MUTATED_SOURCES})
list(FILTER mutated INCLUDE REGEX "/kernel/(api|partition|raft)/[^/]+$")
find_package(glog REQUIRED)
find_package(jsoncpp REQUIRED)
find_package(OpenSSL REQUIRED)
get_target_property(libraries chronikd LINK_LIBRARIES)
chronik_executable(chronikd_with_bugs SOURCES planted_bug.cc ${mutated} $<TARGET_OBJECTS:chronikd> LIBS ${libraries})

get_target_property(sources log_wal_core SOURCES)
list(APPEND sources plugin.cc)
list(TRANSFORM sources PREPEND ${PROJECT_SOURCE_DIR}/plugins/log_wal/)
get_target_property(libraries log_wal_core LINK_LIBRARIES)
chronik_plugin(log_wal_with_bugs SOURCES ${sources} planted_bug.cc LIBS ${libraries} DIR ${output})
set_target_properties(log_wal_with_bugs PROPERTIES OUTPUT_NAME log_wal)

target_compile_definitions(chronikd_with_bugs PRIVATE CHRONIK_MUTATIONS)
target_compile_definitions(log_wal_with_bugs PRIVATE CHRONIK_MUTATIONS)
set(targets faulty_machine chronikd_with_bugs log_wal_with_bugs)
set_target_properties(${targets} PROPERTIES EXCLUDE_FROM_ALL ON RUNTIME_OUTPUT_DIRECTORY ${output} LIBRARY_OUTPUT_DIRECTORY ${output})
set_target_properties(faulty_machine PROPERTIES EXCLUDE_FROM_ALL OFF)
add_custom_target(histories DEPENDS ${targets})

chronik_python_test(histories_machine_test FILE machine_test.py TIMEOUT 600 LABEL histories CONFIGURATION histories)
chronik_python_test(histories_planted_bugs_test FILE planted_bugs_test.py TIMEOUT 7200 LABEL histories CONFIGURATION histories)
set_tests_properties(histories_planted_bugs_test PROPERTIES SKIP_RETURN_CODE 77)

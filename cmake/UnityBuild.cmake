# Unity builds: with CHRONIK_UNITY_SIZE above 1, the C++ sources of a target are compiled in batches of that size.
#
# CMake's own unity build names the sources by absolute path, so ccache would miss in every other clone.
#
# Two source properties apply: SKIP_UNITY_BUILD_INCLUSION compiles a source alone, and sources share a batch only if their
# UNITY_GROUP is the same. A batch gets the COMPILE_OPTIONS of its first source.

# g++ needs several GiB for a whole folder.
if(NOT CHRONIK_CLANG AND CHRONIK_UNITY_SIZE GREATER 10)
  set(CHRONIK_UNITY_SIZE 10)
endif()

# chronik_alone(a.cc ...): sources of this folder that use names of their neighbours, so that a unity build compiles them alone.
function(chronik_alone)
  set_source_files_properties(${ARGN} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
endfunction()

# chronik_unit(a.cc ...): like chronik_alone, but these sources share one unit.
function(chronik_unit first)
  set_source_files_properties(${first} ${ARGN} PROPERTIES UNITY_GROUP ${first})
endfunction()

# chronik_unify(target): batches the target's sources after all folders are read, because later folders read and mark them.
function(chronik_unify target)
  if(CHRONIK_UNITY_SIZE GREATER 1)
    cmake_language(EVAL CODE "cmake_language(DEFER DIRECTORY [[${PROJECT_SOURCE_DIR}]] CALL _chronik_batch ${target})")
  endif()
endfunction()

function(_chronik_batch target)
  get_target_property(sources ${target} SOURCES)
  get_target_property(source_dir ${target} SOURCE_DIR)
  get_target_property(binary_dir ${target} BINARY_DIR)
  set(compiled)
  set(groups)
  foreach(source IN LISTS sources)
    cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY ${source_dir} NORMALIZE OUTPUT_VARIABLE path)
    set(alone ON)
    if(source MATCHES "\\.cc$")
      get_property(alone SOURCE ${path} TARGET_DIRECTORY ${target} PROPERTY SKIP_UNITY_BUILD_INCLUSION)
      get_property(group SOURCE ${path} TARGET_DIRECTORY ${target} PROPERTY UNITY_GROUP)
    endif()
    if(path IN_LIST CHRONIK_MUTATED_SOURCES)
      cmake_path(GET path PARENT_PATH folder)
      cmake_path(GET folder FILENAME group)
    endif()
    if(alone)
      list(APPEND compiled ${source})
    else()
      list(APPEND groups "group_${group}")
      list(APPEND "group_${group}" ${path})
    endif()
  endforeach()

  list(REMOVE_DUPLICATES groups)
  set(number 0)
  foreach(group IN LISTS groups)
    while(${group})
      list(SUBLIST ${group} 0 ${CHRONIK_UNITY_SIZE} batch)
      list(REMOVE_ITEM ${group} ${batch})
      math(EXPR number "${number} + 1")
      set(file ${binary_dir}/${target}.unity/UnifiedSource${number}.cc)
      _chronik_write_batch(${target} ${file} ${batch})
      list(GET batch 0 first)
      get_property(options SOURCE ${first} TARGET_DIRECTORY ${target} PROPERTY COMPILE_OPTIONS)
      set_property(SOURCE ${file} TARGET_DIRECTORY ${target} PROPERTY COMPILE_OPTIONS ${options})
      list(APPEND compiled ${file})
    endwhile()
  endforeach()
  set_property(TARGET ${target} PROPERTY SOURCES ${compiled})
endfunction()

# Names each source relative to one of the two include roots.
function(_chronik_write_batch target file)
  set(text)
  foreach(path IN LISTS ARGN)
    set(root ${PROJECT_SOURCE_DIR})
    cmake_path(IS_PREFIX PROJECT_BINARY_DIR ${path} generated)
    if(generated)
      set(root ${PROJECT_BINARY_DIR})
      set_property(SOURCE ${file} TARGET_DIRECTORY ${target} APPEND PROPERTY OBJECT_DEPENDS ${path})
    endif()
    cmake_path(RELATIVE_PATH path BASE_DIRECTORY ${root})
    string(APPEND text "#include \"${path}\"\n")
  endforeach()
  file(CONFIGURE OUTPUT ${file} CONTENT "${text}")
endfunction()

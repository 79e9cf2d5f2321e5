# chronik needs the C++ library of GCC 16. A new build directory compiles against it with clang 22, if that is installed and no
# other compiler is named: clang instantiates templates once, in the precompiled headers, and g++ in every unit. `CXX=g++` chooses g++.
if(NOT CMAKE_CXX_COMPILER AND NOT CMAKE_C_COMPILER AND NOT CMAKE_TOOLCHAIN_FILE AND "$ENV{CXX}$ENV{CC}" STREQUAL "")
  find_program(_chronik_clang clang++-22 NO_CACHE)
  if(_chronik_clang)
    set(ENV{CC} clang-22)
    set(ENV{CXX} clang++-22)
  endif()
endif()

# By itself, clang finds only a GCC below /usr.
if("${CMAKE_CXX_COMPILER}$ENV{CXX}" STREQUAL "clang++-22" AND NOT CMAKE_SYSROOT)
  execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE _chronik_libgcc OUTPUT_STRIP_TRAILING_WHITESPACE)
  if(_chronik_libgcc)
    file(REAL_PATH ${_chronik_libgcc} _chronik_libgcc)
    cmake_path(GET _chronik_libgcc PARENT_PATH _chronik_gcc)
    set(CMAKE_CXX_FLAGS_INIT --gcc-install-dir=${_chronik_gcc})
  endif()
endif()

# A build directory keeps its compiler. By this digest, tools/refresh_build.py sees that the choice above has changed.
file(SHA256 ${CMAKE_CURRENT_LIST_FILE} _chronik_choice)
set(CHRONIK_COMPILER_CHOICE ${_chronik_choice} CACHE STRING "The digest of cmake/Compiler.cmake when the compiler was chosen")

# Call it after project().
function(chronik_require_libstdcxx release)
  include(CheckCXXSourceCompiles)
  check_cxx_source_compiles("#include <version>\nstatic_assert(_GLIBCXX_RELEASE >= ${release});\nint main() {}" CHRONIK_HAS_LIBSTDCXX)
  if(NOT CHRONIK_HAS_LIBSTDCXX)
    unset(CHRONIK_HAS_LIBSTDCXX CACHE)
    message(FATAL_ERROR "${CMAKE_CXX_COMPILER} does not use the C++ library of GCC ${release} or later. "
                        "`tools/dev --conda build` takes the toolchain from conda-forge.")
  endif()
  # The system's loader may know only an older copy of the library. Plugins may have no search path, and use the program's copy.
  separate_arguments(flags UNIX_COMMAND "${CMAKE_CXX_FLAGS}")
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} ${flags} -print-file-name=libstdc++.so
                  OUTPUT_VARIABLE library OUTPUT_STRIP_TRAILING_WHITESPACE)
  file(REAL_PATH ${library} library)
  cmake_path(GET library PARENT_PATH folder)
  set(CMAKE_EXE_LINKER_FLAGS "${CMAKE_EXE_LINKER_FLAGS} -Wl,-rpath,${folder}" PARENT_SCOPE)
endfunction()

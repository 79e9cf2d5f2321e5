# Chooses clang 19 for a new build directory if it is installed and no other compiler is named. It instantiates templates once,
# in the precompiled headers, where g++ does so in every unit. `CXX=g++` chooses g++.
if(NOT CMAKE_CXX_COMPILER AND NOT CMAKE_C_COMPILER AND NOT CMAKE_TOOLCHAIN_FILE AND "$ENV{CXX}$ENV{CC}" STREQUAL "")
  find_program(_chronik_clang clang++-19 NO_CACHE)
  if(_chronik_clang)
    set(ENV{CC} clang-19)
    set(ENV{CXX} clang++-19)
  endif()
endif()

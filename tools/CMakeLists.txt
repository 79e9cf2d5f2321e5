# Programs beside the broker, and the checks of the house (lint/).
# The broker's parts that it is made of may be left out of a build.
if(TARGET chronikd)
  add_subdirectory(client)
  add_subdirectory(from_kafka)
  add_subdirectory(ctl)
  add_subdirectory(launcher)
endif()
add_subdirectory(bench)

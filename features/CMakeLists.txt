# The features of all.h. Each folder defines the library chronik_NAME_node, which chronikd links.
chronik_library(chronik_features SOURCES node.cc)
foreach(feature IN LISTS CHRONIK_FEATURES)
  add_subdirectory(${feature})
  target_link_libraries(chronik_features PRIVATE chronik_${feature}_node)
endforeach()
set(CHRONIK_FEATURE_COMMANDS ${CMAKE_CURRENT_SOURCE_DIR}/commands.cc CACHE INTERNAL "A source of chronikctl")

# The plain structs that the layers of a broker exchange: requests, outcomes, reports and settings. Headers only.
add_library(chronik_model INTERFACE)
target_link_libraries(chronik_model INTERFACE chronik_base chronik_records)

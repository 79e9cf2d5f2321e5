# Topic policies.
add_subdirectory(node)

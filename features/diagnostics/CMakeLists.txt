# Clients, events and slow requests, for operators.
add_subdirectory(pure)
add_subdirectory(node)

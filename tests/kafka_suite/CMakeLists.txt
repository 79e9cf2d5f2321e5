# Apache Kafka's own tests; see README.md. Only their authorizer is built here.
chronik_plugin(trusted_listeners SOURCES trusted_listeners.c DIR ${PROJECT_BINARY_DIR}/test/plugins)

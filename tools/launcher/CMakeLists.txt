# chronik-launch: starts chronikd with the settings of an Apache Kafka broker. The scripts give the image Kafka's commands.
find_package(CLI11 REQUIRED)
chronik_executable(chronik-launch SOURCES kafka_data.cc main.cc other_brokers.cc ready_line.cc zookeeper_session.cc
  LIBS chronik_from_kafka Boost::headers CLI11::CLI11
  INSTALL broker)
# Both are installed together, so a build of chronikctl has to leave this one, too.
add_dependencies(chronikctl chronik-launch)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/packaging/container/kafka DESTINATION share/chronik USE_SOURCE_PERMISSIONS
  COMPONENT broker)

# A project of its own, which needs only the installed SDK and RocksDB. README.md has the commands.
cmake_minimum_required(VERSION 4.4)
project(log_rocksdb VERSION 1.1.0 LANGUAGES C CXX)

find_package(chronik-sdk 1.3 REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(ROCKSDB REQUIRED IMPORTED_TARGET rocksdb>=7.8)

chronik_add_plugin(log_rocksdb blob_mover.cc database.cc log_editor.cc log_reader.cc plugin.cc reclaimer.cc round.cc store.cc)
target_compile_options(log_rocksdb PRIVATE -Wall -Wextra)
target_link_libraries(log_rocksdb PRIVATE PkgConfig::ROCKSDB)
# RocksDB's threads and flags live as long as the process, so it must never be unloaded.
target_link_options(log_rocksdb PRIVATE -Wl,-z,nodelete)
install(TARGETS log_rocksdb LIBRARY DESTINATION lib/chronik/plugins)
install(FILES README.md DESTINATION share/doc/chronik-log-rocksdb)

enable_testing()
add_test(NAME log_rocksdb_check COMMAND ${CHRONIK_PREFIX}/bin/chronik-plugin-check $<TARGET_FILE:log_rocksdb>)

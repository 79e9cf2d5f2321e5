# L1: record batches v2 - view, validate, stamp, (de)compress, build - and the state of idempotent producers. Pure: no I/O,
# thread, clock or log.
find_package(PkgConfig REQUIRED)
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(LZ4 REQUIRED IMPORTED_TARGET liblz4)
pkg_check_modules(ZLIB REQUIRED IMPORTED_TARGET zlib)
find_package(Snappy REQUIRED)
chronik_library(chronik_records
  SOURCES assign.cc batch.cc builder.cc compaction.cc compression.cc control.cc decoder.cc encoder.cc payload_reader.cc
          producer_state.cc record.cc record_scanner.cc recompress.cc snappy_framing.cc split.cc
          transaction_index.cc unmarked.cc validate.cc hidden_offsets.cc
  PUBLIC chronik_base
  PRIVATE PkgConfig::ZSTD PkgConfig::LZ4 PkgConfig::ZLIB Snappy::snappy)
chronik_test(records_test SOURCES batch_test.cc compression_test.cc record_scanner_test.cc validate_test.cc LIBS chronik_records)
chronik_test(compaction_test SOURCES compaction_test.cc unmarked_test.cc LIBS chronik_records)
chronik_test(producer_state_test SOURCES hidden_offsets_test.cc producer_state_test.cc transactions_test.cc LIBS chronik_records)
chronik_alone(record_scanner_test.cc transactions_test.cc validate_test.cc)
chronik_fuzzer(records_fuzz SOURCES records_fuzz.cc LIBS chronik_records CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)

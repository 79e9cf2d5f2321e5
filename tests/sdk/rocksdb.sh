#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Builds a copy of plugins/log_rocksdb against the installed SDK alone, in build/rocksdb. Then runs the kits and
# the broker's own tests on it. Needs a finished build/release.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
readonly work=$PWD/build/rocksdb
readonly plugin=$work/build/log_rocksdb.so

cmake --install build/release --prefix "$work/prefix" >/dev/null
rm -rf "$work/source"
cp -a plugins/log_rocksdb "$work/source"
cmake -S "$work/source" -B "$work/build" -G Ninja -DCMAKE_BUILD_TYPE=Release -DCMAKE_PREFIX_PATH="$work/prefix" \
  -DCMAKE_COMPILE_WARNING_AS_ERROR=ON
cmake --build "$work/build" --parallel "$(nproc)"

"$work/prefix/bin/chronik-plugin-check" "$plugin"
"$work/prefix/bin/chronik-log-store-conformance" --plugin "$plugin" --gtest_filter='Space.*:FullDisk.*:Gap*' \
  --option memtable_size=1MiB --option erase_delay=1s --erase-ms 1000
"$work/prefix/bin/chronik-cluster-conformance" "$plugin" --option memtable_size=1MiB

CHRONIK_TEST_OTHER_STORE=$plugin ctest --test-dir build/release -R '^store_moves_test$' --output-on-failure --no-tests=error
export CHRONIK_TEST_LOG_STORE=$plugin
unshare --map-root-user --mount ctest --test-dir build/release -C rocksdb -L '^rocksdb$' --output-on-failure --no-tests=error
suites='clients|groups|transactions|cluster|reassign|membership|lost_majority|cluster_compaction|log_start|faults|all_features'
ctest --test-dir build/release -R "^($suites)_test\$" -j "$((2 * $(nproc)))" --output-on-failure --no-tests=error

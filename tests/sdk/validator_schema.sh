#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Builds a copy of plugins/validator_schema against the installed SDK alone, in build/validator_schema. Then runs
# its tests on that build. Needs a finished build/release.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
readonly work=$PWD/build/validator_schema

cmake --install build/release --prefix "$work/prefix" --component sdk >/dev/null
rm -rf "$work/source"
cp -a plugins/validator_schema "$work/source"
cmake -S "$work/source" -B "$work/build" -G Ninja -DCMAKE_BUILD_TYPE=Release -DCMAKE_PREFIX_PATH="$work/prefix" \
  -DCMAKE_COMPILE_WARNING_AS_ERROR=ON
cmake --build "$work/build" --parallel "$(nproc)"

export CHRONIK_TEST_VALIDATOR=$work/build/validator_schema.so
ctest --test-dir build/release -R '^schema_(formats|sources|registries|broker)_test$' --output-on-failure --no-tests=error

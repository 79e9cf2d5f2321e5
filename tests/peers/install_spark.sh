#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Installs pyspark from PyPI (450 MB) and its Kafka connector from Maven Central into build/peers/spark, each checked by its
# SHA-256. Exit status 77 and one line where that cannot be done; 1 where a jar is not what it should be.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
readonly source=tests/clients/interop/spark installed=build/peers/spark skipped=77

tests/peers/fetch_jars.sh "$source" "$installed/connector" | sed 's/^skipped: /skipped: Spark: /'
rm -rf "$installed/m2"
if ! cmp -s "$source/requirements.txt" "$installed/requirements.txt"; then
  rm -f "$installed/requirements.txt"
  tests/peers/create_venv.sh "$installed/python"
  if ! timeout 1800 "$installed/python/bin/pip" install -q --no-cache-dir --require-hashes -r "$source/requirements.txt" \
    >"$installed/pip.log" 2>&1; then
    echo "skipped: pyspark could not be installed (no network?); see $installed/pip.log"
    exit $skipped
  fi
  cp "$source/requirements.txt" "$installed/"
fi
echo "Spark and its Kafka connector are in $installed"

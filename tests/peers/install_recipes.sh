#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Gets the programs of docs/recipes.md into build/peers/recipes. Exit status 77 and one line if they cannot be had.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
readonly installed=build/peers/recipes list=tests/recipes/requirements.txt

for name in apicurio debezium flink; do tests/peers/fetch_jars.sh "tests/recipes/$name" "$installed/$name"; done
tests/peers/fetch_jars.sh tests/kafka_suite build/peers/kafka-suite/lib  # for JUnit
tests/peers/install_conda_tool.sh postgres postgresql=17 >/dev/null
rm -rf "$installed/m2"
cmp -s $list $installed/requirements.txt && exit
tests/peers/create_venv.sh $installed/python
if ! timeout 600 $installed/python/bin/pip install -q -r $list >$installed/pip.log 2>&1; then
  echo "skipped: the Python programs could not be installed (no network?); see $installed/pip.log"
  exit 77
fi
cp $list $installed

#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Gets the jars of Kafka's own tests into build/peers/kafka-suite, and compiles the runner of tests/kafka_suite.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
readonly installed=$PWD/build/peers/kafka-suite

tests/peers/fetch_jars.sh tests/kafka_suite "$installed/lib"
rm -rf "$installed"/{m2,classes,patched}
javac -proc:none -nowarn -cp "$installed/lib/*" -d "$installed/classes" tests/kafka_suite/*.java
java -cp "$installed/classes:$installed/lib/*" shim.Patch "$installed/patched"

#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Gets Kafka's tools and Streams with all that they need from Maven Central into build/peers/java/lib, and Kafka Connect into
# build/peers/java/connect, checks the SHA-256 of each jar, and compiles the programs of tests/clients/interop/java. Exit status
# 77 and one line where that cannot be done; 1 where a jar is not what it should be.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
readonly source=$PWD/tests/clients/interop/java installed=$PWD/build/peers/java

tests/peers/fetch_jars.sh "$source" "$installed/lib"
tests/peers/fetch_jars.sh "$source/connect" "$installed/connect"
rm -rf "$installed/m2" "$installed/classes"
mkdir "$installed/classes"
javac -nowarn -cp "$installed/lib/*" -d "$installed/classes" "$source"/*.java
echo "Kafka's programs and those of ${source#"$PWD/"} are in ${installed#"$PWD/"}"

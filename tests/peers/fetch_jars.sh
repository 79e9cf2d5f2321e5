#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# fetch_jars.sh SOURCE TO: gets the jars of SOURCE/pom.xml, and checks them against SOURCE/jars.sha256. Exit status 77 and one
# line if they cannot be had. Maven's repository is left beside TO, as m2; the user's own is neither trusted nor changed.
set -euo pipefail
source=$(realpath "$1") to=$(realpath -m "$2")
beside=$(dirname "$to")

matches() { (cd "$to" 2>/dev/null && sha256sum --quiet -c "$source/jars.sha256" >/dev/null 2>&1); }

for tool in mvn javac; do
  command -v $tool >/dev/null || { echo "skipped: $tool is not here (apt-get install maven default-jdk-headless)"; exit 77; }
done
matches && exit
rm -rf "$to"
mkdir -p "$to"
if ! timeout 600 mvn -q -B -f "$source/pom.xml" -Dmaven.repo.local="$beside/m2" dependency:copy-dependencies \
  -DincludeScope=runtime -DoutputDirectory="$to" >"$beside/maven.log" 2>&1 </dev/null; then
  echo "skipped: Maven could not fetch Kafka's programs (no network?); see $beside/maven.log"
  exit 77
fi
matches || { echo "error: the jars in $to do not have the SHA-256 of $source/jars.sha256" >&2; exit 1; }

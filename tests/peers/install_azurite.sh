#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Installs Azurite from npm, as azurite/package-lock.json pins it, into $CHRONIK_PEERS (~/.cache/chronik-peers), and prints the
# path of its blob service. Exit status 77 and one line if it cannot be installed.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/azurite"
readonly prefix=${CHRONIK_PEERS:-${XDG_CACHE_HOME:-$HOME/.cache}/chronik-peers}/azurite skipped=77

if ! command -v npm >/dev/null; then
  echo "skipped: Azurite needs Node.js and npm, which are not here" >&2
  exit $skipped
fi
mkdir -p "$prefix"
exec 9>"$prefix.lock"
flock 9
if ! cmp -s package-lock.json "$prefix/installed"; then
  cp package.json package-lock.json "$prefix/"
  if ! (cd "$prefix" && timeout 900 npm ci --ignore-scripts --no-audit --no-fund) >"$prefix.log" 2>&1 </dev/null; then
    echo "skipped: Azurite could not be installed (no network?); see $prefix.log" >&2
    exit $skipped
  fi
  cp package-lock.json "$prefix/installed"
fi
echo "$prefix/node_modules/.bin/azurite-blob"

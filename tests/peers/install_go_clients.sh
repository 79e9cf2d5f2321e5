#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Builds the programs of the Go clients in tests/clients/interop/go into build/peers/go; their libraries come from the Go module
# proxy, each as go.sum has it. Exit status 77 and one line where that cannot be done.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
readonly source=tests/clients/interop/go installed=$PWD/build/peers/go skipped=77

if ! command -v go >/dev/null; then
  echo "skipped: the Go clients are built with Go, which is not here"
  exit $skipped
fi
mkdir -p "$installed"
if ! (cd "$source" && timeout 600 go mod download) >"$installed/log" 2>&1 </dev/null; then
  echo "skipped: the Go clients could not be had (no network?); see $installed/log"
  exit $skipped
fi
(cd "$source" && nice go build -mod=readonly -o "$installed/" ./franz ./kversion ./sarama ./segmentio ./shareworker)
echo "the programs of $source are in $installed"

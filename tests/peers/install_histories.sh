#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Tests and builds the clients and checkers of tests/histories/go as build/peers/histories. franz-go and Porcupine come from the
# Go module proxy, each as go.sum has it. Exit status 77 and one line where that cannot be done.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
readonly installed=$PWD/build/peers/histories skipped=77

if ! command -v go >/dev/null; then
  echo "skipped: the clients of the nemesis are built with Go, which is not here"
  exit $skipped
fi
mkdir -p build/peers
cd tests/histories/go
if ! timeout 600 go mod download >"$installed.log" 2>&1 </dev/null; then
  echo "skipped: franz-go and Porcupine could not be downloaded (no network?); see $installed.log"
  exit $skipped
fi
gofmt -d .
go vet ./...
go test ./check
go build -o "$installed" .

#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Installs the Python clients of tests/clients/interop/python/requirements.txt from PyPI into build/peers/python, a virtual
# environment; pip checks their SHA-256. Exit status 77 and one line where that cannot be done.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
readonly list=tests/clients/interop/python/requirements.txt installed=build/peers/python skipped=77

if ! cmp -s "$list" "$installed/requirements.txt"; then
  rm -rf "$installed"
  tests/peers/create_venv.sh "$installed"
  if ! timeout 300 "$installed/bin/pip" install -q --require-hashes --only-binary :all: -r "$list" >build/peers/python.log 2>&1
  then
    echo "skipped: the Python clients could not be installed (no network?); see build/peers/python.log"
    exit $skipped
  fi
  cp "$list" "$installed/"
fi
echo "the clients of $list are in $installed"

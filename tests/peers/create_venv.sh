#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Creates an empty virtual environment in the folder $1, with the Python of .python-version. The pinned wheels are for that version.
# Exit status 77 and one line where that cannot be done.
set -euo pipefail
python=python$(<"$(dirname "${BASH_SOURCE[0]}")/../../.python-version")

if ! "$python" -m venv --clear "$1" >/dev/null 2>&1; then
  echo "skipped: $1 needs $python with its module venv, which is not here"
  exit 77
fi

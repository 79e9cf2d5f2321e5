#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Installs a program from conda-forge, once, into $CHRONIK_PEERS (~/.cache/chronik-peers), and prints its path.
# usage: install_conda_tool.sh PROGRAM PACKAGE. Exit status 77 and one line if it cannot be installed.
set -euo pipefail

readonly program=$1 package=$2 skipped=77
readonly folder=${CHRONIK_PEERS:-${XDG_CACHE_HOME:-$HOME/.cache}/chronik-peers}
readonly prefix=$folder/conda-${package//=/-}

mkdir -p "$folder"
exec 9>"$prefix.lock"
flock 9
if [[ ! -x $prefix/bin/$program ]]; then
  if ! command -v micromamba >/dev/null; then
    echo "skipped: $package is installed with micromamba, which is not here" >&2
    exit $skipped
  fi
  if ! timeout 900 micromamba create --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge "$package" \
    >"$prefix.log" 2>&1 </dev/null; then
    echo "skipped: $package could not be installed (no network?); see $prefix.log" >&2
    exit $skipped
  fi
fi
echo "$prefix/bin/$program"

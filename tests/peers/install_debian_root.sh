#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Makes a bare Debian 12 root from this machine's apt sources, once, as an archive in $CHRONIK_PEERS
# (~/.cache/chronik-peers), and prints its path. Exit status 77 and one line if it cannot be made.
# For another root: install_debian_root.sh NAME SUITE [OPTION OF MMDEBSTRAP...]
set -euo pipefail

readonly skipped=77
readonly folder=${CHRONIK_PEERS:-${XDG_CACHE_HOME:-$HOME/.cache}/chronik-peers}
readonly archive=$folder/debian-${1:-12}.tar suite=${2:-bookworm}

mkdir -p "$folder"
exec 9>"$archive.lock"
flock 9
if [[ ! -f $archive ]]; then
  sources=()
  for file in /etc/apt/sources.list /etc/apt/sources.list.d/debian.sources; do
    [[ -s $file ]] || continue
    sources+=("$archive.${file##*/}")
    sed "s/bookworm/$suite/g" "$file" >"${sources[-1]}"
  done
  if ! mmdebstrap --variant=apt --format=tar --dpkgopt=force-unsafe-io "${@:3}" "$suite" "$archive.new" "${sources[@]}" \
    >"$archive.log" 2>&1 </dev/null; then
    echo "skipped: a Debian root could not be made (no network?); see $archive.log" >&2
    exit $skipped
  fi
  mv "$archive.new" "$archive"
fi
echo "$archive"

#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Makes a bare Debian 12 root from this machine's apt sources, once, as an archive in $CHRONIK_PEERS
# (~/.cache/chronik-peers), and prints its path. Exit status 77 and one line if it cannot be made.
set -euo pipefail

readonly skipped=77
readonly folder=${CHRONIK_PEERS:-${XDG_CACHE_HOME:-$HOME/.cache}/chronik-peers}
readonly archive=$folder/debian-12.tar

mkdir -p "$folder"
exec 9>"$archive.lock"
flock 9
if [[ ! -f $archive ]]; then
  sources=()
  for file in /etc/apt/sources.list /etc/apt/sources.list.d/debian.sources; do
    [[ ! -s $file ]] || sources+=("$file")
  done
  if ! mmdebstrap --variant=apt --format=tar --dpkgopt=force-unsafe-io bookworm "$archive.new" "${sources[@]}" \
    >"$archive.log" 2>&1 </dev/null; then
    echo "skipped: a Debian root could not be made (no network?); see $archive.log" >&2
    exit $skipped
  fi
  mv "$archive.new" "$archive"
fi
echo "$archive"

#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Builds a released commit from git, for the tests that need an earlier release. usage: build_release.sh [COMMIT]
# Installs the programs, the plugins, the SDK and the sources of its tests once into $CHRONIK_PEERS
# (~/.cache/chronik-peers) and prints that folder. Exit status 77 and one line if the commit is not in this clone; 1 if it
# does not build.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

readonly wanted=${1:-d3e63397} skipped=77
readonly folder=${CHRONIK_PEERS:-${XDG_CACHE_HOME:-$HOME/.cache}/chronik-peers}

if ! commit=$(git rev-parse --quiet --verify "$wanted^{commit}" 2>/dev/null); then
  echo "skipped: commit $wanted is not in this clone (a shallow clone needs git fetch --unshallow)" >&2
  exit $skipped
fi
readonly installed=$folder/chronik-${commit:0:12}

# The release sets the flags of the build type Release itself, so this uses a type that it does not know. -O0 compiles fastest,
# -w keeps a newer compiler's warnings from tripping the release's -Werror, and the prefix map keeps this machine's paths out.
# The policy minimum lets CMake 4 read the package file of Debian 12's jsoncpp.
# The unity batches are those of the release's own preset: in larger ones, file-local names collide.
build() { # scratch folder
  local flags="-O0 -w -ffile-prefix-map=$1/source=." plugins
  mkdir "$1/source" &&
    git archive "$commit" | tar -x -C "$1/source" &&
    cmake -S "$1/source" -B "$1/build" -G Ninja -DCMAKE_BUILD_TYPE=Peer -DCMAKE_C_FLAGS_PEER="$flags" \
      -DCMAKE_CXX_FLAGS_PEER="$flags" -DCHRONIK_TESTS=OFF -DCHRONIK_CCACHE=OFF -DCMAKE_POLICY_VERSION_MINIMUM=3.10 -DCHRONIK_UNITY_SIZE=100 &&
    mapfile -t plugins < <(cd "$1/source" && grep -L '^project(' plugins/*/CMakeLists.txt | xargs dirname) &&
    cmake --build "$1/build" --parallel "${CMAKE_BUILD_PARALLEL_LEVEL:-$(nproc)}" \
      --target chronikd tools/all "${plugins[@]/%//all}" &&
    cmake --install "$1/build" --prefix "$1/prefix" --strip &&
    cp -r "$1/source/sdk/test" "$1/prefix/sdk-tests" &&
    build_rocksdb "$1" "$flags"
}

# log_rocksdb is a project of its own, since release 0.3.0.
build_rocksdb() { # scratch folder, flags
  [[ -d $1/source/plugins/log_rocksdb ]] || return 0
  cmake -S "$1/source/plugins/log_rocksdb" -B "$1/rocksdb" -G Ninja -DCMAKE_BUILD_TYPE=Peer -DCMAKE_CXX_FLAGS_PEER="$2" \
    -DCMAKE_PREFIX_PATH="$1/prefix" &&
    cmake --build "$1/rocksdb" --parallel "${CMAKE_BUILD_PARALLEL_LEVEL:-$(nproc)}" &&
    install -D --strip -t "$1/prefix/lib/chronik/optional" "$1/rocksdb/log_rocksdb.so"
}

mkdir -p "$folder"
exec 9>"$installed.lock"
flock 9
if [[ ! -d $installed ]]; then
  # A folder of its own, so that a broken build leaves nothing under the final name.
  building=$(mktemp -d "$folder/building.XXXXXX")
  trap 'rm -rf "$building"' EXIT
  if ! build "$building" >"$installed.log" 2>&1 </dev/null; then
    echo "error: commit $wanted does not build; see $installed.log" >&2
    exit 1
  fi
  mv "$building/prefix" "$installed"
fi
echo "$installed"

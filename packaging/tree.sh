# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Sourced by build.sh and portable/build.sh, whose arguments are a finished build of the preset `portable`, the output directory,
# and the conda environment of the packaging tools: installs the build as a tree that needs only glibc.
umask 022

source=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
build=$(realpath "$1")
mkdir -p "$2"
# shellcheck disable=SC2034  # the callers read it
out=$(realpath "$2")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
python=$(sed -n 's/^CHRONIK_PYTHON:FILEPATH=//p' "$build/CMakeCache.txt")
environment=$(sed -n 's/^CMAKE_PREFIX_PATH:PATH=//p' "$build/CMakeCache.txt")
glibc=$(sed -n 's/^sysroot_PLATFORM=//p' "$source/tools/conda-packages.txt")
PATH=$environment/bin:$3/bin:$PATH

# The commit's time orders the packages of one version.
read -r _ release _ revision < <("$build/bin/chronikd" --version | tr -d '()')
version=$release
if commit=$(TZ=UTC git -C "$source" log -1 --date=format-local:%Y%m%d%H%M%S --format='%ct %cd.g%h' "${revision%-dirty}" -- 2>/dev/null); then
  export SOURCE_DATE_EPOCH=${commit% *}
  version+=+${commit#* }
fi

install_tree() { # tree
  local component
  for component in broker sdk; do
    cmake --install "$build" --prefix "$1" --component "$component" >/dev/null
  done
  "$python" -B "$source/packaging/manuals.py" "$1"
  "$python" -B "$source/packaging/install_manual.py" "$1"
  mkdir -p "$1/share/chronik-sdk/examples"
  cp -r "$source"/sdk/examples/store_{c,rust} "$1/share/chronik-sdk/examples"
  rm "$1"/share/chronik-sdk/examples/*/CMakeLists.txt  # they need the checkout; each README has the command
  cp "$build"/lib/chronik/optional/{validator_schema,log_rocksdb}.so "$1/lib/chronik/plugins"
  "$python" -B "$source/packaging/bundle_libraries.py" "$1" "$environment" "$glibc"
}

# Runs a talkative command, and shows its output only if it fails.
quietly() { "$@" >"$work/log" 2>&1 || { cat "$work/log" >&2; return 1; }; }

#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Compiles the sources that use glog and c-ares against newer versions than Debian 12 has, with -Werror, and runs their unit tests.
# The libraries are installed once from conda-forge into $CHRONIK_PEERS (~/.cache/chronik-peers).
# Exit status 77 and one line if they cannot be installed.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

readonly glog=0.7 cares=1.34 skipped=77
readonly folder=${CHRONIK_PEERS:-${XDG_CACHE_HOME:-$HOME/.cache}/chronik-peers}
readonly installed=$folder/glog-$glog-c-ares-$cares

# Keeps only the two libraries and what glog needs at run time, so that no other header or library hides the system's.
install_libraries() { # scratch folder
  timeout 600 micromamba create --yes --quiet --prefix "$1/env" --override-channels --channel conda-forge \
    "glog=$glog" "c-ares=$cares" &&
    mkdir -p "$1/kept/include" "$1/kept/lib" &&
    cp -r "$1"/env/include/{ares*.h,glog,gflags} "$1/kept/include" &&
    cp -P "$1"/env/lib/lib{cares,glog,gflags,stdc++}.so* "$1/kept/lib" &&
    mv "$1/kept" "$installed"
}

# Builds one test program with the warnings of cmake/Chronik.cmake and runs it.
check() { # name, sources and libraries
  local program=$scratch/$1
  shift
  "${CXX:-g++}" -std=c++23 -Wall -Wextra -Wpedantic -Wshadow -Wcast-qual -Wformat=2 -Wimplicit-fallthrough -Wundef \
    -Wnon-virtual-dtor -Woverloaded-virtual -Werror -fvisibility=hidden -DGLOG_USE_GLOG_EXPORT -DGLOG_USE_GFLAGS \
    -iquote . -Iinterfaces -Isdk/include -isystem "$installed/include" -L"$installed/lib" -Wl,-rpath,"$installed/lib" \
    -o "$program" "$@" -lgtest_main -lgmock -lgtest -pthread
  "$program" --gtest_brief=1
}

mkdir -p "$folder"
scratch=$(mktemp -d "$folder/building.XXXXXX")
trap 'rm -rf "$scratch"' EXIT
exec 9>"$installed.lock"
flock 9
if [[ ! -d $installed ]]; then
  if ! command -v micromamba >/dev/null; then
    echo "skipped: glog $glog and c-ares $cares are installed with micromamba, which is not here"
    exit $skipped
  fi
  if ! install_libraries "$scratch" >"$installed.log" 2>&1 </dev/null; then
    echo "skipped: glog $glog and c-ares $cares could not be installed (no network?); see $installed.log"
    exit $skipped
  fi
fi
exec 9>&-

check glog_sink_test kernel/main/glog_sink{,_test}.cc kernel/base/{invariant,log,logger_levels,result,printable}.cc -lglog \
  -isystem /usr/include/jsoncpp -ljsoncpp
check discovery_dns_test plugins/discovery_dns/*.cc -lcares
echo "newer libraries: ok with glog $glog and c-ares $cares"

#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Cross-compiles the broker for arm64 against Debian's libraries and GCC's from conda-forge, into build/arm64, and runs under_qemu.py under qemu-user.
# Exit status 77 and one line if the libraries cannot be fetched.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

libraries=$(sed -n '/^# \[run\]/,/^# \[build\]/{/-dev$/p}' tools/packages.txt | paste -sd,)
archive=$(tests/peers/install_debian_root.sh 12-arm64 bookworm --variant=extract --architectures=arm64 \
  --include="$libraries,libc6-dev,libgtest-dev")
if [[ ! -d build/arm64/gcc ]]; then
  micromamba create --yes --quiet --prefix "$PWD/build/arm64/gcc" --override-channels --channel conda-forge \
    {libstdcxx,libgcc}-devel_linux-aarch64=16 || { echo "skipped: micromamba could not fetch GCC's libraries" >&2; exit 77; }
fi
gcc=$(echo "$PWD"/build/arm64/gcc/lib/gcc/*/*)
root=$PWD/build/arm64/root
mkdir -p "$root"
tar -xf "$archive" -C "$root" ./lib ./usr
# Absolute links and paths would lead to this machine's libraries.
find "$root" -type l -lname '/*' -print0 | while IFS= read -rd '' link; do
  ln -sfnr "$root$(readlink "$link")" "$link"
done
sed -i "s#\"/usr#\"$root/usr#" "$root"/usr/lib/aarch64-linux-gnu/cmake/Snappy/*.cmake

export PKG_CONFIG_SYSROOT_DIR=$root PKG_CONFIG_LIBDIR=$root/usr/lib/aarch64-linux-gnu/pkgconfig:$root/usr/share/pkgconfig
cmake --preset run -B build/arm64 -DCMAKE_SYSTEM_NAME=Linux -DCMAKE_SYSTEM_PROCESSOR=aarch64 -DCMAKE_SYSROOT="$root" \
  -DCMAKE_{C,CXX}_COMPILER_TARGET=aarch64-linux-gnu -DCMAKE_FIND_ROOT_PATH_MODE_{LIBRARY,INCLUDE,PACKAGE}=ONLY \
  -DCMAKE_{C,CXX}_FLAGS="--gcc-install-dir=$gcc" -DCMAKE_BUILD_TYPE=Debug -DCMAKE_CXX_FLAGS_DEBUG=-O0 -DCHRONIK_WERROR=ON
cmake --build build/arm64 -j "$(nproc)" --target chronikd log_wal metrics_prometheus transport_tcp discovery_static
clang++-22 --target=aarch64-linux-gnu --sysroot="$root" --gcc-install-dir="$gcc" -Wl,-rpath,"$gcc" -std=c++20 -O2 \
  -Isdk/include -Iinterfaces sdk/test/snapshot_sink_test.cc -lgtest_main -lgtest -o build/arm64/sdk_test
PYTHONPATH=tests python3 -B tests/platforms/under_qemu.py

#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Makes the tarball, the rpm and the wheel from one tree that needs only glibc. `tools/dev portable` builds first, and calls this.
# usage: build.sh BUILD_DIRECTORY OUTPUT_DIRECTORY CONDA_PREFIX_OF_THE_PACKAGING_TOOLS
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# shellcheck source=packaging/tree.sh
. "$here/../tree.sh"
tree=$work/tree

make_rpm() {
  quietly rpmbuild -bb --define "_topdir $work/rpm" --define "_tmppath $work" --define "_rpmdir $out" \
    --define "chronik_version $version" --define "chronik_tree $tree" --define "chronik_source $source" \
    --define "chronik_glibc $glibc" "$here/chronik.spec"
}

make_wheel() {
  local root=$work/wheel info
  info=$root/chronik-$version.dist-info
  mkdir -p "$root/chronik/tree/bin" "$root/chronik/tree/lib" "$info/licenses"
  cp "$here"/python/chronik/{*.py,py.typed} "$root/chronik"
  cp "$tree"/bin/chronik{d,ctl} "$root/chronik/tree/bin"
  cp -r "$tree/lib/chronik" "$root/chronik/tree/lib"
  cp -r "$source/LICENSE" "$tree/share/doc/runtime" "$info/licenses"
  cp "$here/python/entry_points.txt" "$info"
  sed "s/@VERSION@/$version/" "$here/python/METADATA" >"$info/METADATA"
  printf '%s\n' 'Wheel-Version: 1.0' 'Generator: chronik' 'Root-Is-Purelib: false' \
    "Tag: py3-none-manylinux_${glibc/./_}_$(uname -m)" >"$info/WHEEL"
  quietly wheel pack --dest-dir "$out" "$root"
}

# The tree under one directory, which may be unpacked anywhere.
make_tarball() {
  local name
  name=chronik-$version-linux-$(uname -m)
  mv "$tree" "$work/$name"
  cp -r "$source/LICENSE" "$source/packaging/systemd" "$work/$name"
  tar -C "$work" --owner=0 --group=0 --mode=go-w --sort=name -czf "$out/$name.tar.gz" "$name"
}

rm -f "$out"/chronik*.{tar.gz,rpm,whl}
install_tree "$tree"
find "$tree"/{bin,lib/chronik/plugins} -type f ! -name chronik-cluster-conformance -exec strip --strip-debug {} +
make_rpm
make_wheel
make_tarball
ls "$out"/chronik*.{tar.gz,rpm,whl}

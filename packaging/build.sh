#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Makes the Debian packages from a finished build. `tools/dev package` builds first, and calls this.
# usage: build.sh BUILD_DIRECTORY OUTPUT_DIRECTORY CONDA_PREFIX_OF_THE_PACKAGING_TOOLS
set -euo pipefail

# shellcheck source=packaging/tree.sh
. "$(dirname "${BASH_SOURCE[0]}")/tree.sh"
root=$work/chronik/root

make_debs() {
  install -D -m 644 -t "$root/etc/chronik" "$source/packaging/systemd/chronik.toml"
  install -D -m 644 -t "$root/lib/systemd/system" "$source/packaging/systemd/chronik.service"
  mkdir "$root/usr/share/doc/chronikctl"
  mv "$root/usr/share/doc/runtime" "$root/usr/share/doc/chronikctl"
  cp -r "$source/packaging/debian" "$work/chronik"
  # Docker for Windows marks every file as executable, and debhelper would run these.
  chmod a-x "$work"/chronik/debian/{*.install,*.lintian-overrides,not-installed}
  printf 'chronik (%s) unstable; urgency=medium\n\n  * Built from source.\n\n -- %s  %s\n' "$version" \
    "$(sed -n 's/^Maintainer: //p' "$source/packaging/debian/control")" \
    "$(date -uR -d "@${SOURCE_DATE_EPOCH:-$(date +%s)}")" >"$work/chronik/debian/changelog"
  (cd "$work/chronik" && PATH=/usr/bin quietly dpkg-buildpackage --build=binary --no-sign --no-pre-clean)
  mkdir -p "$out/debug"
  mv "$work"/*-dbgsym_*.deb "$out/debug"
  mv "$work"/*.deb "$out"
}

rm -f "$out"/{.,debug}/chronik*.deb
install_tree "$root/usr"
make_debs
ls "$out"/*.deb

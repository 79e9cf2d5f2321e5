#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Makes the Debian packages and the tarball from a finished build. `tools/dev package` builds first, and calls this.
# usage: build.sh BUILD_DIRECTORY OUTPUT_DIRECTORY
set -euo pipefail

# shellcheck source=packaging/tree.sh
. "$(dirname "${BASH_SOURCE[0]}")/tree.sh"
root=$work/chronik/root

make_debs() {
  install -D -m 644 -t "$root/etc/chronik" "$source/packaging/systemd/chronik.toml"
  install -D -m 644 -t "$root/lib/systemd/system" "$source/packaging/systemd/chronik.service"
  cp -r "$source/packaging/debian" "$work/chronik"
  # Docker for Windows marks every file as executable, and debhelper would run these.
  chmod a-x "$work"/chronik/debian/{*.install,not-installed}
  printf 'chronik (%s) unstable; urgency=medium\n\n  * Built from source.\n\n -- %s  %s\n' "$version" \
    "$(sed -n 's/^Maintainer: //p' "$source/packaging/debian/control")" \
    "$(date -uR -d "@${SOURCE_DATE_EPOCH:-$(date +%s)}")" >"$work/chronik/debian/changelog"
  (cd "$work/chronik" && quietly dpkg-buildpackage --build=binary --no-sign --no-pre-clean)
  mkdir -p "$out/debug"
  mv "$work"/*-dbgsym_*.deb "$out/debug"
  mv "$work"/*.deb "$out"
}

# validator_schema is a project of its own, which is built against the installed SDK.
make_validator_deb() {
  local folder=$work/validator_schema
  quietly cmake -S "$source/plugins/validator_schema" -B "$folder" -G Ninja -DCMAKE_BUILD_TYPE=Release \
    -DCMAKE_PREFIX_PATH="$root/usr"
  quietly cmake --build "$folder" --parallel "$(nproc)" --target package
  mkdir -p "$out/plugins"
  mv "$folder"/*.deb "$out/plugins"
}

make_containerfile() {
  cp "$source"/packaging/container/{Containerfile,set-up} "$out"
  printf 'LABEL org.opencontainers.image.%s="%s"\n' title chronik version "$release" revision "$revision" >>"$out/Containerfile"
}

rm -f "$out"/chronik*.{deb,tar.gz} "$out"/{debug,plugins}/chronik*.deb
install_tree "$root/usr"
make_debs
make_validator_deb
"$python" -B "$source/packaging/bundle_libraries.py" "$root/usr"
make_tarball "$root/usr"
make_containerfile
ls "$out"/*.deb "$out"/plugins/*.deb "$out"/*.tar.gz

#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Makes the Debian packages and the tarball from a finished build. `tools/dev package` builds first, and calls this.
# usage: build.sh BUILD_DIRECTORY OUTPUT_DIRECTORY
set -euo pipefail
umask 022

source=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
build=$(realpath "$1")
mkdir -p "$2"
out=$(realpath "$2")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
root=$work/chronik/root

# The commit's time orders the packages of one version.
read -r _ release _ revision < <("$build/bin/chronikd" --version | tr -d '()')
version=$release
if commit=$(TZ=UTC git -C "$source" log -1 --date=format-local:%Y%m%d%H%M%S --format='%ct %cd.g%h' "${revision%-dirty}" -- 2>/dev/null); then
  export SOURCE_DATE_EPOCH=${commit% *}
  version+=+${commit#* }
fi

install_everything() {
  local component
  for component in broker sdk; do
    cmake --install "$build" --prefix "$root/usr" --component "$component" >/dev/null
  done
  /usr/bin/python3 -B "$source/packaging/manuals.py" "$root/usr"
  install -D -m 644 -t "$root/etc/chronik" "$source/packaging/systemd/chronik.toml"
  install -D -m 644 -t "$root/lib/systemd/system" "$source/packaging/systemd/chronik.service"
  /usr/bin/python3 -B "$source/packaging/install_manual.py" "$root/usr"
  mkdir -p "$root/usr/share/chronik-sdk/examples"
  cp -r "$source"/sdk/examples/store_{c,rust} "$root/usr/share/chronik-sdk/examples"
  rm "$root"/usr/share/chronik-sdk/examples/*/CMakeLists.txt  # they need the checkout; each README has the command
}

make_debs() {
  cp -r "$source/packaging/debian" "$work/chronik"
  printf 'chronik (%s) unstable; urgency=medium\n\n  * Built from source.\n\n -- %s  %s\n' "$version" \
    "$(sed -n 's/^Maintainer: //p' "$source/packaging/debian/control")" \
    "$(date -uR -d "@${SOURCE_DATE_EPOCH:-$(date +%s)}")" >"$work/chronik/debian/changelog"
  (cd "$work/chronik" && dpkg-buildpackage --build=binary --no-sign --no-pre-clean) >"$work/log" 2>&1 ||
    { cat "$work/log" >&2; return 1; }
  mkdir -p "$out/debug"
  mv "$work"/*-dbgsym_*.deb "$out/debug"
  mv "$work"/*.deb "$out"
}

# Prints the programs of the tree $1 that are not scripts.
binaries() {
  local program
  for program in "$1"/bin/*; do
    [[ $(head -c 2 "$program") == '#!' ]] || echo "$program"
  done
}

# Copies the shared libraries that the tree $1 needs, with their licenses. Only glibc comes from the machine it runs on.
bundle_libraries() {
  local library package
  mkdir -p "$1/lib/chronik/runtime" "$1/share/doc/runtime"
  while read -r library; do
    package=$(dpkg-query --search "*/$(basename "$(realpath "$library")")" | sed -n '1s/:.*//p')
    [[ $package == libc6* ]] && continue
    cp -L "$library" "$1/lib/chronik/runtime"
    cp -L "/usr/share/doc/$package/copyright" "$1/share/doc/runtime/$package-$(dpkg-query -W -f '${Version}' "$package")"
  done < <(binaries "$1" | xargs -d '\n' ldd "$1"/lib/chronik/plugins/*.so 2>/dev/null | awk '$2 == "=>" { print $3 }' | sort -u)
  # Unlike RUNPATH, a program's RPATH also applies to its plugins and libraries.
  binaries "$1" | xargs -d '\n' -n 1 patchelf --force-rpath --set-rpath "\$ORIGIN/../lib/chronik/runtime"
}

# The same files under one directory, which may be unpacked anywhere.
make_tarball() {
  local name
  name=chronik-$version-linux-$(uname -m)
  mv "$root/usr" "$work/$name"
  cp -r "$source/LICENSE" "$source/packaging/systemd" "$work/$name"
  binaries "$work/$name" | xargs -d '\n' strip --strip-debug "$work/$name"/lib/chronik/plugins/*.so
  bundle_libraries "$work/$name"
  tar -C "$work" --owner=0 --group=0 --mode=go-w --sort=name -czf "$out/$name.tar.gz" "$name"
}

make_containerfile() {
  cp "$source/packaging/container/Containerfile" "$out"
  printf 'LABEL org.opencontainers.image.%s="%s"\n' title chronik version "$release" revision "$revision" >>"$out/Containerfile"
}

rm -f "$out"/chronik*.{deb,tar.gz} "$out"/debug/chronik*.deb
install_everything
make_debs
make_tarball
make_containerfile
ls "$out"/*.deb "$out"/*.tar.gz

#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Collects the files of a release for this machine's architecture. `tools/dev release` builds the packages first, and calls this.
# usage: release.sh OUTPUT_DIRECTORY BASE_IMAGE HELM
set -euo pipefail
umask 022

out=$1 base=$2 helm=$3
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
read -r _ release _ revision < <(build/portable/bin/chronikd --version | tr -d '()')

# vfs and chroot need no daemon and no kernel module, so this also works in a container.
make_image() {
  local archive
  archive=$work/files/chronik-image-$release-$(uname -m).tar
  local buildah=(buildah --root "$work/images" --runroot "$work/run" --storage-driver vfs)
  "${buildah[@]}" build --quiet --isolation chroot --build-arg "BASE=$base" --tag chronik \
    --label "org.opencontainers.image.version=$release" --label "org.opencontainers.image.revision=$revision" \
    --build-context packages=build/packages .
  "${buildah[@]}" push --quiet chronik "docker-archive:$archive:chronik:latest"
  "${buildah[@]}" rmi --all --force >/dev/null
  gzip "$archive"
}

mkdir "$work/files"
cp build/packages/{.,debug}/*.deb build/portable-packages/chronik*.{tar.gz,rpm,whl} "$work/files"
"$helm" package packaging/helm/chronik --destination "$work/files" >/dev/null
make_image
(cd "$work/files" && sha256sum -- *) >"$work/SHA256SUMS"

# The directory appears only once it is complete.
mv "$work/SHA256SUMS" "$work/files"
rm -rf "$out"
mv "$work/files" "$out"
ls "$out"

# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Sourced by tools/dev: its commands package, portable and release.

# Builds the one tree of all packages, with the compiler and the libraries of conda-forge: only what is installed, which leaves
# out the tests, and all of it optimized.
build_product() {
  # shellcheck disable=SC2034  # tools/dev_conda.sh reads it
  local PACKAGES_FROM=conda targets
  BUILD=build/portable
  configure portable
  mapfile -t targets < <(ninja -C "$BUILD" -t targets all |
    sed -nE 's#^(bin/chronik(d|ctl|-bench|-launch|-plugin-check)|lib/chronik/plugins/[^/]+\.so): .*#\1#p')
  announce_minutes "$PRODUCT_CPU_MINUTES"
  compile "${targets[@]}" validator_schema log_rocksdb
  create_conda_environment package
  say "Packaging, which takes a few minutes"
}

package() {
  is_recent_debian || fail "the Debian packages are built on Debian 12 or later; here, use: tools/dev portable"
  install_packages package
  build_product
  packaging/build.sh "$BUILD" build/packages "$(conda_prefix_of package)"
}

portable() {
  build_product
  packaging/portable/build.sh "$BUILD" build/portable-packages "$(conda_prefix_of package)"
}

release() {
  local base=debian:12-slim changes
  if [[ ${1:-} == --base && $# -eq 2 ]]; then base=$2; elif [[ $# -gt 0 ]]; then fail "release does not know '$*'"; fi
  changes=$(git status --porcelain) || fail "a release is built from a clone, with git"
  [[ -z $changes ]] || fail "a release is built from a commit, and this clone has other changes"
  install_packages release
  package
  portable
  say "Collecting the release"
  packaging/release.sh build/dist "$base" "$(conda_prefix_of package)/bin/helm"
}

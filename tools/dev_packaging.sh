# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Sourced by tools/dev: its commands package, portable and release.

# Builds only what is installed, which leaves out the tests, and optimizes all of it. Takes a preset and further targets.
build_product() {
  local targets
  BUILD=build/$1
  configure "$1"
  mapfile -t targets < <(ninja -C "$BUILD" -t targets all |
    sed -nE 's#^(bin/chronik(d|ctl|-bench|-plugin-check)|lib/chronik/plugins/[^/]+\.so): .*#\1#p')
  compile "${targets[@]}" "${@:2}"
}

package() {
  is_recent_debian || fail "the Debian packages are built on Debian 12 or later; here, use: tools/dev portable"
  local PACKAGES_FROM=system
  install_packages package
  build_product production
  say "Packaging"
  packaging/build.sh "$BUILD" build/packages
}

portable() {
  # shellcheck disable=SC2034  # tools/dev_conda.sh reads it
  local PACKAGES_FROM=conda
  build_product portable validator_schema log_rocksdb
  say "Packaging"
  create_conda_environment package
  packaging/portable/build.sh "$BUILD" build/portable-packages "$CONDA_ENVIRONMENT" "$(conda_prefix_of package)"
}

# The two builds run in subshells, because each sets the variables of its own compiler.
release() {
  local base=debian:12-slim changes
  if [[ ${1:-} == --base && $# -eq 2 ]]; then base=$2; elif [[ $# -gt 0 ]]; then fail "release does not know '$*'"; fi
  changes=$(git status --porcelain) || fail "a release is built from a clone, with git"
  [[ -z $changes ]] || fail "a release is built from a commit, and this clone has other changes"
  create_conda_environment package
  install_packages release
  (package)
  (portable)
  say "Collecting the release"
  packaging/release.sh build/dist "$base" "$(conda_prefix_of package)/bin/helm"
}

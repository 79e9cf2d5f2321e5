#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Runs both commands of the README on HEAD as a user without root, in a bare root that has micromamba but no compiler, library or
# Python, and does not call itself Debian. It stays in build/conda. An argument replaces the commands.
# Exit status 77 and one line without root or micromamba, or if the root cannot be fetched.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
. tests/platforms/in_root.sh

micromamba=$(command -v micromamba) || { echo "skipped: micromamba is not here" >&2; exit 77; }
archive=$(tests/peers/install_debian_root.sh 12-with-mount bookworm --include=mount)
root=$PWD/build/conda
prepare_root "$root" "$archive"
rm -f "$root/etc/debian_version"
install "$micromamba" "$root/usr/bin"
install -D -m 644 {,"$root"}/etc/ssl/certs/ca-certificates.crt
[[ -d $root/home/user ]] || chroot "$root" useradd --create-home user
chroot "$root" chown -R user: /chronik
run_in_root "$root" HOME=/home/user SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt \
  setpriv --reuid user --regid user --init-groups bash -c "${1:-tools/dev run --once && tools/dev test}"

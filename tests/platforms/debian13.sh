#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Runs both commands of the README on HEAD, in a Debian 13 root that stays in build/debian13. An argument replaces the commands.
# Exit status 77 and one line without root, or if Debian 13 cannot be fetched.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

[[ $EUID -eq 0 ]] || { echo "skipped: a Debian 13 root needs root" >&2; exit 77; }
archive=$(tests/peers/install_debian_root.sh 13 trixie)
root=$PWD/build/debian13
if [[ ! -d $root/chronik ]]; then
  mkdir -p "$root"
  tar -xf "$archive" -C "$root"
  cp /etc/hosts "$root/etc/"
  git init -q "$root/chronik"
fi
git -C "$root/chronik" fetch -q "$PWD" HEAD
git -C "$root/chronik" reset -q --hard FETCH_HEAD

# Some tests make user namespaces, which Linux refuses after a chroot but not after pivot_root.
unshare --mount --propagation private bash -es "$root" "${1:-tools/dev run --once && tools/dev test}" <<'EOT'
mount --bind "$1" "$1"
for folder in dev proc sys; do mount --rbind "/$folder" "$1/$folder"; done
pivot_root "$1" "$1/mnt"
cd /chronik
exec env -i HOME=/root LANG=C.UTF-8 PATH=/usr/sbin:/usr/bin bash -c "$2" </dev/null
EOT

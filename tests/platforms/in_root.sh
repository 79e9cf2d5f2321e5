# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Sourced by the scripts that run the README's commands on HEAD in another root.

[[ $EUID -eq 0 ]] || { echo "skipped: another root needs root" >&2; exit 77; }

# Unpacks the archive $2 into the folder $1, once, and checks HEAD out in its /chronik.
prepare_root() {
  if [[ ! -d $1/chronik ]]; then
    mkdir -p "$1"
    tar -xf "$2" -C "$1"
    cp /etc/hosts "$1/etc/"
    git init -q "$1/chronik"
  fi
  chown -R 0:0 "$1/chronik/.git"
  chown 0:0 "$1/chronik"
  git -C "$1/chronik" fetch -q "$PWD" HEAD
  git -C "$1/chronik" reset -q --hard FETCH_HEAD
}

# Runs the command after $1 in the root $1. Some tests make user namespaces, which Linux refuses after a chroot but not after
# pivot_root.
run_in_root() {
  unshare --mount --propagation private bash -es "$@" <<'EOT'
mount --bind "$1" "$1"
for folder in dev proc sys; do mount --rbind "/$folder" "$1/$folder"; done
pivot_root "$1" "$1/mnt"
cd /chronik
exec env -i HOME=/root LANG=C.UTF-8 PATH=/usr/sbin:/usr/bin "${@:2}" </dev/null
EOT
}

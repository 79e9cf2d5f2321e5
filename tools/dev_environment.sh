# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Sourced by tools/dev: adapts to the user's clone and variables, or says before the build what cannot work.

# The folders that tools/dev writes in the clone.
OUTPUTS=(build chronik-data)

# These variables are meant for the user's own programs and clusters.
ignore_foreign_variables() {
  unset PYTHONHOME PYTHONPATH PYTHONOPTIMIZE PYTHONSAFEPATH PYTHONWARNINGS
  export KCAT_CONFIG=/dev/null
  # With `sudo -E`, root would write its caches into the user's home.
  if [[ $EUID -eq 0 && -n ${SUDO_USER:-} && ! -O ${HOME:-} ]]; then
    export HOME=~root
    unset XDG_CACHE_HOME CCACHE_DIR
  fi
}

# The tests configure their own brokers and mock servers, all on this machine.
ignore_variables_that_disturb_tests() {
  local name
  for name in $(compgen -e); do
    case $name in
      CHRONIK_TEST_* | CHRONIK_PEERS | CHRONIK_INTEROP | CHRONIK_TIMINGS | CHRONIK_CRASH_* | CHRONIK_RAFT_SEEDS | \
        CHRONIK_WRITE_GOLDEN) ;;
      CHRONIK* | LD_LIBRARY_PATH | LD_PRELOAD | AWS_* | AZURE_* | GLOG_* | CMAKE_GENERATOR | DESTDIR | *_proxy | *_PROXY)
        unset "$name" ;;
    esac
  done
  export LC_ALL=C.UTF-8
}

check_writable() { # folder
  local blocked=.
  [[ -e $1 ]] || [[ ! -w . ]] || return 0
  [[ ! -e $1 ]] || blocked=$(find "$1/" ! -type l ! -uid "$EUID" ! -writable -print -quit 2>/dev/null || true)
  [[ -n $blocked ]] || return 0
  [[ $blocked != . ]] || fail "cannot create $1 in $PWD; use a clone that you may write to"
  fail "$blocked belongs to another user, perhaps from a run with sudo. Run: sudo chown -R $EUID $(printf %q "$PWD/$1/")"
}

check_free_space() { # folder, MiB, advice
  local free
  free=$(df --output=avail --block-size=1M "$1" | tail -n 1)
  ((free >= $2)) || fail "$1 has $((free)) MiB free, and needs about $2 MiB; $3"
}

check_build_folder() { # folder, the MiB of a first build
  [[ $PWD != *[,\;\"]* ]] || fail "the build tools cannot handle a comma, semicolon or double quote in $PWD; move the clone"
  check_writable build
  mkdir -p "$1"
  [[ -e $1/.ninja_log ]] || check_free_space "$1" "$2" "free some space, or move the clone"
  local cache=${CCACHE_DIR:-${XDG_CACHE_HOME:-${HOME:-}/.cache}/ccache}
  if ! mkdir -p "$cache" 2>/dev/null || [[ ! -w $cache ]]; then export CCACHE_DISABLE=1; fi
}

# Root leaves no files in another user's clone that this user cannot change.
return_outputs_to_owner() {
  [[ $EUID -eq 0 && ! -O . ]] || return 0
  chown -R --no-dereference --from=0 --reference=. "${OUTPUTS[@]}" 2>/dev/null || true
}

# Prints the first folder on the way to $1 that another user may change. A broker loads no plugin from below such a folder
# (kernel/host/plugin_path.h).
shared_folder_above() {
  local folder private_group=(-false)
  if [[ $EUID -ne 0 && $(getent group "$EUID") == "$(id -un 2>/dev/null)":*: ]]; then private_group=(-gid "$EUID"); fi
  for folder in "$(realpath -ms "$1")" "$(realpath -m "$1")"; do
    while [[ -n $folder ]]; do
      [[ ! -e $folder ]] || find "$folder" -maxdepth 0 \( ! -uid 0 ! -uid "$EUID" -o \
        ! -type l ! -perm -1000 \( -perm -002 -o -perm -020 ! "${private_group[@]}" \) \) -print
      folder=${folder%/*}
    done
  done | tail -n 1
}

# The tests also show that a production broker refuses plugins which others may change, so they cannot turn that check off.
# In a shared clone, this enters a private copy of it instead.
enter_private_clone() { # build folder
  local shared copy
  shared=$(shared_folder_above "$1/lib/chronik/plugins")
  [[ -n $shared ]] || return 0
  copy=${XDG_CACHE_HOME:-${HOME:-}/.cache}/chronik-tests/$(cksum <<<"$PWD" | cut -d ' ' -f 1)
  if [[ -n $(shared_folder_above "$copy") ]] || ! mkdir -p "$copy" 2>/dev/null; then
    fail "the tests' brokers load no plugins from below $shared, which other users may change, and $copy is no private place
  for a copy of the clone. Set XDG_CACHE_HOME to a folder of your own."
  fi
  say "Other users may change $shared, so the tests are built in a copy of the clone: $copy"
  rsync --recursive --links --perms --chmod=go-w --checksum --delete "${OUTPUTS[@]/#/--exclude=/}" ./ "$copy"
  cd "$copy" || return
}

check_temporary_folder() { # MiB
  local folder=${TMPDIR:-/tmp} advice="set TMPDIR to another folder" shared
  [[ -d $folder && -w $folder ]] || fail "the tests cannot write to $folder; $advice"
  shared=$(shared_folder_above "$folder")
  [[ -z $shared ]] || fail "the tests load plugins from $folder, but other users may change $shared; $advice"
  [[ $(findmnt --noheadings --output OPTIONS --target "$folder" | tail -n 1) != *noexec* ]] ||
    fail "the tests load plugins from $folder, which is mounted with noexec; $advice"
  check_free_space "$folder" "$1" "$advice"
}

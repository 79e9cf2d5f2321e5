# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Sourced by tools/dev: decides whether the system's packages will do, and otherwise takes those of tools/conda-packages.txt.

# The environments are outside the clone, because they cannot be moved.
conda_home() { echo "${XDG_CACHE_HOME:-${HOME:-}/.cache}/chronik-conda"; }

# Prints nothing if there is none. A shell that has activated conda knows it only as a function, and exports its path.
conda_program() {
  local name
  for name in micromamba "${MAMBA_EXE:-}" mamba conda "${CONDA_EXE:-}"; do
    type -P "$name" && return
  done
  return 0
}

# Debian 12 or later, or a derivative of a later one. Ubuntu 22.04 calls itself bookworm/sid, and is too old.
is_recent_debian() {
  command -v dpkg-query >/dev/null && [[ -r /etc/debian_version ]] &&
    ! grep -qxE '([0-9]|1[01])(\..*)?|(stretch|buster|bullseye|bookworm)/sid' /etc/debian_version
}

# No release of Debian has these versions, so they cannot come from apt. The presets name the oldest CMake.
has_toolchain() {
  [[ $(g++ -dumpversion 2>/dev/null | cut -d . -f 1) -ge 16 ]] && cmake --list-presets &>/dev/null &&
    "$PYTHON" -c 'import ensurepip' 2>/dev/null
}

# CMake checks the versions of the libraries.
system_can_build() {
  local probe status=0
  command -v ninja >/dev/null && command -v kcat >/dev/null || return 1
  probe=$(mktemp -d)
  cmake --preset run -B "$probe" >/dev/null 2>&1 || status=1
  rm -rf "$probe"
  return $status
}

# Prints why the system's packages will not do for the given sections, or nothing. A build folder keeps its origin.
reason_for_conda() {
  if [[ $PACKAGES_FROM == system ]]; then
    return
  elif [[ $PACKAGES_FROM == conda ]]; then
    echo "This build does not use the system's packages"
  elif grep -qsF "$(conda_home)/" "$BUILD/CMakeCache.txt"; then
    echo "$BUILD was built without the system's packages"
  elif ! has_toolchain; then
    echo "This system lacks GCC 16, CMake 4.4 or $PYTHON, and its packages will not do"
  elif ! is_recent_debian; then
    system_can_build || echo "This system's packages are missing or too old"
  elif [[ $EUID -ne 0 && -n $(missing_packages "$@") && -n $(conda_program) ]] && ! command -v sudo >/dev/null; then
    echo "Packages are missing, and only root can install them"
  fi
}

conda_packages_of() { # section
  local platform=linux-64
  [[ $(uname -m) == x86_64 ]] || platform=linux-$(uname -m)
  section_of tools/conda-packages.txt "$1" | sed "s/PLATFORM/$platform/"
}

# Other versions make another environment, so that clones of different commits do not disturb each other.
conda_prefix_of() { echo "$(conda_home)/$1-$(conda_packages_of "$1" | cksum | cut -d ' ' -f 1)"; }

create_conda_environment() { # section
  local prefix program packages
  prefix=$(conda_prefix_of "$1")
  [[ ! -e $prefix/.complete ]] || return 0
  program=$(conda_program)
  [[ -n $program ]] || fail "install micromamba (https://mamba.readthedocs.io) or conda, which needs no root, and try again"
  [[ $prefix != *[[:space:],\;\"]* ]] || fail "conda's packages do not work in $prefix; set XDG_CACHE_HOME to a simpler path"
  mkdir -p "$(conda_home)" || fail "cannot create $(conda_home); set XDG_CACHE_HOME to a folder of your own"
  mapfile -t packages < <(conda_packages_of "$1")
  (
    flock 9
    [[ ! -e $prefix/.complete ]] || exit 0
    check_free_space "$(conda_home)" "$CONDA_DISK_MIB" "set XDG_CACHE_HOME to another folder"
    echo "Downloading them with ${program##*/}; this happens once."
    rm -rf "$prefix"
    # The downloads stay beside the environments, because the portable tree takes its licenses from them.
    export CONDA_PKGS_DIRS=${prefix%/*}/downloads
    [[ -w ${HOME:-} ]] || export HOME=${prefix%/*}
    if ! "$program" create --yes --prefix "$prefix" --override-channels --channel conda-forge "${packages[@]}" \
      </dev/null >"$prefix.log" 2>&1; then
      show_log "$prefix.log"
      fail "${program##*/} could not install the section [$1] of tools/conda-packages.txt"
    fi
    touch "$prefix/.complete"
  ) 9>"$prefix.lock"
}

# Makes the compiler, CMake and pkg-config see this environment alone: a library of the system would need the system's glibc.
enter_conda_environment() { # reason
  local prefix
  prefix=$(conda_prefix_of build)
  say "$1: taking those of conda-forge, in $prefix"
  create_conda_environment build
  unset CONDA_PREFIX PKG_CONFIG_PATH CPPFLAGS CPATH LIBRARY_PATH
  export PATH=$prefix/bin:$PATH CC=$prefix/bin/clang CXX=$prefix/bin/clang++
  export CFLAGS="-isystem $prefix/include" CXXFLAGS="-isystem $prefix/include"
  # The configuration of conda's clang would give the plugins a search path. The packages of debug symbols need the build id.
  LDFLAGS="--no-default-config --sysroot=$prefix/$(uname -m)-conda-linux-gnu/sysroot"
  export LDFLAGS+=" -L$prefix/lib -Wl,-rpath-link,$prefix/lib,--build-id"
  export CMAKE_PREFIX_PATH=$prefix PKG_CONFIG_LIBDIR=$prefix/lib/pkgconfig:$prefix/share/pkgconfig
  CONDA_ENVIRONMENT=$prefix
}

# Prints the options of CMake for the origin of the packages, one a line.
options_for_packages() {
  local configured
  configured=$(grep -so "^CMAKE_PREFIX_PATH:PATH=$(conda_home)/.*" "$BUILD/CMakeCache.txt" || true)
  [[ ${configured#*=} == "$CONDA_ENVIRONMENT" ]] || echo --fresh
  if [[ -n $CONDA_ENVIRONMENT ]]; then
    printf '%s\n' "-DCMAKE_PREFIX_PATH:PATH=$CONDA_ENVIRONMENT" "-DCMAKE_IGNORE_PREFIX_PATH=/;/usr;/usr/local"
    # A plugin may have no search path of its own. A program's RPATH, unlike a RUNPATH, applies to its plugins too.
    echo "-DCMAKE_EXE_LINKER_FLAGS=$LDFLAGS -Wl,--disable-new-dtags,-rpath,$CONDA_ENVIRONMENT/lib"
  elif [[ -n ${CONDA_PREFIX:-} ]] && command -v dpkg-query >/dev/null; then
    # CMake would mix the libraries of the user's active conda environment with Debian's.
    echo "-DCMAKE_IGNORE_PREFIX_PATH=$CONDA_PREFIX"
  fi
}

# Shared by the scripts in this directory, which run from the repository root.
set -euo pipefail

# Downloads and root file systems are cached here between runs.
cache=$PWD/.build/deploy
mkdir -p "$cache"

fail() {
  echo "error: $*" >&2
  exit 1
}

# Usage: need PROGRAM...
need() {
  for program; do
    command -v "$program" >/dev/null || fail "$program is not installed; see test/deploy/README.md"
  done
}

need_root() {
  [ "$(id -u)" = 0 ] || fail 'this check creates namespaces and mounts, so it must run as root'
}

# Usage: conda_environment NAME PACKAGE...
# Installs packages from conda-forge into $cache/NAME, unless an earlier run did.
conda_environment() {
  local prefix=$cache/$1
  shift
  [ -e "$prefix/.complete" ] && return
  need micromamba
  echo "installing $* from conda-forge"
  rm -rf "$prefix"
  micromamba create --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge "$@"
  touch "$prefix/.complete"
}

install_helm() {
  conda_environment helm kubernetes-helm=4
}

# Usage: debian_root NAME MMDEBSTRAP_ARGUMENT...
# Creates a Debian root file system with Node.js 24 in $cache/NAME, unless an earlier run did.
debian_root() {
  local root=$cache/$1
  shift
  [ -d "$root" ] && return
  need mmdebstrap
  conda_environment node nodejs=24
  rm -rf --one-file-system "$root.partial"
  mmdebstrap --quiet "$@" "$root.partial" http://deb.debian.org/debian
  cp -a "$cache/node/bin" "$cache/node/lib" "$root.partial/usr/local/"
  mv "$root.partial" "$root"
}

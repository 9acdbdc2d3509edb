# SPDX-License-Identifier: Apache-2.0
# Sourced by verify, test, .ci/run and scripts/setup. Sets `root` and defines shared functions.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)

# rustup installs here, but only login shells add the directory to PATH.
if ! command -v cargo >/dev/null 2>&1 && [ -x "${CARGO_HOME:-$HOME/.cargo}/bin/cargo" ]; then
  export PATH="${CARGO_HOME:-$HOME/.cargo}/bin:$PATH"
fi

say() { printf '==> %s\n' "$*" >&2; }

fail() {
  printf 'error: %s\n' "$1" >&2
  shift
  for line in "$@"; do printf '       %s\n' "$line" >&2; done
  exit 1
}

# Cargo looks up .cargo/config.toml from its working directory, so always run it in the root.
in_root() { (cd "$root" && "$@"); }

# Prints Cargo's target directory. A relative CARGO_TARGET_DIR is resolved against the root.
target_dir() {
  local dir=${CARGO_TARGET_DIR:-target}
  case $dir in /*) printf '%s\n' "$dir" ;; *) printf '%s\n' "$root/$dir" ;; esac
}

# Sets `profile` to that of the tests, and `programs` to its folder. The tests share the release build
# with ./verify, unless the target folder has an incremental build, which follows an edit faster.
choose_test_profile() {
  profile=dev programs=$(target_dir)/debug
  [ -x "$programs/cpa-verify" ] || profile=release programs=$(target_dir)/release
}

# Where scripts/setup puts the cross compilers that it cannot install.
PATH=$PATH:$root/third_party/cross/bin

# .cargo/config.toml names the folder of CUDD only if this variable is not set.
[ -z "${LIBRARY_PATH+set}" ] || export LIBRARY_PATH=${LIBRARY_PATH:+$LIBRARY_PATH:}$root/third_party/cudd/lib

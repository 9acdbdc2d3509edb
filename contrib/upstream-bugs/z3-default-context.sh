#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The z3 crate 0.22.0 with Z3 5.3.2: `with_z3_context`, the only means of selecting a context, first
# creates the thread's default context, which then lives until the thread exits. A program that only
# uses its own contexts pays for one more per thread. Seen: 16,791 KiB for one context, and
# 16,836 KiB more after an empty callback.
set -euo pipefail
lib=${Z3_LIBRARY_PATH_OVERRIDE:-$(cd "$(dirname "$0")/.." && pwd)/third_party/z3/lib}
export Z3_LIBRARY_PATH_OVERRIDE=$lib LD_LIBRARY_PATH=$lib Z3_NO_PKG_CONFIG=1 Z3_SYS_Z3_VERSION=5.3.2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
cargo init --quiet --name probe --vcs none
cargo add --quiet z3@=0.22.0 z3-sys@0.14
cat >src/main.rs <<'RUST'
use z3_sys::{Z3_get_estimated_alloc_size, Z3_mk_config, Z3_mk_context_rc};
fn main() {
    // SAFETY: the context is new, and `from_raw` takes ownership of it.
    unsafe {
        let own = z3::Context::from_raw(Z3_mk_context_rc(Z3_mk_config().unwrap()).unwrap());
        let before = Z3_get_estimated_alloc_size();
        z3::with_z3_context(&own, || ());
        println!("{} {}", before >> 10, (Z3_get_estimated_alloc_size() - before) >> 10);
    }
}
RUST
cargo build --quiet --target-dir target
read -r own extra < <(target/debug/probe)
echo "z3 0.22.0: $own KiB for one context, $extra KiB more after an empty with_z3_context"
[ $((2 * extra)) -gt "$own" ]

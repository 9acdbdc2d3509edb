#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# OxiDD 0.13.0, built without its feature `multi-threading`: each BDD manager still starts a worker
# thread with a 1 GiB stack, however small the manager is. Only the environment variable
# OXIDD_STACK_SIZE changes that. Seen for four managers of 1,024 nodes: "4 GiB" of additional virtual
# memory, and "0 GiB" with OXIDD_STACK_SIZE=1048576.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
cargo init --quiet --name probe --vcs none
cargo add --quiet oxidd@=0.13.0 --no-default-features --features bdd,manager-index,apply-cache-direct-mapped
cat >src/main.rs <<'RUST'
fn virtual_kib() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap();
    let line = status.lines().find(|line| line.starts_with("VmSize")).unwrap();
    line.split_whitespace().nth(1).unwrap().parse().unwrap()
}
fn main() {
    let before = virtual_kib();
    let _managers: Vec<_> = (0..4).map(|_| oxidd::bdd::new_manager(1024, 1024, 1)).collect();
    println!("{} GiB", (virtual_kib() - before) >> 20);
}
RUST
cargo build --quiet --target-dir target
default=$(target/debug/probe)
bounded=$(OXIDD_STACK_SIZE=1048576 target/debug/probe)
echo "oxidd 0.13.0: $default by default, $bounded with OXIDD_STACK_SIZE"
[ "$default" = "4 GiB" ] && [ "$bounded" = "0 GiB" ]

// SPDX-License-Identifier: Apache-2.0
//! Rebuilds the crate when the set of embedded experiment files changes.

fn main() {
    println!("cargo::rerun-if-changed=experiments");
}

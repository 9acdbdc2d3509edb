// SPDX-License-Identifier: Apache-2.0
//! Chooses the features of `syn` for the macros of other crates.

use syn as _;

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
}

// SPDX-License-Identifier: Apache-2.0
//! Shared build script for crates that link Z3 (`build = "../scripts/z3-rpath.rs"`). Sets the rpath
//! so that executables and tests find libz3 without environment variables.
//!
//! Link arguments apply only to the build script's own package, so each such crate must name it;
//! `cargo xtask tidy` checks this.

use std::{env, path::Path};

fn main() {
    println!("cargo::rerun-if-changed=../scripts/z3-rpath.rs");
    println!("cargo::rerun-if-env-changed=Z3_LIBRARY_PATH_OVERRIDE");
    // A vendored Z3 is linked statically and needs no rpath.
    if env::var_os("CARGO_FEATURE_VENDORED").is_some() {
        return;
    }
    // Set by .cargo/config.toml unless the user overrides it.
    let Some(folder) = env::var_os("Z3_LIBRARY_PATH_OVERRIDE") else { return };
    let library = Path::new(&folder).join("libz3.so");
    println!("cargo::rerun-if-changed={}", library.display());
    if !library.exists() {
        println!(
            "cargo::warning={} is missing, so linking will fail; scripts/setup fetches it",
            library.display()
        );
    }
    // Search paths for an installed executable, a relocated checkout and the current checkout.
    for place in ["$ORIGIN/../lib", "$ORIGIN/../../third_party/z3/lib", &folder.to_string_lossy()] {
        println!("cargo::rustc-link-arg=-Wl,-rpath,{place}");
    }
}

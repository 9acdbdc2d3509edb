// SPDX-License-Identifier: Apache-2.0
//! Shared build script for crates that link Z3, which name it by `build`. Sets the rpath
//! so that executables and tests find libz3 without environment variables.
//!
//! Link arguments apply only to the build script's own package, so each such crate must name it;
//! `cargo xtask tidy` checks this.

use std::{env, path::Path};

fn main() {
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
    // Search paths for an installed executable, a relocated checkout and the current checkout. The
    // tools of a release archive must not name the last.
    let mut places = vec!["$ORIGIN/../lib/cpa-tools", "$ORIGIN/../../third_party/z3/lib"];
    let has_tools = env::var_os("CARGO_PKG_NAME").is_some_and(|name| name == "cli");
    if has_tools {
        println!("cargo::rerun-if-env-changed=CPA_RELOCATABLE");
    }
    let folder = folder.to_string_lossy();
    if !has_tools || env::var_os("CPA_RELOCATABLE").is_none() {
        places.push(&folder);
    }
    for place in places {
        println!("cargo::rustc-link-arg=-Wl,-rpath,{place}");
    }
}

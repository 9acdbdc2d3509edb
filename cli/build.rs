// SPDX-License-Identifier: Apache-2.0
//! Sets the rpath, so that the programs find Z3 without environment variables, and records where the
//! sources come from, so that the workflow of `--init` can install the same ones.

#[path = "build/origin.rs"]
mod origin;

use std::env;
use std::path::Path;

fn main() {
    record_origin();
    set_rpath();
}

/// Sets variables for the compiler, which are empty if their values are not known.
fn record_origin() {
    let package = env::var_os("CARGO_MANIFEST_DIR").expect("Cargo sets it");
    let root = Path::new(&package).join("..");
    let origin::Origin { url, commit, is_unpushed, files } = origin::of(&root).unwrap_or_default();
    println!("cargo::rustc-env=CPA_ORIGIN_URL={}", url.unwrap_or_default());
    println!("cargo::rustc-env=CPA_ORIGIN_COMMIT={commit}");
    println!("cargo::rustc-env=CPA_ORIGIN_UNPUSHED={}", if is_unpushed { "1" } else { "" });
    for file in files {
        println!("cargo::rerun-if-changed={}", file.display());
    }
}

fn set_rpath() {
    println!("cargo::rerun-if-env-changed=CPA_RELOCATABLE");
    // A vendored Z3 is linked statically, and has no folder.
    let Ok(folder) = env::var("DEP_SMT_Z3_FOLDER") else { return };
    // An archive or a wheel, and a checkout that has been moved.
    let mut places = vec!["$ORIGIN/../lib/cpa-tools", "$ORIGIN/../../third_party/z3/lib"];
    // Programs for other machines name no folder of this one.
    if env::var_os("CPA_RELOCATABLE").is_none() {
        places.push(&folder);
    }
    for place in places {
        println!("cargo::rustc-link-arg=-Wl,-rpath,{place}");
    }
}

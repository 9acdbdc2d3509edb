// SPDX-License-Identifier: Apache-2.0
//! Sets the rpath, so that the programs find Z3 without environment variables.

use std::env;

fn main() {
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

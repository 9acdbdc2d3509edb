// SPDX-License-Identifier: Apache-2.0
//! Links the system's libffi also where its development package is missing.
//!
//! That package adds only the name `libffi.so` and headers, which the bindings do not read.

use std::path::PathBuf;
use std::process::Command;
use std::{env, fs, io};

/// The library whose interface the crate `libffi` binds.
const SONAME: &str = "libffi.so.8";

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=build.rs");
    let answer = Command::new("cc").arg(format!("-print-file-name={SONAME}")).output()?.stdout;
    let library = String::from_utf8_lossy(&answer);
    // The compiler repeats the name of a file that it does not find.
    if library.starts_with('/') {
        let folder = PathBuf::from(env::var_os("OUT_DIR").expect("Cargo sets it"));
        fs::write(folder.join("libffi.so"), format!("INPUT({})\n", library.trim_end()))?;
        println!("cargo::rustc-link-search=native={}", folder.display());
    }
    Ok(())
}

// SPDX-License-Identifier: Apache-2.0
//! Embeds every file of `entries/`, so that adding a file needs no change of the code.

use std::path::PathBuf;
use std::{env, fs, io};

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=entries");
    let mut names = Vec::new();
    for file in fs::read_dir("entries")? {
        let name = file?.file_name().to_string_lossy().into_owned();
        if name.ends_with(".spec") {
            names.push(name);
        }
    }
    names.sort();
    let mut list = String::from("&[\n");
    for name in names {
        let path = format!("concat!(env!(\"CARGO_MANIFEST_DIR\"), \"/entries/\", {name:?})");
        list += &format!("({name:?}, include_str!({path})),\n");
    }
    let folder = PathBuf::from(env::var_os("OUT_DIR").expect("Cargo sets OUT_DIR"));
    fs::write(folder.join("files.rs"), list + "]")
}

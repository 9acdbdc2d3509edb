// SPDX-License-Identifier: Apache-2.0
//! Chooses the Z3 that is linked, in a checkout and under `cargo install` alike.
//!
//! The library gets links in the output folder. Cargo searches that folder before those of the
//! system, where another Z3 may be, and names it to the loader in `cargo run` and `cargo test`.
#![allow(unsafe_code)]

mod library;
#[path = "../src/release.rs"]
mod release;

use std::path::{Path, PathBuf};
use std::{env, fs, io, os};

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-env-changed=Z3_LIBRARY_PATH_OVERRIDE");
    // A vendored Z3 is linked statically.
    if env::var_os("CARGO_FEATURE_VENDORED").is_some() {
        return Ok(());
    }
    let folder = match library::find(&folders()) {
        Ok(folder) => folder.canonicalize()?,
        Err(message) => {
            println!("cargo::error={message}");
            return Ok(());
        }
    };
    let links = PathBuf::from(env::var_os("OUT_DIR").expect("Cargo sets it"));
    link_library(&folder, &links)?;
    println!("cargo::rerun-if-changed={}", folder.join(library::FILE).display());
    println!("cargo::rustc-link-search=native={}", links.display());
    println!("cargo::metadata=folder={}", folder.display());
    Ok(())
}

/// Where Z3 may be: in the folder that the user names, or else where `scripts/setup` or pip puts it.
fn folders() -> Vec<PathBuf> {
    if let Some(folder) = env::var_os("Z3_LIBRARY_PATH_OVERRIDE").filter(|it| !it.is_empty()) {
        return vec![folder.into()];
    }
    // Unlike `env!`, this follows a checkout that is moved.
    let package = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").expect("Cargo sets it"));
    let root = package.ancestors().nth(3);
    let of_checkout = root.map(|root| root.join("third_party"));
    let of_user = env::home_dir().map(|home| home.join(library::USER_FOLDER));
    of_checkout.into_iter().chain(of_user).map(|folder| folder.join("z3/lib")).collect()
}

/// Fills the folder `links` with a link to each name of the library in `folder`.
fn link_library(folder: &Path, links: &Path) -> io::Result<()> {
    for old in fs::read_dir(links)? {
        fs::remove_file(old?.path())?;
    }
    for entry in fs::read_dir(folder)? {
        let name = entry?.file_name();
        if name.to_string_lossy().starts_with(library::FILE) {
            os::unix::fs::symlink(folder.join(&name), links.join(&name))?;
        }
    }
    Ok(())
}

// SPDX-License-Identifier: Apache-2.0
//! The build script accepts only the required release of Z3.

use std::path::PathBuf;
use std::process::Command;

use crate::library::{FILE, find};

/// A new folder in `root` with a library that claims this release.
fn mock(root: &tempfile::TempDir, [major, minor, patch]: [u32; 3]) -> PathBuf {
    let folder = root.path().join(format!("{major}.{minor}.{patch}"));
    std::fs::create_dir(&folder).unwrap();
    let source = format!(
        "void Z3_get_version(unsigned *a, unsigned *b, unsigned *c, unsigned *d) \
         {{ *a = {major}; *b = {minor}; *c = {patch}; *d = 0; }}"
    );
    std::fs::write(folder.join("z3.c"), source).unwrap();
    let mut compiler = Command::new("cc");
    compiler.args(["-shared", "-fPIC", "z3.c", "-o", FILE]).current_dir(&folder);
    assert!(compiler.status().unwrap().success());
    folder
}

#[test]
fn the_first_folder_with_a_library_is_chosen() {
    let root = tempfile::tempdir().unwrap();
    let folders = [root.path().to_owned(), mock(&root, [5, 4, 1]), mock(&root, [4, 8, 12])];
    assert_eq!(find(&folders), Ok(folders[1].as_path()));
}

#[test]
fn another_release_is_refused() {
    let root = tempfile::tempdir().unwrap();
    for (release, name) in [([4, 8, 12], "4.8.12"), ([5, 4, 0], "5.4.0")] {
        let message = find(&[mock(&root, release)]).unwrap_err();
        assert!(message.contains(&format!("is Z3 {name}, but Z3 5.4.1 is required")), "{message}");
    }
}

#[test]
fn a_missing_or_broken_library_gets_the_step_that_installs_it() {
    let root = tempfile::tempdir().unwrap();
    let folders = [root.path().to_owned()];
    let step = "pip install --upgrade --target ~/.local/lib/cpa-tools z3-solver==5.4.1.0";
    let message = find(&folders).unwrap_err();
    assert!(message.starts_with("Z3 5.4.1 is missing") && message.contains(step), "{message}");
    std::fs::write(root.path().join(FILE), "text").unwrap();
    let message = find(&folders).unwrap_err();
    assert!(message.starts_with("Z3 cannot be loaded") && message.contains(step), "{message}");
}

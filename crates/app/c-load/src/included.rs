// SPDX-License-Identifier: Apache-2.0
//! The files that the preprocessor has read, according to its line markers.

use std::collections::BTreeSet;

use c_build::is_built_in;

use crate::input;

/// A file that the preprocessor has read.
struct EnteredFile {
    name: String,
    is_system: bool,
    /// Whether the marker starts the file. Others may stem from a `#line`.
    is_start: bool,
}

/// The files of the line markers in a text.
fn entered_files(text: &str) -> impl Iterator<Item = EnteredFile> {
    text.lines().filter(|line| line.starts_with('#')).filter_map(|line| {
        let flags = line.rsplit('"').next()?;
        Some(EnteredFile {
            name: plain_text::from_os(input::origin(&format!("{line}\n"))?),
            is_system: flags.starts_with(" 1 3"),
            is_start: flags.starts_with(" 1"),
        })
    })
}

/// The names of the files that the preprocessor has read for a text.
pub fn read_files(text: &str) -> impl Iterator<Item = String> {
    entered_files(text).map(|file| file.name).filter(|name| !is_built_in(name))
}

/// The same without the system's headers.
pub fn users_files(text: &str) -> impl Iterator<Item = String> {
    let all = Vec::from_iter(entered_files(text));
    let system =
        BTreeSet::from_iter(all.iter().filter(|file| file.is_system).map(|file| file.name.clone()));
    all.into_iter()
        .map(|file| file.name)
        .filter(move |name| !is_built_in(name) && !system.contains(name))
}

/// The system's headers among them.
pub fn system_headers(text: &str) -> impl Iterator<Item = String> {
    entered_files(text).filter(|file| file.is_system).map(|file| file.name)
}

/// The files that a text includes, without those that only a `#line` names.
pub fn included_files(text: &str) -> impl Iterator<Item = String> {
    entered_files(text)
        .filter(|file| file.is_start && !is_built_in(&file.name))
        .map(|file| file.name)
}

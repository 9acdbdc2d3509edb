// SPDX-License-Identifier: Apache-2.0
//! What a finished build has made, what it installs, and which tools generate its code.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use plain_text::{from_os, to_path};

use crate::build::Build;
use crate::rules::{self, MAKEFILES};

/// The extensions of the files that a generator of code writes.
const CODE: [&str; 5] = ["c", "h", "inc", "inl", "def"];

/// What the files of a finished build say about its products.
#[derive(Default)]
pub struct Products {
    /// All files in the folder of the build, except hidden ones.
    pub files: Vec<PathBuf>,
    /// The canonical paths of the files and folders that are installed, as far as they are known.
    pub installed: BTreeSet<PathBuf>,
    /// The names of the files on which generated C code depends, among them its generators.
    pub inputs_of_code: BTreeSet<String>,
}

impl Build {
    /// Reads the files in the folder of the build.
    pub fn products(&self) -> Products {
        let files = self.directory().map(files_below).unwrap_or_default();
        let mut products = Products::default();
        for file in &files {
            let text = || file_io::read_text(file).unwrap_or_default();
            match &*from_os(file.file_name().unwrap_or_default()) {
                "cmake_install.cmake" => products.install(installed_by_cmake(&text())),
                "intro-installed.json" => {
                    let paths: BTreeMap<String, String> =
                        serde_json::from_str(&text()).unwrap_or_default();
                    products.install(paths.keys().map(to_path));
                }
                "build.ninja" | "build.make" => products.add_rules(file),
                name if MAKEFILES.contains(&name) => products.add_rules(file),
                _ => {}
            }
        }
        Products { files, ..products }
    }
}

impl Products {
    fn install(&mut self, paths: impl IntoIterator<Item = PathBuf>) {
        self.installed.extend(paths.into_iter().filter_map(|it| it.canonicalize().ok()));
    }

    fn add_rules(&mut self, file: &Path) {
        let folder = file.with_file_name("");
        let is_code = |it: &String| it.rsplit_once('.').is_some_and(|(_, end)| CODE.contains(&end));
        for rule in rules::read(file) {
            if rule.targets.iter().any(is_code) {
                let names = rule.prerequisites.iter().filter_map(|it| it.rsplit('/').next());
                self.inputs_of_code.extend(names.map(String::from));
            }
            if rule.targets.iter().any(|it| it.starts_with("install")) {
                // An absolute path is a tool or a destination, and most patterns are those of `case`.
                let is_source = |it: &&String| {
                    !it.starts_with('/') && (!it.contains('*') || it.ends_with(".h"))
                };
                let words = rule.recipe.iter().filter(is_source);
                let paths = words.flat_map(|it| file_io::matching_paths(&folder, it)).flatten();
                self.install(paths.map(|it| folder.join(it)).filter(|it| it.is_file()));
            }
        }
    }
}

/// The paths in the commands `file(INSTALL ... FILES "PATH"...)` of a script.
fn installed_by_cmake(script: &str) -> Vec<PathBuf> {
    let mut paths = Vec::new();
    for command in script.split("file(INSTALL ").skip(1) {
        let mut is_listing = false;
        // Texts outside and inside quotation marks alternate.
        let mut pieces = command.split('"');
        while let Some(outside) = pieces.next().filter(|it| !it.contains(')')) {
            let keyword = outside.split_whitespace().last();
            is_listing = keyword.map_or(is_listing, |it| it == "FILES");
            paths.extend(pieces.next().filter(|_| is_listing).map(to_path));
        }
    }
    paths
}

/// The regular files below a `folder`, sorted. The only hidden folder that is entered is libtool's.
pub(crate) fn files_below(folder: &Path) -> Vec<PathBuf> {
    let (mut files, mut folders) = (Vec::new(), vec![folder.to_owned()]);
    while let Some(folder) = folders.pop() {
        for entry in folder.read_dir().into_iter().flatten().flatten() {
            let name = from_os(entry.file_name());
            match entry.file_type() {
                _ if name.starts_with('.') && name != ".libs" => {}
                Ok(kind) if kind.is_dir() => folders.push(entry.path()),
                Ok(kind) if kind.is_file() => files.push(entry.path()),
                _ => {}
            }
        }
    }
    files.sort();
    files
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cmake_installs_the_paths_after_the_keyword() {
        let script = r#"file(INSTALL DESTINATION "/include" TYPE FILE FILES
            "/a (1)/a.h"
            "/b.h"
            )
            if(EXISTS "/other")
            file(INSTALL DESTINATION "/d" TYPE DIRECTORY FILES "/inc/" FILES_MATCHING REGEX "h$")"#;
        assert_eq!(installed_by_cmake(script), ["/a (1)/a.h", "/b.h", "/inc/"].map(PathBuf::from));
    }
}

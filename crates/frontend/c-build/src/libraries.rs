// SPDX-License-Identifier: Apache-2.0
//! Finds the installed libraries that define the symbols which a program lacks.
//!
//! A compilation database seldom says what is linked. So the candidates are all shared libraries in
//! the linker's folders, and their symbol tables decide. Where several define a symbol, one that the
//! build or pkg-config names is preferred. No library is run here.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use itertools::Itertools;
use object::elf::{self, FileHeader64};
use object::read::elf::{FileHeader, VersionTable};
use object::{Endianness, ReadCache};
use plain_text::{decode, from_os, to_os, to_path};

/// The files in which Make, Ninja and CMake keep their commands for the linker.
const BUILD_FILES: [&str; 4] = ["compile_commands.json", "Makefile", "build.ninja", "link.txt"];
/// How many levels of folders of a build are searched for them.
const BUILD_DEPTH: usize = 4;
/// A longer file is no linker script.
const MAX_SCRIPT_SIZE: u64 = 4096;
/// The parts of the C library, which need no option.
const ALWAYS_LINKED: [&str; 2] = ["c", "m"];

/// The values of `-l` and `-L`.
#[derive(Clone, Default, Debug)]
pub struct LinkOptions {
    /// The libraries, such as `z` for `libz.so`.
    pub names: Vec<String>,
    /// The folders that are searched before those of the system, as absolute paths.
    pub folders: Vec<PathBuf>,
}

impl LinkOptions {
    /// Adds the libraries for those of the `symbols` that no named one defines. `build` is the
    /// folder of the compilation database.
    pub fn complete(&mut self, symbols: &[&str], compiler: &str, build: Option<&Path>) {
        let mut missing = BTreeSet::from_iter(symbols.iter().copied());
        let system = system_folders(compiler);
        for name in self.names.iter().map(String::as_str).chain(ALWAYS_LINKED) {
            let mut paths =
                self.folders.iter().chain(&system).map(|it| it.join(format!("lib{name}.so")));
            if let Some(path) = paths.find(|path| path.is_file()) {
                missing = &missing - &defined_by(&path, &missing);
            }
        }
        if missing.is_empty() {
            return;
        }
        let (mut of_build, of_packages) = (Self::default(), Self::of_packages());
        of_build.read_build(
            build.unwrap_or(Path::new(".")),
            if build.is_some() { BUILD_DEPTH } else { 1 },
        );
        let folders = [&self.folders, &of_build.folders, &system, &of_packages.folders];
        let mut candidates = BTreeMap::new();
        for path in folders.into_iter().flatten().unique().flat_map(|folder| entries(folder)) {
            if let Some(name) = library_name(&path) {
                candidates.entry(name).or_insert_with(|| (defined_by(&path, &missing), path));
            }
        }
        loop {
            candidates.retain(|_, (defined, _)| !defined.is_disjoint(&missing));
            let best = candidates.iter().max_by_key(|&(name, (defined, _))| {
                let count = defined.intersection(&missing).count();
                (
                    of_build.names.contains(name),
                    count,
                    of_packages.names.contains(name),
                    Reverse(name.len()),
                )
            });
            let Some((name, (defined, path))) = best else { return };
            missing = &missing - defined;
            self.names.push(name.clone());
            let folder = path.parent().map(Path::to_owned);
            self.folders
                .extend(folder.filter(|it| !system.contains(it) && !self.folders.contains(it)));
        }
    }

    /// What the packages of pkg-config link.
    fn of_packages() -> Self {
        let own = from_os(std::env::var_os("PKG_CONFIG_PATH").unwrap_or_default());
        let usual = output_of("pkg-config", &["--variable=pc_path", "pkg-config"]);
        let mut options = Self::default();
        for folder in own.split(':').chain(usual.trim().split(':')).filter(|it| !it.is_empty()) {
            // The libraries lie beside the folder `pkgconfig`.
            options.folders.extend(to_path(folder).join("..").canonicalize());
            entries(&to_path(folder)).iter().for_each(|file| options.read(file));
        }
        options
    }

    fn read_build(&mut self, folder: &Path, depth: usize) {
        for path in entries(folder) {
            if BUILD_FILES.iter().any(|name| path.ends_with(name)) {
                self.read(&path);
            } else if depth > 1 && path.is_dir() {
                self.read_build(&path, depth - 1);
            }
        }
    }

    /// Adds the words of a file that look like libraries, or like their absolute folders.
    fn read(&mut self, file: &Path) {
        let text = if file.is_file() {
            file_io::read_text(file).unwrap_or_default()
        } else {
            String::new()
        };
        for word in text.split(|it: char| it.is_whitespace() || "\"',=".contains(it)) {
            if let Some(name) = word.strip_prefix("-l") {
                self.names.push(name.into());
            } else if word.starts_with("-L/") {
                self.folders.extend(to_path(&word["-L".len()..]).canonicalize());
            } else if word.starts_with('/')
                && let Some(name) = library_name(word.as_ref())
            {
                self.names.push(name);
                self.folders.extend(to_path(word).with_file_name("").canonicalize());
            }
        }
    }
}

/// The standard output of a command; empty if it is not installed.
pub(crate) fn output_of(program: &str, arguments: &[&str]) -> String {
    let mut command = Command::new(to_os(program));
    command.args(arguments.iter().map(to_os)).env("LC_ALL", "C").stdin(Stdio::null());
    subprocess::output(&mut command).map(|output| decode(&output.stdout)).unwrap_or_default()
}

/// The folders that the linker searches by itself.
fn system_folders(compiler: &str) -> Vec<PathBuf> {
    let output = output_of(compiler, &["-print-search-dirs"]);
    let listed =
        output.lines().find_map(|line| line.strip_prefix("libraries: =")).unwrap_or_default();
    let folders =
        listed.split(':').chain(["/usr/local/lib"]).map(to_path).flat_map(fs::canonicalize);
    // The compiler's own folder has the sanitizers, which define the functions of many libraries.
    folders.filter(|folder| !folder.join("libgcc.a").exists()).unique().collect()
}

fn entries(folder: &Path) -> Vec<PathBuf> {
    fs::read_dir(folder)
        .into_iter()
        .flatten()
        .flatten()
        .map(|entry| entry.path())
        .sorted()
        .collect()
}

/// `z` for a path that ends in `libz.so`.
fn library_name(path: &Path) -> Option<String> {
    Some(path.file_name()?.to_str()?.strip_prefix("lib")?.strip_suffix(".so")?.into())
}

/// Those of the `symbols` that a shared library defines, or the libraries in a linker script.
fn defined_by<'s>(path: &Path, symbols: &BTreeSet<&'s str>) -> BTreeSet<&'s str> {
    let Some(metadata) = fs::metadata(path).ok().filter(fs::Metadata::is_file) else {
        return BTreeSet::new();
    };
    if metadata.len() > MAX_SCRIPT_SIZE {
        return exported_by(path, symbols).unwrap_or_default();
    }
    let script = file_io::read_text(path).unwrap_or_default();
    let files = script.split([' ', '\r', '\n', '(', ')']).filter_map(|word| {
        match word.strip_prefix("-l") {
            Some(name) => Some(format!("lib{name}.so")),
            None => word.contains(".so").then(|| word.to_owned()),
        }
    });
    files
        .filter_map(|file| exported_by(&path.with_file_name(to_path(file)), symbols))
        .flatten()
        .collect()
}

/// Those of the `symbols` that a file exports; `None` unless it is a shared library of 64 bits.
fn exported_by<'s>(path: &Path, symbols: &BTreeSet<&'s str>) -> Option<BTreeSet<&'s str>> {
    let (data, endian) = (&ReadCache::new(File::open(path).ok()?), Endianness::Little);
    let sections = FileHeader64::<Endianness>::parse(data).ok()?.sections(endian, data).ok()?;
    let (hashes, _) = sections.gnu_hash(endian, data).ok()??;
    let table = sections.symbols(endian, data, elf::SHT_DYNSYM).ok()?;
    let versions = VersionTable::default();
    let is_exported = |name: &[u8]| {
        hashes.find(endian, name, elf::gnu_hash(name), None, &table, &versions).is_some()
    };
    Some(symbols.iter().copied().filter(|symbol| is_exported(symbol.as_bytes())).collect())
}

// SPDX-License-Identifier: Apache-2.0
//! Tells which built file is which program, by its symbol table (System V ABI, chapter 4).
//!
//! A compilation database has no link commands. But an executable names its source files and defines
//! their symbols, and even a stripped one has their string literals.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use itertools::Itertools;
use object::{Object, ObjectKind, ObjectSymbol, SymbolKind};
use test_recorder::Strings;

use crate::programs::Program;
use crate::sources::{Sources, file_name};

/// A larger file is not read.
const MAX_BYTES: u64 = 1 << 30;
/// The sources of the start-up code of gcc and glibc.
const START_UP: [&str; 3] = ["abi-note.c", "crtstuff.c", "init.c"];
/// Fewer literals do not identify a program.
const MIN_LITERALS: usize = 3;

/// An executable in the format ELF.
pub(crate) struct Executable {
    /// The canonical path.
    pub(crate) path: PathBuf,
    /// The names of its source files, without their folders.
    pub(crate) source_names: BTreeSet<String>,
    /// The symbols that it defines.
    symbols: BTreeSet<String>,
    strings: Strings,
}

impl Executable {
    /// `None` if the file is no executable.
    pub(crate) fn read(path: &Path) -> Option<Self> {
        let (name, metadata) = (file_name(path), path.symlink_metadata().ok()?);
        let is_library = name.ends_with(".so") || name.contains(".so.");
        if !metadata.is_file() || metadata.permissions().mode() & 0o111 == 0 || is_library {
            return None;
        }
        let bytes = file_io::read_bytes(path, MAX_BYTES).ok()?;
        let file = object::File::parse(&*bytes).ok()?;
        if ![ObjectKind::Executable, ObjectKind::Dynamic].contains(&file.kind()) {
            return None;
        }
        let (mut source_names, mut symbols) = (BTreeSet::new(), BTreeSet::new());
        for symbol in file.symbols() {
            let name = plain_text::decode(symbol.name_bytes().unwrap_or_default());
            if symbol.kind() == SymbolKind::File {
                source_names.insert(file_name(name.as_ref()));
            } else if symbol.is_definition() {
                symbols.insert(name);
            }
        }
        let is_text = |byte: &u8| byte.is_ascii_graphic() || byte.is_ascii_whitespace();
        let texts = bytes.split(|byte| !is_text(byte)).filter(|text| text.len() > 1);
        let strings = texts.map(|text| text.trim_ascii().to_vec()).collect();
        Some(Self { path: path.canonicalize().ok()?, source_names, symbols, strings })
    }

    /// Stripping and link-time optimisation remove the names of the sources.
    fn names_its_sources(&self) -> bool {
        self.source_names.iter().any(|it| it.ends_with(".c") && !START_UP.contains(&it.as_str()))
    }
}

/// The name by which a user runs the executable at `path`. Libtool links a second one with a prefix.
pub(crate) fn name_of(path: &Path) -> String {
    let (name, is_wrapped) = (file_name(path), path.with_file_name("").ends_with(".libs"));
    name.strip_prefix("lt-").filter(|_| is_wrapped).unwrap_or(&name).into()
}

/// What an executable of a program would contain.
pub(crate) struct Signature<'a> {
    program: &'a Program,
    /// The name of the file with `main`.
    start: String,
    /// The external symbols of that file.
    required: &'a BTreeSet<String>,
    /// Those of all its files. The ones in a shared library are not in the executable.
    symbols: BTreeSet<&'a String>,
    /// The names of all its files.
    files: BTreeSet<String>,
    /// The literals in the file with `main`.
    literals: Strings,
}

impl<'a> Signature<'a> {
    /// `None` if the program has no `main`.
    pub(crate) fn of(program: &'a Program, sources: &'a Sources<'_>) -> Option<Self> {
        let index = program.start.filter(|_| program.has_command_line)?;
        let start = sources.compilation(index);
        Some(Self {
            program,
            start: file_name(&start.file),
            required: &start.definitions,
            symbols: program
                .members
                .iter()
                .flat_map(|&it| &sources.compilation(it).definitions)
                .collect(),
            files: program
                .members
                .iter()
                .map(|&it| file_name(&sources.compilation(it).file))
                .collect(),
            literals: session::literals(&sources.survey.source(index)),
        })
    }

    /// How much the `executable` differs from the program; `None` if it cannot be that.
    fn distance(&self, executable: &Executable) -> Option<impl Ord + use<>> {
        let name = name_of(&executable.path);
        let is_product = self.program.products.contains(&name);
        let found = self.literals.intersection(&executable.strings).count();
        let missing = self.required.difference(&executable.symbols).count();
        let is_possible = if executable.names_its_sources() {
            // The linker may drop unused functions, but not `main`.
            executable.source_names.contains(&self.start) && executable.symbols.contains("main")
        } else {
            is_product
                || name == self.program.name
                || found >= MIN_LITERALS && 2 * found >= self.literals.len()
        };
        let foreign = executable.source_names.difference(&self.files).count();
        let explained = self.symbols.iter().filter(|it| executable.symbols.contains(**it)).count();
        let missing = if executable.names_its_sources() { missing } else { 0 };
        is_possible.then_some((
            !is_product,
            foreign,
            missing,
            Reverse((explained, found)),
            name != self.program.name,
        ))
    }
}

/// The index of the one among the `signatures` that fits the `executable` best. `None` in a tie.
pub(crate) fn identify(
    executable: &Executable,
    signatures: &[Option<Signature<'_>>],
) -> Option<usize> {
    let distances = signatures.iter().enumerate();
    let distances =
        distances.filter_map(|(index, it)| Some((index, it.as_ref()?.distance(executable)?)));
    let best = distances.min_set_by(|one, other| one.1.cmp(&other.1));
    best.into_iter().exactly_one().ok().map(|(index, _)| index)
}

// SPDX-License-Identifier: Apache-2.0
//! Reads all files of a build once, and links any number of programs from them.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use c_harness::FUZZ_TARGET;
use c_sema::symbols::Binding;
use c_syntax::tokenize;
use cfa::{LineTable, Source};
use file_io::shown;
use plain_text::{from_os, to_path};

use super::linker::{Linker, Request};
use super::members::{ENTRY_FUNCTIONS, Member, Reader};
use super::{database_file, has_all_code_in, lies_in, name_implementation, unity, unlisted};
use crate::database::{self, Command, Product};
use crate::paths::{canonical, resolve};
use crate::{Remarks, Settings};

/// One compilation of a file, as it is after preprocessing.
pub struct Compilation {
    /// The file that the compiler gets.
    pub file: PathBuf,
    /// The file by which a user names it. In a unity build, that is an included one: the one with the
    /// entry function, or else the first.
    pub source: PathBuf,
    /// The names of the programs and libraries for which it is compiled, as far as the database tells.
    pub products: Vec<String>,
    /// Whether it is C, and defines `main`.
    pub has_main: bool,
    /// Whether it is C, and defines a fuzz target.
    pub has_fuzz_target: bool,
    /// Whether it adds nothing to any program, as a file for another platform does.
    pub is_empty: bool,
    /// The external symbols that it defines.
    pub definitions: BTreeSet<String>,
    /// The external symbols that it uses without defining them.
    pub references: BTreeSet<String>,
}

/// The files of one program, by their indices in [`Survey::compilations`].
#[derive(Default)]
pub struct Linked {
    /// The one with the entry function.
    pub start: Option<usize>,
    /// All of them.
    pub members: Vec<usize>,
}

/// The compilations of a build.
pub struct Survey<'a> {
    settings: &'a Settings<'a>,
    /// The name of the database, for messages.
    database: String,
    reader: Reader<'a>,
    members: Vec<Member>,
    /// One for each member.
    compilations: Vec<Compilation>,
    /// The number of leading members that the build lists.
    listed: usize,
}

impl<'a> Survey<'a> {
    /// Reads the files of the database at `path`.
    ///
    /// # Errors
    ///
    /// If the database cannot be read, or an option in the `settings` is not supported.
    pub fn of_database(path: &Path, settings: &'a Settings<'a>) -> Result<Self, String> {
        let path = database_file(path);
        let mut commands = database::commands(&path, settings.ignored_flags)?;
        unity::find_parts(&mut commands);
        commands.retain(|it| !settings.leave_out.iter().any(|path| has_all_code_in(it, path)));
        if let Some(compiler) = &settings.cc {
            crate::untrusted::drop_programs(&mut commands, compiler);
        }
        Self::read(commands, shown(path.strip_prefix(".").unwrap_or(&path)), settings)
    }

    /// Reads `files` that have no flags but those in the `settings`.
    ///
    /// # Errors
    ///
    /// If one of these is not supported.
    pub fn of_files(files: &[PathBuf], settings: &'a Settings<'a>) -> Result<Self, String> {
        let commands = files.iter().map(|file| Command::plain(file, ".".into()));
        Self::read(commands.collect(), "the project".into(), settings)
    }

    fn read(
        mut commands: Vec<Command>,
        database: String,
        settings: &'a Settings<'a>,
    ) -> Result<Self, String> {
        for command in &mut commands {
            command.unit.apply_command_line(settings, &mut Remarks::default())?;
        }
        let mut reader = Reader::new(settings, settings.entry, &[], settings.cores);
        let members = reader.read(commands);
        let compilations = members.iter().map(Compilation::of).collect();
        Ok(Self { settings, database, reader, listed: members.len(), members, compilations })
    }

    /// The compilations in the order of the database, and then those that were [added](Self::add).
    pub fn compilations(&self) -> &[Compilation] {
        &self.compilations
    }

    /// The number of the compilations that the build lists.
    pub fn listed(&self) -> usize {
        self.listed
    }

    /// The text of a compilation. It is preprocessed, if that was possible.
    pub fn source(&self, index: usize) -> Source {
        let member = &self.members[index];
        Source { name: from_os(member.path()), text: member.text.text.clone() }
    }

    /// Adds a `file` with the flags of a listed one, unless the build compiles it. Only a program
    /// that names it can contain it.
    ///
    /// # Errors
    ///
    /// If it is no C file, or the build has none.
    pub fn add(&mut self, file: &Path) -> Result<(), String> {
        let real = canonical(file);
        let has_it = |it: &Member| lies_in(&it.command, file) || it.command.parts.contains(&real);
        if !self.members.iter().any(has_it) {
            let (listed, unused) = (&self.members[..self.listed], &mut Remarks::default());
            let member = unlisted::read(file, listed, &self.database, &mut self.reader, unused)?;
            self.compilations.push(Compilation::of(&member));
            self.members.push(member);
        }
        Ok(())
    }

    /// The files that [`read_build`](super::read_build) takes for the `named` files and the public
    /// `headers`. At most one of the former may be an [added](Self::add) file.
    ///
    /// # Errors
    ///
    /// If they do not determine one program, or one of its files cannot be read.
    pub fn link(&mut self, named: &[PathBuf], headers: &[PathBuf]) -> Result<Linked, String> {
        let commands = Vec::from_iter(self.members.iter().map(|it| it.command.clone()));
        let named = unity::with_units(named, &commands, &[], &mut Remarks::default());
        let named = Vec::from_iter(named.iter().map(|it| resolve(it)));
        for member in &mut self.members {
            member.is_named = named.contains(&resolve(member.path()));
        }
        let listed = self.listed;
        let Some(added) = (listed..self.members.len()).find(|&it| self.members[it].is_named) else {
            return self.link_leading(listed, headers);
        };
        self.members.swap(listed, added);
        let linked = self.link_leading(listed + 1, headers);
        self.members.swap(listed, added);
        let (Linked { start, members }, back) =
            (linked?, |it| if it == listed { added } else { it });
        Ok(Linked { start: start.map(back), members: members.into_iter().map(back).collect() })
    }

    /// Links a program from the first `count` members.
    fn link_leading(&mut self, count: usize, headers: &[PathBuf]) -> Result<Linked, String> {
        let (members, database) = (&mut self.members[..count], &self.database);
        for header in headers {
            name_implementation(header, members, database)?;
        }
        let members = &*members;
        let mut linker = Linker::new(members, self.settings, &[]);
        linker.link(&Request {
            entry: self.settings.entry,
            accepts_fuzz_target: true,
            needs_entry: headers.is_empty(),
            accepts_library: true,
            database,
        })?;
        let index = |member: &Member| members.iter().position(|it| std::ptr::eq(it, member));
        Ok(Linked {
            start: linker.start.and_then(index),
            members: linker.linked.iter().filter_map(|(member, _)| index(member)).collect(),
        })
    }
}

impl Compilation {
    fn of(member: &Member) -> Self {
        let (command, interface) = (&member.command, &member.interface);
        let has = |name| command.is_c && member.binding(name) > Some(Binding::Local);
        let external = interface.definitions.iter().filter(|(_, it)| **it > Binding::Local);
        let part = part_with_entry(member).or(command.parts.first());
        Self {
            file: member.path().into(),
            source: part.map_or_else(|| member.path().into(), |it| resolve(it)),
            products: command.products.iter().map(Product::name).collect(),
            is_empty: member.obstacle.is_none()
                && external.clone().next().is_none()
                && !interface.acts_without_reference,
            has_main: has("main"),
            has_fuzz_target: has(FUZZ_TARGET),
            definitions: external.map(|(name, _)| name.clone()).collect(),
            references: interface.references.keys().cloned().collect(),
        }
    }
}

/// The part of a unit that has the body of its entry function.
fn part_with_entry(member: &Member) -> Option<&PathBuf> {
    let (parts, text) = (&member.command.parts, &member.text.text);
    if parts.is_empty() {
        return None;
    }
    let tokens = tokenize(text);
    let name = ENTRY_FUNCTIONS.into_iter().find(|name| member.binding(name).is_some())?;
    let is_definition = |&at: &usize| {
        let end = tokens[at..].iter().find(|token| ["{", "}", ";"].contains(&token.text));
        tokens[at].text == name
            && tokens.get(at + 1).is_some_and(|next| next.text == "(")
            && end.is_some_and(|end| end.text == "{")
    };
    let token = tokens[(0..tokens.len()).find(is_definition)?];
    let file = canonical(&to_path(LineTable::new(text, true).place(token.start as u32).0?));
    parts.iter().find(|part| **part == file)
}

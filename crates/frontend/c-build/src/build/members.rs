// SPDX-License-Identifier: Apache-2.0
//! The files of a build with their symbols, like the members of an archive.
//!
//! Each file is preprocessed, since a macro may decide what it defines. Object files are not read:
//! they may be missing or stale.

use std::path::Path;
use std::thread;

use c_harness::FUZZ_TARGET;
use c_sema::symbols::{Binding, Interface, make_common};
use c_syntax::lazy_parsing::Skipped;
use c_syntax::{parallel, unused_declarations};
use cfa::{MachineModel, Options, Source};
use file_io::shown;

use crate::database::{Command, REGENERATE};
use crate::target::{self, Measurements};
use crate::units::{Text, Unit};
use crate::{Remarks, Settings, outline, read};

/// The names of the entry functions, which each program of a build defines for itself.
pub(super) const ENTRY_FUNCTIONS: [&str; 2] = ["main", FUZZ_TARGET];

/// How many abstract syntax trees are in memory at a time.
const BATCH: usize = 32;

/// One compilation of a file. A build may compile a file several times with different flags.
pub(super) struct Member {
    pub(super) command: Command,
    /// Whether the command line names the file.
    pub(super) is_named: bool,
    pub(super) text: Text,
    /// The target of the compilation; `None` if the compiler could not be asked.
    pub(super) machine: Option<MachineModel>,
    /// The symbols of the file. If the file has an [`Obstacle`], only the definitions that its text
    /// suggests are listed.
    pub(super) interface: Interface,
    pub(super) obstacle: Option<Obstacle>,
}

/// Why the symbols of a file are not known.
pub(super) enum Obstacle {
    NotC,
    Missing,
    /// The error of the preprocessor or the parser.
    Unreadable(String),
}

impl Member {
    pub(super) fn path(&self) -> &Path {
        &self.command.unit.path
    }

    pub(super) fn binding(&self, symbol: &str) -> Option<Binding> {
        self.interface.definitions.get(symbol).copied()
    }

    fn has_common_symbols(&self, options: &Options) -> bool {
        self.command.unit.compiler.has_common_symbols(options.dialect)
    }

    /// Whether the file defines `main` or a fuzz target.
    pub(super) fn starts_a_program(&self) -> bool {
        ENTRY_FUNCTIONS.iter().any(|name| self.binding(name) == Some(Binding::Strong))
    }

    /// Why the file cannot be part of a verified program; `None` if it can.
    pub(super) fn error(&self) -> Option<String> {
        let file = shown(self.path());
        match &self.obstacle {
            Some(Obstacle::NotC) => Some(format!("{file} is not compiled as C; name only C files")),
            Some(Obstacle::Missing) => Some(format!(
                "{file}: the file or its build directory does not exist; build the project, or \
                 {REGENERATE}"
            )),
            Some(Obstacle::Unreadable(error)) => {
                Some(self.command.refusal.as_ref().unwrap_or(error).clone())
            }
            None => self.command.refusal.clone(),
        }
    }
}

/// Preprocesses and parses the files of a build to find the symbols that each defines and uses.
pub(super) struct Reader<'a> {
    settings: &'a Settings<'a>,
    /// The names whose declarations are wanted even if their unit does not use them.
    roots: Vec<&'a str>,
    cores: u32,
    pub(super) measurements: Measurements,
}

/// A unit whose compiler is set up for its target.
struct Prepared {
    unit: Unit,
    options: Options,
}

impl<'a> Reader<'a> {
    pub(super) fn new(
        settings: &'a Settings<'a>,
        entry: &'a str,
        vectors: &[&'a str],
        cores: u32,
    ) -> Self {
        let roots = settings
            .functions
            .iter()
            .copied()
            .chain(vectors.iter().copied())
            .chain([entry])
            .chain(c_libc::needed_declarations())
            .collect();
        Self { settings, roots, cores, measurements: Measurements::default() }
    }

    /// Reads a member for each command. An error is recorded as the member's [`Obstacle`], and
    /// matters only if the member is needed.
    pub(super) fn read(&mut self, commands: Vec<Command>) -> Vec<Member> {
        let prepared = Vec::from_iter(commands.iter().map(|command| self.prepare(command)));
        let owner = subprocess::Owner::current();
        let texts = parallel::map(self.cores, prepared.len(), |index| {
            prepared[index]
                .as_ref()
                .ok()
                .map(|prepared| owner.act(|| self.preprocess(&prepared.unit)))
        });
        let (mut members, mut options) = (Vec::new(), Vec::new());
        for ((command, prepared), text) in commands.into_iter().zip(prepared).zip(texts) {
            let (own_options, mut obstacle) = match prepared {
                Ok(prepared) => (Some(prepared.options), None),
                Err(obstacle) => (None, Some(obstacle)),
            };
            let text = match text {
                Some(Ok(text)) => text,
                failed => {
                    obstacle = obstacle.or(failed.and_then(Result::err).map(Obstacle::Unreadable));
                    Text { text: read(&command.unit.path).unwrap_or_default(), ..Text::default() }
                }
            };
            let machine = own_options.as_ref().map(|options| options.machine);
            let interface = Interface::default();
            members.push(Member { command, is_named: false, text, machine, interface, obstacle });
            options.push(own_options.unwrap_or_default());
        }
        // The semantic analysis of deeply nested code needs more stack than the main thread has.
        let mut work = || {
            for (members, options) in members.chunks_mut(BATCH).zip(options.chunks(BATCH)) {
                self.read_symbols(members, options);
            }
        };
        let builder = thread::Builder::new().stack_size(self.settings.stack_size);
        if thread::scope(|scope| builder.spawn_scoped(scope, &mut work).is_err()) {
            work();
        }
        members
    }

    fn prepare(&mut self, command: &Command) -> Result<Prepared, Obstacle> {
        if !command.is_c {
            return Err(Obstacle::NotC);
        }
        if !command.unit.path.exists() || !command.unit.directory.exists() {
            return Err(Obstacle::Missing);
        }
        let mut units = [command.unit.clone()];
        let unused = &mut Remarks::default();
        let target =
            target::decide(&mut units, self.settings, true, &mut self.measurements, unused)
                .map_err(Obstacle::Unreadable)?;
        let options = Options {
            machine: target.machine,
            dialect: target.dialect.unwrap_or_default(),
            line_markers: true,
            ..Options::default()
        };
        let [unit] = units;
        Ok(Prepared { unit, options })
    }

    fn preprocess(&self, unit: &Unit) -> Result<Text, String> {
        let mut text = unit.read(self.settings.preprocess)?;
        if text.is_preprocessed {
            text.text = unit.preprocess(self.settings.cache)?;
        }
        Ok(text)
    }

    /// Records in the `interface` of each member the symbols that it defines and uses. It is parsed unless the cache has them.
    /// `options` has one element for each member.
    fn read_symbols(&self, members: &mut [Member], options: &[Options]) {
        let sources = Vec::from_iter(members.iter_mut().map(|member| Source {
            name: plain_text::from_os(member.path()),
            text: std::mem::take(&mut member.text.text),
        }));
        let keys = Vec::from_iter(members.iter().zip(options).map(|(member, options)| {
            format!(
                "{:?}",
                (
                    member.path().file_name(),
                    member.has_common_symbols(options),
                    &self.roots,
                    options
                )
            )
        }));
        let found = parallel::map(self.cores, sources.len(), |index| {
            let source = &sources[index..=index];
            let parse = || {
                let unused = unused_declarations::find(source, &self.roots, 1, &[]).remove(0);
                let skipped = Skipped::new(unused.ranges.clone());
                Box::new((c_syntax::parse_with_recovery(&source[0].text, skipped), unused))
            };
            let kept = || self.settings.cache?.symbols(&source[0].text, &keys[index]);
            members[index].obstacle.is_none().then(|| kept().ok_or_else(parse))
        });
        for (index, found) in found.into_iter().enumerate() {
            let (member, source) = (&mut members[index], &sources[index]);
            if let Some(found) = found {
                let interface = found.or_else(|parsed| {
                    let (trees, unused) = *parsed;
                    let (mut ast, parse_tree) =
                        trees.map_err(|error| error.locate(source, true))?;
                    (member.text.tree, member.text.unused) = (Some(parse_tree), Some(unused));
                    if member.has_common_symbols(&options[index]) {
                        make_common(&mut ast);
                    }
                    Interface::of(source, &ast, &options[index]).inspect(|symbols| {
                        self.settings
                            .cache
                            .inspect(|it| it.keep_symbols(&source.text, &keys[index], symbols));
                    })
                });
                match interface {
                    Ok(interface) => member.interface = interface,
                    Err(error) => {
                        member.obstacle =
                            Some(Obstacle::Unreadable(format!("Parsing failed: {error}")));
                    }
                }
            }
            if member.obstacle.is_some() {
                let names = outline::defined_names(&source.text).into_iter();
                member
                    .interface
                    .definitions
                    .extend(names.map(|name| (name.into(), Binding::Strong)));
            }
        }
        for (member, source) in members.iter_mut().zip(sources) {
            member.text.text = source.text;
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
//! Definitions without loops for functions of the C library, which an emitted file has in place of
//! those of the other verifier.
//!
//! They are `static` and precede all headers, so no call changes. Each paragraph of the two C files
//! declares one name, after the names that it needs.

use std::collections::BTreeSet;

use c_libc::Fact;
use c_syntax::edit::Wrapper;
use c_syntax::tokenize;
use cfa::{Fault, Program};

use super::header;
use super::memory::marks::{self, MARK, TERMINATOR};
use crate::effects::Facts;
use crate::loops::Purpose;

/// The prefix of the names that the C files introduce.
const SUMMARY_PREFIX: &str = "la_";

/// The C file that a definition comes from.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Family {
    /// Definitions for the locale "C", whose truth values are exact.
    Characters,
    /// Summaries, which call built-in functions of CBMC.
    Strings,
}

/// A paragraph of a C file.
#[derive(Clone, Copy, Debug)]
pub(super) struct Definition {
    name: &'static str,
    pub(super) text: &'static str,
    family: Family,
}

impl Definition {
    /// All paragraphs, in the order in which they are printed.
    fn all() -> Vec<Self> {
        let files = [
            (include_str!("library/characters.c"), Family::Characters),
            (include_str!("library/strings.c"), Family::Strings),
        ];
        let paragraphs = files.into_iter().flat_map(|(file, family)| {
            file.split("\n\n").filter_map(move |text| {
                let tokens = tokenize(text);
                let [name, _] = tokens.array_windows().find(|[name, next]| {
                    matches!(next.text, "(" | "[" | ";")
                        && name.text != "__typeof__"
                        && name.text != ")"
                })?;
                Some(Self { name: name.text, text: text.trim_end(), family })
            })
        });
        paragraphs.collect()
    }

    /// Whether it takes the place of a function of the library.
    fn is_replacement(&self) -> bool {
        !self.name.starts_with(SUMMARY_PREFIX) && self.text.ends_with('}')
    }
}

/// The `names` among `all` definitions, with those that they need.
fn closure(all: &[Definition], names: impl IntoIterator<Item = &'static str>) -> Vec<Definition> {
    let (mut needed, mut found) = (BTreeSet::from_iter(names), Vec::new());
    for definition in all.iter().rev() {
        if needed.contains(definition.name) {
            needed.extend(tokenize(definition.text).iter().map(|token| token.text));
            found.insert(0, *definition);
        }
    }
    found
}

/// The functions of the C library that the emitted files of a program define.
#[derive(Clone, Default, Debug)]
pub struct Library {
    /// The definitions for each source file.
    files: Vec<Vec<Definition>>,
    /// For each source file, the marks of the terminators that it stores; empty unless they were asked for.
    marks: Vec<Vec<Wrapper>>,
}

impl Library {
    /// The functions that `program` calls, and whose definitions over-approximate them there.
    pub fn of(program: &Program) -> Self {
        Self::with_helpers(program, &[])
    }

    /// Like [`Self::of`], for a program that also marks the terminators that it stores. `None` if
    /// there are none.
    pub fn with_marks(program: &Program) -> Option<Self> {
        let (library, mut marks) =
            (Self::with_helpers(program, &[MARK, TERMINATOR]), marks::of_all_files(program));
        for (file, marks) in marks.iter_mut().enumerate() {
            marks.retain(|_| library.knows_terminators(file));
        }
        marks.iter().any(|marks| !marks.is_empty()).then_some(Self { marks, ..library })
    }

    fn with_helpers(program: &Program, helpers: &[&'static str]) -> Self {
        let targets = BTreeSet::new();
        let facts = Facts::new(program, &targets, Purpose::Emission);
        // A summary reads only some of the bytes, and at one instant.
        if facts.asynchronous.is_some()
            || facts.pervasive.is_some()
            || program.options.faults.contains(&Fault::UninitializedRead)
        {
            return Self::default();
        }
        let live = facts.reachable([program.main]);
        let calls = program.calls.iter().filter(|it| live.contains(&program.node(it.1).func));
        let keeps_locale = facts.missing_code.is_none()
            && !calls.clone().any(|(name, ..)| Fact::KeepsState.holds_for(name));
        let is_programs = |name: &str| {
            let mut defined = program.funcs.iter().filter(|it| it.body.is_some());
            defined.any(|func| &*func.name == name && program.is_users(func.span))
                || program.loop_sites.variables.iter().any(|it| it.variable.name == name)
                || facts.missing_functions.contains(name) && c_libc::names::is_function(name)
        };

        let all = Definition::all();
        let of_file = |(index, file): (usize, &super::File<'_>)| {
            let is_usable = |it: &Definition| {
                // A `static` function has another address than its namesake in another file.
                let mut uses = file.tokens.array_windows().filter(|[own, _]| own.text == it.name);
                !is_programs(it.name)
                    && (keeps_locale || it.family != Family::Characters)
                    && !(it.name.starts_with(SUMMARY_PREFIX) && file.mentions(it.name))
                    && (!it.is_replacement() || uses.all(|[_, next]| next.text == "("))
            };
            let is_called = |name: &str| {
                calls.clone().any(|(callee, _, at)| &**callee == name && at.file as usize == index)
            };
            let called = all.iter().filter(|it| it.is_replacement() && is_called(it.name));
            let names = called.map(|it| it.name).chain(helpers.iter().copied());
            closure(&all, names.filter(|&name| closure(&all, [name]).iter().all(is_usable)))
        };
        Self { files: facts.files.iter().enumerate().map(of_file).collect(), marks: Vec::new() }
    }

    /// Only the classifications.
    #[must_use]
    pub fn without_summaries(mut self) -> Self {
        self.marks.clear();
        for definitions in &mut self.files {
            let exact = definitions.iter().filter(|it| it.family == Family::Characters);
            let names = exact.filter(|it| it.is_replacement()).map(|it| it.name);
            *definitions = closure(definitions, names);
        }
        self
    }

    /// The names of the functions whose loops are abstracted.
    pub fn summarised(&self) -> impl Iterator<Item = &'static str> {
        let summaries = self.files.iter().flatten().filter(|it| it.family == Family::Strings);
        BTreeSet::from_iter(summaries.filter(|it| it.is_replacement()).map(|it| it.name))
            .into_iter()
    }

    /// Whether the source with the index `file` gets a definition.
    pub fn changes(&self, file: usize) -> bool {
        !self.of_file(file).is_empty()
    }

    /// Whether the stores of terminators are marked.
    pub fn has_marks(&self) -> bool {
        !self.marks.is_empty()
    }

    /// Whether the invariants in a file can name the marked terminators.
    pub(crate) fn knows_terminators(&self, file: usize) -> bool {
        let has = |name| self.of_file(file).iter().any(|it| it.name == name);
        has(MARK) && has(TERMINATOR)
    }

    pub(super) fn marks_of_file(&self, file: usize) -> &[Wrapper] {
        self.marks.get(file).map_or(&[], Vec::as_slice)
    }

    pub(super) fn of_file(&self, file: usize) -> &[Definition] {
        self.files.get(file).map_or(&[], Vec::as_slice)
    }
}

/// The directives that the `definitions` need in the header of a file.
pub(super) fn directives(definitions: &[Definition]) -> impl Iterator<Item = &'static str> {
    definitions.iter().map(|it| match it.family {
        Family::Characters => header::NO_CTYPE_MACROS,
        Family::Strings => header::ONLY_FOR_CBMC,
    })
}

/// What the user must know about a file with the `definitions`.
pub(super) fn advice(definitions: &[Definition]) -> Option<&'static str> {
    definitions
        .iter()
        .any(|it| it.family == Family::Strings)
        .then_some(header::ONLY_FOR_CBMC_ADVICE)
}

/// What the `definitions` assume about the other verifier.
pub(super) fn assumption(definitions: &[Definition]) -> Option<&'static str> {
    let havocs = definitions.iter().any(|it| it.name == "__CPROVER_havoc_object");
    havocs.then_some(header::POINTERS_ASSUMPTION)
}

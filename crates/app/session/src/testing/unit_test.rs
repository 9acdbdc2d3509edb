// SPDX-License-Identifier: Apache-2.0
//! Tells the code of a unit test from that of its library, so that the fuzzer can vary the calls between them.

mod files;
mod preamble;

use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

use c_harness::Trees;
use c_harness::signature::{signatures, tells_kind};
use c_spec::Fact;
use c_syntax::ast::{Item, Storage};
use c_syntax::tokenize;
use carving::{Interface, UnitTest};
use cfa::Span;

use self::files::{Part, Region};
use crate::version::is_marker;

/// What the fuzzer needs to know in order to vary calls.
#[derive(Clone, Default)]
pub(crate) struct Calls {
    pub(crate) interface: Arc<Interface>,
    /// The text of the test and of its framework; empty unless the program is a unit test.
    pub(crate) test_code: Arc<[Span]>,
}

impl Calls {
    /// Describes the `changed` functions of a `program`, and the library if the program is a unit test. Unless
    /// `is_test` tells that, it is guessed.
    pub(crate) fn of(program: Trees<'_>, is_test: Option<bool>, changed: &BTreeSet<&str>) -> Self {
        let regions = &files::regions(program, is_test);
        let words = |part: Part| {
            let own =
                regions.iter().filter(move |it| it.part == part && has_test(regions, it.span.file));
            own.flat_map(|region| identifiers(program, region))
        };
        let named = BTreeSet::from_iter(words(Part::Test).map(|(name, _)| name));
        let region_at = |unit: usize, offset: u32| {
            let after = regions
                .partition_point(|it| (it.span.file, it.span.start) <= (unit as u32, offset));
            regions[..after].last().filter(|it| it.span.file == unit as u32)
        };
        let is_library = |unit: usize, offset: u32| {
            region_at(unit, offset).is_some_and(|it| it.part.is_library())
        };
        let signatures = signatures(program, |unit, name, offset| {
            changed.contains(name) || named.contains(name) && is_library(unit, offset)
        });
        if !signatures.iter().any(|it| named.contains(&*it.name) && is_library(it.unit, it.offset))
        {
            return Self {
                interface: Interface { signatures, unit_test: None }.into(),
                test_code: Arc::default(),
            };
        }

        let published = BTreeSet::from_iter(words(Part::Header).map(|(name, _)| name));
        let hidden =
            words(Part::PrivateHeader).map(|(name, _)| name).filter(|it| !published.contains(it));
        let mut private =
            BTreeSet::from_iter(hidden.filter(|it| named.contains(it)).map(String::from));
        private.extend(named.iter().filter(|it| it.starts_with('_')).map(|&it| it.into()));
        let included = words(Part::PrivateHeader).chain(words(Part::Source)).map(|(name, _)| name);
        let declared = BTreeSet::from_iter(included.chain(published.iter().copied()));
        let mut variables = BTreeSet::new();
        for (unit, item) in program
            .asts
            .iter()
            .enumerate()
            .flat_map(|(unit, it)| it.items.iter().map(move |it| (unit, it)))
        {
            match item {
                Item::Function { storage: Storage::Static, declarator, .. }
                    if let Some((name, (offset, _))) = declarator.name()
                        && named.contains(name)
                        && region_at(unit, offset).is_some_and(|it| it.part == Part::Source) =>
                {
                    private.insert(name.into());
                }
                Item::Decl(declaration) if declaration.storage == Storage::None => {
                    let names =
                        declaration.items.iter().filter_map(|(declarator, ..)| declarator.name());
                    variables.extend(
                        names
                            .filter(|&(_, (at, _))| is_library(unit, at))
                            .map(|it| it.0.to_owned()),
                    );
                }
                Item::Function { .. } | Item::Decl(_) => {}
            }
        }
        let units = BTreeSet::from_iter(
            regions.iter().filter(|it| it.part == Part::Test).map(|it| it.span.file),
        );
        let unit_test = UnitTest {
            digest: digest(program, &units),
            may_be_program: is_test.is_none()
                && !files::RUNNERS.iter().any(|it| named.contains(it))
                && (takes_input(&named)
                    || words(Part::Test).filter(|it| it.0 == "argv").count() > 1),
            private,
            undeclared: signatures
                .iter()
                .map(|it| it.name.clone())
                .filter(|it| !declared.contains(&**it))
                .collect(),
            variables,
            kind_words: words(Part::Test)
                .filter(|(name, _)| tells_kind(name))
                .map(|(_, at)| at)
                .collect(),
            preambles: units
                .iter()
                .map(|&unit| (unit as usize, preamble::of(regions, unit)))
                .collect(),
        };
        let is_test_code = |it: &&Region| {
            it.part == Part::Test || it.part == Part::System && units.contains(&it.span.file)
        };
        let test_code = regions.iter().filter(is_test_code).map(|it| it.span);
        let test_code = itertools::Itertools::coalesce(test_code, |one, next| {
            match (one.file, one.end) == (next.file, next.start) {
                true => Ok(Span { end: next.end, ..one }),
                false => Err((one, next)),
            }
        });
        Self {
            interface: Interface { signatures, unit_test: Some(unit_test) }.into(),
            test_code: test_code.collect(),
        }
    }
}

/// Whether code with these `names` seems to read more than its own data files.
fn takes_input(names: &BTreeSet<&str>) -> bool {
    names.contains("stdin")
        || !names.contains("fopen") && names.iter().any(|it| Fact::ReadsTestCase.holds_for(it))
}

/// Whether a translation `unit` has code of the test.
fn has_test(regions: &[Region], unit: u32) -> bool {
    let first = regions.partition_point(|it| it.span.file < unit);
    regions[first..].iter().take_while(|it| it.span.file == unit).any(|it| it.part == Part::Test)
}

/// The identifiers in a `region`, each with its unit and its offset.
fn identifiers<'a>(
    program: Trees<'a>,
    region: &Region,
) -> impl Iterator<Item = (&'a str, (u32, u32))> + use<'a> {
    let Span { file, start, end } = region.span;
    let tokens =
        tokenize(&program.sources[file as usize].text[start as usize..end as usize]).into_iter();
    let names = tokens
        .filter(|it| it.text.starts_with(|first: char| first.is_alphabetic() || first == '_'));
    names.map(move |it| (it.text, (file, start + it.start as u32)))
}

/// A digest of some `units`, which does not depend on the names of their files.
fn digest(program: Trees<'_>, units: &BTreeSet<u32>) -> u64 {
    let mut hasher = DefaultHasher::new();
    for &unit in units {
        let lines = program.sources[unit as usize].text.lines().map(str::trim);
        lines.filter(|it| !it.is_empty() && !is_marker(it)).for_each(|line| line.hash(&mut hasher));
    }
    hasher.finish()
}

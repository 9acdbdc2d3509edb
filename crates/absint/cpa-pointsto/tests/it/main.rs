// SPDX-License-Identifier: Apache-2.0
//! Tests of the points-to analysis alone.

use std::collections::BTreeSet;
use std::path::Path;

use algo_absint::{Analyser, FLOOR};
use cfa::{Category, Construct, Fault, MachineModel, Options, Property, Source};
use cpa_core::Cx;
use cpa_core::domain::Passes;
use cpa_pointsto::PointsTo;
use mem_tables::Tables;

/// The declarations that precede each test program, all on one line.
const PRELUDE: &str = "typedef unsigned long size_t, uintptr_t; int nondet_int(void); \
    void *malloc(size_t), *calloc(size_t, size_t), *realloc(void *, size_t), free(void *), exit(int), \
    *memset(void *, int, size_t), *memcpy(void *, const void *, size_t), \
    *memmove(void *, const void *, size_t); size_t strlen(const char *); \
    char *strcpy(char *, const char *);";

/// The lines of `text` with a check that is left open, other than for a race. `None` if the analysis does not cover the program.
fn alarms(text: &str, categories: &[Category]) -> Option<BTreeSet<u32>> {
    alarms_of(text, categories, |fault| fault != Fault::DataRace)
}

fn alarms_of(
    text: &str,
    categories: &[Category],
    is_wanted: fn(Fault) -> bool,
) -> Option<BTreeSet<u32>> {
    let faults = Property::of(categories).faults;
    let options = Options { machine: MachineModel::LP64, faults, ..Options::default() };
    let source = Source { name: "t.c".into(), text: format!("{PRELUDE}{text}") };
    let loaded = cfa_c::load_module(&[source], &options).unwrap();
    let checked = loaded.checked();
    let mut analyser = Analyser::with_domain(PointsTo::of(checked, &Tables::new(checked).into())?);
    analyser.refine(&Cx::unlimited(), FLOOR).unwrap();
    let alarms = analyser.alarms();
    let guards = checked
        .guards
        .iter()
        .filter(|it| is_wanted(it.fault) && analyser.domain().decides(it.fault));
    let open = guards.filter(|guard| guard.target.is_some_and(|it| alarms.contains_key(&it)));
    let reachable = analyser.reachable();
    let traps = checked.unsupported.iter().filter(|(construct, point, _)| {
        matches!(construct, Construct::Trap(_))
            && is_wanted(Fault::InvalidPointer)
            && reachable.reaches(*point)
    });
    let spans = open.map(|guard| guard.span).chain(traps.map(|&(.., span)| span));
    let lines = spans.map(|span| checked.location(span).line).collect();
    analyser.domain().is_valid().then_some(lines)
}

/// The names and texts of the programs in a `folder`, relative to this crate.
fn programs(folder: &str) -> impl Iterator<Item = (String, String)> {
    let entries = std::fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join(folder)).unwrap();
    entries.map(|entry| {
        let path = entry.unwrap().path();
        (path.display().to_string(), std::fs::read_to_string(path).unwrap())
    })
}

fn lines_ending_with(text: &str, mark: &str) -> BTreeSet<u32> {
    (1..).zip(text.lines()).filter(|(_, line)| line.ends_with(mark)).map(|it| it.0).collect()
}

/// Exactly the lines marked `ALARM` have an alarm.
#[test]
fn alarms_are_at_the_marked_lines() {
    let mut failures = Vec::new();
    for (name, text) in programs("tests/it/programs") {
        let expected = lines_ending_with(&text, "// ALARM");
        let found = alarms(&text, &Category::DEFAULT).unwrap();
        if found != expected {
            failures.push(format!("{name}: {found:?} instead of {expected:?}"));
        }
    }
    assert!(failures.is_empty(), "{failures:#?}");
}

#[test]
fn races_are_left_open_at_the_marked_lines() {
    for (name, text) in programs("tests/it/programs") {
        let marked = (1..).zip(text.lines()).filter(|(_, line)| line.contains("// RACE"));
        let found = alarms_of(&text, &Category::DEFAULT, |fault| fault == Fault::DataRace);
        assert_eq!(found, Some(marked.map(|it| it.0).collect()), "{name}");
    }
}

#[test]
fn only_the_first_use_of_an_uninitialised_value_has_an_alarm() {
    for (name, text) in programs("tests/it/initialisation") {
        let found = alarms(&text, &[Category::Memory, Category::Uninitialized]).unwrap();
        assert_eq!(found, lines_ending_with(&text, "// ALARM"), "{name}");
    }
}

/// The programs that were written against the shortcuts of the memory domain fail at their lines
/// marked `FAULT`.
#[test]
fn faults_of_the_memory_domain_have_alarms() {
    let is_missed = |(_, text): &(String, String)| {
        alarms(text, &Category::DEFAULT)
            .is_some_and(|found| !lines_ending_with(text, "// FAULT").is_subset(&found))
    };
    let missed = programs("../cpa-memory/tests/it/faults").filter(is_missed);
    assert_eq!(Vec::from_iter(missed.map(|(name, _)| name)), [""; 0]);
}

// SPDX-License-Identifier: Apache-2.0
//! Tests of the memory domain alone. `cargo xtask fuzz-invariants` compares it with concrete runs.

mod modular;
mod numbers;
mod ownership;
mod proofs;
mod saved;
mod segments;
mod self_check;
mod threads;

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use algo_absint::{Analyser, COARSE, Cause, MODULAR, OPEN_FUNCTIONS, PRECISE, Precision};
use cfa::{Category, MachineModel, Options, Program, Property, Source};
use cpa_core::{Budget, Check, Cx, Unlimited, Workers};
use cpa_memory::{Layers, MemoryDomain};

/// The declarations that precede each test program, all on one line.
const PRELUDE: &str = "typedef unsigned long size_t, uintptr_t; int nondet_int(void); \
    void *malloc(size_t), *calloc(size_t, size_t), *realloc(void *, size_t), free(void *), exit(int), \
    *memset(void *, int, size_t), *memcpy(void *, const void *, size_t), \
    *memmove(void *, const void *, size_t); size_t strlen(const char *); \
    char *strcpy(char *, const char *);";

/// The precisions with which the tests run. The first inlines small functions, the second only
/// allocators, and the third is the coarse one.
const PRECISIONS: [Precision; 3] = [PRECISE, Precision { inlined: 0, ..PRECISE }, COARSE];

/// A pass in which each block of each function is a segment.
const SEGMENTED: Precision = Precision { inlined: 0, resumed_unit: 0, segment: 1, ..PRECISE };

/// Runs one pass over a text with the default checks.
fn analyse(text: &str, precision: Precision) -> (Arc<Program>, Analyser<MemoryDomain>) {
    let (program, mut analyser) = load(text);
    analyser.refine(&Cx::unlimited(), precision).unwrap();
    (program, analyser)
}

fn load(text: &str) -> (Arc<Program>, Analyser<MemoryDomain>) {
    let property = Property::of(&Category::DEFAULT);
    let (machine, faults) = (MachineModel::LP64, property.faults.clone());
    let source = Source { name: "t.c".into(), text: format!("{PRELUDE}{text}") };
    let program = cfa_c::load(&[source], &Options { machine, faults, ..Options::default() });
    let program = Arc::new(program.unwrap());
    let analyser = Analyser::with_domain(MemoryDomain::of(&program.checked));
    (program, analyser)
}

/// The lines of a text with a check that the domain does not prove.
fn open_lines(text: &str, precision: Precision) -> BTreeSet<u32> {
    let (program, analyser) = analyse(text, precision);
    lines_left_by(&program, &analyser)
}

fn three_workers() -> Workers {
    let budget = Arc::new(|| Box::new(Unlimited) as Box<dyn Budget>);
    Workers { count: 3, stack_size: 8 << 20, budget }
}

fn lines_left_by(program: &Program, analyser: &Analyser<MemoryDomain>) -> BTreeSet<u32> {
    // A parser of trees may overflow the stack, which says nothing about the domain.
    let categories =
        Vec::from_iter(Category::DEFAULT.into_iter().filter(|&it| it != Category::Stack));
    let (reachable, property) = (analyser.reachable(), Property::of(&categories));
    let is_open = |check: &Check| check.targets.iter().any(|&it| reachable.reaches(it));
    let open = Check::all(&program.checked, &property).into_iter().filter(is_open);
    open.map(|check| program.location(check.span).line).collect()
}

/// In each program of `tests/it/faults`, the line that ends with `// FAULT`, at which an execution
/// fails, stays open at every precision, and without each layer.
#[test]
fn faults_stay_open() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/it/faults");
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        let text = std::fs::read_to_string(&path).unwrap();
        let line = text.lines().position(|line| line.ends_with("// FAULT")).unwrap() as u32 + 1;
        assert!(open_lines(&text, SEGMENTED).contains(&line), "{}", path.display());
        let (program, mut analyser) = load(&text);
        for precision in algo_absint::PRECISIONS {
            analyser.refine(&Cx::unlimited(), precision).unwrap();
        }
        assert!(lines_left_by(&program, &analyser).contains(&line), "{}", path.display());
        for layer in Layers::all() {
            let mut analyser =
                Analyser::with_domain(MemoryDomain::of(&program.checked).with_layers(!layer));
            analyser.refine(&Cx::unlimited(), PRECISE).unwrap();
            assert!(
                lines_left_by(&program, &analyser).contains(&line),
                "{layer:?}: {}",
                path.display()
            );
        }
        for precision in PRECISIONS.into_iter().chain([MODULAR]) {
            let (program, analyser) = analyse(&text, precision);
            let mut analyser = analyser.refining_copies(None);
            analyser.refine(&Cx::unlimited(), OPEN_FUNCTIONS).unwrap();
            assert!(lines_left_by(&program, &analyser).contains(&line), "{}", path.display());
        }
    }
}

/// Analysing open units again proves the divisions whose divisor is 0 only in the join of two
/// paths, and leaves the real faults open, with or without worker threads.
#[test]
fn open_units_get_more_paths_on_any_number_of_threads() {
    let function = |at: u32| {
        let step = if at.is_multiple_of(2) { 20 } else { 12 };
        format!(
            "int f{at}(void) {{ int d = (nondet_int() & 7) - 12; \
             if (nondet_int()) d += {step}; return 8 / d; }}\n"
        )
    };
    let calls: String = (0..8).map(|at| format!("f{at}();")).collect();
    let text = format!("{} int main(void) {{ {calls} }}", String::from_iter((0..8).map(function)));
    for workers in [None, Some(three_workers())] {
        let (program, analyser) = analyse(&text, Precision { inlined: 0, ..PRECISE });
        assert_eq!(lines_left_by(&program, &analyser).len(), 8);
        let mut analyser = analyser.refining_copies(workers);
        analyser.refine(&Cx::unlimited(), OPEN_FUNCTIONS).unwrap();
        assert_eq!(lines_left_by(&program, &analyser), [2, 4, 6, 8].into());
    }
}

#[test]
fn alarms_have_evidence_and_origins() {
    let text = "char *text; int table[16], positions[4];
        void set(int value) { positions[value & 3] = value; }
        int main(void) {
          if (!(text = calloc(4, 1))) return 1;
          int c = nondet_int();
          if (c == 'f') free(text);
          if (c >= 0 && c <= 16) table[c] = 1;
          if (c == 'n') table[c] = 2;
          if (nondet_int()) set(nondet_int());
          return nondet_int() ? table[positions[1]] : text[1];
        }";
    let (program, analyser) = analyse(text, PRECISE);
    let (alarms, line) = (analyser.alarms(), |span| program.location(span).line);
    let found = program.checked.guards.iter().filter_map(|guard| {
        let alarm = alarms.get(&guard.target?)?;
        Some((line(guard.span), alarm.cause, alarm.origin.map(line)))
    });
    let expected = [
        (7, Cause::SmallExcess, None),
        (8, Cause::Inevitable, None),
        (10, Cause::Range, Some(2)),
        (10, Cause::Lifetime, Some(6)),
    ];
    assert_eq!(BTreeSet::from_iter(found), expected.into());
}

// SPDX-License-Identifier: Apache-2.0
//! Each test has a correct program that the domain must prove, and edits that make it faulty. No search runs
//! beside the domain, so a wrong proof of one of those would show.

mod families;
mod objects;
mod orders;

use algo_absint::{Analyser, PRECISIONS};
use cfa::{Category, MachineModel, Options, Program, Property, Source};
use cpa_core::{Check, CheckKind, Cx};
use cpa_memory::{Layers, MemoryDomain};

const DECLARATIONS: &str = "
    typedef unsigned long size_t;
    typedef unsigned long pthread_t;
    typedef struct { int words[10]; } mutex_t;
    int pthread_create(pthread_t *, void *, void *(*)(void *), void *);
    int pthread_join(pthread_t, void **), pthread_detach(pthread_t);
    pthread_t pthread_self(void);
    int pthread_mutex_lock(mutex_t *), pthread_mutex_unlock(mutex_t *);
    void *malloc(size_t), *calloc(size_t, size_t), free(void *), exit(int);
    int nondet_int(void);
    enum { RELAXED, ACQUIRE = 2, RELEASE };
    mutex_t lock;
";

/// The default checks of the C program `text` that no pass with `layers` proves, each as its fault
/// and source text.
fn open_checks(text: &str, layers: Layers) -> Vec<String> {
    let property = Property::of(&Category::DEFAULT);
    let faults = property.faults.clone();
    let options = Options {
        machine: MachineModel::LP64,
        faults,
        allocation: cfa::Allocation::MayFail,
        ..Options::default()
    };
    let source = Source { name: "a.c".into(), text: DECLARATIONS.to_owned() + text };
    let program: Program = cfa_c::load(&[source], &options).unwrap();
    let mut open = Check::all(&program.checked, &property);
    open.retain(|check| check.kind != CheckKind::Unsupported(cfa::Construct::Spawn));
    let domain = MemoryDomain::of(&program.checked).with_layers(layers).with_threads();
    let mut analyser = Analyser::with_domain(domain);
    for precision in PRECISIONS {
        analyser.refine(&Cx::unlimited(), precision).unwrap();
    }
    let reachable = analyser.reachable();
    open.retain(|check| check.targets.iter().any(|&it| reachable.reaches(it)));
    let name = |check: &Check| match &check.kind {
        CheckKind::Fault(fault) => fault.name().to_owned(),
        other => format!("{other:?}"),
    };
    open.iter().map(|check| format!("{}: {}", name(check), program.text(check.span))).collect()
}

/// Asserts that all checks of `text` are proved, and that some check is open after each single
/// textual replacement `(old, new)` in `faults`.
#[track_caller]
fn assert_proved_only_without(text: &str, faults: &[(&str, &str)]) {
    assert_eq!(open_checks(text, Layers::all()), [""; 0]);
    assert_open_with(text, faults);
}

/// Asserts that some check is open after each replacement, with or without the layer of concurrency.
#[track_caller]
fn assert_open_with(text: &str, faults: &[(&str, &str)]) {
    for (old, new) in faults {
        assert_eq!(text.matches(old).count(), 1, "`{old}` must occur once");
        for layers in [Layers::all(), Layers::all() - Layers::CONCURRENCY] {
            let open = open_checks(&text.replace(old, new), layers);
            assert_ne!(open, [""; 0], "with `{new}` for `{old}`");
        }
    }
}

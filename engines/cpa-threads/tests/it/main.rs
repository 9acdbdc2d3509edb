// SPDX-License-Identifier: Apache-2.0
//! Each test has a correct program that the domain must prove, and edits that make it faulty. No search runs
//! beside the domain, so a wrong proof of one of those would show.

mod families;
mod objects;
mod orders;

use algo_absint::{Analyser, INLINING};
use cfa::{Category, Options, Property, Source};
use cpa_core::Cx;
use cpa_threads::ThreadDomain;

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

/// Analyses the C program `text` with the thread domain and its refinement. Returns the default
/// checks that neither proves, each as its fault and source text.
fn open_checks(text: &str) -> Vec<String> {
    let faults = Property::of(&Category::DEFAULT).faults;
    let options = Options { faults, allocation: cfa::Allocation::MayFail, ..Options::default() };
    let source = Source { name: "a.c".into(), text: DECLARATIONS.to_owned() + text };
    let program = cfa_c::load(&[source], &options).unwrap().into();
    let mut first = Analyser::<ThreadDomain>::new(&program).unwrap();
    _ = first.refine(&Cx::unlimited(), INLINING);
    let mut second = Analyser::with_domain(first.domain().refined());
    _ = second.refine(&Cx::unlimited(), INLINING);
    let results = [first.feasible(&program), second.feasible(&program)];
    let guards = program.derivation.guards.iter().map(|(guard, _)| guard);
    let open = guards.filter(|guard| {
        guard.target.is_some_and(|target| results.iter().all(|it| it.reaches(&program, target)))
    });
    open.map(|guard| format!("{}: {}", guard.fault.name(), program.text(guard.span))).collect()
}

/// Asserts that all checks of `text` are proved, and that some check is open after each single
/// textual replacement `(old, new)` in `faults`.
#[track_caller]
fn assert_proved_only_without(text: &str, faults: &[(&str, &str)]) {
    assert_eq!(open_checks(text), [""; 0]);
    for (old, new) in faults {
        assert_eq!(text.matches(old).count(), 1, "`{old}` must occur once");
        assert_ne!(open_checks(&text.replace(old, new)), [""; 0], "with `{new}` for `{old}`");
    }
}

// SPDX-License-Identifier: Apache-2.0
//! Precision and soundness tests of k-induction, one module per family of invariants.

mod arrays;
mod conditions;
mod nonlinear;
mod parallel_arrays;
mod pointers;
mod preconditions;

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

use algo_kind::{KInduction, Options};
use cfa::{Program, Property, Source};
use cfa_smt::Encoding;
use cpa_core::{Counting, Cx, Engine, Verdict};
use cpa_predicate::{Library, Manager};
use invgen::Strategy;

/// Whether k-induction with invariants proves a program for k = 1.
fn proves(text: &str) -> bool {
    let program = load(text);
    let targets = program.targets(&Property::default_errors());
    let base = algo_bmc::Options {
        counting: Counting::Visits,
        last: Some(1),
        ..algo_bmc::Options::default()
    };
    let options = Options { base, invariants: Strategy::Induction };
    let outcome =
        KInduction::new(&program, &targets, &manager(&program), options).run(&mut Cx::unlimited());
    *outcome.verdict() == Verdict::True
}

/// Loads a program with a common prelude.
fn load(text: &str) -> Arc<Program> {
    let head = "void abort(void); void reach_error(void); int __VERIFIER_nondet_int(void);
        short __VERIFIER_nondet_short(void); unsigned __VERIFIER_nondet_uint(void);
        long long __VERIFIER_nondet_longlong(void); unsigned long long __VERIFIER_nondet_ulonglong(void);
        void assume(int c) { if (!c) abort(); } void check(int c) { if (!c) reach_error(); } ";
    let source = Source { name: "t.c".into(), text: format!("{head}{text}") };
    Arc::new(
        cfa_c::load(&[source], &cfa::Options::default())
            .unwrap_or_else(|error| panic!("{error}: {text}")),
    )
}

/// A manager with the bit-vector encoding.
fn manager(program: &Arc<Program>) -> Rc<RefCell<Manager>> {
    let manager = Manager::new(program, Encoding::Bitvector, Library::default());
    Rc::new(RefCell::new(manager.expect("bit-vectors are exact")))
}

// SPDX-License-Identifier: Apache-2.0
//! Precision and soundness tests of contract inference.

mod proofs;
mod random;

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

use algo_recursion::Contracts;
use cfa::{Options, Property, Source};
use cfa_c::load;
use cfa_smt::Encoding;
use cpa_core::{Cx, Engine, Verdict};
use cpa_predicate::Manager;
use cpa_predicate::region::Library;
use invgen::generators::contracts::ContractTemplate;

/// The verdict on the reachability of `reach_error`.
fn verdict(text: &str, families: &[ContractTemplate]) -> String {
    let source = Source { name: "t.c".into(), text: text.into() };
    let program =
        load(&[source], &Options::default()).unwrap_or_else(|error| panic!("{error}\n{text}"));
    let targets = program.targets(&Property::default_errors());
    let program = Arc::new(program);
    let manager = Manager::new(&program, Encoding::Bitvector, Library::Oxidd)
        .expect("bit-vectors represent everything");
    let contracts = Contracts::new(&program, &targets, &Rc::new(RefCell::new(manager)));
    let outcome = contracts.restricted_to(families).run(&mut Cx::unlimited());
    assert!(!matches!(outcome.verdict(), Verdict::False(_)), "contracts refute nothing");
    outcome.verdict().to_string()
}

/// Whether contracts prove that `reach_error` is not called.
fn proved(text: &str, families: &[ContractTemplate]) -> bool {
    let verdict = verdict(text, families);
    // A proof may fail only after all candidate families were tried.
    assert!(verdict == "TRUE" || verdict.contains("do not exclude"), "{verdict}\n{text}");
    verdict == "TRUE"
}

// SPDX-License-Identifier: Apache-2.0
//! The rounds of the data-flow analysis.

use std::sync::Arc;

use cfa::{Options, Program, Property, Source};
use cpa_core::Cx;

use crate::Refinement;

fn load(text: &str) -> Arc<Program> {
    let head = "void reach_error(void); int __VERIFIER_nondet_int(void);
        void check(int c) { if (!c) reach_error(); } ";
    let source = Source { name: "t.c".into(), text: format!("{head}{text}") };
    Arc::new(cfa_c::load(&[source], &Options::default()).unwrap())
}

#[test]
fn dataflow_finds_bounds_and_congruences() {
    let program = load("int i = 1; int main(void) { while (i < 1000) i += 4; check(i == 1001); }");
    let targets = program.targets(&Property::default_errors());
    let mut refinement = Refinement::new(program, targets);
    let round = refinement.next_round(&Cx::unlimited()).unwrap().unwrap();
    let (_, states) = round.heads.unwrap().pop_first().unwrap();
    let (_, values) = states[0].iter().next().unwrap();
    assert_eq!(
        (values.hull().low, values.hull().high, values.congruence().modulus()),
        (1, 1001, 4)
    );
    assert!(round.is_safe);
}

#[test]
fn dataflow_is_refined_until_it_has_a_proof_or_is_exact() {
    let text = "int main(void) { int mode = 0, lock = 0; while (__VERIFIER_nondet_int()) {
        if (mode == 0) { lock = 1; mode = 1; } else { check(lock == VALUE); lock = 0; mode = 0; } } }";
    for (value, expected) in [("1", [false, false, true]), ("0", [false, false, false])] {
        let program = load(&text.replace("VALUE", value));
        let targets = program.targets(&Property::default_errors());
        let mut refinement = Refinement::new(program, targets);
        let rounds = std::iter::from_fn(|| refinement.next_round(&Cx::unlimited()).unwrap());
        let mut proofs = Vec::from_iter(rounds.map(|round| round.is_safe));
        let last = proofs.pop().unwrap();
        assert_eq!([proofs[0], proofs.contains(&true), last], expected);
    }
}

#[test]
fn each_calling_context_has_its_own_states() {
    let program = load(
        "int count(int n) { int i = 0; while (i < n) i++; return i; }
        int main(void) { int a = count(10); int b = count(20); check(a + b <= 30); }",
    );
    let targets = program.targets(&Property::default_errors());
    let round = Refinement::new(program, targets).next_round(&Cx::unlimited()).unwrap().unwrap();
    assert!(round.is_safe);
    assert_eq!(round.heads.unwrap().len(), 2);
}

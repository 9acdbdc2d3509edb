// SPDX-License-Identifier: Apache-2.0
//! Predicate abstraction and IMPACT under CEGAR.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

use algo_cegar::Cegar;
use cpa_core::{
    CallstackCpa, Composite, Cx, Dfs, Engine, Exploration, LocationCpa, Remerge, Verdict,
};

use crate::*;

const LOCK: &str = "int main() { int lock = 0, flag = 0;
    while (input()) { if (flag) { if (!lock) reach_error(); lock = 0; } else lock = 1;
        flag = !flag; } }";

fn verify(text: &str, settings: Settings, strategy: Strategy, forced: bool) -> Verdict {
    let text = format!("int input(void); void reach_error(void); {text}");
    let source = cfa::Source { name: "t.c".into(), text };
    let program = Arc::new(cfa_c::load(&[source], &Default::default()).unwrap());
    let targets = program.targets(&cfa::Property::default_errors());
    let manager = Manager::new(&program, Default::default(), Default::default()).unwrap();
    let manager = Rc::new(RefCell::new(manager));
    manager.borrow_mut().configure(settings);
    let mut cpa = Composite::new(program.clone());
    cpa.add(LocationCpa::new(program.clone(), targets));
    cpa.add(CallstackCpa::new(program.clone()));
    let operator = BlockOperator::new(BlockOptions::LOOPS, program.clone());
    let handle = cpa.add(PredicateCpa::new(manager.clone(), operator));
    let portfolio = Rc::new(RefCell::new(smt_itp::Portfolio::new(Default::default())));
    let options = RefinerOptions { strategy, ..Default::default() };
    let refiner =
        PredicateRefiner::new(program, manager.clone(), handle, portfolio.clone(), options);
    let exploration = Exploration::new(Box::new(Dfs::default()), Remerge::Prune);
    let mut cegar = Cegar::new(cpa, exploration, Box::new(refiner));
    if forced {
        cegar =
            cegar.with_forced_covering(Box::new(ImpactCovering::new(manager, handle, portfolio)));
    }
    cegar.run(&mut Cx::unlimited()).verdict().clone()
}

fn check(settings: Settings, strategy: Strategy, forced: bool) {
    assert_eq!(verify(LOCK, settings, strategy, forced), Verdict::True);
    let faulty = LOCK.replace("lock = 1", "lock = input()");
    assert!(matches!(verify(&faulty, settings, strategy, forced), Verdict::False(_)));
}

#[test]
fn predicate_abstraction_in_every_mode() {
    for computation in [Computation::Cartesian, Computation::Boolean, Computation::Combined] {
        check(Settings { computation, ..Settings::default() }, Strategy::Predicate, false);
    }
}

#[test]
fn impact_with_and_without_forced_covering() {
    let settings = Settings { representation: Representation::Smt, ..Settings::default() };
    for forced in [false, true] {
        check(settings, Strategy::Impact, forced);
        check(settings, Strategy::Both, forced);
    }
}

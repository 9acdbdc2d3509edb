// SPDX-License-Identifier: Apache-2.0
//! Per-check results from a scripted engine.

use std::collections::BTreeSet;

use cfa::{NodeId, Span};
use cpa_core::*;

use crate::support::Builder;

/// Reaches the odd locations, gives up on location 2, and proves all others unreachable.
struct Scripted(BTreeSet<NodeId>);

impl Engine for Scripted {
    fn run(&mut self, _: &mut Cx) -> Outcome {
        let verdict = match self.0.iter().find(|node| node.index() % 2 == 1) {
            Some(&target) => {
                let rest = Some(Rest { target, steps: 1, inputs: Vec::new() });
                Verdict::False(Counterexample { rest, ..Default::default() })
            }
            None if self.0.contains(&NodeId::new(2)) => {
                Verdict::Unknown(Reason::Imprecise("n2".into()))
            }
            None => Verdict::True,
        };
        Outcome::conclude(verdict, Assurance::full(), Vec::new())
    }

    fn statistics(&self) -> Statistics {
        Statistics::default()
    }
}

/// The first letter of each verdict.
fn decide(targets: &[usize], until: Until) -> String {
    let check = |(id, &target)| Check {
        id: CheckId(id),
        kind: CheckKind::Label("L".into()),
        span: Span { file: 0, start: 0, end: 0 },
        targets: vec![NodeId::new(target)],
        tests: Vec::new(),
    };
    let checks: Vec<_> = (0..).zip(targets).map(check).collect();
    let program = Builder::new(5).build().program;
    let mut algorithm = |_, targets| Scripted(targets);
    let Ok(outcomes) = algorithm.decide(&mut Cx::unlimited(), &program, &checks, until);
    outcomes.values().map(|outcome| outcome.verdict().to_string().remove(0)).collect()
}

#[test]
fn each_check_gets_its_own_verdict() {
    assert_eq!(decide(&[4, 1, 2, 3, 1], Until::AllDecided), "TFUFF");
    assert_eq!(decide(&[], Until::AllDecided), "");
}

#[test]
fn the_first_violation_leaves_the_others_unknown() {
    assert_eq!(decide(&[4, 1, 2, 3], Until::FirstViolation), "UFUU");
    assert_eq!(decide(&[0, 4], Until::FirstViolation), "TT");
}

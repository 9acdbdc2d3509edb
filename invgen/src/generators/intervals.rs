// SPDX-License-Identifier: Apache-2.0
//! Candidates from a data-flow analysis with intervals and congruences (Beyer, Dangl and Wendler,
//! *Boosting k-Induction with Continuously-Refined Invariants*, 2015).

use cfa::Program;
use cfa::ir::CmpOp;
use cpa_core::{Cx, Stop};
use cpa_interval::dataflow::Precision;
use cpa_interval::{SetState, dataflow};
use cpa_predicate::Manager;
use numeric::Interval;
use smt::TermId;

use crate::cutpoints::Cutpoint;
use crate::generators::{CandidateGenerator, LoopContext};
use crate::houdini::Candidates;
use crate::observable::Observable;
use crate::system::TransitionSystem;

/// The interval analysis at one precision.
pub(crate) struct Intervals(pub(crate) Precision);

impl CandidateGenerator for Intervals {
    fn generate(&mut self, cx: &Cx, context: &mut LoopContext) -> Result<Candidates, Stop> {
        let TransitionSystem { program, targets, manager, cutpoints, .. } = &context.system;
        let Some(found) = dataflow::analyse(cx, program, targets, self.0)? else {
            return Ok(Vec::new());
        };
        let at_point = |point: &Cutpoint| match found.get(&(point.calls.clone(), point.head)) {
            Some(env) => encode(&mut manager.borrow_mut(), program, env),
            None => vec![TermId::FALSE],
        };
        Ok(cutpoints.iter().map(at_point).collect())
    }
}

fn encode(manager: &mut Manager, program: &Program, env: &SetState) -> Vec<TermId> {
    let mut facts = Vec::new();
    for (var, value) in env.iter().filter(|(var, _)| program.var(*var).float.is_none()) {
        let (x, mut cases) = (Observable::of_var(manager, var), Vec::new());
        for &Interval { low, high } in value.intervals() {
            let mut bounds = Vec::from_iter((low > x.ty.min()).then(|| x.at_least(manager, low)));
            bounds.extend((high < x.ty.max()).then(|| x.compare(manager, CmpOp::Le, high)));
            cases.push(manager.terms.and_all(&bounds));
        }
        facts.push(manager.terms.or_all(&cases));
        let (modulus, residue) = (value.congruence().modulus(), value.congruence().residue());
        if (2..=x.ty.max()).contains(&modulus)
            && (value.hull().low >= 0 || modulus.count_ones() == 1)
        {
            facts.push(x.congruent(manager, modulus, residue));
        }
    }
    facts
}

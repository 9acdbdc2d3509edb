// SPDX-License-Identifier: Apache-2.0
//! Candidates from a data-flow analysis with intervals and congruences (Beyer, Dangl and Wendler,
//! *Boosting k-Induction with Continuously-Refined Invariants*, 2015).

use candidates::Formula;
use cfa::Program;
use cfa::ir::CmpOp;
use cpa_core::{Cx, Stop};
use cpa_interval::SetState;
use cpa_predicate::Manager;
use numeric::Interval;
use smt::TermId;

use crate::cutpoints::Cutpoint;
use crate::data_flow::rounds::Round;
use crate::generators::{CandidateGenerator, LoopContext};
use crate::inductiveness::Candidates;
use crate::observable::Observable;
use crate::system::TransitionSystem;

/// The maximum number of states at a cut point that are proposed as separate cases. If there are
/// more, only their join is proposed.
const MAX_CASES: usize = 64;

/// A candidate generator that proposes the facts which one round of the interval analysis has
/// found.
pub(crate) enum Intervals {
    /// The next round, which is waited for.
    Next,
    /// A round that has been completed.
    Of(Round),
}

impl CandidateGenerator for Intervals {
    fn generate(&mut self, cx: &Cx, context: &mut LoopContext) -> Result<Candidates, Stop> {
        Ok(match self {
            Self::Next => {
                let round = context.data_flow.next(cx)?;
                round.map_or_else(Vec::new, |round| encode_round(&context.system, &round))
            }
            Self::Of(round) => encode_round(&context.system, round),
        })
    }
}

/// The facts at each cut point; no lists if the round has given up.
pub(crate) fn encode_round(system: &TransitionSystem, round: &Round) -> Candidates {
    let Some(heads) = &round.heads else { return Vec::new() };
    let manager = &mut *system.manager.borrow_mut();
    let at_point = |point: &Cutpoint| {
        let states = heads.get(point);
        encode_union(manager, &system.program, states.map_or(&[], Vec::as_slice))
    };
    system.cutpoints.iter().map(at_point).collect()
}

/// The facts of the join of the states, and the disjunction of what each state adds to them.
fn encode_union(manager: &mut Manager, program: &Program, states: &[SetState]) -> Vec<TermId> {
    let Some(join) = states.iter().cloned().reduce(|all, state| all.join(program, &state)) else {
        return vec![TermId::FALSE];
    };
    let mut facts = encode(manager, program, &join);
    if (2..=MAX_CASES).contains(&states.len()) {
        let mut cases = Vec::new();
        for state in states {
            let mut own = encode(manager, program, state);
            own.retain(|fact| !facts.contains(fact));
            cases.push(manager.terms.and_all(&own));
        }
        facts.push(manager.terms.or_all(&cases));
    }
    facts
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
            let congruence =
                Formula::Congruence { value: x.atom().into(), ty: x.ty, modulus, residue };
            facts.extend(smt_candidates::encode(&mut manager.terms, &congruence));
        }
    }
    facts
}

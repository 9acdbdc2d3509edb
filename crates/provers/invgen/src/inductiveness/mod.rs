// SPDX-License-Identifier: Apache-2.0
//! The verification conditions with which [`houdini`] selects the inductive candidates, and the
//! queries that check them.

pub(crate) mod instantiation;
pub(crate) mod loops;
pub(crate) mod nonlinear;

pub use nonlinear::is_unsat;

use algo_bmc::{Answer, ask};
use cpa_core::{Cx, Stop};
use cpa_predicate::Manager;
use itertools::Itertools;
use smt::{TermId, Value};
use steps::Steps;

/// After this many undecided claims, all remaining ones count as failing.
const MAX_UNANSWERED: u32 = 6;

/// The candidate invariants of each program point.
pub type Candidates = Vec<Vec<TermId>>;

/// A candidate with the index of its program point.
type Candidate = (usize, TermId);

/// A validity query for several claims under common assumptions.
struct Batch<K> {
    /// The assumptions.
    assumptions: Vec<TermId>,
    /// The key and the *negation* of each claim.
    claims: Vec<(K, TermId)>,
}

impl<K: Copy + PartialEq> Batch<K> {
    fn negations(&self) -> Vec<TermId> {
        self.claims.iter().map(|claim| claim.1).collect()
    }

    /// Returns some claims that are invalid or undecided, and none only if all are valid.
    ///
    /// Checks the disjunction `any` of the negations briefly, then the claims one by one, then
    /// `any` for the full time: either form can be much easier than the other.
    fn escalate(
        &self,
        cx: &Cx,
        manager: &mut Manager,
        any: TermId,
        [brief, full]: [Steps; 2],
    ) -> Result<Vec<K>, Stop> {
        let single = self.claims.len() < 2;
        match self.check(cx, manager, any, if single { full } else { brief })? {
            Answer::Unsat => return Ok(Vec::new()),
            Answer::Sat(failing) if !failing.is_empty() => return Ok(failing),
            _ if single => return Ok(self.claims.iter().map(|claim| claim.0).collect()),
            _ => {}
        }
        let (mut failing, mut unanswered) = (Vec::new(), 0);
        for &(key, negation) in &self.claims {
            if failing.contains(&key) || negation == TermId::FALSE {
                continue;
            }
            if unanswered < MAX_UNANSWERED {
                match self.check(cx, manager, negation, full / 4)? {
                    Answer::Unsat => continue,
                    Answer::Sat(more) => failing.extend(more),
                    Answer::Unknown(_) => unanswered += 1,
                }
            }
            failing.push(key);
        }
        if unanswered == 0 || brief == full {
            return Ok(failing);
        }
        Ok(match self.check(cx, manager, any, full)? {
            Answer::Unsat => Vec::new(),
            Answer::Sat(refuted) if !refuted.is_empty() => refuted,
            _ => failing,
        })
    }

    /// Asks the solver for a model of the assumptions and `goal`, within `max_steps`. A satisfiable
    /// answer carries the keys of the claims that are false in the model.
    fn check(
        &self,
        cx: &Cx,
        manager: &mut Manager,
        goal: TermId,
        max_steps: Steps,
    ) -> Result<Answer<Vec<K>>, Stop> {
        let formulas = [&self.assumptions[..], &[goal]].concat();
        ask(cx, manager, &formulas, Some(max_steps), |manager, model| {
            let values = model.values(&manager.terms, &self.negations()).into_iter().flatten();
            values
                .positions(|value| value == Value::Bool(true))
                .map(|at| self.claims[at].0)
                .collect()
        })
    }
}

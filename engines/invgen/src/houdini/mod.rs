// SPDX-License-Identifier: Apache-2.0
//! Houdini (Flanagan and Leino, *Houdini, an Annotation Assistant for ESC/Java*, 2001): drop
//! refuted candidates until the remaining ones are mutually inductive.

pub(crate) mod instantiation;
pub(crate) mod loops;
pub mod nonlinear;

use std::collections::VecDeque;

use algo_bmc::query::{Answer, ask};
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

/// Shrinks `candidates` to a mutually inductive subset.
///
/// `refute` checks one verification condition and returns candidates that it fails to establish; it
/// may return none only if it establishes all. `assumes` tells whether a condition assumes the
/// candidates of a point, and must therefore be rechecked when they shrink.
///
/// # Errors
/// The first error of `refute`. The remaining candidates are then unproved; a later call resumes.
fn fixpoint<C: Copy + PartialEq>(
    candidates: &mut Candidates,
    conditions: &[C],
    assumes: impl Fn(C, usize) -> bool,
    mut refute: impl FnMut(C, &Candidates) -> Result<Vec<Candidate>, Stop>,
) -> Result<(), Stop> {
    let mut worklist = VecDeque::from(conditions.to_vec());
    while let Some(&condition) = worklist.front() {
        let refuted = refute(condition, candidates)?;
        if refuted.is_empty() {
            worklist.pop_front();
        }
        for (point, fact) in refuted.into_iter().sorted() {
            candidates[point].retain(|&other| other != fact);
            for &other in conditions {
                if assumes(other, point) && !worklist.contains(&other) {
                    worklist.push_back(other);
                }
            }
        }
    }
    Ok(())
}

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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dropping_a_candidate_rechecks_its_dependants() {
        // Point `p + 1` supports point `p`; nothing supports point 2, and point 3 supports itself.
        let support = [Some(1), Some(2), None, Some(3)];
        let mut candidates = vec![vec![TermId::FALSE]; 4];
        let refute = |point: usize, left: &Candidates| {
            let fails = support[point].is_none_or(|by: usize| left[by].is_empty());
            Ok(left[point].iter().filter(|_| fails).map(|&fact| (point, fact)).collect())
        };
        fixpoint(&mut candidates, &[0, 1, 2, 3], |point, by| support[point] == Some(by), refute)
            .unwrap();
        assert_eq!(candidates.iter().map(Vec::len).collect_vec(), [0, 0, 0, 1]);
    }
}

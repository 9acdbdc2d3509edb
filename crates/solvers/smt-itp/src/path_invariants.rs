// SPDX-License-Identifier: Apache-2.0
//! Path invariants (Beyer, Henzinger, Majumdar and Rybalchenko, 2007): interpolants that hold at
//! every visit of their location, and so refute all unwindings of a path's loops at once.
//!
//! Houdini (Flanagan and Leino, 2001) finds the inductive subset of the candidates on the path
//! program. If it is too weak to refute the path, IC3 continues from it.
//!
//! Most of Houdini's work is to refute candidates, and the paths of one program refute much the same
//! ones. So a new path program is first tried without those that have failed at its locations before.

use std::collections::VecDeque;
use std::convert::Infallible;

use houdini::Refuted;
use itertools::Itertools;
use rustc_hash::{FxHashMap, FxHashSet};
use smt::{PathFormula, TermId, Terms};
use steps::Steps;

use crate::generalise::{needed, worst_first};
use crate::hoare::HoareChecker;
use crate::path_program::{Key, PathProgram, Transition};
use crate::task::{Proposal, Task};
use crate::vocabulary::{Facts, invariant_candidates};

/// The step limit for checking one nonlinear candidate on one transition.
const NONLINEAR_STEPS: Steps = Steps::mega(40);

/// The interpolation engine that finds invariants of the path program by Houdini. It caches the
/// invariants of each path program.
#[derive(Default)]
pub(crate) struct PathInvariants {
    known: FxHashMap<Key, Facts>,
    /// The candidates that were no invariants of some path program, with their locations.
    refuted: FxHashSet<(u32, TermId)>,
}

impl PathInvariants {
    /// Proposes interpolants from invariants of the path program. The invariants are stored in
    /// `task` even if they do not suffice. The path may be feasible.
    pub(crate) fn interpolate(&mut self, task: &mut Task<'_>) -> Result<Proposal, String> {
        if !task.has_loop() {
            return Err("the path has no loop".into());
        }
        let program = PathProgram::of(task).ok_or("a block has no execution")?;
        let key = program.key();
        if !self.known.contains_key(&key) {
            let candidates = invariant_candidates(task, &program.transitions);
            let mut promising = candidates.clone();
            for (&location, facts) in &mut promising {
                facts.retain(|&fact| !self.refuted.contains(&(location, fact)));
            }
            if promising != candidates {
                let invariants = self.houdini(task, &program.transitions, promising)?;
                if let Some(proposal) = invariant_sequence(task, &invariants) {
                    task.found.invariants = invariants;
                    return Ok(proposal);
                }
            }
            let invariants = self.houdini(task, &program.transitions, candidates)?;
            self.known.insert(program.key(), invariants);
        }
        let invariants = &self.known[&key];
        task.found.invariants = invariants.clone();
        invariant_sequence(task, invariants)
            .ok_or("the invariants of the path program are too weak".into())
    }

    /// The inductive subset of the candidates. The others are recorded as refuted.
    fn houdini(
        &mut self,
        task: &mut Task<'_>,
        transitions: &[Transition],
        candidates: Facts,
    ) -> Result<Facts, String> {
        let invariants = inductive_subset(task, transitions, candidates.clone());
        if task.attempt.interrupted() {
            return Err("interrupted".into());
        }
        for (location, facts) in candidates {
            let refuted = facts.into_iter().filter(|fact| !invariants[&location].contains(fact));
            self.refuted.extend(refuted.map(|fact| (location, fact)));
        }
        Ok(invariants)
    }
}

/// The greatest inductive subset of the candidates, unless the solver gives up on some.
fn inductive_subset(task: &mut Task<'_>, transitions: &[Transition], mut facts: Facts) -> Facts {
    let brief = task.attempt.at_most(NONLINEAR_STEPS);
    let relaxed = transitions.iter().map(|it| without_products(task.terms, it.formula));
    let relaxed = relaxed.collect_vec();
    let order = (0..transitions.len()).sorted_by_key(|&at| transitions[at].block).collect_vec();
    let assumes =
        |at: usize, &(location, _): &(u32, TermId)| transitions[at].from == Some(location);
    let check = |next: usize, facts: &Facts| {
        let Transition { from, to: Some(to), formula, .. } = transitions[next] else {
            return Ok::<_, Infallible>(Refuted::All(Vec::new()));
        };
        let is_linear = |fact: &TermId| !smt_algebra::has_product(task.terms, *fact);
        let before = from.map_or(Vec::new(), |from| facts[&from].clone());
        let linear_before = before.iter().copied().filter(is_linear).collect_vec();
        let (linear, nonlinear): (Vec<_>, Vec<_>) = facts[&to].iter().copied().partition(is_linear);
        let mut kept = task.open(Some(&relaxed[next])).implied(&linear_before, &linear);
        // One hard candidate must not take the others with it.
        let mut checker = HoareChecker::new(task.terms, task.solver, Some(formula), &brief, 0);
        kept.extend(nonlinear.into_iter().filter(|&fact| checker.implies(&before, fact)));
        let refuted = facts[&to].iter().filter(|fact| !kept.contains(fact));
        Ok(Refuted::All(refuted.map(|&fact| (to, fact)).collect()))
    };
    let Ok(()) = houdini::keep_inductive(&mut facts, &order, assumes, check);
    facts
}

/// A block in which products have arbitrary values. Counterexamples to linear candidates then need
/// no solution of a nonlinear formula.
fn without_products(terms: &mut Terms, formula: &PathFormula) -> PathFormula {
    let (written, mut values): (Vec<_>, Vec<_>) = formula.assignments().unzip();
    values.push(formula.pc);
    let mut relaxed = formula.clone();
    if values.iter().any(|&value| smt_algebra::has_product(terms, value))
        && let Some(mut values) = smt_algebra::all_without_products(terms, &values)
    {
        relaxed.pc = values.pop().expect("the condition is last");
        for (sym, value) in written.into_iter().zip(values) {
            relaxed.set(terms, sym, value);
        }
    }
    relaxed
}

/// The sequence of those invariants of the path program that its refutation needs; each location
/// gets the same ones at all its cuts. `None` if they do not suffice.
pub(crate) fn invariant_sequence(task: &mut Task<'_>, invariants: &Facts) -> Option<Proposal> {
    let (program, mut used) = (PathProgram::of(task)?, Facts::new());
    let into = |to| program.transitions.iter().filter(move |transition| transition.to == to);
    let mut goals = VecDeque::from_iter(into(None).map(|last| (last, TermId::FALSE)));
    while let Some((transition, goal)) = goals.pop_front() {
        let Some(location) = transition.from else { continue };
        let own = used.entry(location).or_default();
        let given = task.terms.and_all(own);
        if task.open(Some(transition.formula)).implies(&[given], goal) {
            continue;
        }
        let mut offered = invariants.get(&location)?.clone();
        offered.retain(|fact| !own.contains(fact));
        worst_first(task.terms, &mut offered, &task.known(transition.block - 1));
        offered.push(given);
        let mut more = needed(&mut task.open(Some(transition.formula)), offered, goal)?;
        more.retain(|&fact| fact != given);
        goals.extend(into(Some(location)).cartesian_product(more.iter().copied()));
        own.extend(more);
    }
    let cuts = 0..task.path.len() - 1;
    let at_cut = |cut| {
        let own = used.get(&task.location(cut)).map_or(&[][..], Vec::as_slice);
        task.terms.and_all(own)
    };
    Some(Proposal::Invariants(cuts.map(at_cut).collect()))
}

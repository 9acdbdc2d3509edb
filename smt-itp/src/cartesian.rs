// SPDX-License-Identifier: Apache-2.0
//! Conjunctive interpolants by Cartesian abstraction (Ball, Podelski and Rajamani, 2001).
//!
//! A forward pass keeps the candidates implied at each cut. If that refutes the path, a backward
//! pass drops unnecessary ones. The uniform variant keeps only candidates that hold at all cuts of
//! a location, as Houdini does (Flanagan and Leino, 2001), and so tends to find loop invariants.

use std::collections::{BTreeMap, BTreeSet};

use crate::generalise::{atom, needed, worst_first};
use crate::task::Task;
use smt::term::{Term, TermId, Terms};

/// An inductive sequence of conjunctions of each cut's candidates, if one is found.
pub(crate) fn conjunctive(
    task: &mut Task<'_>,
    mut candidates: Vec<Vec<TermId>>,
    uniform: bool,
) -> Option<Vec<TermId>> {
    let last = task.path.len() - 1;
    let mut kept = loop {
        let kept = forward(task, &candidates);
        if !uniform || !intersect(task, &kept, &mut candidates) {
            break kept;
        }
    };
    if uniform {
        for facts in &mut kept {
            drop_weaker(task.terms, facts);
        }
    }
    let mut cuts = vec![TermId::TRUE; last];
    let mut goal = TermId::FALSE;
    for block in (0..=last).rev() {
        let mut before = if block == 0 { Vec::new() } else { kept[block - 1].clone() };
        let known = block.checked_sub(1).map(|cut| task.known(cut)).unwrap_or_default();
        worst_first(task.terms, &mut before, &known);
        let mut open = task.open_block(block);
        let facts = needed(&mut open, before, goal)?;
        goal = open.terms.and_all(&facts);
        if block > 0 {
            cuts[block - 1] = goal;
        }
    }
    Some(cuts)
}

/// Drops constant bounds on terms that also have an equation.
fn drop_weaker(terms: &Terms, facts: &mut Vec<TermId>) {
    // Comparisons have their constant on the right.
    let left_side = |&fact: &TermId| match *terms.get(fact) {
        Term::Eq(a, _) => Some(a),
        _ => None,
    };
    let equal: BTreeSet<TermId> = facts.iter().filter_map(left_side).collect();
    facts.retain(|&fact| match *terms.get(atom(terms, fact)) {
        Term::IntLe(a, b) | Term::BvCmp(_, a, b) => {
            !equal.contains(&a) || terms.as_value(b).is_none()
        }
        _ => true,
    });
}

/// The candidates that hold at each cut.
fn forward(task: &mut Task<'_>, candidates: &[Vec<TermId>]) -> Vec<Vec<TermId>> {
    let mut kept: Vec<Vec<TermId>> = Vec::with_capacity(candidates.len());
    for (cut, facts) in candidates.iter().enumerate() {
        let before = kept.last().cloned().unwrap_or_default();
        let mut open = task.open_block(cut);
        kept.push(open.implied(&before, facts));
    }
    kept
}

/// Restricts each location to the facts kept at all its cuts. Returns whether any was dropped.
fn intersect(task: &Task<'_>, kept: &[Vec<TermId>], candidates: &mut [Vec<TermId>]) -> bool {
    let mut common: BTreeMap<u32, BTreeSet<TermId>> = BTreeMap::new();
    for (cut, facts) in kept.iter().enumerate() {
        let facts: BTreeSet<TermId> = facts.iter().copied().collect();
        common
            .entry(task.location(cut))
            .and_modify(|all| all.retain(|f| facts.contains(f)))
            .or_insert(facts);
    }
    let mut changed = false;
    for (cut, facts) in kept.iter().enumerate() {
        let common = &common[&task.location(cut)];
        changed |= facts.len() != common.len();
        candidates[cut] = common.iter().copied().collect();
    }
    changed
}

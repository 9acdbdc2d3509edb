// SPDX-License-Identifier: Apache-2.0
//! Interpolation over candidate atoms.
//!
//! Candidates are the path's conditions and their variants, comparisons of live variables, sampled
//! affine equalities and the atoms of weakest preconditions. The engine tries Cartesian abstraction
//! per location, then per cut, and finally Boolean abstraction.

use itertools::Itertools;
use std::collections::{BTreeMap, BTreeSet};

use crate::affine_equalities::equations;
use crate::boolean_abstraction;
use crate::cartesian::conjunctive;
use crate::generalise::atom;
use crate::newton::slice;
use crate::samples::{Samples, State};
use crate::slice::{Liveness, Reads};
use crate::task::{Proposal, Task};
use smt::path::Stmt;
use smt::term::{BvCmp, Sort, SymId, Term, TermId, Terms};

/// Maximum number of candidates per cut.
const MAX_CANDIDATES: usize = 300;

/// Maximum number of live variables that are compared pairwise.
const MAX_PAIRED: usize = 8;

/// Maximum size of a path condition from which memory atoms are extracted.
const MAX_CONDITION: usize = 2000;

/// Interpolates over candidate atoms; with `uniform_only`, only by conjunctions that hold at every
/// visit of a location.
pub(crate) fn interpolate(task: &mut Task<'_>, uniform_only: bool) -> Proposal {
    let slice = slice(task)?;
    let cuts = task.path.len() - 1;
    let liveness = Liveness::new(task.terms, task.path, &slice);
    let live: Vec<BTreeSet<SymId>> =
        (0..cuts).map(|cut| liveness.at_entry(cut + 1).into_iter().collect()).collect();
    let pool = pool(task, &slice);
    let mut reads = Reads::default();
    let mut candidates = Vec::with_capacity(cuts);
    let affine = affine_at_locations(task, &live);
    for (cut, live) in live.iter().enumerate() {
        let mut found = pool.clone();
        found.retain(|&t| reads.of(task.terms, t).iter().all(|s| live.contains(s)));
        found.extend(pairs(task.terms, live, &pool));
        found.extend(&affine[&task.location(cut)]);
        candidates.push(found.into_iter().unique().take(MAX_CANDIDATES).collect_vec());
    }
    if let Some(cuts) = conjunctive(task, candidates.clone(), true) {
        return Ok(cuts);
    }
    if uniform_only {
        return Err("no conjunction holds at every visit".to_owned());
    }
    let own = preconditions(task);
    for (facts, own) in candidates.iter_mut().zip(&own) {
        let mut seen: BTreeSet<TermId> = facts.iter().copied().collect();
        facts.extend(own.iter().copied().filter(|&t| seen.insert(t)));
    }
    if let Some(cuts) = conjunctive(task, candidates, false) {
        return Ok(cuts);
    }
    let atoms = own.iter().map(|literals| literals.iter().map(|&l| atom(task.terms, l)));
    let atoms = atoms.map(|atoms| atoms.sorted().dedup().collect()).collect_vec();
    boolean_abstraction::boolean(task, &atoms).ok_or("the candidate atoms are too weak".into())
}

/// Per location, the affine equalities between live variables that hold in all samples.
fn affine_at_locations(
    task: &mut Task<'_>,
    live: &[BTreeSet<SymId>],
) -> BTreeMap<u32, Vec<TermId>> {
    let mut variables: BTreeMap<u32, BTreeSet<SymId>> = BTreeMap::new();
    let mut states: BTreeMap<u32, Vec<State>> = BTreeMap::new();
    for (cut, live) in live.iter().enumerate() {
        // Variables that are live at some cuts only are left to the preconditions.
        variables
            .entry(task.location(cut))
            .and_modify(|all| all.retain(|s| live.contains(s)))
            .or_insert(live.clone());
    }
    let samples = Samples::of(task);
    samples.replay(
        task,
        |_, _, _| {},
        |cut, state| states.entry(task.location(cut)).or_default().push(state.clone()),
    );
    let mut found = BTreeMap::new();
    for (location, variables) in variables {
        let variables: Vec<SymId> = variables.into_iter().collect();
        let states = states.remove(&location).unwrap_or_default();
        let few = states.len() <= 1;
        found.insert(
            location,
            if few { Vec::new() } else { equations(task.terms, &variables, &states) },
        );
    }
    found
}

/// Per cut, the literals of the weakest preconditions at its location, if an engine has computed
/// them.
fn preconditions(task: &mut Task<'_>) -> Vec<Vec<TermId>> {
    let cuts = task.path.len() - 1;
    let Some(preconditions) = task.found.preconditions.clone() else {
        return vec![Vec::new(); cuts];
    };
    let own: Vec<Vec<TermId>> = preconditions.iter().map(|&t| literals(task.terms, t)).collect();
    (0..cuts)
        .map(|cut| {
            let mut all = own[cut].clone();
            for (other, literals) in own.iter().enumerate() {
                if other != cut
                    && task.location(other) == task.location(cut)
                    && all.len() < MAX_CANDIDATES
                {
                    all.extend(literals);
                }
            }
            all
        })
        .collect()
}

/// The atoms of a term and their negations.
fn literals(terms: &mut Terms, t: TermId) -> Vec<TermId> {
    terms.atoms(t).into_iter().flat_map(|atom| [atom, terms.not(atom)]).collect()
}

/// The atoms of the slice's conditions and of the tracked predicates, with their variants.
fn pool(task: &mut Task<'_>, slice: &super::slice::Slice) -> Vec<TermId> {
    let conditions: BTreeSet<TermId> = task
        .path
        .edges()
        .filter(|&(b, e, _)| slice.keeps(b, e))
        .filter_map(|(_, _, stmt)| match stmt {
            Stmt::Assume(cond) => Some(cond),
            Stmt::Skip | Stmt::Assign(..) | Stmt::Havoc(_) => None,
        })
        .collect();
    let conditions = with_memory(task, conditions);
    let known = task.hints.cuts.iter().flat_map(|hint| &hint.known);
    let atoms =
        conditions.iter().chain(known).flat_map(|&t| task.terms.atoms(t)).unique().collect_vec();
    let all = atoms.into_iter().flat_map(|atom| variants(task.terms, atom));
    all.filter(|&t| t != TermId::TRUE && t != TermId::FALSE).unique().collect()
}

/// Adds conditions on memory at block entry, where the variables holding loaded values are dead.
fn with_memory(task: &mut Task<'_>, mut conditions: BTreeSet<TermId>) -> BTreeSet<TermId> {
    let path = task.path;
    for formula in path.formulas.iter().flatten() {
        if !task.terms.has_array(formula.pc) || task.terms.size(formula.pc) > MAX_CONDITION {
            continue;
        }
        let lifted = task.terms.lift_ites(formula.pc, 2);
        for atom in task.terms.atoms(lifted) {
            if task.terms.symbols(atom).iter().all(|&(_, index)| index == 0) {
                conditions.insert(atom);
            }
        }
    }
    conditions
}

/// The atom, its negation, and comparisons of the same sides by other relations.
fn variants(terms: &mut Terms, atom: TermId) -> Vec<TermId> {
    let mut out = vec![atom, terms.not(atom)];
    match *terms.get(atom) {
        Term::IntLe(a, b) => {
            let one = terms.int(1);
            let (more, less) = (terms.int_add(b, one), terms.int_sub(b, one));
            // Not (a <= b) is b + 1 <= a; the boundaries are b and b + 1.
            out.extend([
                terms.int_le(a, more),
                terms.int_le(a, less),
                terms.int_ge(a, b),
                terms.int_gt(a, more),
                terms.eq(a, b),
                terms.eq(a, more),
            ]);
        }
        Term::Eq(a, b) if terms.sort(a) == Sort::Int => {
            out.extend([terms.int_le(a, b), terms.int_ge(a, b)]);
        }
        Term::Eq(a, b) if matches!(terms.sort(a), Sort::Bv(_)) => {
            for op in [BvCmp::Sle, BvCmp::Ule] {
                out.extend([terms.bv_cmp(op, a, b), terms.bv_cmp(op, b, a)]);
            }
        }
        Term::BvCmp(op, a, b) => {
            out.extend([terms.bv_cmp(op, b, a), terms.eq(a, b)]);
            // The boundary of the negation `a > k` is k + 1.
            let width = terms.width(a);
            let one = terms.bv(width, 1);
            let more = terms.bv_bin(smt::term::BvBin::Add, b, one);
            if terms.as_value(more).is_some() {
                out.extend([terms.bv_cmp(op, a, more), terms.eq(a, more)]);
            }
        }
        _ => {}
    }
    out
}

/// Comparisons between the live variables, if they are few.
fn pairs(terms: &mut Terms, live: &BTreeSet<SymId>, pool: &[TermId]) -> Vec<TermId> {
    let mut out = Vec::new();
    if live.len() > MAX_PAIRED {
        return out;
    }
    // Use the signedness of the path's conditions.
    let ops: BTreeSet<BvCmp> = pool
        .iter()
        .filter_map(|&t| match *terms.get(atom(terms, t)) {
            Term::BvCmp(op, ..) => Some(op),
            _ => None,
        })
        .collect();
    let live: Vec<SymId> = live.iter().copied().collect();
    for (i, &x) in live.iter().enumerate() {
        for &y in &live[..i] {
            if terms.symbol_sort(x) != terms.symbol_sort(y) {
                continue;
            }
            let (a, b) = (terms.var(x, 0), terms.var(y, 0));
            match terms.symbol_sort(x) {
                Sort::Bool => out.push(terms.iff(a, b)),
                Sort::Array { .. } => {}
                Sort::Int => out.extend([terms.eq(a, b), terms.int_le(a, b), terms.int_le(b, a)]),
                Sort::Bv(_) => {
                    out.push(terms.eq(a, b));
                    for &op in &ops {
                        out.extend([terms.bv_cmp(op, a, b), terms.bv_cmp(op, b, a)]);
                    }
                }
            }
        }
    }
    out
}

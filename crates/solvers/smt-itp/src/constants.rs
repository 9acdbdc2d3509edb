// SPDX-License-Identifier: Apache-2.0
//! Value interpolation (Beyer and Löwe, 2013) with refinement selection (Beyer, Löwe and Wendler, 2015).
//!
//! The path to a double lock in a driver contradicts constants at many tests, and last at that of the lock.
//! The other engines explain the first contradiction, and so learn the states of the whole environment.
//! Only the last one also excludes the other paths to the target. This engine finds it without a solver, and
//! proposes the values that it needs.

use std::collections::{BTreeMap, BTreeSet};

use rustc_hash::FxHashMap;
use smt::{PathFormula, Stmt, SymId, TermId, Terms};

use crate::task::{Proposal, Task};

/// The variables whose values are constants.
type Values = BTreeMap<SymId, TermId>;

/// Interpolates the last of several contradictions. A single one is left to the engines whose atoms are more general.
pub(crate) fn interpolate(task: &mut Task<'_>) -> Result<Proposal, String> {
    let blocks = task.path.formulas.iter().map(Option::as_ref).collect::<Option<Vec<_>>>();
    let blocks = blocks.ok_or("a block has no execution")?;
    let (counters, last_reads) = (counters(task), last_reads(task));
    let terms = &mut *task.terms;
    let (mut values, mut read, mut contradictions) = (Values::new(), Vec::new(), Vec::new());
    for (at, block) in blocks.iter().enumerate() {
        let (written, mut roots): (Vec<_>, Vec<_>) = block.assignments().unzip();
        roots.push(block.pc);
        let inputs = terms.symbols_of_all(&roots).into_iter();
        read.push(Values::from_iter(inputs.filter_map(|(sym, _)| Some((sym, *values.get(&sym)?)))));
        let mut results = evaluate(terms, &roots, &values);
        if results.pop() == Some(TermId::FALSE) {
            contradictions.push(at);
        }
        for (sym, value) in written.into_iter().zip(results) {
            if terms.as_value(value).is_some() && !counters.contains(&sym) {
                values.insert(sym, value);
            } else {
                values.remove(&sym);
            }
        }
    }
    let &[_, .., end] = &contradictions[..] else {
        return Err("constants contradict the path at most once".into());
    };
    let mut cuts = vec![TermId::FALSE; blocks.len() - 1];
    let mut needed = necessary(terms, &[blocks[end].pc], &read[end], &last_reads[end]);
    for at in (0..end).rev() {
        cuts[at] = conjunction(terms, &needed);
        needed = before(terms, blocks[at], needed, &read[at], &last_reads[at]);
    }
    Ok(Proposal::Lemmas(cuts))
}

/// The variables with an assignment that reads the variable itself. Their values would unroll loops.
fn counters(task: &Task<'_>) -> BTreeSet<SymId> {
    let counter = |(_, _, stmt)| match stmt {
        Stmt::Assign(sym, value) => task.terms.symbols(value).contains(&(sym, 0)).then_some(sym),
        Stmt::Skip | Stmt::Assume(_) | Stmt::Havoc(_) => None,
    };
    task.path.edges().filter_map(counter).collect()
}

/// For each block and variable, the position of the last statement that reads it.
fn last_reads(task: &Task<'_>) -> Vec<BTreeMap<SymId, usize>> {
    let mut positions = vec![BTreeMap::new(); task.path.len()];
    for (position, (block, _, stmt)) in task.path.edges().enumerate() {
        let read = stmt.term().into_iter().flat_map(|term| task.terms.symbols(term));
        positions[block].extend(read.map(|(sym, _)| (sym, position)));
    }
    positions
}

/// The terms `roots` of a block, simplified for the given values at its entry.
fn evaluate(terms: &mut Terms, roots: &[TermId], values: &Values) -> Vec<TermId> {
    let mut images = FxHashMap::default();
    for term in terms.post_order(roots, |_| false) {
        let image = match terms.as_var(term) {
            Some((sym, 0)) => values.get(&sym).copied().unwrap_or(term),
            _ => terms.rebuild(term, |child| images[&child]),
        };
        images.insert(term, image);
    }
    roots.iter().map(|root| images[root]).collect()
}

/// The values at the entry of a block that give those `after` it.
fn before(
    terms: &mut Terms,
    block: &PathFormula,
    mut after: Values,
    read: &Values,
    last_reads: &BTreeMap<SymId, usize>,
) -> Values {
    let written = block.assignments().filter(|(sym, _)| after.remove(sym).is_some());
    let roots = Vec::from_iter(written.map(|(_, value)| value));
    after.extend(necessary(terms, &roots, read, last_reads));
    after
}

/// A minimal part of `values` for which all `roots` are still constants. The variables that are read last are preferred.
fn necessary(
    terms: &mut Terms,
    roots: &[TermId],
    values: &Values,
    last_reads: &BTreeMap<SymId, usize>,
) -> Values {
    let inputs = terms.symbols_of_all(roots);
    let mut kept = values.clone();
    kept.retain(|&sym, _| inputs.contains(&(sym, 0)));
    let mut order = Vec::from_iter(kept.clone());
    order.sort_by_key(|(sym, _)| last_reads.get(sym));
    for (sym, value) in order {
        kept.remove(&sym);
        if evaluate(terms, roots, &kept).into_iter().any(|it| terms.as_value(it).is_none()) {
            kept.insert(sym, value);
        }
    }
    kept
}

fn conjunction(terms: &mut Terms, values: &Values) -> TermId {
    let equation = |(&sym, &value)| {
        let var = terms.var(sym, 0);
        terms.eq(var, value)
    };
    let equations = Vec::from_iter(values.iter().map(equation));
    terms.and_all(&equations)
}

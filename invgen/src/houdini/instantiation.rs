// SPDX-License-Identifier: Apache-2.0
//! Facts about all indices, without quantifiers: where they are used, for the indices of the elements that an unrolling
//! reads; where they are proved, for an arbitrary index, and for those of the elements that were written in a case each.
//!
//! Flanagan, Qadeer, *Predicate Abstraction for Software Verification* (POPL 2002), section 5. The cases are no assumption:
//! an index is one of those that were written or none of them. In such a case the index is a term of the program, so the
//! element is what was written, and polynomials in the index meet their equals in [`smt`]'s normal form.

use std::collections::{BTreeMap, BTreeSet};

use cfa::ir::Op;
use cpa_predicate::Manager;
use itertools::Itertools;
use rustc_hash::FxHashMap;
use smt::{BvBin, PathFormula, SymId, TermId, Terms};

use crate::houdini::Candidates;
use crate::memory::layout::region_symbol;
use crate::memory::prefix_sums::PrefixSums;
use crate::system::Segments;
use crate::terms::{INDEX, any_index, apply, index_symbol};

/// For how many indices facts about one region of memory are used.
const INSTANCES: usize = 20;
/// How many written indices are told apart.
const WRITTEN: usize = 8;

/// Indices of accesses by the array symbols of the regions of memory.
type Indices = FxHashMap<SymId, Vec<TermId>>;

/// The indices of the elements that are read, or written, on the way of an unrolling; of its first segment only if `first`.
fn accesses(manager: &mut Manager, steps: &Segments, first_only: bool, written: bool) -> Indices {
    let limit = if written { WRITTEN } else { INSTANCES };
    let mut found = Indices::default();
    for (id, op) in steps.operations(first_only) {
        let (addr, region) = match *op {
            Op::Load { addr, region, .. } if !written => (addr, region),
            Op::Store { addr, region, .. } if written => (addr, region),
            _ => continue,
        };
        let access = steps.pointers.access(steps.unrolling.program(), region, addr);
        let Some(term) = access.and_then(|access| access.index.term(manager)) else { continue };
        let Some(memory) = region_symbol(manager, region) else { continue };
        let term = steps.unrolling.path(id).instantiate(&mut manager.terms, term);
        let indices = found.entry(memory).or_default();
        if !indices.contains(&term) && indices.len() < limit {
            indices.push(term);
        }
    }
    found
}

/// The indices of all arrays that a fact speaks about; none if it does not speak about all elements of an array. A fact about
/// neighbours matters for each of them.
fn relevant(terms: &mut Terms, indices: &Indices, fact: TermId) -> BTreeSet<TermId> {
    let index = index_symbol(terms);
    let symbols = terms.symbols(fact);
    if !symbols.contains(&(index, 0)) {
        return BTreeSet::new();
    }
    let mut found: BTreeSet<TermId> =
        symbols.iter().filter_map(|(symbol, _)| indices.get(symbol)).flatten().copied().collect();
    if relates_neighbours(terms, fact) {
        found.extend(found.clone().into_iter().map(|at| apply(terms, BvBin::Sub, at, 1)));
    }
    found
}

/// Whether a fact about all indices speaks about several elements of an array for one of them.
fn relates_neighbours(terms: &mut Terms, fact: TermId) -> bool {
    if !terms.has_array(fact) {
        return false;
    }
    let index = index_symbol(terms);
    let mut read: BTreeMap<TermId, TermId> = BTreeMap::new();
    terms.reads(fact).into_iter().any(|(array, at)| {
        terms.symbols(at).contains(&(index, 0)) && *read.entry(array).or_insert(at) != at
    })
}

/// A fact for one index.
fn instance(terms: &mut Terms, fact: TermId, at: TermId) -> TermId {
    let index = index_symbol(terms);
    terms.substitute(fact, &mut |_, symbol, number| (symbol == index && number == 0).then_some(at))
}

/// Extends `facts` by the instances of their quantified conjuncts at all indices that `steps` reads.
pub fn with_instances(
    manager: &mut Manager,
    steps: &Segments,
    first_only: bool,
    facts: Vec<TermId>,
) -> Vec<TermId> {
    let indices = accesses(manager, steps, first_only, false);
    with_instances_at(manager, &indices, facts, None)
}

/// Facts with those about all indices for some of them, and for `more` indices.
fn with_instances_at(
    manager: &mut Manager,
    indices: &Indices,
    mut facts: Vec<TermId>,
    more: Option<TermId>,
) -> Vec<TermId> {
    let mut instances = Vec::new();
    for &fact in &facts {
        for conjunct in manager.terms.conjuncts(fact) {
            let mut relevant = relevant(&mut manager.terms, indices, conjunct);
            if !relevant.is_empty() {
                relevant.extend(more);
            }
            for at in relevant {
                instances.push(instance(&mut manager.terms, conjunct, at));
            }
        }
    }
    let sums = PrefixSums::of(manager, facts.iter().copied());
    facts.extend(instances);
    facts.extend(sums.zero(&mut manager.terms, &FxHashMap::default()));
    facts.extend(sums.steps(manager, indices));
    facts
}

/// The Skolemised proof goals at the ends of a segment.
pub(crate) struct Goals<'a> {
    steps: &'a Segments,
    written: Indices,
    sums: PrefixSums,
    /// The axiom instances for the prefix sums in the goals.
    pub(crate) axioms: Vec<TermId>,
}

impl<'a> Goals<'a> {
    /// For candidates.
    pub(super) fn new(manager: &mut Manager, steps: &'a Segments, candidates: &Candidates) -> Self {
        let written = accesses(manager, steps, true, true);
        let sums = PrefixSums::of(manager, candidates.iter().flatten().copied());
        Self { steps, written, sums, axioms: Vec::new() }
    }

    /// Extends `facts` by their instances at all accessed indices and next to the Skolem index.
    pub(crate) fn assumptions(
        &self,
        manager: &mut Manager,
        facts: Vec<TermId>,
        goals: &Candidates,
    ) -> Vec<TermId> {
        let mut indices = accesses(manager, self.steps, true, false);
        // A conditional write may leave the old element in place.
        for (memory, written) in &self.written {
            let known = indices.entry(*memory).or_default();
            *known = known.iter().chain(written).copied().unique().collect();
        }
        let terms = &mut manager.terms;
        let next = goals.iter().flatten().any(|&goal| relates_neighbours(terms, goal)).then(|| {
            let index = any_index(terms, INDEX);
            apply(terms, BvBin::Add, index, 1)
        });
        with_instances_at(manager, &indices, facts, next)
    }

    /// For each of some candidates, that it does not hold at the end of a path for some index. No other end has the same
    /// number.
    pub(super) fn negations(
        &mut self,
        manager: &mut Manager,
        candidates: &[TermId],
        path: &PathFormula,
        number: u32,
    ) -> Vec<TermId> {
        let sums = self.sums.at(manager, path, number);
        self.axioms.extend(self.sums.zero(&mut manager.terms, &sums));
        let mut refuted = Vec::new();
        for &candidate in candidates {
            let value = path.instantiate(&mut manager.terms, candidate);
            let value = PrefixSums::renamed(&mut manager.terms, value, &sums);
            let value = self.sums.across_writes(manager, self.steps, (path, &sums), value);
            refuted.push(self.skolemise(&mut manager.terms, candidate, value));
        }
        refuted
    }

    fn skolemise(&self, terms: &mut Terms, candidate: TermId, value: TermId) -> TermId {
        let mut others = terms.not(value);
        if relates_neighbours(terms, candidate) {
            // The neighbours of the cases would need instances of their own.
            return others;
        }
        let index = any_index(terms, INDEX);
        let mut cases = Vec::new();
        for at in relevant(terms, &self.written, candidate) {
            let here = instance(terms, value, at);
            cases.push(terms.not(here));
            let same = terms.eq(index, at);
            let other = terms.not(same);
            others = terms.and(others, other);
        }
        cases.push(others);
        terms.or_all(&cases)
    }
}

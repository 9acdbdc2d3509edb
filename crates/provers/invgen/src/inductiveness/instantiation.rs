// SPDX-License-Identifier: Apache-2.0
//! Quantifier instantiation and Skolemisation for array invariants (Flanagan and Qadeer, 2002).
//!
//! Assumptions are instantiated at the accessed indices. Goals are proved for a Skolem index, with
//! one case per written index: there the read simplifies to the stored value, and polynomials in
//! the index cancel syntactically.

use std::collections::{BTreeMap, BTreeSet};

use cfa::ir::Op;
use cpa_predicate::Manager;
use itertools::Itertools;
use rustc_hash::FxHashMap;
use smt::{BvBin, PathFormula, SymId, TermId, Terms};

use crate::inductiveness::Candidates;
use crate::memory::layout::region_symbol;
use crate::system::Segments;
use crate::terms::{INDEX, any_index, apply, index_symbol};

/// The maximum number of read indices per memory region at which quantified facts are instantiated.
const INSTANCES: usize = 20;
/// The maximum number of written indices per memory region on which a quantified goal is split into
/// cases.
const WRITTEN: usize = 8;

/// The accessed indices, by the array symbol of their region.
type Indices = FxHashMap<SymId, Vec<TermId>>;

/// The array indices that `steps` writes if `written` is set, and otherwise reads, up to a limit
/// per region. With `first_only`, only the first segment counts.
fn accesses(manager: &mut Manager, steps: &Segments, first_only: bool, written: bool) -> Indices {
    let limit = if written { WRITTEN } else { INSTANCES };
    let mut found = Indices::default();
    for (id, op) in steps.operations(first_only) {
        let (addr, region) = match *op {
            Op::Load { addr, region, .. } if !written => (addr, region),
            Op::Store { addr, region, .. } if written => (addr, region),
            _ => continue,
        };
        let access = steps.pointers.access(steps.unrolling.program(), addr);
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

/// The indices at which to instantiate a fact; none if it is not quantified.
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

/// Whether a quantified fact reads one array at several indices.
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

/// Instantiates a fact at one index.
fn instance(terms: &mut Terms, fact: TermId, at: TermId) -> TermId {
    let index = index_symbol(terms);
    terms.substitute(fact, &mut |_, symbol, number| (symbol == index && number == 0).then_some(at))
}

/// Extends `facts` by the instances of their quantified conjuncts at all indices that `steps`
/// reads.
pub fn with_instances(
    manager: &mut Manager,
    steps: &Segments,
    first_only: bool,
    facts: Vec<TermId>,
) -> Vec<TermId> {
    let indices = accesses(manager, steps, first_only, false);
    with_instances_at(manager, &indices, facts, None)
}

/// Extends `facts` by their instances at `indices` and `more`.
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
    facts.extend(instances);
    facts
}

/// The Skolemised proof goals at the ends of a segment.
pub(crate) struct Goals<'a> {
    steps: &'a Segments,
    written: Indices,
}

impl<'a> Goals<'a> {
    pub(super) fn new(manager: &mut Manager, steps: &'a Segments) -> Self {
        Self { steps, written: accesses(manager, steps, true, true) }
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

    /// The negation of each candidate at the end of `path`.
    pub(super) fn negations(
        &self,
        terms: &mut Terms,
        candidates: &[TermId],
        path: &PathFormula,
    ) -> Vec<TermId> {
        let negation = |&candidate: &TermId| {
            let value = path.instantiate(terms, candidate);
            self.skolemise(terms, candidate, value)
        };
        candidates.iter().map(negation).collect()
    }

    fn skolemise(&self, terms: &mut Terms, candidate: TermId, value: TermId) -> TermId {
        let mut others = terms.not(value);
        if relates_neighbours(terms, candidate) {
            // Case splits would need further instances for their neighbours.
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

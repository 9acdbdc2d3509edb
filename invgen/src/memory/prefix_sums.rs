// SPDX-License-Identifier: Apache-2.0
//! Prefix sums of arrays as ghost functions (Leino and Monahan, *Reasoning about Comprehensions
//! with First-Order SMT Solvers*, 2009).
//!
//! `S(n)` is the wrapping sum of the elements `0..n`. It is encoded as an SMT array constrained by
//! instances of `S(0) = 0` and `S(n + 1) = S(n) + a[n]`. A path that changes the region or the base
//! yields a new version of `S`, related to the old one by the writes on the path.

use std::collections::BTreeSet;
use std::iter::once;

use cfa::ir::Op;
use cpa_predicate::Manager;
use itertools::Itertools;
use rustc_hash::FxHashMap;
use smt::{BvBin, PathFormula, Sort, SymId, TermId, Terms};

use crate::memory::address::Base;
use crate::memory::layout::{Array, Layout, region_symbol};
use crate::system::Segments;
use crate::terms::{INDEX, abs_at_most, apply, in_range, number, pointer_bits, resize};

/// The width of prefix sums.
pub(crate) const SUM_WIDTH: u32 = 64;

/// The layout index and the symbol of each prefix sum in a term.
fn summed(terms: &Terms, term: TermId) -> impl Iterator<Item = (usize, SymId)> {
    let number = |symbol: SymId| {
        Some((terms.symbol_name(symbol).strip_prefix("sum!")?.parse().ok()?, symbol))
    };
    terms.symbols(term).into_iter().filter_map(move |(symbol, _)| number(symbol))
}

/// The sum of the elements `0..index` of the layout's array `at`.
pub(crate) fn prefix_sum(terms: &mut Terms, at: usize, index: TermId) -> TermId {
    let symbol =
        terms.symbol(&format!("sum!{at}"), Sort::Array { index: INDEX, element: SUM_WIDTH });
    let sums = terms.var(symbol, 0);
    terms.select(sums, index)
}

/// A write of an element in the first segment of an unrolling.
struct ElementWrite {
    /// The path condition of the write.
    guard: TermId,
    /// The presumed index.
    index: TermId,
    /// The condition that the written address is that of this index.
    exact: TermId,
    /// The new value minus the old one.
    delta: TermId,
}

/// The maximum number of writes across which a sum is tracked.
const CHANGES: usize = 8;

/// The SSA indices of the prefix-sum symbols that a path changes.
type Versions = FxHashMap<SymId, u32>;

/// The prefix sums that a set of facts mentions.
pub(crate) struct PrefixSums {
    /// For each array: its layout index, its sum symbol, and the symbol of its region.
    arrays: Vec<(usize, SymId, SymId)>,
    layout: Layout,
}

impl PrefixSums {
    /// Collects the sums in `facts`.
    pub(crate) fn of(manager: &mut Manager, facts: impl Iterator<Item = TermId>) -> Self {
        let arrays = facts.flat_map(|fact| summed(&manager.terms, fact)).unique().collect_vec();
        let program = manager.encoder.program();
        let layout = if arrays.is_empty() { Layout::default() } else { Layout::of(program) };
        let with_region = |(at, symbol): (usize, _)| {
            Some((at, symbol, region_symbol(manager, layout.arrays[at].region)?))
        };
        Self { arrays: arrays.into_iter().filter_map(with_region).collect(), layout }
    }

    /// Assigns the version `fresh` to each sum whose region or base the path changes.
    pub(crate) fn at(&self, manager: &mut Manager, path: &PathFormula, fresh: u32) -> Versions {
        let mut instances = FxHashMap::default();
        for &(at, symbol, memory) in &self.arrays {
            let base = match self.layout.arrays[at].base {
                Base::Address(_) => None,
                Base::Pointer(var) => Some(manager.encoder.symbol(&mut manager.terms, var)),
            };
            let terms = &mut manager.terms;
            if once(memory).chain(base).any(|part| path.value(terms, part) != terms.var(part, 0)) {
                instances.insert(symbol, fresh);
            }
        }
        instances
    }

    /// Renames the sums in a fact to the given versions.
    pub(crate) fn renamed(terms: &mut Terms, fact: TermId, instances: &Versions) -> TermId {
        if instances.is_empty() {
            return fact;
        }
        terms.substitute(fact, &mut |terms, symbol, number| {
            if number == 0 { Some(terms.var(symbol, *instances.get(&symbol)?)) } else { None }
        })
    }

    /// The axioms `S(0) = 0` for the given versions.
    pub(crate) fn zero(&self, terms: &mut Terms, instances: &Versions) -> Vec<TermId> {
        let zero = number(terms, 0, INDEX);
        let mut facts = Vec::new();
        for (_, symbol, _) in &self.arrays {
            let sums = terms.var(*symbol, instances.get(symbol).copied().unwrap_or(0));
            let none = terms.select(sums, zero);
            facts.push(terms.eq(none, zero));
        }
        facts
    }

    /// Rewrites the new versions of sums in `value` in terms of the initial ones, where the first
    /// segment's writes are understood.
    pub(crate) fn across_writes(
        &self,
        manager: &mut Manager,
        steps: &Segments,
        (path, instances): (&PathFormula, &Versions),
        mut value: TermId,
    ) -> TermId {
        for &(at, symbol, _) in &self.arrays {
            let Some(&instance) = instances.get(&symbol) else { continue };
            let array = &self.layout.arrays[at];
            let base = array.base.term(manager);
            let (after, before) =
                (manager.terms.var(symbol, instance), manager.terms.var(symbol, 0));
            let reads = manager.terms.reads(value).into_iter();
            let counts: BTreeSet<TermId> =
                reads.filter(|read| read.0 == after).map(|read| read.1).collect();
            if counts.is_empty() || path.instantiate(&mut manager.terms, base) != base {
                continue;
            }
            let Some(changes) = changes(manager, steps, array) else { continue };
            // Distinct indices up to this magnitude have distinct addresses.
            let limit = (1i128 << (pointer_bits(manager) - 2)) / array.stride - 1;
            let terms = &mut manager.terms;
            for count in counts {
                let (old, new) = (terms.select(before, count), terms.select(after, count));
                // Try the element width first: there, opposite changes cancel syntactically.
                for bits in [array.ty.bits, SUM_WIDTH] {
                    let [old, new] = [old, new].map(|sum| terms.extract(bits - 1, 0, sum));
                    let sum = sum_after(terms, limit, &changes, [count, old, new]);
                    let followed = terms.replace(value, new, sum);
                    if followed != value {
                        value = followed;
                        break;
                    }
                }
            }
        }
        value
    }

    /// The axioms `S(n + 1) = S(n) + a[n]` of the initial state, at the given indices.
    pub(crate) fn steps(
        &self,
        manager: &mut Manager,
        indices: &FxHashMap<SymId, Vec<TermId>>,
    ) -> Vec<TermId> {
        let mut facts = Vec::new();
        for &(at, symbol, memory) in &self.arrays {
            let array = &self.layout.arrays[at];
            for &index in indices.get(&memory).into_iter().flatten() {
                let element = array.element(manager, index, (1, 0));
                let terms = &mut manager.terms;
                let element = resize(terms, element, array.ty, SUM_WIDTH);
                let sums = terms.var(symbol, 0);
                let next = apply(terms, BvBin::Add, index, 1);
                let (before, after) = (terms.select(sums, index), terms.select(sums, next));
                let more = terms.bv_bin(BvBin::Add, before, element);
                let grows = terms.eq(after, more);
                let valid = in_range(terms, index, next);
                facts.push(terms.implies(valid, grows));
            }
        }
        facts
    }
}

/// The first segment's writes to an array; `None` if it may modify the region otherwise.
fn changes(manager: &mut Manager, steps: &Segments, array: &Array) -> Option<Vec<ElementWrite>> {
    let program = steps.unrolling.program();
    let mut changes = Vec::new();
    for (id, op) in steps.operations(true) {
        let (addr, value) = match *op {
            Op::Store { addr, value, region } if region == array.region => (addr, value),
            Op::Alloc { region, .. } | Op::Zero { region, .. } if region == array.region => {
                return None;
            }
            Op::Free { .. } => return None,
            _ => continue,
        };
        let access = steps.pointers.access(program, array.region, addr)?;
        let is_element = array.contains(&access) && program.exprs.ty(value).bits == array.ty.bits;
        if !is_element || changes.len() == CHANGES {
            return None;
        }
        let index = access.index.term(manager)?;
        let Manager { terms, encoder, .. } = manager;
        let addr = encoder.value(terms, addr).ok()?;
        let old = encoder.read(terms, array.region, addr, array.ty.bits);
        let new = encoder.value(terms, value).ok()?;
        let [old, new] = [old, new].map(|value| resize(terms, value, array.ty, SUM_WIDTH));
        let delta = terms.bv_bin(BvBin::Sub, new, old);
        let path = steps.unrolling.path(id);
        let [addr, index, delta] = [addr, index, delta].map(|term| path.instantiate(terms, term));
        // This address uses the base pointer of the initial state.
        let at = array.address(manager, index, (1, 0));
        changes.push(ElementWrite {
            guard: path.pc,
            index,
            exact: manager.terms.eq(addr, at),
            delta,
        });
    }
    Some(changes)
}

/// The sum of `count` elements after the writes, given its `old` value. Falls back to the
/// unconstrained `new` unless each write hits exactly one element.
fn sum_after(
    terms: &mut Terms,
    limit: i128,
    changes: &[ElementWrite],
    [count, old, new]: [TermId; 3],
) -> TermId {
    let bits = terms.width(old);
    let nothing = number(terms, 0, bits);
    let (mut sum, mut known) = (old, abs_at_most(terms, count, limit));
    for change in changes {
        let near = abs_at_most(terms, change.index, limit);
        let single = terms.and(change.exact, near);
        let single = terms.implies(change.guard, single);
        known = terms.and(known, single);
        let inside = in_range(terms, change.index, count);
        let counts = terms.and(change.guard, inside);
        let delta = terms.extract(bits - 1, 0, change.delta);
        let delta = terms.ite(counts, delta, nothing);
        sum = terms.bv_bin(BvBin::Add, sum, delta);
    }
    terms.ite(known, sum, new)
}

/// Whether `path` leaves all prefix sums in `fact` unchanged. Only then may the fact be
/// instantiated at its end.
pub fn preserves_sums(manager: &mut Manager, path: &PathFormula, fact: TermId) -> bool {
    let sums = PrefixSums::of(manager, std::iter::once(fact));
    sums.at(manager, path, 1).is_empty()
}

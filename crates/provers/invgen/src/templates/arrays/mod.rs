// SPDX-License-Identifier: Apache-2.0
//! Universally quantified array invariants, such as `forall k in i..n: a[k] == 2 * k + b[k]`
//! (Flanagan and Qadeer, *Predicate Abstraction for Software Verification*, 2002).
//!
//! A candidate pairs an index range with a fact about the element `k`. The quantifier is implicit;
//! see `inductiveness::instantiation`.

mod conditions;
mod facts;
mod pivots;
mod ranges;

use std::cmp::Ordering;
use std::collections::BTreeSet;

use cfa::ir::{CmpOp, Op};
use indexmap::IndexMap;
use itertools::Itertools;
use smt::TermId;

use crate::observable::Observable;
use crate::syntax::{enumerations, ranked_variables};
use crate::templates::arrays::conditions::{Disjunct, Pattern};
use crate::templates::arrays::pivots::Pivot;
use crate::templates::arrays::ranges::{IndexRange, Row, is_subrange};
use crate::templates::{Fallback, Templates};

/// The maximum number of quantified candidates per cut point.
const CANDIDATES: usize = 200;

/// The maximum number of fallback ranges per fact.
const FALLBACKS: usize = 4;

/// The maximum number of variables, and of cells, in facts about elements.
const SCALARS: usize = 7;

/// The maximum number of arrays per cut point.
const ARRAYS: usize = 6;

/// A formula about the array elements `k..=k + reach`, where `k` is the quantified index, paired
/// with `reach`.
type Fact = (TermId, i128);

/// The maximum number of flags (variables with two or three constant values) on which facts about
/// array elements may be conditional.
const FLAGS: usize = 3;

/// The arrays, scalars, conditions and flags from which quantified candidates at a cut point are
/// built.
struct Vocabulary {
    arrays: Vec<usize>,
    scalars: Vec<Observable>,
    patterns: Vec<Pattern>,
    /// Variables that only take two or three constants, with those constants.
    flags: Vec<(Observable, BTreeSet<i128>)>,
    /// Whether the program compares elements with each other.
    compares_elements: bool,
}

impl Templates<'_> {
    /// The quantified candidates that hold in all samples.
    pub(super) fn quantified(&mut self) -> Vec<TermId> {
        let mut found = Vec::new();
        let Some(vocabulary) = self.vocabulary() else { return found };
        for &at in &vocabulary.arrays {
            let array = &self.layout.arrays[at];
            let (ranges, pivots) = (self.ranges(array), self.pivots(array));
            found.extend(self.cursor_bounds(array));
            // Each fact with the ranges in which it holds and their numbers of sampled elements.
            let mut tiers: [IndexMap<Fact, Vec<(&IndexRange, usize)>>; 2] = Default::default();
            for range in &ranges {
                let rows = self.rows(at, range);
                if rows.len() >= 3 {
                    let facts = self.facts_in(at, &vocabulary, &pivots, &rows, &range.1);
                    for (tier, facts) in tiers.iter_mut().zip(facts) {
                        for fact in facts {
                            tier.entry(fact).or_default().push((range, rows.len()));
                        }
                    }
                }
            }
            for ((fact, reach), holds) in tiers.into_iter().flatten() {
                let mut fallbacks = 0;
                for &(range, count) in &holds {
                    // Prefer a superset with more evidence, or a subset with the same evidence.
                    let better = holds.iter().find(|(other, others)| match count.cmp(others) {
                        Ordering::Less => is_subrange(range, other),
                        Ordering::Equal => is_subrange(other, range),
                        Ordering::Greater => false,
                    });
                    let candidate = self.for_all(range, reach, fact);
                    match better {
                        None if !found.contains(&candidate) => found.push(candidate),
                        Some((better, _)) if fallbacks < FALLBACKS => {
                            fallbacks += 1;
                            let replaces = self.for_all(better, reach, fact);
                            self.fallbacks.push(Fallback { replaces, candidate });
                        }
                        _ => {}
                    }
                    if found.len() >= CANDIDATES {
                        return found;
                    }
                }
            }
        }
        found
    }

    /// Collects the ingredients of facts about array elements; `None` if no sampled array is in
    /// scope.
    fn vocabulary(&mut self) -> Option<Vocabulary> {
        let Self { program, layout, samples, .. } = *self;
        let live = layout.arrays.iter().positions(|a| a.base.is_in_scope(&|var| self.is_live(var)));
        let sampled = live.filter(|&at| samples.iter().any(|sample| !sample.arrays[at].is_empty()));
        let arrays = Some(sampled.take(ARRAYS).collect_vec()).filter(|found| !found.is_empty())?;
        let mut vars = arrays.iter().map(|&at| self.bounding(&layout.arrays[at])).concat();
        for edge in &program.edges {
            if let Op::Store { value, .. } = edge.op {
                vars.extend(program.exprs.vars(value));
            }
        }
        vars.extend(ranked_variables(program));
        vars.retain(|&var| self.is_number(var));
        let mut scalars =
            vars.iter().unique().take(SCALARS).map(|&x| self.variable(x)).collect_vec();
        scalars.extend(self.cells(Self::is_live).into_iter().take(SCALARS));
        let mut flags = enumerations(program);
        flags.retain(|&var, values| (2..=3).contains(&values.len()) && self.is_number(var));
        let flags = flags.into_iter().take(FLAGS).map(|(x, all)| (self.variable(x), all)).collect();
        let origins = self.origins();
        let (patterns, compares_elements) =
            (self.patterns(&origins), self.compares_elements(&origins));
        Some(Vocabulary { arrays, scalars, patterns, flags, compares_elements })
    }

    /// The facts that hold for the rows of a range ending at `high`: the preferred ones, then
    /// disjunctions.
    fn facts_in(
        &mut self,
        at: usize,
        vocabulary: &Vocabulary,
        pivots: &[Pivot],
        rows: &[Row],
        high: &Observable,
    ) -> [Vec<Fact>; 2] {
        let Vocabulary { arrays, scalars, patterns, flags, compares_elements } = vocabulary;
        let (mut all, determined) = self.element_facts(at, arrays, scalars, rows);
        if !determined {
            all.extend(self.pivot_facts(at, pivots, *compares_elements, rows));
        }
        let mut facts: Vec<Fact> = all.into_iter().map(|fact| (fact, 0)).collect();
        facts.extend(self.order_of_neighbours(at, rows).into_iter().map(|fact| (fact, 1)));
        let mut sometimes = Vec::new();
        let mut open: Vec<Disjunct<'_>> = Vec::new();
        for pattern in patterns {
            let truths = self.truths(at, pattern, rows, high);
            match truths.as_ref().and_then(|truths| self.condition(at, pattern, truths)) {
                Some(fact) => facts.push((fact, pattern.reach)),
                None => {
                    sometimes.push(pattern);
                    open.extend(truths.and_then(|truths| Disjunct::new(at, pattern, truths)));
                }
            }
        }
        let mine = open.len();
        // Relate parallel arrays, as in `used[k] == 0` implies `value[k] == 0`.
        for &other in arrays.iter().filter(|&&other| other > at && self.are_parallel(at, other)) {
            for pattern in
                patterns.iter().filter(|pattern| pattern.is_about(&self.layout.arrays[other]))
            {
                let truths = self.truths(other, pattern, rows, high);
                open.extend(truths.and_then(|truths| Disjunct::new(other, pattern, truths)));
            }
        }
        let mut fallbacks = Vec::new();
        for (before, one) in open.iter().enumerate() {
            let reach = one.pattern.reach;
            for other in
                open[..before.min(mine)].iter().filter(|other| other.pattern.reach == reach)
            {
                fallbacks
                    .extend(self.either(rows, other, one).into_iter().map(|fact| (fact, reach)));
            }
        }
        // Facts that hold while a flag has some value, such as "sorted so far".
        for (flag, values) in flags {
            for &value in values {
                let some = rows
                    .iter()
                    .copied()
                    .filter(|row| flag.values[row.0] == Some(value))
                    .collect_vec();
                if (3..rows.len()).contains(&some.len()) {
                    for pattern in &sometimes {
                        let Some(truths) = self.truths(at, pattern, &some, high) else { continue };
                        let Some(fact) = self.condition(at, pattern, &truths) else { continue };
                        let is_set = flag.compare(self.manager, CmpOp::Eq, value);
                        facts.push((self.manager.terms.implies(is_set, fact), pattern.reach));
                    }
                }
            }
        }
        [facts, fallbacks]
    }
}

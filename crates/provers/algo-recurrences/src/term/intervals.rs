// SPDX-License-Identifier: Apache-2.0
//! Interval evaluation of terms, and interval constraint propagation over linear facts.

use numeric::Interval;
use rustc_hash::FxHashMap;

use crate::term::polynomial::{Atom, Poly};
use crate::term::store::{AtomKind, CondId, CondKind, TermStore};

/// The maximum depth of interval evaluation in sums and conditionals.
const DEPTH: u32 = 6;

impl TermStore {
    /// An interval for the value, using `known` inside sums and conditionals too.
    pub(crate) fn interval_given(
        &self,
        poly: &Poly,
        known: &FxHashMap<Atom, Interval>,
    ) -> Interval {
        self.interval_to_depth(poly, known, DEPTH)
    }

    fn interval_to_depth(
        &self,
        poly: &Poly,
        known: &FxHashMap<Atom, Interval>,
        depth: u32,
    ) -> Interval {
        self.interval_with(poly, &|atom| {
            let range = known.get(&atom).copied().unwrap_or(Interval::TOP);
            let Some(depth) = depth.checked_sub(1) else { return range };
            match self.kind(atom) {
                AtomKind::Sum(number, body, upper) => {
                    let count = self.interval_to_depth(upper, known, depth);
                    // The body's interval assumes a non-negative variable.
                    if count.low < 0 {
                        return range;
                    }
                    let mut inside = known.clone();
                    if let Some(bound) = self.atoms.get_index_of(&AtomKind::Bound(*number)) {
                        let last = count.upper().map_or(count.high, |high| high.max(1) - 1);
                        inside.insert(Atom(bound as u32), Interval::new(0, last));
                    }
                    let total = self.interval_to_depth(body, &inside, depth) * count;
                    total.join(Interval::constant(0)).meet(range)
                }
                AtomKind::Ite(_, yes, no) => self
                    .interval_to_depth(yes, known, depth)
                    .join(self.interval_to_depth(no, known, depth))
                    .meet(range),
                _ => range,
            }
        })
    }
}

impl TermStore {
    /// The intervals of atoms that follow from the linear facts, after a few propagation passes.
    pub(crate) fn bounds(&self, facts: &[CondId]) -> FxHashMap<Atom, Interval> {
        let mut known = FxHashMap::default();
        for _ in 0..3 {
            let mut changed = false;
            for &fact in facts {
                let (value, signs) = match self.cond(fact) {
                    CondKind::AtMostZero(value) => (value, &[1][..]),
                    CondKind::Zero(value) => (value, &[1, -1][..]),
                    _ => continue,
                };
                signs.iter().for_each(|&sign| changed |= self.tighten(value, sign, &mut known));
            }
            if !changed {
                break;
            }
        }
        known
    }

    /// Propagates `sign * value <= 0`. Returns whether an interval shrank.
    fn tighten(&self, value: &Poly, sign: i128, known: &mut FxHashMap<Atom, Interval>) -> bool {
        let mut changed = false;
        for atom in value.atoms() {
            let Some((factor, rest)) = value.linear_in(atom) else { continue };
            let of = |atom: Atom| known.get(&atom).copied().unwrap_or(Interval::TOP);
            let rest = self.interval_with(&rest, &of) * Interval::constant(-sign);
            let Some(limit) = rest.upper().map(|high| high.div_euclid(factor.abs())) else {
                continue;
            };
            let bound = if sign * factor > 0 {
                Interval::at_most(limit)
            } else {
                Interval::at_least(-limit)
            };
            if !of(atom).leq(bound) {
                known.insert(atom, of(atom).meet(bound));
                changed = true;
            }
        }
        changed
    }
}

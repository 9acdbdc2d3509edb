// SPDX-License-Identifier: Apache-2.0
//! The join of two states by anti-unification.
//!
//! Values that differ get new symbols, as few as Gaussian elimination of their differences allows,
//! which preserves linear equalities (Karr, 1976). Each side is then an instance of the result, and a
//! template is bounded by the hull of its two instances.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use cfa::RegionId;
use itertools::Itertools;
use num_integer::gcd;
use numeric::Interval;

use crate::linear::{Linear, MAX_COEFFICIENT, Substitution, Symbol};
use crate::memory::{Cell, Contents};
use crate::state::State;

/// The most constants of a region that are generalised; other differing ones are forgotten.
const MAX_GENERALISED: usize = 16;
/// The most new symbols that take part in equalities.
const MAX_ROWS: usize = 12;

struct Join<'c> {
    sides: [State<'c>; 2],
    /// The symbols from this one on belong to the loop head, and may differ between the sides.
    first_own: Symbol,
    /// The value of each new symbol on either side.
    instances: [Substitution; 2],
    /// Forms over new symbols, with the differences of their instances in echelon form.
    rows: Vec<(Linear, Linear)>,
    templates: BTreeSet<Linear>,
}

impl<'c> State<'c> {
    /// If there are more than `keep` states, joins those of the same partition, and then all that
    /// exceed `most`.
    pub(crate) fn merge(mut states: Vec<Self>, keep: usize, most: usize) -> Vec<Self> {
        if states.len() <= keep {
            return states;
        }
        if !states.iter().map(|state| &state.objects).all_equal() {
            states.iter_mut().for_each(Self::collect);
        }
        let join = |states: Vec<Self>| states.into_iter().reduce(|a, b| a.join(b, Symbol::MAX));
        for is_fine in [true, false] {
            let mut partitions: BTreeMap<_, Vec<Self>> = BTreeMap::new();
            for state in states {
                let (objects, constants) = state.partition();
                partitions
                    .entry((objects.len(), objects, is_fine.then_some(constants)))
                    .or_default()
                    .push(state);
            }
            states = partitions.into_values().rev().filter_map(join).collect();
            if states.len() <= most {
                return states;
            }
        }
        let surplus = states.split_off(most - 1);
        states.extend(join(surplus));
        states
    }

    /// An upper bound of two states.
    pub(crate) fn join(self, other: Self, first_own: Symbol) -> Self {
        let mut result = State::top(self.context);
        let mut join = Join {
            sides: [self, other],
            first_own,
            instances: Default::default(),
            rows: Vec::new(),
            templates: BTreeSet::new(),
        };
        let [ours, theirs] = [0, 1].map(|side| std::mem::take(&mut join.sides[side].vars));
        let joined = |(var, value)| Some((var, join.generalise(value, theirs.get(&var)?)?));
        result.vars = ours.into_iter().filter_map(joined).collect();
        for (region, ours) in join.sides[0].memory.clone() {
            if let Some(theirs) = join.sides[1].memory.get(&region).cloned() {
                let same = Rc::ptr_eq(&ours, &theirs);
                result.memory.insert(
                    region,
                    if same { ours } else { join.contents(region, [&ours, &theirs]).into() },
                );
            }
        }
        let [a, b] = &join.sides;
        result.objects = a.objects.clone();
        result.objects.retain(|object, _| b.objects.contains_key(object));
        result.operations = a.operations.clone();
        result.operations.retain(|operation, value| b.operations.get(operation) == Some(value));
        result.constraints.non_zero = &a.constraints.non_zero & &b.constraints.non_zero;
        join.constrain(&mut result);
        result
    }
}

impl Join<'_> {
    fn is_shared(&self, symbol: Symbol) -> bool {
        self.sides.iter().all(|side| side.constraints.symbols.contains_key(&symbol))
    }

    /// A form of which `a` and `b` are the instances.
    fn generalise(&mut self, a: Linear, b: &Linear) -> Option<Linear> {
        if a == *b {
            return Some(a);
        }
        let common =
            a.part(|symbol, factor| symbol < self.first_own && b.coefficient(symbol) == factor);
        let (a, b) = (a.minus(&common), b.minus(&common));
        let stride = gcd(gcd(a.content(), b.content()), a.offset() - b.offset());
        let stride = if stride > MAX_COEFFICIENT { 1 } else { stride };
        let residue = a.offset().rem_euclid(stride);
        let [a, b] = [a.shifted(-residue).divided(stride)?, b.shifted(-residue).divided(stride)?];
        let (mut known, mut rest) = (Linear::constant(0), b.minus(&a));
        for (form, difference) in &self.rows {
            let (ours, pivot) = match difference.terms().last() {
                Some(&(symbol, pivot)) => (rest.coefficient(symbol), pivot),
                None => (rest.offset(), difference.offset()),
            };
            if ours != 0 && ours % pivot == 0 && (ours / pivot).abs() <= MAX_COEFFICIENT / stride {
                (known, rest) =
                    (known.plus(ours / pivot, form)?, rest.plus(-ours / pivot, difference)?);
            }
        }
        let value = if rest.as_constant() == Some(0) {
            known.plus(1, &a.minus(&known.substituted(&self.instances[0])?))?
        } else {
            let symbol = self.sides[0].context.fresh();
            let value = Linear::symbol(symbol);
            if self.rows.len() < MAX_ROWS {
                // A constant difference is eliminated last, since every other row may change it.
                let at = self.rows.iter().position(|row| row.1.terms().is_empty());
                self.rows.insert(at.unwrap_or(self.rows.len()), (value.minus(&known), rest));
            }
            for (side, instance) in [a, b].into_iter().enumerate() {
                self.propose(&value.minus(&instance));
                self.instances[side].insert(symbol, instance);
            }
            value
        };
        self.propose(&value);
        let value = common.shifted(residue).plus(stride, &value)?;
        self.propose(&value.part(|symbol, _| !self.sides[0].objects.contains_key(&symbol)));
        Some(value)
    }

    fn propose(&mut self, form: &Linear) {
        self.templates.extend(
            form.template().map(|template| template.0).filter(|form| form.terms().len() > 1),
        );
    }

    fn contents(&mut self, region: RegionId, [a, b]: [&Contents; 2]) -> Contents {
        let summary = a.summary.zip(b.summary).map(|(a, b)| a.join(b));
        let mut result =
            Contents { constants: Rc::clone(&a.constants), cells: Vec::new(), summary };
        let mut keys = Vec::from_iter(
            a.cells.iter().chain(&b.cells).map(|cell| (cell.address.clone(), cell.ty)),
        );
        if a.constants != b.constants {
            Rc::make_mut(&mut result.constants)
                .retain(|at, cell| b.constants.get(at) == Some(cell));
            let lost = a
                .constants
                .iter()
                .chain(&*b.constants)
                .filter(|(at, _)| !result.constants.contains_key(at));
            keys.extend(
                lost.take(MAX_GENERALISED).map(|(&at, cell)| (Linear::constant(at), cell.0)),
            );
        }
        for (address, ty) in keys.into_iter().unique_by(|(address, ty)| (address.clone(), ty.bits))
        {
            if address.is_older(self.first_own)
                && address.symbols().all(|symbol| self.is_shared(symbol))
                && let [Some(a), Some(b)] =
                    self.sides.each_mut().map(|side| side.peek(region, &address, ty))
                && let Some(value) = self.generalise(a, &b)
            {
                result.insert(Cell { address, ty, value });
            }
        }
        result
    }

    /// The hull of the instances of a template.
    fn hull(&self, template: &Linear) -> Interval {
        let [a, b] = [0, 1].map(|side| {
            let instance = template.substituted(&self.instances[side]);
            instance.map_or(Interval::TOP, |form| self.sides[side].constraints.bounds(&form))
        });
        a.join(b)
    }

    /// Bounds the symbols of the result, and the relations of either side restated over them.
    fn constrain(mut self, result: &mut State<'_>) {
        for side in [0, 1] {
            let mut inverse = Substitution::new();
            for (&new, instance) in &self.instances[side] {
                if let Some(instance) = instance.substituted(&inverse)
                    && let Some(&(old, sign)) = instance
                        .terms()
                        .iter()
                        .rfind(|term| term.1.abs() == 1 && !self.instances[0].contains_key(&term.0))
                    && let Some(solved) =
                        Linear::symbol(old).plus(sign, &Linear::symbol(new).minus(&instance))
                {
                    inverse.insert(old, solved);
                }
            }
            for relation in Vec::from_iter(self.sides[side].constraints.relations.keys().cloned()) {
                relation.substituted(&inverse).iter().for_each(|restated| self.propose(restated));
                self.templates.insert(relation);
            }
        }
        let ([a, b], joined) =
            (self.sides.each_ref().map(|side| &side.constraints), &mut result.constraints);
        joined.symbols = a
            .symbols
            .iter()
            .filter_map(|(&s, range)| Some((s, range.join(*b.symbols.get(&s)?))))
            .collect();
        joined.symbols.extend(
            self.instances[0].keys().map(|&symbol| (symbol, self.hull(&Linear::symbol(symbol)))),
        );
        for template in &self.templates {
            let range = match a.relations.get(template) {
                Some(range) if b.relations.get(template) == Some(range) => *range,
                _ if template.symbols().all(|symbol| joined.symbols.contains_key(&symbol)) => {
                    self.hull(template)
                }
                _ => continue,
            };
            // Bounds that the intervals imply would only lengthen searches.
            let implied = joined.interval(template);
            let low = if range.low > implied.low { range.low } else { Interval::TOP.low };
            let high = if range.high < implied.high { range.high } else { Interval::TOP.high };
            if !implied.leq(range) {
                joined.relations.insert(template.clone(), Interval::new(low, high));
            }
        }
    }
}

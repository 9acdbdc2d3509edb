// SPDX-License-Identifier: Apache-2.0
//! Conjunctions of linear constraints, with an incomplete but cheap entailment check.

use std::collections::{BTreeMap, BTreeSet};

use numeric::Interval;

use crate::linear::{Linear, Symbol, preimage};

/// The constraints have no solution.
pub(crate) struct Infeasible;

#[derive(Clone, Debug, Default)]
pub(crate) struct Constraints {
    /// The non-empty interval of every symbol.
    pub(crate) symbols: BTreeMap<Symbol, Interval>,
    /// The intervals of templates with several symbols.
    pub(crate) relations: BTreeMap<Linear, Interval>,
    /// Forms that are not zero.
    pub(crate) non_zero: BTreeSet<Linear>,
}

impl Constraints {
    /// Bounds by interval arithmetic alone.
    pub(crate) fn interval(&self, form: &Linear) -> Interval {
        form.terms().iter().fold(Interval::constant(form.offset()), |sum, &(symbol, factor)| {
            let range = self.symbols.get(&symbol).copied().unwrap_or(Interval::TOP);
            sum + match factor {
                1 => range,
                -1 => -range,
                _ => range * Interval::constant(factor),
            }
        })
    }

    /// The tightest bounds that are found.
    pub(crate) fn bounds(&self, form: &Linear) -> Interval {
        let Interval { low, high } = self.interval(form);
        self.bounds_within(form, Interval::new(high, low))
    }

    /// Bounds that are tightened only until they lie within `goal`.
    pub(crate) fn bounds_within(&self, form: &Linear, goal: Interval) -> Interval {
        let plain = self.interval(form);
        if plain.leq(goal) || self.relations.is_empty() {
            return plain;
        }
        let low = -self.maximum(form, -1, -plain.low, -goal.low);
        let high = self.maximum(form, 1, plain.high, goal.high);
        Interval::new(low, high).non_empty().unwrap_or(plain)
    }

    pub(crate) fn entails(&self, form: &Linear, range: Interval) -> bool {
        !self.interval(form).meet(range).is_empty() && self.bounds_within(form, range).leq(range)
    }

    /// Whether a form is certainly not zero.
    pub(crate) fn excludes_zero(&self, form: &Linear) -> bool {
        let equals = |other: &Linear| {
            let is_linked = |relation: &Linear| {
                [form, other].iter().all(|f| f.symbols().any(|s| relation.coefficient(s) != 0))
            };
            let equalities = self.relations.iter().filter(|(_, range)| range.low == range.high);
            [other.clone(), other.negated()].iter().any(|other| {
                form == other
                    || equalities.clone().any(|(relation, _)| is_linked(relation))
                        && self.entails(&form.minus(other), Interval::constant(0))
            })
        };
        !self.interval(form).contains(0)
            || form.offset() % form.content().max(1) != 0
            || !self.bounds(form).contains(0)
            || self.non_zero.iter().any(equals)
    }

    /// The stored interval of a template.
    pub(crate) fn slot(&mut self, template: &Linear) -> &mut Interval {
        match *template.terms() {
            [(symbol, _)] => self.symbols.entry(symbol).or_insert(Interval::TOP),
            _ => self.relations.entry(template.clone()).or_insert(Interval::TOP),
        }
    }

    /// Adds `form in range`, and propagates it to the intervals of symbols.
    pub(crate) fn restrict(&mut self, form: &Linear, range: Interval) -> Result<(), Infeasible> {
        if self.interval(form).leq(range) {
            return Ok(());
        }
        let (template, factor) = form.template().ok_or(Infeasible)?;
        let slot = self.slot(&template);
        *slot = slot
            .meet(preimage(range - Interval::constant(form.offset()), factor))
            .non_empty()
            .ok_or(Infeasible)?;
        let mut changed = Vec::from_iter(template.symbols());
        for _ in 0..2 {
            let symbols = std::mem::take(&mut changed);
            for (relation, &range) in self
                .relations
                .iter()
                .filter(|(relation, _)| relation.symbols().any(|s| symbols.contains(&s)))
            {
                for &(symbol, factor) in relation.terms() {
                    let implied = preimage(
                        range - self.interval(&relation.part(|other, _| other != symbol)),
                        factor,
                    );
                    let slot = self.symbols.entry(symbol).or_insert(Interval::TOP);
                    if !slot.leq(implied) {
                        changed.push(symbol);
                    }
                    *slot = slot.meet(implied).non_empty().ok_or(Infeasible)?;
                }
            }
        }
        Ok(())
    }

    /// Adds `form != 0`.
    pub(crate) fn exclude_zero(&mut self, form: &Linear) -> Result<(), Infeasible> {
        match self.bounds(form) {
            Interval { low: 0, high: 0 } => return Err(Infeasible),
            Interval { low: 0, .. } => self.restrict(form, Interval::at_least(1))?,
            Interval { high: 0, .. } => self.restrict(form, Interval::at_most(-1))?,
            bounds if bounds.contains(0) => _ = self.non_zero.insert(form.clone()),
            _ => {}
        }
        Ok(())
    }

    /// Tightens the bounds that have moved onto a value which is excluded.
    pub(crate) fn apply_disequalities(&mut self, changed: &Linear) -> Result<(), Infeasible> {
        let affected = self
            .non_zero
            .extract_if(.., |form| form.symbols().any(|s| changed.coefficient(s) != 0));
        Vec::from_iter(affected).iter().try_for_each(|form| self.exclude_zero(form))
    }

    /// Forgets all symbols but the selected ones.
    pub(crate) fn retain(&mut self, keep: impl Fn(Symbol) -> bool) {
        self.symbols.retain(|&symbol, _| keep(symbol));
        self.relations.retain(|form, _| form.symbols().all(&keep));
        self.non_zero.retain(|form| form.symbols().all(&keep));
    }
}

// SPDX-License-Identifier: Apache-2.0
//! Loop invariants as template polyhedra (Sankaranarayanan, Sipma and Manna, 2005), by widening with
//! thresholds. Templates and thresholds come from the comparisons that the loop executes.
//!
//! The *own* symbols of a loop head are those created since the loop was entered; they take new values
//! in each iteration. Older symbols never change, so facts about them need no check.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use cfa::IntTy;
use itertools::Itertools;
use numeric::Interval;

use crate::linear::{Linear, Substitution, Symbol, preimage};
use crate::state::State;

/// The iterations after which no templates are added, thresholds are ignored, and values that still
/// change their form are forgotten.
const LAST_TEMPLATES: u32 = 8;
const LAST_THRESHOLDS: u32 = 14;
const LAST_JOIN: u32 = 20;
/// The most templates of a loop head.
const MAX_TEMPLATES: usize = 32;
/// With at most this many own symbols, their differences are templates.
const MAX_PAIRED: usize = 4;

/// A candidate invariant, which always includes the state on entry.
pub(crate) struct LoopHead<'c> {
    pub(crate) state: State<'c>,
    entry: State<'c>,
    first_own: Symbol,
    thresholds: BTreeMap<Linear, BTreeSet<i128>>,
    iterations: u32,
    /// The states of the last iteration, each with the values that it gives the own symbols.
    instances: Vec<(State<'c>, Substitution)>,
}

/// The bounds of a template in a state.
fn bounds(template: &Linear, (state, values): &(State<'_>, Substitution)) -> Interval {
    template.substituted(values).map_or(Interval::TOP, |form| state.constraints.bounds(&form))
}

impl<'c> LoopHead<'c> {
    pub(crate) fn new(mut entry: State<'c>) -> Self {
        entry.collect();
        let first_own = entry.context.next_symbol.get();
        Self {
            state: entry.clone(),
            entry,
            first_own,
            thresholds: BTreeMap::new(),
            iterations: 0,
            instances: Vec::new(),
        }
    }

    /// Adapts the candidate to the states after one iteration from it. Returns whether it was
    /// inductive.
    pub(crate) fn update(
        &mut self,
        arrivals: Vec<State<'c>>,
        comparisons: &BTreeSet<Linear>,
    ) -> bool {
        self.iterations += 1;
        self.instances.clear();
        let mut reshaped = false;
        for mut arrival in arrivals {
            if let Some(values) = self.unify(&mut arrival) {
                self.instances.push((arrival, values));
            } else {
                self.generalise(arrival);
                reshaped = true;
            }
        }
        if reshaped {
            return false;
        }
        let strengthened = self.add_templates(comparisons);
        if strengthened {
            return false;
        }
        let summaries_changed = self.widen_summaries();
        let bounds_changed = self.widen();
        !summaries_changed && !bounds_changed
    }

    fn values(&self) -> impl Iterator<Item = (&Linear, IntTy)> {
        let vars = self
            .state
            .vars
            .iter()
            .map(|(&var, value)| (value, self.state.context.program.var(var).ty));
        let cells = self.state.memory.values().flat_map(|contents| &contents.cells);
        vars.chain(cells.map(|cell| (&cell.value, cell.ty)))
    }

    fn generalise(&mut self, arrival: State<'c>) {
        let first_own = self.first_own;
        self.state = self.state.clone().join(arrival, first_own);
        if self.iterations > LAST_JOIN {
            self.state.vars.retain(|_, value| value.is_older(first_own));
            self.state.retain(|symbol| symbol < first_own);
        }
        let used: BTreeSet<Symbol> = self.values().flat_map(|(value, _)| value.symbols()).collect();
        self.state.retain(|symbol| symbol < first_own || used.contains(&symbol));
        self.thresholds.retain(|template, _| {
            template.symbols().all(|symbol| symbol < first_own || used.contains(&symbol))
        });
    }

    /// Values of the own symbols that turn all forms of the candidate into those of `other`.
    fn unify(&self, other: &mut State<'c>) -> Option<Substitution> {
        let mut equations = Vec::new();
        for (var, value) in &self.state.vars {
            let theirs = other.vars.get(var)?;
            if value != theirs || !value.is_older(self.first_own) {
                equations.push((value, theirs.clone()));
            }
        }
        for (&region, ours) in &self.state.memory {
            let theirs = Rc::clone(&other.memory.get(&region)?.constants);
            if !Rc::ptr_eq(&ours.constants, &theirs) {
                for (&at, &(ty, value)) in
                    ours.constants.iter().filter(|(at, cell)| theirs.get(at) != Some(cell))
                {
                    let found = other.peek(region, &Linear::constant(at), ty)?.as_constant()?;
                    if ty.wrap(found) != ty.wrap(value) {
                        return None;
                    }
                }
            }
            for cell in &ours.cells {
                equations.push((&cell.value, other.peek(region, &cell.address, cell.ty)?));
            }
        }
        let (mut values, mut solved) = (Substitution::new(), usize::MAX);
        let open = |form: &Linear, values: &Substitution| {
            form.part(|symbol, _| symbol >= self.first_own && !values.contains_key(&symbol))
        };
        while std::mem::replace(&mut solved, values.len()) != values.len() {
            for (ours, theirs) in &equations {
                let open = open(ours, &values);
                if let [(symbol, factor)] = *open.terms() {
                    let value =
                        theirs.minus(&ours.minus(&open).substituted(&values)?).divided(factor)?;
                    values.insert(symbol, value);
                }
            }
        }
        let holds = |(ours, theirs): &(&Linear, Linear)| {
            let is_equal = |ours: Linear| {
                other.constraints.entails(&ours.minus(theirs), Interval::constant(0))
            };
            open(ours, &values).terms().is_empty()
                && ours.substituted(&values).is_some_and(is_equal)
        };
        equations.iter().all(holds).then_some(values)
    }

    fn entry_instance(&self) -> Option<(State<'c>, Substitution)> {
        let mut entry = self.entry.clone();
        self.unify(&mut entry).map(|values| (entry, values))
    }

    fn own_symbols(&self) -> Vec<Linear> {
        self.state
            .constraints
            .symbols
            .range(self.first_own..)
            .map(|entry| Linear::symbol(*entry.0))
            .collect()
    }

    /// Records thresholds, and bounds new templates optimistically by the thresholds around their
    /// values on entry. Returns whether that has strengthened the candidate.
    fn add_templates(&mut self, comparisons: &BTreeSet<Linear>) -> bool {
        let mut paired = self.own_symbols();
        if paired.len() > MAX_PAIRED {
            paired.clear();
        }
        let pairs = paired.iter().tuple_combinations().map(|(a, b)| a.minus(b));
        let mut new = Vec::new();
        for form in
            comparisons.iter().cloned().chain(pairs).filter(|form| !form.is_older(self.first_own))
        {
            let Some((template, factor)) = form.template() else { continue };
            if template.terms().len() > 1 && !self.thresholds.contains_key(&template) {
                let is_known = template
                    .symbols()
                    .all(|symbol| self.state.constraints.symbols.contains_key(&symbol));
                if !is_known
                    || self.iterations > LAST_TEMPLATES
                    || self.thresholds.len() >= MAX_TEMPLATES
                {
                    continue;
                }
                new.push(template.clone());
            }
            let (root, step) =
                (-form.offset() / factor, template.terms().last().map_or(1, |term| term.1));
            self.thresholds.entry(template).or_default().extend([
                root - step,
                root - 1,
                root,
                root + 1,
                root + step,
            ]);
        }
        if new.is_empty() {
            return false;
        }
        let Some(entry) = self.entry_instance() else { return false };
        let mut strengthened = false;
        for template in new {
            let range = bounds(&template, &entry);
            let thresholds = Vec::from_iter(self.thresholds[&template].iter().copied());
            let moved = self
                .instances
                .iter()
                .fold(range, |all, instance| all.join(bounds(&template, instance)));
            let outer = range.round_out(&thresholds, Interval::TOP);
            let low = if moved.low < range.low { outer.low } else { range.low };
            let range =
                Interval::new(low, if moved.high > range.high { outer.high } else { range.high });
            strengthened |= !self.state.constraints.entails(&template, range);
            let slot = self.state.constraints.slot(&template);
            *slot = slot.meet(range).non_empty().unwrap_or(range);
        }
        strengthened
    }

    /// The templates whose bounds may change from one iteration to the next.
    fn templates(&self) -> Vec<Linear> {
        let relations =
            self.state.constraints.relations.keys().filter(|form| !form.is_older(self.first_own));
        relations.cloned().chain(self.own_symbols()).collect()
    }

    /// The values of a template beyond which some variable or cell certainly wraps around.
    fn limits(&self, template: &Linear) -> Interval {
        let (last, unit) = template.terms()[template.terms().len() - 1];
        self.values().fold(Interval::TOP, |limits, (value, ty)| {
            let factor = value.coefficient(last) / unit;
            match value.plus(-factor, template) {
                Some(rest)
                    if factor != 0 && (template.terms().len() == 1 || rest.terms().is_empty()) =>
                {
                    let room = Interval::of_type(ty) - self.state.constraints.interval(&rest);
                    limits.meet(preimage(room, factor))
                }
                _ => limits,
            }
        })
    }

    /// Relaxes the bounds that the last iteration has violated; returns whether there were any.
    fn widen(&mut self) -> bool {
        let mut changed = false;
        for template in self.templates() {
            let old = *self.state.constraints.slot(&template);
            let new = self.instances.iter().fold(old, |all, (state, values)| {
                all.join(
                    template
                        .substituted(values)
                        .map_or(Interval::TOP, |form| state.constraints.bounds_within(&form, old)),
                )
            });
            if new != old {
                let limits = if self.iterations <= LAST_JOIN {
                    self.limits(&template)
                } else {
                    Interval::TOP
                };
                let mut thresholds = vec![limits.low, 0, limits.high];
                if self.iterations <= LAST_THRESHOLDS {
                    thresholds.extend(self.thresholds.get(&template).into_iter().flatten());
                }
                thresholds.sort_unstable();
                *self.state.constraints.slot(&template) =
                    old.widen(new, &thresholds, Interval::TOP);
                changed = true;
            }
        }
        self.state.constraints.relations.retain(|_, range| *range != Interval::TOP);
        changed
    }

    fn widen_summaries(&mut self) -> bool {
        let mut changed = false;
        for (region, contents) in &mut self.state.memory {
            let Some(old) = contents.summary else { continue };
            let new = self.instances.iter().try_fold(old, |all, (state, _)| {
                Some(all.join(state.memory.get(region)?.summary?))
            });
            if new != Some(old) {
                Rc::make_mut(contents).summary =
                    if self.iterations <= LAST_TEMPLATES { new } else { None };
                changed = true;
            }
        }
        changed
    }

    /// One descending step from an inductive candidate; returns whether a symbol has become tighter.
    pub(crate) fn narrow(&mut self) -> bool {
        let Some(entry) = self.entry_instance() else { return false };
        let mut changed = false;
        for symbol in self.own_symbols() {
            let hull = self
                .instances
                .iter()
                .fold(bounds(&symbol, &entry), |all, instance| all.join(bounds(&symbol, instance)));
            changed |= !self.state.constraints.entails(&symbol, hull);
            let slot = self.state.constraints.slot(&symbol);
            *slot = slot.meet(hull).non_empty().unwrap_or(*slot);
        }
        changed
    }
}

// SPDX-License-Identifier: Apache-2.0
//! Inclusion, widening and order reduction of states with zonotopes.
//!
//! Noise symbols are existentially quantified, so two states are compared by matching their symbols
//! in order of creation. The difference between matched forms must fit the error interval of the
//! covering form.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cfa::ir::FloatTy;
use cfa::{Program, VarId};

use crate::affine::{AffineForm, NoiseSymbol, Sort, Zonotope};
use crate::state::{IntervalState, Value};
use crate::widening::{Widening, cell_type};
use numeric::{FloatInterval, ValueInterval};

/// The growth of an error interval, relative to the width of its form, up to which states are
/// similar.
const TOLERANCE: f64 = 0.05;

/// A matching from the symbols of one state to those of another.
type Pairs = BTreeMap<u32, u32>;

/// The error interval that an affine form needs in order to cover the corresponding form of another
/// state.
struct Difference {
    number: u32,
    sort: Sort,
    low: f64,
    high: f64,
}

impl IntervalState {
    /// Order reduction: in each form, one fresh symbol replaces all symbols numbered up to `last`.
    pub(crate) fn condense(&mut self, last: u32) {
        let Some(zonotope) = &mut self.zonotope else { return };
        let zonotope = Arc::make_mut(zonotope);
        let is_old = |number: u32| number <= last;
        let forms = std::mem::take(&mut zonotope.forms);
        for (value, (sort, form)) in forms {
            let rest = form.without(is_old, &zonotope.symbols);
            self.numbers += 1;
            let form = zonotope.name_error(rest, self.numbers);
            zonotope.forms.insert(value, (sort, Arc::new(form)));
        }
        // Old symbols that are program values keep only their bounds.
        let old: Vec<(u32, NoiseSymbol)> =
            zonotope.symbols.range(..=last).map(|(&number, &symbol)| (number, symbol)).collect();
        for (value, symbol) in old.into_iter().filter(|(_, symbol)| symbol.sort != Sort::Error) {
            let form = AffineForm::constant(symbol.low, symbol.high);
            self.numbers += 1;
            let form = zonotope.name_error(form, self.numbers);
            zonotope.forms.insert(value, (symbol.sort, Arc::new(form)));
        }
        self.collect_forms();
    }

    /// Matches the noise symbols of this state with those of `other`. Returns the matching, and for
    /// each form the error interval that it needs to cover its counterpart. `None` if the states
    /// differ in structure.
    fn pairs(&self, other: &IntervalState) -> Option<(Pairs, Vec<Difference>)> {
        let (own, theirs) = (self.zonotope.as_ref()?, other.zonotope.as_ref()?);
        let mut same: BTreeMap<u32, u32> = BTreeMap::new();
        let mut known: BTreeMap<u32, (Sort, Arc<AffineForm>, Arc<AffineForm>)> = BTreeMap::new();
        let vars = self.vars.iter().copied().zip(other.vars.iter().copied());
        let cells =
            self.memory.iter().filter_map(|(&at, &(bits, old))| Some((old, other.cell(at, bits)?)));
        for (old, new) in vars.chain(cells).filter(|(old, _)| old.number != 0) {
            // Values that share a number here must share one in `other`.
            if *same.entry(old.number).or_insert(new.number) != new.number || new.number == 0 {
                return None;
            }
            let sort = own.forms.get(&old.number).map(|(sort, _)| *sort);
            let Some(sort) =
                sort.or_else(|| own.symbols.get(&old.number).map(|symbol| symbol.sort))
            else {
                continue;
            };
            let form = match (theirs.get(new.number, sort), new.interval.as_constant(), sort) {
                (Some(form), ..) => form,
                (None, Some(value), Sort::Float(ty)) if ty.decode(value).is_finite() => {
                    let value = ty.decode(value);
                    Arc::new(AffineForm::constant(value, value))
                }
                _ => return None,
            };
            let combination = own.get(old.number, sort).expect("the sort was just looked up");
            // A cheap necessary condition for a match.
            if combination.terms.len() != form.terms.len() {
                return None;
            }
            known.insert(old.number, (sort, combination, form));
        }
        let symbols =
            |form: &AffineForm| form.terms.iter().map(|&(symbol, _)| symbol).collect::<Vec<u32>>();
        let left: BTreeSet<u32> = known.values().flat_map(|(_, form, _)| symbols(form)).collect();
        let right: BTreeSet<u32> = known.values().flat_map(|(_, _, form)| symbols(form)).collect();
        let alike = |(&a, &b): (&u32, &u32)| {
            (own.symbols[&a].sort == theirs.symbols[&b].sort).then_some((a, b))
        };
        let pairs = left.iter().zip(&right).map(alike).collect::<Option<Pairs>>();
        let pairs = pairs.filter(|pairs| pairs.len() == left.len() && left.len() == right.len())?;
        let differences = known.into_iter().map(|(number, (sort, form, other))| {
            let mut terms: Vec<(u32, f64)> =
                form.terms.iter().map(|&(symbol, coef)| (pairs[&symbol], coef)).collect();
            terms.sort_by_key(|&(symbol, _)| symbol);
            let (low, high) = other.difference(&terms, &theirs.symbols);
            Difference { number, sort, low, high }
        });
        let differences = differences.collect();
        Some((pairs, differences))
    }

    /// Whether this state includes `other`, affine forms considered.
    pub(crate) fn covers_zonotope(&self, program: &Program, other: &IntervalState) -> bool {
        if !self.covers(program, other) {
            return false;
        }
        let Some(own) = &self.zonotope else { return true };
        let Some(theirs) = &other.zonotope else { return false };
        let Some((pairs, differences)) = self.pairs(other) else { return false };
        let smaller = |(&a, &b): (&u32, &u32)| {
            let (symbol, other) = (own.symbols[&a], theirs.symbols[&b]);
            symbol.low <= other.low && other.high <= symbol.high
        };
        let fits = |difference: &Difference| {
            let (low, high) = own
                .forms
                .get(&difference.number)
                .map_or((0.0, 0.0), |(_, form)| (form.low, form.high));
            low <= difference.low && difference.high <= high
        };
        pairs.iter().all(smaller) && differences.iter().all(fits)
    }

    /// Whether both states have nearly the same forms and agree on the `flags`.
    pub(crate) fn is_similar(&self, other: &IntervalState, flags: &[VarId]) -> bool {
        if flags.iter().any(|&v| self.interval(v).as_constant() != other.interval(v).as_constant())
        {
            return false;
        }
        let Some((_, differences)) = self.pairs(other) else { return false };
        let (Some(own), Some(theirs)) = (self.zonotope.as_ref(), other.zonotope.as_ref()) else {
            return false;
        };
        let combined = |zonotope: &Zonotope, value: Value| {
            zonotope.forms.get(&value.number).is_some_and(|(_, form)| !form.terms.is_empty())
        };
        let mut vars = self.vars.iter().zip(&other.vars);
        if vars.any(|(old, new)| !combined(own, *old) && combined(theirs, *new)) {
            return false;
        }
        differences.iter().all(|difference| {
            let Some((_, form)) = own.forms.get(&difference.number) else {
                return difference.low == 0.0 && difference.high == 0.0;
            };
            let (low, high) = form.bounds(&own.symbols);
            let grown = (form.low - difference.low).max(difference.high - form.high);
            form.terms.is_empty() || grown <= TOLERANCE * (high - low)
        })
    }

    /// Replaces this state by an upper bound of it and a similar one. Unstable error terms grow by
    /// an extra `margin` of their width; with [`Widening::Limits`] their forms are dropped.
    pub(crate) fn widen_zonotope(
        &mut self,
        program: &Program,
        other: &IntervalState,
        margin: f64,
        widening: Widening<'_>,
    ) {
        let (pairs, differences) = self.pairs(other).expect("the caller checked `is_similar`");
        let grown = |(low, high): (f64, f64), (new_low, new_high): (f64, f64)| {
            let (below, above) = (low.min(new_low), high.max(new_high));
            let width = margin * (above - below);
            (
                if below < low { below - width } else { low },
                if above > high { above + width } else { high },
            )
        };
        let mut zonotope =
            self.zonotope.as_deref().cloned().expect("the caller checked `is_similar`");
        let theirs = other.zonotope.as_ref().expect("the caller checked `is_similar`");
        let mut divergent: BTreeSet<u32> = BTreeSet::new();
        if matches!(widening, Widening::Limits) {
            let outgrown = |low: f64, high: f64, new: (f64, f64)| new.0 < low || new.1 > high;
            let grows = |(a, b): (&u32, &u32)| {
                let (symbol, other) = (zonotope.symbols[a], theirs.symbols[b]);
                symbol.sort == Sort::Error
                    && outgrown(symbol.low, symbol.high, (other.low, other.high))
            };
            let growing: BTreeSet<u32> =
                pairs.iter().filter(|&(a, b)| grows((a, b))).map(|(&a, _)| a).collect();
            divergent.extend(differences.iter().filter_map(|difference| {
                let (_, form) = zonotope.forms.get(&difference.number)?;
                let grows = outgrown(form.low, form.high, (difference.low, difference.high))
                    || form.terms.iter().any(|(symbol, _)| growing.contains(symbol));
                grows.then_some(difference.number)
            }));
            zonotope.forms.retain(|number, _| !divergent.contains(number));
        }
        for (a, b) in &pairs {
            let (symbol, other) = (zonotope.symbols[a], theirs.symbols[b]);
            let (low, high) = match symbol.sort {
                Sort::Error => grown((symbol.low, symbol.high), (other.low, other.high)),
                _ => (symbol.low.min(other.low), symbol.high.max(other.high)),
            };
            zonotope.symbols.insert(*a, NoiseSymbol { low, high, ..symbol });
        }
        for Difference { number, low, high, .. } in &differences {
            if let Some((_, form)) = zonotope.forms.get_mut(number) {
                let form = Arc::make_mut(form);
                (form.low, form.high) = grown((form.low, form.high), (*low, *high));
            }
        }
        let known: BTreeMap<u32, FloatTy> = differences
            .iter()
            .filter_map(|difference| match difference.sort {
                Sort::Float(ty) => Some((difference.number, ty)),
                Sort::Int | Sort::Error => None,
            })
            .collect();
        let joined = |old: Value, new: Value, format: Option<FloatTy>, ty| {
            let is_number = format.is_some() || matches!(old.interval, ValueInterval::Float(_));
            let own = if is_number { known.get(&old.number).copied() } else { None };
            match (own, old.interval.join(new.interval, format.or(own))) {
                (Some(ty), both) if divergent.contains(&old.number) => {
                    ValueInterval::Float(FloatInterval {
                        nan: both.floats(ty).nan,
                        ..FloatInterval::top(ty)
                    })
                }
                (Some(ty), both) => {
                    let (low, high) = match zonotope.forms.get(&old.number) {
                        Some((_, form)) => form.bounds(&zonotope.symbols),
                        None => {
                            (zonotope.symbols[&old.number].low, zonotope.symbols[&old.number].high)
                        }
                    };
                    let low = if ty.round(low) == low { low } else { ty.next_down(low) };
                    let high = if ty.round(high) == high { high } else { ty.next_up(high) };
                    ValueInterval::Float(both.floats(ty).join(FloatInterval::new(ty, low, high)))
                }
                (None, both) => widening.apply(old.interval, both, ty),
            }
        };
        let mut vars = self.vars.clone();
        for (at, (old, new)) in vars.iter_mut().zip(&other.vars).enumerate() {
            let data = program.var(VarId::new(at));
            old.interval = joined(*old, *new, data.float, data.ty);
        }
        let mut memory = BTreeMap::new();
        for (&addr, &(width, old)) in self.memory.iter() {
            let Some(new) = other.cell(addr, width) else { continue };
            let Some(ty) = cell_type(width, old, new) else { continue };
            memory.insert(addr, (width, Value { interval: joined(old, new, None, ty), ..old }));
        }
        (self.vars, self.memory, self.zonotope) =
            (vars, Arc::new(memory), Some(Arc::new(zonotope)));
        self.collect_forms();
    }
}

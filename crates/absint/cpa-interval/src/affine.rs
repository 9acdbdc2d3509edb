// SPDX-License-Identifier: Apache-2.0
//! Affine arithmetic (Comba and Stolfi, 1993) for floating-point programs (Goubault and Putot,
//! *Static Analysis of Numerical Algorithms*, 2006).
//!
//! An affine form is a linear combination of bounded noise symbols plus an error interval, which
//! absorbs rounding errors and nonlinear terms. Coefficients are rounded to nearest and their error
//! is added to the interval, which is rounded outwards. Operations return `None` on overflow.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cfa::ir::FloatTy;
use steps::Cost;

/// A term of an affine form whose bounds are computed.
const AFFINE_TERM_COST: Cost = Cost::new(60);

/// Beyond this many terms, the smallest ones move into the error interval.
const MAX_TERMS: usize = 512;

/// How the bits of a numbered value are interpreted as a real number.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Sort {
    /// Bits of an integer.
    Int,
    /// Bits of a floating-point number of a format.
    Float(FloatTy),
    /// An error term rather than a value of the program.
    Error,
}

/// A linear combination of noise symbols plus an error in `low..=high`.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct AffineForm {
    /// Symbols in ascending order, with non-zero coefficients.
    pub(crate) terms: Vec<(u32, f64)>,
    pub(crate) low: f64,
    pub(crate) high: f64,
}

/// An unknown real number with finite bounds.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct NoiseSymbol {
    pub(crate) sort: Sort,
    pub(crate) low: f64,
    pub(crate) high: f64,
}

impl NoiseSymbol {
    fn magnitude(self) -> f64 {
        self.low.abs().max(self.high.abs())
    }
}

/// The noise symbols with their bounds, keyed by the number that identifies a value or error term.
pub(crate) type Symbols = BTreeMap<u32, NoiseSymbol>;

/// The affine forms of one state over shared noise symbols, keyed by value number.
#[derive(Clone, PartialEq, Default, Debug)]
pub(crate) struct Zonotope {
    pub(crate) forms: BTreeMap<u32, (Sort, Arc<AffineForm>)>,
    pub(crate) symbols: Symbols,
}

impl Zonotope {
    /// The affine form of the value with the id `number`; a noise symbol is its own form. `None` if
    /// the value has no form of this `sort`.
    pub(crate) fn get(&self, number: u32, sort: Sort) -> Option<Arc<AffineForm>> {
        if let Some((own, form)) = self.forms.get(&number) {
            return (*own == sort).then(|| Arc::clone(form));
        }
        let symbol = self.symbols.get(&number)?;
        (symbol.sort == sort)
            .then(|| Arc::new(AffineForm { terms: vec![(number, 1.0)], low: 0.0, high: 0.0 }))
    }

    /// Restricts the value with the id `number` to the bounds of `symbol`. Tightens the symbols of
    /// the value's form, or makes the value a noise symbol if it has no form.
    pub(crate) fn constrain(&mut self, number: u32, symbol: NoiseSymbol) {
        match self.forms.get(&number) {
            None => {
                let old = self.symbols.get(&number).filter(|old| old.sort == symbol.sort);
                let common = old.map_or(symbol, |old| NoiseSymbol {
                    low: symbol.low.max(old.low),
                    high: symbol.high.min(old.high),
                    ..symbol
                });
                self.symbols
                    .insert(number, if common.low <= common.high { common } else { symbol });
            }
            Some((sort, form)) if *sort == symbol.sort => {
                let form = Arc::clone(form);
                self.propagate(&form, symbol.low, symbol.high);
            }
            Some(_) => {}
        }
    }

    /// Replaces the error interval by a fresh symbol. `number` must exceed all symbols in use.
    pub(crate) fn name_error(&mut self, mut form: AffineForm, number: u32) -> AffineForm {
        if form.low < form.high {
            self.symbols
                .insert(number, NoiseSymbol { sort: Sort::Error, low: form.low, high: form.high });
            form.terms.push((number, 1.0));
            (form.low, form.high) = (0.0, 0.0);
        }
        form
    }

    /// Backward propagation of the bounds of a form to its symbols.
    fn propagate(&mut self, form: &AffineForm, low: f64, high: f64) {
        for (at, &(number, coef)) in form.terms.iter().enumerate() {
            let mut rest = form.clone();
            rest.terms.remove(at);
            let (rest_low, rest_high) = rest.bounds(&self.symbols);
            let (from, to) = ((low - rest_high).next_down(), (high - rest_low).next_up());
            let (from, to) =
                if coef > 0.0 { (from / coef, to / coef) } else { (to / coef, from / coef) };
            let symbol = self.symbols.get_mut(&number).expect("`retain` keeps used symbols");
            let smaller = NoiseSymbol {
                low: symbol.low.max(from.next_down()),
                high: symbol.high.min(to.next_up()),
                ..*symbol
            };
            // Ignoring an empty result is sound.
            if smaller.low <= smaller.high {
                *symbol = smaller;
            }
        }
    }

    /// Removes dead values and the symbols that no live value uses.
    pub(crate) fn retain(&mut self, live: impl Fn(u32) -> bool) {
        self.forms.retain(|&number, _| live(number));
        let needed: BTreeSet<u32> = self
            .forms
            .values()
            .flat_map(|(_, form)| form.terms.iter().map(|&(symbol, _)| symbol))
            .collect();
        let forms = &self.forms;
        let is_symbol = |number| live(number) && !forms.contains_key(&number);
        self.symbols.retain(|&number, _| is_symbol(number) || needed.contains(&number));
    }
}

/// Bounds the rounding error of one operation with the given result.
fn slack(rounded: f64) -> f64 {
    rounded.abs() * f64::EPSILON + 1e-320
}

/// Outward-rounded interval multiplication.
fn products((a, b): (f64, f64), (c, d): (f64, f64)) -> (f64, f64) {
    let all = [a * c, a * d, b * c, b * d];
    let low = all.iter().copied().fold(f64::INFINITY, f64::min).next_down();
    (low, all.iter().copied().fold(f64::NEG_INFINITY, f64::max).next_up())
}

fn finite(form: AffineForm) -> Option<AffineForm> {
    let ok = form.low.is_finite()
        && form.high.is_finite()
        && form.terms.iter().all(|(_, coef)| coef.is_finite());
    ok.then_some(form)
}

impl AffineForm {
    /// A form without symbols.
    pub(crate) fn constant(low: f64, high: f64) -> Self {
        AffineForm { terms: Vec::new(), low, high }
    }

    /// The concretisation as an interval.
    pub(crate) fn bounds(&self, symbols: &Symbols) -> (f64, f64) {
        steps::charge(AFFINE_TERM_COST, self.terms.len());
        let (mut low, mut high) = (self.low, self.high);
        for &(number, coef) in &self.terms {
            let symbol = symbols[&number];
            let (a, b) = (coef * symbol.low, coef * symbol.high);
            low = (low + a.min(b).next_down()).next_down();
            high = (high + a.max(b).next_up()).next_up();
        }
        (low, high)
    }

    /// An approximate midpoint and a radius around it. The midpoint is quantised so that small
    /// changes of the bounds leave the coefficients of products unchanged.
    fn centre(&self, symbols: &Symbols) -> (f64, f64) {
        let (low, high) = self.bounds(symbols);
        let (middle, radius) = (f64::midpoint(low, high), (high - low) / 2.0);
        let step = 2f64.powi(radius.log2().floor().max(-1000.0) as i32 - 3);
        let rounded = (middle / step).round() * step;
        let middle = if radius > 0.0 && rounded.is_finite() { rounded } else { middle };
        (middle, (high - middle).max(middle - low).next_up())
    }

    /// The sum of the forms in `parts`, each times its factor, plus the interval `low..=high`.
    /// Includes rounding errors. `None` if the result is not finite.
    pub(crate) fn combination(
        parts: &[(&AffineForm, f64)],
        (mut low, mut high): (f64, f64),
        symbols: &Symbols,
    ) -> Option<AffineForm> {
        let mut terms: BTreeMap<u32, (f64, f64)> = BTreeMap::new();
        for &(form, factor) in parts {
            let (a, b) = (form.low * factor, form.high * factor);
            low = (low + a.min(b).next_down()).next_down();
            high = (high + a.max(b).next_up()).next_up();
            for &(number, coef) in &form.terms {
                let product = coef * factor;
                let (sum, error) = terms.entry(number).or_default();
                *sum += product;
                *error += slack(product) + slack(*sum);
            }
        }
        let mut rest = 0.0f64;
        for (number, (_, error)) in &terms {
            rest = (rest + (error * 1.01 * symbols[number].magnitude()).next_up()).next_up();
        }
        let terms = terms
            .into_iter()
            .map(|(number, (coef, _))| (number, coef))
            .filter(|&(_, coef)| coef != 0.0);
        let form = AffineForm {
            terms: terms.collect(),
            low: (low - rest).next_down(),
            high: (high + rest).next_up(),
        };
        finite(form.condensed(symbols))
    }

    /// If the form has more than [`MAX_TERMS`] terms, keeps the `MAX_TERMS / 2` largest and moves
    /// the rest into the error interval.
    fn condensed(mut self, symbols: &Symbols) -> AffineForm {
        if self.terms.len() > MAX_TERMS {
            let weight = |&(number, coef): &(u32, f64)| (coef * symbols[&number].magnitude()).abs();
            self.terms.sort_by(|a, b| weight(b).total_cmp(&weight(a)).then(a.0.cmp(&b.0)));
            let small = AffineForm {
                terms: self.terms.split_off(MAX_TERMS / 2),
                low: self.low,
                high: self.high,
            };
            (self.low, self.high) = small.bounds(symbols);
            self.terms.sort_by_key(|&(number, _)| number);
        }
        self
    }

    /// Moves the terms of some symbols into the error interval.
    pub(crate) fn without(&self, dropped: impl Fn(u32) -> bool, symbols: &Symbols) -> AffineForm {
        let (old, kept): (Vec<_>, Vec<_>) =
            self.terms.iter().partition(|&&(number, _)| dropped(number));
        let (low, high) = AffineForm { terms: old, ..*self }.bounds(symbols);
        AffineForm { terms: kept, low, high }
    }

    /// Bounds `self` minus a linear combination of symbols.
    pub(crate) fn difference(&self, terms: &[(u32, f64)], symbols: &Symbols) -> (f64, f64) {
        let mut coefs: BTreeMap<u32, (f64, f64)> =
            self.terms.iter().map(|&(symbol, coef)| (symbol, (coef, 0.0))).collect();
        for &(symbol, coef) in terms {
            coefs.entry(symbol).or_default().1 = coef;
        }
        let (mut low, mut high) = (self.low, self.high);
        for (symbol, (own, other)) in coefs.into_iter().filter(|(_, (own, other))| own != other) {
            let (coef, symbol) = (own - other, symbols[&symbol]);
            let rest = (slack(coef) * symbol.magnitude()).next_up();
            let (a, b) = products((coef, coef), (symbol.low, symbol.high));
            low = (low + (a - rest).next_down()).next_down();
            high = (high + (b + rest).next_up()).next_up();
        }
        (low, high)
    }

    /// `self + factor * other`, or `None` if the result is not finite.
    pub(crate) fn plus(
        &self,
        other: &AffineForm,
        factor: f64,
        symbols: &Symbols,
    ) -> Option<AffineForm> {
        AffineForm::combination(&[(self, 1.0), (other, factor)], (0.0, 0.0), symbols)
    }

    /// The negation.
    pub(crate) fn negated(&self) -> AffineForm {
        let terms = self.terms.iter().map(|&(number, coef)| (number, -coef)).collect();
        AffineForm { terms, low: -self.high, high: -self.low }
    }

    /// Adds `low..=high` to the error interval. `None` if the result is not finite.
    pub(crate) fn offset(&self, low: f64, high: f64) -> Option<AffineForm> {
        finite(AffineForm {
            terms: self.terms.clone(),
            low: (self.low + low).next_down(),
            high: (self.high + high).next_up(),
        })
    }

    /// An affine over-approximation of `self * other`, or `None` if that is not finite. `same` says
    /// that both factors are the same value, which gives tighter bounds.
    pub(crate) fn times(
        &self,
        other: &AffineForm,
        same: bool,
        symbols: &Symbols,
    ) -> Option<AffineForm> {
        // x y = x0 y + y0 x - x0 y0 + (x - x0) (y - y0)
        let ((x, x_radius), (y, y_radius)) = (self.centre(symbols), other.centre(symbols));
        let area = (x_radius * y_radius).next_up();
        let (low, high) = products((x, x), (y, y));
        let second = if same { 0.0 } else { -area };
        AffineForm::combination(
            &[(other, x), (self, y)],
            ((second - high).next_down(), (area - low).next_up()),
            symbols,
        )
    }

    /// The reciprocal, unless 0 is possible.
    pub(crate) fn reciprocal(&self, symbols: &Symbols) -> Option<AffineForm> {
        let (low, high) = self.bounds(symbols);
        if high < 0.0 {
            return Some(self.negated().reciprocal(symbols)?.negated());
        }
        if low <= 0.0 || !low.is_normal() || !high.is_finite() {
            return None;
        }
        // 1/x + a x is convex and at least 2 sqrt(a).
        let slope = 1.0 / (low * high);
        let at = |x: f64| ((1.0 / x).next_up() + (slope * x).next_up()).next_up();
        let least = (2.0 * slope.sqrt().next_down()).next_down();
        if !slope.is_normal() || !least.is_normal() {
            return None;
        }
        AffineForm::combination(&[(self, -slope)], (least, at(low).max(at(high))), symbols)
    }

    /// The square root, unless negative numbers are possible.
    pub(crate) fn root(&self, symbols: &Symbols) -> Option<AffineForm> {
        let (low, high) = self.bounds(symbols);
        if low < 0.0 || high <= 0.0 || !high.is_normal() {
            return None;
        }
        // sqrt(x) - a x is concave and at most 1 / (4 a).
        let slope = 1.0 / (low.sqrt() + high.sqrt());
        let at = |x: f64| (x.sqrt().next_down() - (slope * x).next_up()).next_down();
        let most = (0.25 / slope).next_up();
        AffineForm::combination(&[(self, slope)], (at(low).min(at(high)), most), symbols)
    }

    /// Adds the error of rounding to a format; `None` if that may overflow.
    pub(crate) fn rounded(&self, ty: FloatTy, symbols: &Symbols) -> Option<AffineForm> {
        let (low, high) = self.bounds(symbols);
        let magnitude = low.abs().max(high.abs());
        let (greatest, unit, least) = match ty {
            FloatTy::F32 => {
                (f64::from(f32::MAX), f64::from(f32::EPSILON) / 2.0, f64::from(f32::from_bits(1)))
            }
            FloatTy::F64 => (f64::MAX / 2.0, f64::EPSILON / 2.0, f64::from_bits(1)),
        };
        if magnitude.is_nan() || magnitude > greatest {
            return None;
        }
        let error = ((magnitude * unit).next_up() + least).next_up();
        self.offset(-error, error)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use cfa::ir::{FloatFn, FloatOp};
    use numeric::floats;
    use rand::prelude::*;
    use rand_pcg::Pcg64Mcg;

    /// A random value between two bounds, biased towards the bounds.
    fn between(random: &mut Pcg64Mcg, ty: FloatTy, low: f64, high: f64) -> f64 {
        let inside = random.random_range(0..1000usize) as f64 / 1000.0;
        let at = *[0.0, 1.0, 0.5, inside].choose(random).unwrap();
        ty.round(low + (high - low) * at).clamp(low, high)
    }

    /// The affine form of a random expression includes the concrete value of the expression.
    #[test]
    fn affine_operations_are_sound() {
        let mut random = Pcg64Mcg::seed_from_u64(1);
        let (mut kept, mut tight) = (0, 0);
        for case in 0..4000u32 {
            let ty = if case % 2 == 0 { FloatTy::F32 } else { FloatTy::F64 };
            let mut symbols = Symbols::new();
            let mut known: Vec<(AffineForm, (f64, f64), f64)> = Vec::new();
            let mut values = BTreeMap::new();
            for symbol in 1..=3 {
                let (a, b) =
                    (between(&mut random, ty, -8.0, 8.0), between(&mut random, ty, -8.0, 8.0));
                let (low, high) = (a.min(b), a.max(b));
                let value = between(&mut random, ty, low, high);
                symbols.insert(symbol, NoiseSymbol { sort: Sort::Float(ty), low, high });
                values.insert(symbol, value);
                known.push((
                    AffineForm { terms: vec![(symbol, 1.0)], low: 0.0, high: 0.0 },
                    (low, high),
                    value,
                ));
            }
            for _ in 0..6 {
                let (l, r) =
                    (random.random_range(0..known.len()), random.random_range(0..known.len()));
                let ((a, a_range, x), (b, b_range, y)) = (&known[l], &known[r]);
                let (x_bits, y_bits) = (ty.encode(*x), ty.encode(*y));
                let (exact, result) = match random.random_range(0..6) {
                    0 => {
                        (a.plus(b, 1.0, &symbols), floats::binary(FloatOp::Add, ty, x_bits, y_bits))
                    }
                    1 => (
                        a.plus(b, -1.0, &symbols),
                        floats::binary(FloatOp::Sub, ty, x_bits, y_bits),
                    ),
                    2 | 3 => (
                        a.times(b, l == r, &symbols),
                        floats::binary(FloatOp::Mul, ty, x_bits, y_bits),
                    ),
                    4 => {
                        let quotient =
                            b.reciprocal(&symbols).and_then(|b| a.times(&b, false, &symbols));
                        (quotient, floats::binary(FloatOp::Div, ty, x_bits, y_bits))
                    }
                    _ => (a.root(&symbols), floats::function(FloatFn::Sqrt, ty, x_bits)),
                };
                let Some(form) = exact.and_then(|exact| exact.rounded(ty, &symbols)) else {
                    continue;
                };
                let value = ty.decode(result);
                let (low, high) = form.bounds(&symbols);
                assert!(
                    low <= value && value <= high,
                    "{case} {a:?} {a_range:?} {b:?} {b_range:?}: {form:?} {value}"
                );
                // The form also holds for the concrete symbol values, up to this check's own
                // rounding.
                let sum: f64 = form.terms.iter().map(|(symbol, coef)| coef * values[symbol]).sum();
                let size: f64 =
                    form.terms.iter().map(|(symbol, coef)| (coef * values[symbol]).abs()).sum();
                let rest = value - sum;
                let slack = 1e-13 * (size + value.abs());
                assert!(
                    form.low - slack <= rest && rest <= form.high + slack,
                    "{case} {form:?} {values:?} {value}"
                );
                kept += 1;
                tight += u32::from(high - low < 10.0);
                known.push((form, (low, high), value));
            }
        }
        assert!(kept > 10_000 && tight > 1000, "{kept} {tight}");
    }

    #[test]
    fn shared_symbols_cancel() {
        let symbols = Symbols::from([(
            1,
            NoiseSymbol { sort: Sort::Float(FloatTy::F64), low: 0.0, high: 1.0 },
        )]);
        let x = AffineForm { terms: vec![(1, 1.0)], low: 0.0, high: 0.0 };
        let y = AffineForm::combination(&[(&x, 2.0)], (-3.0, -3.0), &symbols).unwrap();
        let z = x.negated().offset(5.0, 5.0).unwrap();
        let (low, high) = y.plus(&z, 2.0, &symbols).unwrap().bounds(&symbols);
        assert!(6.999_999 < low && high < 7.000_001, "{low} {high}");
        let (low, high) = x.times(&x, true, &symbols).unwrap().bounds(&symbols);
        assert!(-0.26 < low && high <= 1.01, "{low} {high}");
    }

    #[test]
    fn bounds_propagate_to_symbols() {
        let mut zonotope = Zonotope::default();
        for symbol in [1, 2] {
            zonotope.constrain(
                symbol,
                NoiseSymbol { sort: Sort::Float(FloatTy::F64), low: 0.0, high: 10.0 },
            );
        }
        let sum = AffineForm { terms: vec![(1, 2.0), (2, -1.0)], low: 0.0, high: 0.0 };
        zonotope.forms.insert(3, (Sort::Float(FloatTy::F64), Arc::new(sum)));
        zonotope
            .constrain(3, NoiseSymbol { sort: Sort::Float(FloatTy::F64), low: 16.0, high: 20.0 });
        let symbol = zonotope.symbols[&1];
        assert!(7.99 < symbol.low && symbol.low <= 8.0 && symbol.high == 10.0, "{symbol:?}");
        assert!(4.0 <= zonotope.symbols[&2].high && zonotope.symbols[&2].high < 4.01);
    }
}

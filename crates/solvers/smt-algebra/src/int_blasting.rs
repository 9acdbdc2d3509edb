// SPDX-License-Identifier: Apache-2.0
//! Int-blasting: over-approximation of bit-vector formulas in linear integer arithmetic (compare
//! Zohar et al., 2022).
//!
//! A term of `w` bits becomes an integer congruent to it modulo `2^w`, with an interval. Reduction
//! is lazy: a fresh multiple of `2^w` is subtracted only where the exact value matters and the
//! interval may be out of range. Unsupported terms and atoms become fresh variables, and array
//! reads are removed by Ackermann's reduction. Every model of the input extends to a model of the
//! result; a model of the result is only a candidate.

use indexmap::IndexMap;
use numeric::{IntTy, Interval};
use rustc_hash::FxHashMap;

use crate::MAX_SIZE;
use crate::bounds::Bounds;
use smt::semantics::{mask, to_signed};
use smt::solver::Model;
use smt::term::{BvBin, BvCmp, BvUn, Sort, SymId, Term, TermId, Terms, Value};

/// The size in bits above which an integer term is reduced modulo `2^width`, so that its bounds
/// stay finite. Multiples beyond `MULTIPLE_BITS` are abstracted.
const MAX_BITS: u32 = 100;
const MULTIPLE_BITS: u32 = 120;
/// Wider bit-vectors are not translated.
const MAX_WIDTH: u32 = 96;
/// Maximum number of reads per array that get Ackermann constraints.
const MAX_READS: usize = 48;

/// The integer over-approximation of a bit-vector formula.
#[derive(Clone, Debug)]
pub struct InIntegers {
    /// If this is unsatisfiable, so is the original formula.
    pub formula: TermId,
    /// Bit-vector variables with their widths and integer terms.
    numbers: Vec<((SymId, u32), u32, TermId)>,
    /// Array reads, as (array, index, element).
    reads: Vec<((SymId, u32), TermId, TermId)>,
    /// Boolean variables, which are unchanged.
    conditions: Vec<(SymId, u32)>,
}

impl InIntegers {
    /// Maps an integer model to a candidate model of the original formula, which the caller must
    /// check. `None` if a value exceeds 128 bits.
    pub fn model_of_bits(&self, terms: &Terms, integers: &Model<'_>) -> Option<Model<'static>> {
        let of_numbers = self.numbers.iter().map(|&(_, _, integer)| integer);
        let of_reads = self.reads.iter().flat_map(|&(_, at, element)| [at, element]);
        let evaluated =
            integers.values(terms, &of_numbers.chain(of_reads).collect::<Vec<TermId>>())?;
        let mut evaluated = evaluated.iter().map(|v| v.as_signed().map(i128::cast_unsigned));
        let mut values: FxHashMap<(SymId, u32), Value> = FxHashMap::default();
        for &(var, width, _) in &self.numbers {
            values.insert(var, Value::Bv { width, bits: evaluated.next()?? & mask(width) });
        }
        for &(array, ..) in &self.reads {
            let (at, element) = (evaluated.next()??, evaluated.next()??);
            let Value::Array(old) =
                values.remove(&array).unwrap_or_else(|| terms.default_value(array.0))
            else {
                return None;
            };
            values.insert(array, Value::Array(old.with(at, element)));
        }
        for &(sym, index) in &self.conditions {
            values.insert((sym, index), integers.value(terms, sym, index)?);
        }
        Some(Model::new(values))
    }
}

/// Over-approximates a bit-vector formula by one in linear integer arithmetic (int-blasting);
/// `None` if it is too large or has neither arithmetic nor array reads.
pub fn in_integers(terms: &mut Terms, formula: TermId) -> Option<InIntegers> {
    let order = terms.subterms(formula);
    let is_reason = |&t: &TermId| {
        matches!(terms.get(t), Term::BvBin(BvBin::Add | BvBin::Mul, ..) | Term::Select(..))
    };
    if order.len() > MAX_SIZE || !order.iter().any(is_reason) {
        return None;
    }
    let parts = terms.conjuncts(formula);
    let bounds = Bounds::new(terms, &parts).propagated(terms);
    let mut integers = IntBlaster { bounds, ..IntBlaster::default() };

    let (mut numbers, mut conditions) = (Vec::new(), Vec::new());
    for t in order {
        match terms.sort(t) {
            Sort::Bool => {
                let new = integers.condition(terms, t);
                integers.conditions.insert(t, new);
                conditions.extend(terms.as_var(t));
            }
            Sort::Bv(width) if width <= MAX_WIDTH => {
                let new = integers.number(terms, t, width);
                integers.numbers.insert(t, new);
                numbers.extend(terms.as_var(t).map(|var| (var, width, new.term)));
            }
            _ => {}
        }
    }
    let mut reads = Vec::new();
    for (&array, of_array) in &integers.reads {
        let array = terms.as_var(array).expect("only reads of array variables are noted");
        reads.extend(
            of_array.iter().map(|read| (array, integers.of(read.index).term, read.element.term)),
        );
    }
    integers.compare_reads(terms);
    let whole = integers.conditions[&formula];
    integers.ranges.push(whole);
    let formula = terms.and_all(&integers.ranges);
    Some(InIntegers { formula, numbers, reads, conditions })
}

/// An integer term with its interval.
#[derive(Clone, Copy, Debug)]
struct BoundedInt {
    term: TermId,
    range: Interval,
}

/// A read of an array variable.
#[derive(Clone, Copy, Debug)]
struct Read {
    index: TermId,
    element: BoundedInt,
}

#[derive(Default)]
struct IntBlaster {
    /// Intervals implied by the top-level conjuncts.
    bounds: Bounds,
    /// The translation of each bit-vector term, congruent modulo `2^width`.
    numbers: FxHashMap<TermId, BoundedInt>,
    conditions: FxHashMap<TermId, TermId>,
    /// Side constraints on fresh variables.
    ranges: Vec<TermId>,
    /// A cache of integer terms reduced into the range of a machine type, by term, width and
    /// signedness.
    reduced: FxHashMap<(TermId, u32, bool), BoundedInt>,
    /// The reads of each array variable.
    reads: IndexMap<TermId, Vec<Read>>,
    fresh: u32,
}

fn power(width: u32) -> i128 {
    1 << width
}

impl IntBlaster {
    fn fresh(&mut self, terms: &mut Terms, range: Interval) -> BoundedInt {
        let symbol = terms.symbol("integer!", Sort::Int);
        let term = terms.var(symbol, self.fresh);
        self.fresh += 1;
        self.between(terms, BoundedInt { term, range })
    }

    /// Constrains a term to its interval.
    fn between(&mut self, terms: &mut Terms, number: BoundedInt) -> BoundedInt {
        let (low, high) = (terms.int(number.range.low), terms.int(number.range.high));
        let bounds = [terms.int_le(low, number.term), terms.int_le(number.term, high)];
        self.ranges.extend(bounds);
        number
    }

    fn constant(terms: &mut Terms, value: i128) -> BoundedInt {
        BoundedInt { term: terms.int(value), range: Interval::constant(value) }
    }

    /// Abstracts a term by a fresh variable.
    fn any(&mut self, terms: &mut Terms, t: TermId) -> BoundedInt {
        let Interval { low, high } = self.bounds.range(terms, t, true);
        // An empty interval means that the formula is unsatisfiable, so any value will do.
        self.fresh(terms, Interval::new(low, high.max(low)))
    }

    /// Reduces a value to the signed or unsigned range of a width.
    fn exact(
        &mut self,
        terms: &mut Terms,
        number: BoundedInt,
        width: u32,
        signed: bool,
    ) -> BoundedInt {
        let least = if signed { -power(width - 1) } else { 0 };
        let (from, to) =
            ((number.range.low - least) >> width, (number.range.high - least) >> width);
        if let Some(&known) = self.reduced.get(&(number.term, width, signed)) {
            return known;
        }
        let times = if from == to {
            Self::constant(terms, from)
        } else {
            self.fresh(terms, Interval::new(from, to))
        };
        let multiple = terms.int_mul_const(power(width), times.term);
        let term = terms.int_sub(number.term, multiple);
        let result = if from == to {
            BoundedInt { term, range: number.range - Interval::constant(from << width) }
        } else {
            self.between(
                terms,
                BoundedInt { term, range: Interval::of_type(IntTy { bits: width, signed }) },
            )
        };
        self.reduced.insert((number.term, width, signed), result);
        result
    }

    fn of(&self, t: TermId) -> BoundedInt {
        self.numbers[&t]
    }

    fn signed(&mut self, terms: &mut Terms, t: TermId) -> BoundedInt {
        self.exact(terms, self.of(t), terms.width(t), true)
    }

    fn unsigned(&mut self, terms: &mut Terms, t: TermId) -> BoundedInt {
        self.exact(terms, self.of(t), terms.width(t), false)
    }

    fn sum(terms: &mut Terms, a: BoundedInt, b: BoundedInt) -> BoundedInt {
        BoundedInt { term: terms.int_add(a.term, b.term), range: a.range + b.range }
    }

    fn multiple(terms: &mut Terms, factor: i128, a: BoundedInt) -> Option<BoundedInt> {
        let range = a.range * Interval::constant(factor);
        (range.abs().high <= power(MULTIPLE_BITS))
            .then(|| BoundedInt { term: terms.int_mul_const(factor, a.term), range })
    }

    /// Floor division by a positive constant.
    fn quotient(terms: &mut Terms, a: BoundedInt, by: i128) -> BoundedInt {
        let range = Interval::new(a.range.low.div_euclid(by), a.range.high.div_euclid(by));
        BoundedInt { term: terms.int_div(a.term, by), range }
    }

    /// The quotient or the remainder of a division by a positive constant that rounds towards zero.
    fn truncating(terms: &mut Terms, op: BvBin, a: BoundedInt, by: i128) -> Option<BoundedInt> {
        let (zero, negated) = (terms.int(0), Self::multiple(terms, -1, a)?.term);
        let divide = if op == BvBin::Sdiv { Terms::int_div } else { Terms::int_mod };
        let (positive, magnitude) = (divide(terms, a.term, by), divide(terms, negated, by));
        let (is_positive, negative) = (terms.int_le(zero, a.term), terms.int_sub(zero, magnitude));
        let range = match op {
            BvBin::Sdiv => Interval::new(a.range.low / by, a.range.high / by),
            _ => Interval::new(1 - by, by - 1),
        };
        Some(BoundedInt { term: terms.ite(is_positive, positive, negative), range })
    }

    fn number(&mut self, terms: &mut Terms, t: TermId, width: u32) -> BoundedInt {
        let result = self.arithmetic(terms, t, width).unwrap_or_else(|| self.any(terms, t));
        // Reduce large values to keep the bounds finite.
        if result.range.abs().high > power(MAX_BITS) {
            return self.exact(terms, result, width, true);
        }
        result
    }

    /// Translates a term; `None` if its operator is unsupported.
    fn arithmetic(&mut self, terms: &mut Terms, t: TermId, width: u32) -> Option<BoundedInt> {
        let known = |this: &Self, t: TermId| this.numbers.get(&t).copied();

        Some(match *terms.get(t) {
            Term::Bv { bits, .. } => Self::constant(terms, to_signed(width, bits)),
            Term::Ite(condition, a, b) => {
                let (a, b) = (known(self, a)?, known(self, b)?);
                let condition = self.conditions[&condition];
                let term = terms.ite(condition, a.term, b.term);
                BoundedInt { term, range: a.range.join(b.range) }
            }
            Term::BvUn(op, a) => {
                let negated = Self::multiple(terms, -1, known(self, a)?)?;
                match op {
                    BvUn::Neg => negated,
                    BvUn::Not => {
                        let one = Self::constant(terms, -1);
                        Self::sum(terms, negated, one)
                    }
                }
            }
            Term::BvBin(op, a, b) => {
                let constant = terms.as_bv(b);
                match (op, constant) {
                    (BvBin::Add, _) => Self::sum(terms, known(self, a)?, known(self, b)?),
                    (BvBin::Sub, _) => {
                        let negated = Self::multiple(terms, -1, known(self, b)?)?;
                        Self::sum(terms, known(self, a)?, negated)
                    }
                    (BvBin::Mul, Some(factor)) => {
                        Self::multiple(terms, to_signed(width, factor), known(self, a)?)?
                    }
                    (BvBin::Shl, Some(by)) if by < u128::from(width) => {
                        Self::multiple(terms, 1 << by, known(self, a)?)?
                    }
                    (BvBin::Lshr, Some(by)) if by < u128::from(width) => {
                        let a = self.unsigned(terms, a);
                        Self::quotient(terms, a, 1 << by)
                    }
                    (BvBin::Ashr, Some(by)) if by < u128::from(width) => {
                        let a = self.signed(terms, a);
                        Self::quotient(terms, a, 1 << by)
                    }
                    (BvBin::Udiv, Some(by)) if by != 0 => {
                        let a = self.unsigned(terms, a);
                        Self::quotient(terms, a, by.cast_signed())
                    }
                    (BvBin::Urem, Some(by)) if by != 0 => {
                        let a = self.unsigned(terms, a);
                        self.rest(terms, a, by.cast_signed())
                    }
                    (BvBin::Sdiv | BvBin::Srem, Some(by)) if to_signed(width, by) > 0 => {
                        let a = self.signed(terms, a);
                        Self::truncating(terms, op, a, by.cast_signed())?
                    }
                    // A low-bit mask.
                    (BvBin::And, Some(mask))
                        if mask < u128::MAX && (mask + 1).is_power_of_two() =>
                    {
                        let a = self.unsigned(terms, a);
                        self.rest(terms, a, (mask + 1).cast_signed())
                    }
                    _ => return None,
                }
            }
            Term::Extract { lo: 0, arg, .. } => known(self, arg)?,
            Term::Extract { lo, arg, .. } => {
                known(self, arg)?;
                let arg = self.unsigned(terms, arg);
                Self::quotient(terms, arg, power(lo))
            }
            Term::Zext { arg, .. } => self.unsigned(terms, arg),
            Term::Sext { arg, .. } => self.signed(terms, arg),
            Term::Concat(high, low) => {
                let shift = terms.width(low);
                let high = Self::multiple(terms, power(shift), known(self, high)?)?;
                let low = self.unsigned(terms, low);
                Self::sum(terms, high, low)
            }
            Term::Select(array, index) if matches!(terms.get(array), Term::Var { .. }) => {
                known(self, index)?;
                let element = self.any(terms, t);
                self.reads.entry(array).or_default().push(Read { index, element });
                element
            }
            _ => return None,
        })
    }

    /// Adds the Ackermann constraints.
    fn compare_reads(&mut self, terms: &mut Terms) {
        for reads in std::mem::take(&mut self.reads).into_values() {
            let reads = &reads[..reads.len().min(MAX_READS)];
            for (at, one) in reads.iter().enumerate() {
                for other in &reads[..at] {
                    let width = terms.width(one.index);
                    let distance =
                        terms.int_sub(self.of(one.index).term, self.of(other.index).term);
                    let distinct = terms
                        .as_int(distance)
                        .map(|distance| distance.rem_euclid(power(width)) != 0);
                    let same_index = match distinct {
                        Some(true) => continue,
                        Some(false) => Terms::tru(),
                        None => self.equal(terms, one.index, other.index, width),
                    };
                    let same_element = terms.eq(one.element.term, other.element.term);
                    self.ranges.push(terms.implies(same_index, same_element));
                }
            }
        }
    }

    fn rest(&mut self, terms: &mut Terms, a: BoundedInt, by: i128) -> BoundedInt {
        if a.range.low >= 0 && a.range.high < by {
            return a;
        }
        BoundedInt { term: terms.int_mod(a.term, by), range: Interval::new(0, by - 1) }
    }

    fn condition(&mut self, terms: &mut Terms, t: TermId) -> TermId {
        match *terms.get(t) {
            Term::Eq(a, b) => match terms.sort(a) {
                Sort::Bool => {
                    let (a, b) = (self.conditions[&a], self.conditions[&b]);
                    terms.eq(a, b)
                }
                Sort::Bv(width) if width <= MAX_WIDTH => self.equal(terms, a, b, width),
                _ => self.unknown(terms),
            },
            Term::BvCmp(op, a, b) if terms.width(a) <= MAX_WIDTH => {
                let signed = matches!(op, BvCmp::Sle | BvCmp::Slt);
                let [a, b] = [a, b].map(|x| self.exact(terms, self.of(x), terms.width(x), signed));
                if matches!(op, BvCmp::Slt | BvCmp::Ult) {
                    terms.int_lt(a.term, b.term)
                } else {
                    terms.int_le(a.term, b.term)
                }
            }
            Term::True | Term::False | Term::Var { .. } => t,
            Term::Not(_) | Term::And(_) | Term::Or(_) | Term::Ite(..) => {
                terms.rebuild(t, |child| self.conditions[&child])
            }
            _ => self.unknown(terms),
        }
    }

    fn equal(&mut self, terms: &mut Terms, a: TermId, b: TermId, width: u32) -> TermId {
        let (x, y) = (self.of(a), self.of(b));
        if [true, false]
            .into_iter()
            .any(|signed| x.range.join(y.range).fits(IntTy { bits: width, signed }))
        {
            return terms.eq(x.term, y.term);
        }
        let (x, y) = (self.signed(terms, a), self.signed(terms, b));
        terms.eq(x.term, y.term)
    }

    /// A fresh Boolean variable.
    fn unknown(&mut self, terms: &mut Terms) -> TermId {
        let symbol = terms.symbol("condition!", Sort::Bool);
        self.fresh += 1;
        terms.var(symbol, self.fresh - 1)
    }
}

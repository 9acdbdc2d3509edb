// SPDX-License-Identifier: Apache-2.0
//! What a state knows about its symbols: a range for each, and a few linear inequalities.
//!
//! A form is bounded by up to two Fourier-Motzkin steps, or in a *thorough* state by linear
//! programming. There is no closure.

use std::num::NonZeroU64;

use cfa::{EdgeId, IntTy};
use itertools::Itertools;
use num_integer::{div_floor, gcd};
use numeric::Interval;
use serde::{Deserialize, Serialize};

use crate::equations::Equation;
use crate::form::{Form, Symbol};
use crate::{LINEAR_BOUND_COST, simplex};

/// The most inequalities of a state.
pub(crate) const MAX_RELATIONS: usize = 64;
/// The most consequences that are added with an inequality.
const MAX_CHAINS: usize = 2;
/// The upper bound of all symbols. This value also stands for the size of the object of a null
/// pointer.
pub const HUGE: i128 = 1 << 90;
/// No execution without undefined behaviour moves a pointer by so many elements.
pub const FAR: i128 = 1 << 66;

/// The error that an assumption contradicts the constraints, so that the state describes no
/// execution.
#[derive(Clone, Copy, Debug)]
pub struct Infeasible;

/// A set of integers.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Range {
    /// The least and the greatest element.
    pub interval: Interval,
    /// The nearest bounds that comparisons have suggested, to which a widening goes first (Simon
    /// and King, *Widening Polyhedra with Landmarks*, 2006). Landmarks do not constrain the set.
    pub landmarks: Interval,
    /// A mask of the low 64 bits that may be 1 in an element.
    pub mask: u64,
    /// Whether 0 is excluded from the set, even if the interval contains 0.
    pub excludes_zero: bool,
    /// The first number of the [gap](Self::gap), which is excluded from the set too.
    pub gap_start: Option<NonZeroU64>,
    /// Whether the elements are probably the bits of floating-point numbers. This only guides widenings.
    pub is_float: bool,
    /// How often conditions have tested the value. A value that a loop tests may belong in the
    /// loop's invariant.
    pub tests: u32,
    /// For reports: the store that has given a field this range.
    pub store: Option<EdgeId>,
    /// For reports: whether the value is bounded only because an earlier access is assumed to be
    /// valid.
    pub is_assumed: bool,
}

impl PartialEq for Range {
    fn eq(&self, other: &Self) -> bool {
        (self.interval, self.mask, self.excludes_zero)
            == (other.interval, other.mask, other.excludes_zero)
            && self.gap() == other.gap()
    }
}

/// A mask of the low 64 bits that may be 1 in some number of `interval`.
#[inline]
pub(crate) fn mask_of(interval: Interval) -> u64 {
    match (interval.as_constant(), u64::try_from(interval.high)) {
        (Some(value), _) => value as u64,
        (None, Ok(high)) if interval.low >= 0 => {
            u64::MAX.checked_shr(high.leading_zeros()).unwrap_or(0)
        }
        _ => u64::MAX,
    }
}

impl Range {
    /// All numbers of an interval.
    #[inline]
    pub fn new(interval: Interval) -> Self {
        Self {
            interval,
            landmarks: Interval::TOP,
            mask: mask_of(interval),
            excludes_zero: !interval.contains(0),
            gap_start: None,
            is_float: false,
            tests: 0,
            store: None,
            is_assumed: false,
        }
    }

    /// The least range that includes both.
    pub fn join(&self, other: &Self) -> Self {
        // The side that reaches farther says how far the join may grow.
        let lowest = if other.interval.low <= self.interval.low { other } else { self };
        let highest = if other.interval.high >= self.interval.high { other } else { self };
        let interval = self.interval.join(other.interval);
        Self {
            interval,
            gap_start: self.common_gap(other, interval),
            is_float: self.is_float || other.is_float,
            landmarks: Interval::new(lowest.landmarks.low, highest.landmarks.high),
            mask: self.mask | other.mask,
            excludes_zero: self.excludes_zero && other.excludes_zero,
            tests: self.tests.max(other.tests),
            store: highest.store.or(lowest.store),
            is_assumed: self.is_assumed || other.is_assumed,
        }
    }

    /// An upper bound of both that moves an unstable bound to its landmark, or else to the end of `limits`.
    pub fn widen(&self, new: &Self, limits: Interval, uses_landmarks: bool) -> Self {
        let mut result = self.join(new);
        if result.is_float && result.interval.fits(cfa::FloatTy::F64.bits()) {
            return self.widen_floats(&Self { landmarks: new.landmarks, ..result }, uses_landmarks);
        }
        if result != *self {
            result.gap_start = None;
        }
        let marks = if uses_landmarks { new.landmarks } else { Interval::TOP };
        if new.interval.high > self.interval.high {
            let is_ahead = marks.high >= new.interval.high;
            let high = match new.interval.high {
                _ if is_ahead && marks.high < limits.high => marks.high,
                high @ ..=0 if uses_landmarks => high.max(-1),
                _ => limits.high,
            };
            result.interval.high = high.max(new.interval.high);
        }
        if new.interval.low < self.interval.low {
            let is_ahead = marks.low <= new.interval.low;
            let low = match new.interval.low {
                _ if is_ahead && marks.low > limits.low.max(-2) => marks.low,
                low @ -1.. if uses_landmarks => low.min(0),
                _ if is_ahead => marks.low.max(limits.low),
                _ => limits.low,
            };
            result.interval.low = low.min(new.interval.low);
        }
        // The bits of a counter would grow one by one.
        let is_counting =
            result.mask != self.mask && result.mask & result.mask.wrapping_add(1) == 0;
        if is_counting || !uses_landmarks && result != *self {
            result.mask = mask_of(result.interval);
        }
        result
    }

    /// This range with only those landmarks that are several times as far from 0 as its bounds.
    pub(crate) fn without_near_landmarks(mut self) -> Self {
        let far = self.interval.abs().high.saturating_mul(4);
        if (1..far).contains(&self.landmarks.high) {
            self.landmarks.high = Interval::TOP.high;
        }
        if (-far..-1).contains(&self.landmarks.low) {
            self.landmarks.low = Interval::TOP.low;
        }
        self
    }

    /// The range of the elements after wrapping around into `ty`.
    pub fn wrapped(&self, ty: IntTy) -> Self {
        if self.interval.fits(ty) {
            return *self;
        }
        let mut result = Self::new(self.interval.wrap(ty));
        let low_bits = u64::MAX >> 64u32.saturating_sub(ty.bits);
        let is_natural = !ty.signed || self.mask & !(low_bits >> 1) & low_bits == 0;
        if ty.bits <= 64 && is_natural {
            let mask = self.mask & low_bits;
            let within = result.interval.meet(Interval::new(0, mask.into()));
            result = Self::new(within.non_empty().unwrap_or(result.interval));
            result.mask &= mask;
        }
        result.mask &= self.mask | !low_bits;
        (result.store, result.is_assumed) = (self.store, self.is_assumed);
        let most = (1 << ty.bits) - 1;
        result.excludes_zero |= self.excludes_zero && self.interval.leq(Interval::new(-most, most));
        result
    }
}

/// The constraints on the symbols of a state.
#[derive(Clone, Default, Debug, Serialize, Deserialize)]
pub struct Numbers {
    /// The range of each symbol, indexed by the symbol.
    pub ranges: Vec<Range>,
    /// The inequalities, each meaning `form <= 0`. The latest comes last.
    pub relations: Vec<Form>,
    /// The equations that a join has found. Only a thorough state has any.
    pub(crate) equations: Vec<Equation>,
    /// Whether bounds follow from all inequalities together, and not only from a few.
    pub(crate) is_thorough: bool,
    /// Some bits that no inequality has in its [signature](Form::signature). They only save time.
    pub(crate) unrelated: u64,
}

impl PartialEq for Numbers {
    fn eq(&self, other: &Self) -> bool {
        let Self { ranges, relations, equations, is_thorough, unrelated: _ } = self;
        (ranges, relations, equations, is_thorough)
            == (&other.ranges, &other.relations, &other.equations, &other.is_thorough)
    }
}

impl Numbers {
    /// A form for an arbitrary number in `range`.
    pub fn any(&mut self, mut range: Range) -> Form {
        if let Some(value) = range.interval.as_constant() {
            return Form::constant(value);
        }
        let clamp = |bound: i128| bound.clamp(-HUGE, HUGE);
        range.interval = Interval::new(clamp(range.interval.low), clamp(range.interval.high));
        self.ranges.push(range);
        Form::symbol(Symbol(self.ranges.len() as u32 - 1))
    }

    /// A form for an arbitrary number in `interval`.
    pub fn any_in(&mut self, interval: Interval) -> Form {
        self.any(Range::new(interval))
    }

    #[inline]
    fn plain_upper(&self, form: &Form) -> i128 {
        let mut sum = form.constant;
        for &(symbol, coefficient) in form.terms() {
            let Interval { low, high } = self.ranges[symbol.index()].interval;
            sum += product(coefficient, if coefficient > 0 { high } else { low });
        }
        sum
    }

    /// The bounds of a form by the ranges alone.
    #[inline]
    pub fn interval(&self, form: &Form) -> Interval {
        let (mut least, mut most) = (form.constant, form.constant);
        for &(symbol, coefficient) in form.terms() {
            let Interval { low, high } = self.ranges[symbol.index()].interval;
            let (a, b) = (product(coefficient, low), product(coefficient, high));
            least += a.min(b);
            most += a.max(b);
        }
        Interval::new(least, most)
    }

    /// An upper bound of `form`, derived from up to `steps` inequalities. The search ends once the
    /// bound is at most `enough`.
    pub fn upper(&self, form: &Form, steps: u32, enough: i128) -> i128 {
        steps::charge(LINEAR_BOUND_COST, 1);
        let mut best = self.plain_upper(form);
        let terms = form.terms();
        if steps == 0 || terms.is_empty() || best <= enough {
            return best;
        }
        let signature = form.signature();
        if self.is_thorough {
            let is_limited = !self.equations.is_empty()
                || self.relations.iter().any(|it| signature & it.signature() != 0);
            let is_hopeless = enough > i128::MIN && self.interval(form).low > enough;
            let stated = self
                .relations
                .iter()
                .find(|it| it.has_same_terms(form))
                .map(|it| form.constant - it.constant);
            return match stated {
                Some(bound) if bound <= enough => bound,
                _ if is_limited && !is_hopeless => simplex::upper_bound(self, form, enough),
                _ => best,
            };
        }
        if signature & !self.unrelated == 0 {
            return best;
        }
        for relation in self.relations.iter().rev() {
            if best <= enough {
                break;
            }
            if signature & relation.signature() == 0 {
                continue;
            }
            let Some((ours, theirs)) = shared_term(terms, relation.terms()) else { continue };
            if self.plain_upper(relation) <= 0 {
                // The ranges imply this inequality.
                continue;
            }
            let divisor = if ours == theirs { ours } else { gcd(ours, theirs) };
            let (scale, factor) = (i128::from(theirs / divisor), i128::from(ours / divisor));
            let Some(rest) = form.times(scale).and_then(|form| form.plus(-factor, relation)) else {
                continue;
            };
            let enough = if scale == 1 { enough } else { enough.saturating_mul(scale) };
            let bound = self.upper(&rest, steps - 1, enough);
            best = best.min(if scale == 1 { bound } else { div_floor(bound, scale) });
        }
        best
    }

    /// The best upper bound of a form that can be found.
    pub fn greatest(&self, form: &Form) -> i128 {
        self.upper(form, 2, i128::MIN)
    }

    /// The bounds of each symbol by its range and by each single inequality. They may be empty if the
    /// state is infeasible.
    pub(crate) fn tightened(&self) -> Vec<Interval> {
        let mut all = Vec::from_iter(self.ranges.iter().map(|range| range.interval));
        for relation in &self.relations {
            let slack = -self.interval(relation).low;
            for &(symbol, coefficient) in relation.terms() {
                let (own, bounds) =
                    (self.ranges[symbol.index()].interval, &mut all[symbol.index()]);
                let steps = quotient(slack, coefficient.abs());
                if coefficient > 0 {
                    bounds.high = bounds.high.min(own.low + steps);
                } else {
                    bounds.low = bounds.low.max(own.high - steps);
                }
            }
        }
        all
    }

    /// Narrows the range of each symbol by each single inequality.
    pub fn propagate(&mut self) {
        for (index, bounds) in self.tightened().into_iter().enumerate() {
            self.learn(Some(Form::symbol(Symbol(index as u32))), bounds);
        }
    }

    /// Eliminates the symbols that fail `is_kept`: returns some consequences, over kept symbols
    /// only, of the inequalities that contain exactly one eliminated symbol.
    pub fn projected(&self, is_kept: impl Fn(Symbol) -> bool) -> Vec<Form> {
        let dropped = |form: &Form| {
            form.terms().iter().copied().filter(|it| !is_kept(it.0)).exactly_one().ok()
        };
        let affected = self.relations.iter().filter_map(|form| Some((form, dropped(form)?)));
        let (affected, mut found) = (Vec::from_iter(affected), Vec::new());
        for &(form, (symbol, coefficient)) in &affected {
            let Interval { low, high } = self.ranges[symbol.index()].interval;
            let least = Form::symbol(symbol).shifted(-if coefficient > 0 { low } else { high });
            found.extend(
                form.plus((-coefficient).into(), &least).filter(|it| it.constant.abs() < 1 << 16),
            );
            for &(other, (_, opposite)) in affected.iter().filter(|it| it.1.0 == symbol) {
                if coefficient > 0 && opposite < 0 {
                    let scaled = form.times((-opposite).into());
                    found.extend(scaled.and_then(|it| it.plus(coefficient.into(), other)));
                }
            }
        }
        found.retain(|form| form.terms().len() > 1 && self.plain_upper(form) > 0);
        found
    }

    /// Removes the inequalities other than differences and sums of two symbols that follow from simpler
    /// ones. What the ranges alone imply stays, since a widening may enlarge the ranges.
    pub(crate) fn remove_redundant_relations(&mut self) {
        let weight =
            |form: &Form| form.terms().iter().map(|term| term.1.unsigned_abs()).sum::<u32>();
        let mut complex = Vec::from_iter(self.relations.extract_if(.., |form| weight(form) > 2));
        complex.sort_by_key(weight);
        for form in complex {
            if self.plain_upper(&form) <= 0 || self.upper(&form, 1, 0) > 0 {
                self.relations.push(form);
            }
        }
    }

    /// Whether `symbol` occurs in any inequality.
    pub fn is_related(&self, symbol: Symbol) -> bool {
        self.relations.iter().flat_map(Form::terms).any(|term| term.0 == symbol)
    }

    /// Whether a form is certainly at most 0.
    pub fn entails(&self, form: &Form) -> bool {
        if let Some(value) = form.as_constant() {
            return value <= 0;
        }
        self.upper(form, 1, 0) <= 0 || !self.is_thorough && self.upper(form, 2, 0) <= 0
    }

    /// Whether `less <= greater` is certain.
    pub fn is_at_most(&self, less: &Form, greater: &Form) -> bool {
        less.minus(greater).is_some_and(|difference| self.entails(&difference))
    }

    /// Whether two forms are certainly equal.
    pub fn are_equal(&self, one: &Form, other: &Form) -> bool {
        let may_be_equal = one.minus(other).is_some_and(|it| self.interval(&it).contains(0));
        may_be_equal && self.is_at_most(one, other) && self.is_at_most(other, one)
    }

    /// The bounds of a form by the ranges and the inequalities.
    pub fn bounds(&self, form: &Form) -> Interval {
        if let Some(value) = form.as_constant() {
            return Interval::constant(value);
        }
        let steps = if form.as_term().is_some() { 1 } else { 2 };
        let high = self.upper(form, steps, i128::MIN);
        let low = -self.upper(&form.negated(), steps, i128::MIN);
        // If they cross, the state is infeasible and any answer is right.
        Interval::new(low.min(high), high)
    }

    /// Bounds of `form` from the ranges and the inequalities, computed with the least effort that
    /// shows whether the form stays within `limits`.
    pub fn bounds_within(&self, form: &Form, limits: Interval) -> Interval {
        let plain = self.interval(form);
        if plain.leq(limits) {
            return plain;
        }
        let high = self.upper(form, 2, limits.high);
        let low = -self.upper(&form.negated(), 2, -limits.low);
        Interval::new(low.min(high), high)
    }

    /// The range of `form` with the interval `bounds`, completed by what its symbols imply:
    /// possible bits, exclusion of zero, landmarks and notes for reports.
    pub fn range_with(&self, form: &Form, bounds: Interval) -> Range {
        let mut range = Range::new(bounds);
        if form.as_constant().is_some() {
            return range;
        }
        let zeros = form.content().trailing_zeros();
        if (1..64).contains(&zeros) {
            range.mask &= u64::MAX << zeros | form.constant as u64;
        }
        if let Some((symbol, coefficient)) = form.as_term()
            && form.constant == 0
        {
            let own = &self.ranges[symbol.index()];
            range.excludes_zero |= own.excludes_zero;
            if coefficient == 1 {
                (range.gap_start, range.is_float) = (own.gap_start, own.is_float);
            }
            if coefficient > 0 && coefficient.count_ones() == 1 {
                range.mask &= own.mask << zeros;
            }
        }
        (range.store, range.is_assumed) = (self.store_of(form), self.is_assumed(form));
        range.landmarks = Interval::new(-self.reach(&form.negated()), self.reach(form));
        range
    }

    /// For reports: the store edge from which the symbol of `form` with the widest interval has its
    /// range, if one is recorded.
    pub fn store_of(&self, form: &Form) -> Option<EdgeId> {
        let ranges = form.terms().iter().map(|term| &self.ranges[term.0.index()]);
        ranges.max_by_key(|range| range.interval.high - range.interval.low)?.store
    }

    /// For reports: whether a symbol of a form is bounded only because an access is taken to be valid.
    pub fn is_assumed(&self, form: &Form) -> bool {
        form.terms().iter().any(|term| self.ranges[term.0.index()].is_assumed)
    }

    /// Marks the symbols of `form`, for reports, as bounded only by assuming that an unproved check
    /// holds. Their values do not change.
    pub fn note_failure(&mut self, form: &Form) {
        form.terms().iter().for_each(|term| self.ranges[term.0.index()].is_assumed = true);
    }

    /// The values that a form may have.
    pub fn range(&self, form: &Form) -> Range {
        self.range_with(form, self.bounds(form))
    }

    /// The greatest value of a form if its symbols grew to their landmarks; unbounded if none has one.
    fn reach(&self, form: &Form) -> i128 {
        let (mut sum, mut has_landmark) = (form.constant, false);
        for &(symbol, coefficient) in form.terms() {
            let Range { interval, landmarks, .. } = self.ranges[symbol.index()];
            let (bound, landmark) = if coefficient > 0 {
                (interval.high, landmarks.high)
            } else {
                (-interval.low, -landmarks.low)
            };
            let is_valid = (bound..=HUGE).contains(&landmark);
            has_landmark |= is_valid;
            sum += i128::from(coefficient.abs()) * if is_valid { landmark } else { bound };
        }
        let own = if has_landmark { sum } else { Interval::TOP.high };
        self.tested_bound(form).map_or(own, |bound| bound.min(own))
    }

    /// The upper bound of `form` that a stored inequality over the same sum gives directly, such as
    /// `used + size <= 4096`. `None` if there is none, or the form has fewer than two terms.
    fn tested_bound(&self, form: &Form) -> Option<i128> {
        if form.terms().len() < 2 {
            return None;
        }
        let unit = form.linear().normalised();
        let relation = self.relations.iter().find(|relation| relation.has_same_terms(&unit))?;
        form.constant.checked_sub(relation.constant.checked_mul(form.content())?)
    }

    /// Whether a form is certainly not 0.
    pub fn excludes_zero(&self, form: &Form) -> bool {
        match form.as_term() {
            Some((symbol, _))
                if form.constant == 0 && self.ranges[symbol.index()].excludes_zero =>
            {
                true
            }
            _ => !self.interval(form).contains(0),
        }
    }

    /// The form with each symbol that has only one possible value replaced by that value.
    #[inline]
    pub fn folded(&self, form: &Form) -> Form {
        if self.is_folded(form) { *form } else { self.without_fixed_symbols(form) }
    }

    /// Whether each symbol of `form` has several values.
    #[inline]
    pub fn is_folded(&self, form: &Form) -> bool {
        form.terms().iter().all(|term| self.ranges[term.0.index()].interval.as_constant().is_none())
    }

    fn without_fixed_symbols(&self, form: &Form) -> Form {
        let value = |symbol: Symbol| self.ranges[symbol.index()].interval.as_constant();
        let replacement = |symbol| Some(value(symbol).map_or(Form::symbol(symbol), Form::constant));
        form.substituted(replacement).unwrap_or(*form)
    }

    /// Restricts the state to `form <= 0`.
    pub fn assume(&mut self, form: &Form) -> Result<(), Infeasible> {
        let form = self.folded(form).normalised();
        let least = -self.plain_upper(&form.negated());
        if least > 0 {
            return Err(Infeasible);
        }
        let is_implied = self.plain_upper(&form) <= 0;
        if !is_implied && self.upper(&form.negated(), 2, -1) < 0 {
            return Err(Infeasible);
        }
        for &(symbol, coefficient) in form.terms() {
            let Range { interval, landmarks, excludes_zero, tests, .. } =
                &mut self.ranges[symbol.index()];
            *tests = tests.wrapping_add(1);
            let steps = quotient(-least, coefficient.abs());
            if coefficient > 0 {
                let bound = interval.low + steps;
                interval.high = interval.high.min(bound);
                if bound < landmarks.high || landmarks.high < interval.high {
                    landmarks.high = bound;
                }
            } else {
                let bound = interval.high - steps;
                interval.low = interval.low.max(bound);
                if bound > landmarks.low || landmarks.low > interval.low {
                    landmarks.low = bound;
                }
            }
            if *excludes_zero {
                interval.low += i128::from(interval.low == 0);
                interval.high -= i128::from(interval.high == 0);
            }
            if interval.is_empty() {
                return Err(Infeasible);
            }
        }
        if form.terms().len() > 1 {
            // It is kept even if the ranges imply it, because a widening may enlarge them.
            self.insert(form);
        }
        Ok(())
    }

    /// Restricts the state to `form <= 0`, and adds the transitive consequences with the latest
    /// inequalities between two symbols. For example, `length <= capacity` and `capacity <= size`
    /// yield `length <= size`, which a later proof then need not derive within its limit of two
    /// steps.
    pub fn assume_with_chains(&mut self, form: &Form) -> Result<(), Infeasible> {
        let opposite = form.negated();
        let chain = |known: &Form| {
            let (ours, theirs) = shared_term(opposite.terms(), known.terms())?;
            let sum = form.times(theirs.into())?.plus(ours.into(), known)?;
            (known.terms().len() == 2 && sum.terms().len() == 2).then_some(sum)
        };
        let chains = Vec::from_iter(self.relations.iter().rev().filter_map(chain).take(MAX_CHAINS));
        chains.iter().chain([form]).try_for_each(|form| self.assume(form))
    }

    fn insert(&mut self, mut form: Form) {
        self.unrelated &= !form.signature();
        if let Some(at) = self.relations.iter().position(|known| known.has_same_terms(&form)) {
            form.constant = form.constant.max(self.relations.remove(at).constant);
        } else if self.relations.len() == MAX_RELATIONS {
            self.relations.remove(0);
        }
        self.relations.push(form);
    }

    /// Restricts the state to `less <= greater`, if that can be expressed.
    pub fn assume_at_most(&mut self, less: &Form, greater: &Form) -> Result<(), Infeasible> {
        less.minus(greater).map_or(Ok(()), |difference| self.assume(&difference))
    }

    /// Restricts the state to the values of a form that lie in `range`.
    pub fn assume_within(&mut self, form: &Form, range: Interval) -> Result<(), Infeasible> {
        if let Some(high) = range.upper() {
            self.assume(&form.shifted(-high))?;
        }
        range.lower().map_or(Ok(()), |low| self.assume(&form.negated().shifted(low)))
    }

    /// Restricts the state to where `form`, the bits of a floating-point number, lies in `range`. If
    /// the number has been compared with one of the magnitude `landmark`, a widening tries that bound.
    pub fn assume_floats(
        &mut self,
        form: &Form,
        range: &Range,
        landmark: Option<i128>,
    ) -> Result<(), Infeasible> {
        let Some(symbol) = form.as_symbol() else {
            return self.assume_within(form, range.interval);
        };
        let own = &mut self.ranges[symbol.index()];
        own.interval = own.interval.meet(range.interval).non_empty().ok_or(Infeasible)?;
        own.gap_start = range.gap_start.or(own.gap_start);
        own.landmarks.high = landmark.unwrap_or(own.landmarks.high);
        own.is_float = true;
        Ok(())
    }

    /// Restricts the state to `form != 0`, as far as that can be expressed.
    pub fn assume_nonzero(&mut self, form: &Form) -> Result<(), Infeasible> {
        if self.entails(form) {
            return self.assume(&form.shifted(1));
        }
        if self.entails(&form.negated()) {
            return self.assume(&form.negated().shifted(1));
        }
        if let Some((symbol, _)) = form.as_term()
            && form.constant == 0
        {
            self.ranges[symbol.index()].excludes_zero = true;
        }
        Ok(())
    }

    /// Restricts the state to `form & mask == value`, as far as the bounds and the possible bits of one
    /// non-negative symbol can express that.
    pub fn assume_bits(&mut self, form: &Form, mask: u64, value: u64) -> Result<(), Infeasible> {
        let Some(symbol) = form.as_symbol() else { return Ok(()) };
        let range = &mut self.ranges[symbol.index()];
        if !range.interval.leq(Interval::new(0, u64::MAX.into())) {
            return Ok(());
        }
        range.mask &= mask_of(range.interval) & (!mask | value);
        let bounds = Interval::new(value.into(), range.mask.into());
        self.assume_within(form, bounds)
    }

    /// Assumes that `form` lies in `range`, for a fact that always holds, as opposed to a branch
    /// condition. Does nothing if `form` is `None`. A contradiction is ignored, which only loses
    /// precision.
    pub fn learn(&mut self, form: Option<Form>, range: Interval) {
        let Some(form) = form else { return };
        let known = self.interval(&form);
        // Otherwise the fact would count as a landmark.
        let low = if known.low < range.low { range.low } else { Interval::TOP.low };
        let high = if known.high > range.high { range.high } else { Interval::TOP.high };
        let wanted = if form.terms().len() > 1 { range } else { Interval::new(low, high) };
        if !known.meet(range).is_empty() {
            let ranges = form.terms().iter().map(|term| self.ranges[term.0.index()]);
            let before = smallvec::SmallVec::<Range, 4>::from_iter(ranges);
            if self.assume_within(&form, wanted).is_err() {
                for (term, range) in form.terms().iter().zip(before) {
                    self.ranges[term.0.index()] = range;
                }
            }
        }
    }
}

/// The value of a term. A checked multiplication of 128 bits is slow, and most factors are 1 or -1.
#[inline]
fn product(coefficient: i32, value: i128) -> i128 {
    match coefficient {
        1 => value,
        -1 => -value,
        _ => i128::from(coefficient) * value,
    }
}

/// The quotient by a positive number, rounded down. A division of 128 bits is slow, and most are by 1.
#[inline]
fn quotient(dividend: i128, divisor: i32) -> i128 {
    if divisor == 1 { dividend } else { div_floor(dividend, divisor.into()) }
}

/// The absolute coefficients of a symbol that has the same sign in both lists. Of several such symbols,
/// the one with the least ratio is chosen, whose elimination changes the sign of no other.
#[inline]
fn shared_term(ours: &[(Symbol, i32)], theirs: &[(Symbol, i32)]) -> Option<(i32, i32)> {
    let mut best: Option<(i32, i32)> = None;
    for a in ours {
        for b in theirs {
            if a.0 == b.0 && (a.1 > 0) == (b.1 > 0) {
                let new = (a.1.abs(), b.1.abs());
                if best.is_none_or(|old| {
                    i64::from(new.0) * i64::from(old.1) < i64::from(old.0) * i64::from(new.1)
                }) {
                    best = Some(new);
                }
            }
        }
    }
    best
}

// SPDX-License-Identifier: Apache-2.0
//! Conjunctions of intervals and linear inequalities, with an incomplete but cheap entailment check.

use std::sync::Arc;

use arrayvec::ArrayVec;
use num_integer::{div_floor, gcd};
use numeric::Interval;

use crate::bits::Bits;
use crate::form::{Form, Symbol};

/// The upper bound of an unbounded value.
pub(crate) const INFINITY: i128 = Interval::TOP.high;
/// The magnitude above which a bound of a symbol counts as infinite.
const MAX_BOUND: i128 = 1 << 80;
/// The most inequalities that one search for a bound expands.
const MAX_DERIVED: usize = 12;
/// The most terms of a stored inequality.
const MAX_TERMS: usize = 4;
/// The most inequalities that the elimination of one symbol combines.
const MAX_COMBINED: usize = 36;

/// The constraints have no solution.
pub(crate) struct Infeasible;

/// What is known about one symbol alone: its interval, its known bits, and whether it is nonzero.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct Range {
    pub(crate) symbol: Symbol,
    /// The bounds of the symbol. The interval is never empty.
    pub(crate) interval: Interval,
    pub(crate) excludes_zero: bool,
    pub(crate) bits: Bits,
}

/// The inequality `form <= 0`, with several terms whose coefficients are coprime.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct Relation {
    pub(crate) signature: u64,
    /// Bloom filters of the symbols with negative and with positive coefficients, in this order.
    signs: [u64; 2],
    pub(crate) form: Form,
}

#[derive(Clone, Default, Debug)]
pub(crate) struct Constraints {
    /// The range of each symbol, in ascending order of the symbols.
    pub(crate) ranges: Arc<Vec<Range>>,
    pub(crate) relations: Arc<Vec<Relation>>,
}

impl Constraints {
    fn position(&self, symbol: Symbol) -> Option<usize> {
        self.ranges.binary_search_by_key(&symbol, |range| range.symbol).ok()
    }

    pub(crate) fn range(&self, symbol: Symbol) -> Option<&Range> {
        self.position(symbol).map(|at| &self.ranges[at])
    }

    pub(crate) fn has(&self, symbol: Symbol) -> bool {
        self.position(symbol).is_some()
    }

    /// Adds `symbol` with the given interval. The symbol must be newer than all symbols in the
    /// constraints.
    pub(crate) fn declare(&mut self, symbol: Symbol, Interval { low, high }: Interval) {
        let low = if low < -MAX_BOUND { -INFINITY } else { low.min(MAX_BOUND) };
        let high = if high > MAX_BOUND { INFINITY } else { high.max(-MAX_BOUND) };
        let range = Range {
            symbol,
            interval: Interval::new(low, high),
            excludes_zero: false,
            bits: Bits::default(),
        };
        Arc::make_mut(&mut self.ranges).push(range);
    }

    /// An upper bound by interval arithmetic alone.
    pub(crate) fn plain_upper(&self, form: &Form) -> i128 {
        let mut sum = form.constant;
        for &(symbol, factor) in form.terms() {
            let Some(Range { interval, .. }) = self.range(symbol) else { return INFINITY };
            let bound = if factor > 0 { interval.high } else { -interval.low };
            if bound == INFINITY {
                return INFINITY;
            }
            sum += bound * i128::from(factor.abs());
        }
        sum
    }

    /// Bounds by interval arithmetic alone.
    pub(crate) fn interval(&self, form: &Form) -> Interval {
        match *form.terms() {
            [] => Interval::constant(form.constant),
            [(symbol, 1)] if form.constant == 0 => {
                self.range(symbol).map_or(Interval::TOP, |range| range.interval)
            }
            _ => Interval::new(-self.plain_upper(&form.negated()), self.plain_upper(form)),
        }
    }

    /// An upper bound of `form`, by a breadth-first search over Fourier-Motzkin steps. The search
    /// stops early once the bound is at most `goal`.
    pub(crate) fn upper(&self, form: &Form, goal: i128) -> i128 {
        let mut best = self.plain_upper(form);
        if best <= goal || self.relations.is_empty() || form.terms().is_empty() {
            return best;
        }
        // Each element is a factor, and an upper bound of that multiple of the form.
        let mut derived = ArrayVec::<(i128, Form), MAX_DERIVED>::from_iter([(1, *form)]);
        let (content, mut next) = (form.content(), 0);
        let related = self
            .relations
            .iter()
            .fold([0; 2], |all, it| [all[0] | it.signs[0], all[1] | it.signs[1]]);
        while let Some(&(scale, bound)) = derived.get(next) {
            next += 1;
            // The order of the steps does not matter, so only the widest term is cancelled. At first
            // any step may settle the query.
            let Some(pivot) = self.widest(&bound, related) else { continue };
            let mut wanted = [0u64; 2];
            for term in bound.terms().iter().filter(|term| next == 1 || term.0 == pivot) {
                wanted[usize::from(term.1 > 0)] |= term.0.bit();
            }
            for relation in self
                .relations
                .iter()
                .filter(|it| it.signs[0] & wanted[0] | it.signs[1] & wanted[1] != 0)
            {
                let on_pivot = cancel(&bound, &relation.form, |symbol| symbol == pivot);
                let on_other = || {
                    cancel(&bound, &relation.form, |_| {
                        next == 1 && relation.form.coefficient(pivot) == 0
                    })
                };
                let Some((own, new)) = on_pivot.or_else(on_other) else { continue };
                let scale = scale * own;
                let is_known = |old: &(i128, Form)| {
                    old.0 == scale && old.1.terms() == new.terms() && old.1.constant <= new.constant
                };
                if new.terms().len() > bound.terms().len().max(3)
                    || scale > 1 << 20
                    || derived.iter().any(is_known)
                {
                    continue;
                }
                let mut high = self.plain_upper(&new);
                if high != INFINITY {
                    if scale > 1 || content > 1 {
                        high = div_floor(high, scale);
                        high -= (high - form.constant).rem_euclid(content);
                    }
                    best = best.min(high);
                    if best <= goal {
                        return best;
                    }
                }
                // A bound with many terms makes room for one with fewer.
                if on_pivot.is_some() && derived.try_push((scale, new)).is_err() {
                    let is_longer =
                        |old: &&mut (i128, Form)| old.1.terms().len() > new.terms().len();
                    if let Some(longer) = derived[next..].iter_mut().rfind(is_longer) {
                        *longer = (scale, new);
                    }
                }
            }
        }
        best
    }

    /// The symbol of `form` with the widest interval, among those that may occur with the same sign
    /// in a relation. `related` has the Bloom filters of the relations' negative and positive
    /// terms.
    fn widest(&self, form: &Form, related: [u64; 2]) -> Option<Symbol> {
        let width = |&&(symbol, _): &&(Symbol, i32)| {
            let Some(Range { interval, .. }) = self.range(symbol) else { return u32::MAX };
            interval.high.abs_diff(interval.low).checked_ilog2().map_or(0, |bits| bits + 1)
        };
        let is_related =
            |term: &&(Symbol, i32)| related[usize::from(term.1 > 0)] & term.0.bit() != 0;
        form.terms().iter().filter(is_related).max_by_key(width).map(|term| term.0)
    }

    /// Bounds that are tightened only until they lie within `goal`.
    pub(crate) fn bounds_within(&self, form: &Form, goal: Interval) -> Interval {
        let plain = self.interval(form);
        if plain.leq(goal) {
            return plain;
        }
        let bounds =
            Interval::new(-self.upper(&form.negated(), -goal.low), self.upper(form, goal.high));
        bounds.non_empty().unwrap_or(plain)
    }

    /// The tightest bounds of `form` that a limited search derives from the intervals and the
    /// relations.
    pub(crate) fn bounds(&self, form: &Form) -> Interval {
        let Interval { low, high } = self.interval(form);
        self.bounds_within(form, Interval::new(high, low))
    }

    /// Whether `form <= 0` follows.
    pub(crate) fn entails(&self, form: &Form) -> bool {
        let Interval { low, high } = self.interval(form);
        high <= 0 || low <= 0 && self.upper(form, 0) <= 0
    }

    /// Whether no constraint is evidently false. That is exact if each symbol has one value.
    pub(crate) fn may_hold(&self) -> bool {
        let is_possible = |range: &Range| {
            range.interval.as_constant().is_none_or(|value| {
                (value != 0 || !range.excludes_zero) && Bits::constant(value).leq(range.bits)
            })
        };
        self.ranges.iter().all(is_possible)
            && self.relations.iter().all(|relation| self.interval(&relation.form).low <= 0)
    }

    /// Whether `left <= right` follows.
    pub(crate) fn is_at_most(&self, left: &Form, right: &Form) -> bool {
        left.minus(right).is_some_and(|difference| self.entails(&difference))
    }

    pub(crate) fn is_within(&self, form: &Form, range: Interval) -> bool {
        !self.interval(form).meet(range).is_empty() && self.bounds_within(form, range).leq(range)
    }

    /// Whether a form is not zero, by the range of each symbol alone.
    pub(crate) fn excludes_zero(&self, form: &Form) -> bool {
        if let ([(symbol, _)], 0) = (form.terms(), form.constant)
            && self.range(*symbol).is_some_and(|range| range.excludes_zero)
        {
            return true;
        }
        let content = form.content();
        !self.interval(form).contains(0) || content > 1 && form.constant % content != 0
    }

    /// The bits of a form, by the range of each symbol alone.
    pub(crate) fn bits(&self, form: &Form) -> Bits {
        let of_interval = Bits::of_interval(self.interval(form));
        let count = form.content().trailing_zeros().min(32);
        let high = match *form.terms() {
            [(symbol, factor)]
                if i64::from(factor) == 1 << count && form.constant >> count == 0 =>
            {
                self.range(symbol).map_or(Bits::default(), |range| range.bits)
            }
            _ => Bits::default(),
        };
        of_interval.meet(high.shifted_left(count, form.constant.rem_euclid(1 << count) as u64))
    }

    /// Adds known bits, if the form is a symbol.
    pub(crate) fn assume_bits(&mut self, form: &Form, bits: Bits) {
        if let ([(symbol, 1)], 0) = (form.terms(), form.constant)
            && let Some(at) = self.position(*symbol)
            && !self.bits(form).leq(bits)
        {
            let range = &mut Arc::make_mut(&mut self.ranges)[at];
            range.bits = range.bits.meet(bits);
        }
    }

    /// The form with constants for the symbols that have only one value.
    pub(crate) fn folded(&self, form: &Form) -> Form {
        let constant = |symbol| self.range(symbol)?.interval.as_constant();
        if form.symbols().all(|symbol| constant(symbol).is_none()) {
            return *form;
        }
        form.substituted(|symbol| {
            Some(constant(symbol).map_or(Form::symbol(symbol), Form::constant))
        })
        .unwrap_or(*form)
    }

    /// Adds `form <= 0` without drawing conclusions.
    pub(crate) fn insert(&mut self, form: &Form) {
        let signs = [form.part(|_, factor| factor < 0), form.part(|_, factor| factor > 0)]
            .map(|it| it.signature());
        let relation = Relation { signature: form.signature(), signs, form: *form };
        let is_parallel = |old: &Relation| {
            old.signature == relation.signature && old.form.terms() == form.terms()
        };
        match self.relations.iter().position(is_parallel) {
            Some(at) if self.relations[at].form.constant >= form.constant => {}
            Some(at) => Arc::make_mut(&mut self.relations)[at] = relation,
            None => Arc::make_mut(&mut self.relations).push(relation),
        }
    }

    /// Adds `form <= 0`, and propagates it to the intervals of symbols.
    pub(crate) fn assume(&mut self, form: &Form) -> Result<(), Infeasible> {
        let Interval { low, high } = self.interval(form);
        if high <= 0 || low > 0 {
            return if low > 0 { Err(Infeasible) } else { Ok(()) };
        }
        let form = form.normalised();
        let mut changed = self.tighten(&form)?;
        for _ in 0..2 {
            let (relations, symbols) = (Arc::clone(&self.relations), std::mem::take(&mut changed));
            for relation in relations.iter().filter(|it| it.signature & symbols != 0) {
                changed |= self.tighten(&relation.form)?;
            }
        }
        if (2..=MAX_TERMS + 1).contains(&form.terms().len()) {
            self.insert(&form);
        }
        Ok(())
    }

    pub(crate) fn assume_at_most(&mut self, left: &Form, right: &Form) -> Result<(), Infeasible> {
        left.minus(right).map_or(Ok(()), |difference| self.assume(&difference))
    }

    pub(crate) fn assume_within(&mut self, form: &Form, range: Interval) -> Result<(), Infeasible> {
        if let Some(high) = range.upper() {
            self.assume(&form.shifted(-high))?;
        }
        range.lower().map_or(Ok(()), |low| self.assume(&form.negated().shifted(low)))
    }

    /// Tightens the interval of each symbol in `form <= 0` using the intervals of the other
    /// symbols. Returns a Bloom filter of the symbols whose intervals change.
    fn tighten(&mut self, form: &Form) -> Result<u64, Infeasible> {
        let mut changed = 0;
        for &(symbol, factor) in form.terms() {
            let room = self.plain_upper(&form.without(symbol).negated());
            let Some(at) = self.position(symbol).filter(|_| room.abs() < MAX_BOUND) else {
                continue;
            };
            let limit = if factor.abs() == 1 { room } else { div_floor(room, factor.abs().into()) };
            let Range { interval: old, excludes_zero, .. } = self.ranges[at];
            let limit = limit - i128::from(excludes_zero && limit == 0);
            let new =
                if factor > 0 { Interval::at_most(limit) } else { Interval::at_least(-limit) };
            if !old.leq(new) {
                Arc::make_mut(&mut self.ranges)[at].interval =
                    old.meet(new).non_empty().ok_or(Infeasible)?;
                changed |= symbol.bit();
            }
        }
        Ok(changed)
    }

    /// Adds `form != 0`.
    pub(crate) fn assume_nonzero(&mut self, form: &Form) -> Result<(), Infeasible> {
        for side in [*form, form.negated()] {
            if self.entails(&side) {
                return self.assume(&side.shifted(1));
            }
        }
        if let ([(symbol, _)], 0) = (form.terms(), form.constant)
            && let Some(at) = self.position(*symbol)
        {
            Arc::make_mut(&mut self.ranges)[at].excludes_zero = true;
        }
        Ok(())
    }

    /// Eliminates the symbols that are not kept, by Fourier-Motzkin steps.
    pub(crate) fn project(&mut self, keep: impl Fn(Symbol) -> bool) {
        self.project_relations(&keep);
        if !self.ranges.iter().all(|range| keep(range.symbol)) {
            self.ranges =
                Arc::new(self.ranges.iter().copied().filter(|it| keep(it.symbol)).collect());
        }
    }

    /// Eliminates the symbols that are not kept from the relations alone.
    pub(crate) fn project_relations(&mut self, keep: impl Fn(Symbol) -> bool) {
        let dropped = |relation: &Relation| relation.form.symbols().find(|&symbol| !keep(symbol));
        while let Some(symbol) = self.relations.iter().find_map(dropped) {
            let (mut above, mut below) = (Vec::new(), Vec::new());
            if let Some(Range { interval, .. }) = self.range(symbol) {
                above.extend(interval.upper().map(|high| Form::symbol(symbol).shifted(-high)));
                below.extend(
                    interval.lower().map(|low| Form::symbol(symbol).negated().shifted(low)),
                );
            }
            Arc::make_mut(&mut self.relations).retain(|Relation { form, .. }| {
                match form.coefficient(symbol) {
                    0 => return true,
                    1.. => above.push(*form),
                    _ => below.push(*form),
                }
                false
            });
            // An equality is a substitution, which loses nothing.
            let equality = above.iter().find(|form| below.contains(&form.negated()));
            let pairs: Vec<(Form, Form)> = match equality {
                Some(&equal) => {
                    let upper = above.iter().map(|&form| (form, equal.negated()));
                    upper.chain(below.iter().map(|&form| (equal, form))).collect()
                }
                None => itertools::iproduct!(above, below).take(MAX_COMBINED).collect(),
            };
            for (upper, lower) in pairs {
                let (up, down) = (upper.coefficient(symbol), -lower.coefficient(symbol));
                let Some(sum) = upper.times(down).and_then(|form| form.plus(up, &lower)) else {
                    continue;
                };
                let sum = sum.normalised();
                match sum.terms().len() {
                    1 => _ = self.tighten(&sum),
                    2..=MAX_TERMS if is_informative(&sum, self.plain_upper(&sum)) => {
                        self.insert(&sum)
                    }
                    _ => {}
                }
            }
        }
    }
}

/// Whether `form <= 0` is worth storing, given the upper bound that intervals imply.
pub(crate) fn is_informative(form: &Form, implied: i128) -> bool {
    implied > 0 && implied > form.constant.abs() >> 8
}

/// Subtracts a multiple of `relation <= 0` from a multiple of `bound` so that a term cancels, the
/// latest one if there is a choice. Returns the factor of `bound`, and the difference.
fn cancel(
    bound: &Form,
    relation: &Form,
    may_cancel: impl Fn(Symbol) -> bool,
) -> Option<(i128, Form)> {
    let (ours, theirs) = bound.terms().iter().rev().filter(|term| may_cancel(term.0)).find_map(
        |&(symbol, ours)| {
            let theirs = relation.terms().iter().find(|term| term.0 == symbol)?.1;
            ((ours > 0) == (theirs > 0)).then_some((ours.abs(), theirs.abs()))
        },
    )?;
    let unit = if theirs == 1 { 1 } else { gcd(ours, theirs) };
    let own = i128::from(theirs / unit);
    Some((own, bound.times(own)?.plus((-ours / unit).into(), relation)?))
}

// SPDX-License-Identifier: Apache-2.0
//! The symbols of a join, their ranges, and the inequalities between them.
//!
//! Each symbol has an *instance* on both sides. Forms that differ by multiples of the same instances
//! share a symbol, which keeps their equalities: `i = 0, p = 0` and `i = 1, p = 4` give `i = s, p = 4s`.
//! An inequality is kept if it holds for both instances, so the way in which one is guessed does not
//! affect soundness.

mod sums;

use std::hash::BuildHasher;

use itertools::Itertools;
use num_integer::{div_ceil, div_floor, gcd};
use numeric::Interval;
use rustc_hash::FxBuildHasher;
use smallvec::SmallVec;

use crate::equations::{AffineHull, Equation};
use crate::form::{Form, MAX_COEFFICIENT, Symbol};
use crate::numbers::{FAR, HUGE, MAX_RELATIONS, Numbers, Range, mask_of};

/// The maximum number of ways in which an inequality of one joined state is rewritten over the
/// symbols of the result.
const MAX_IMAGES: usize = 4;
/// A guessed inequality is kept only if its constant is at most this.
const MAX_SLACK: i128 = 1 << 12;
/// The greatest change per loop iteration for which a join extrapolates an inequality with the
/// iteration counter.
const MAX_STEP: i128 = 64;
/// The number of widenings after which inequalities are only kept, or taken from thresholds.
const LAST_NEW_RELATIONS: u32 = 4;
/// The most symbols of a join that looks for equations.
const MAX_EQUATED: usize = 16;

/// The spare capacity of a list of symbols.
const SPARE_SYMBOLS: usize = 4;

/// How much work a join spends on inequalities, and how soon a widening gives them up.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Effort {
    /// The maximum number of symbols that are compared pairwise at a loop head.
    compared_in_loops: usize,
    /// The maximum number of symbols that are compared pairwise at the entry or exit of a function.
    compared_in_calls: usize,
    /// The maximum number of inequalities of the result.
    relations: usize,
    /// The number of widenings after which landmarks, the thresholds from comparisons, are ignored.
    last_landmarks: u32,
    /// The number of widenings after which a landmark is ignored unless it is far ahead. A near one often
    /// comes from a variable that grows too, as the capacity of an array does.
    last_near_landmarks: u32,
    /// Whether the caller supplies thresholds for the orders between all values.
    has_thresholds: bool,
    /// Whether the loops of small states get all their linear equations.
    pub finds_equations: bool,
    /// The number of widenings after which inequalities are given up.
    pub last_relations: u32,
}

impl Effort {
    /// For a first pass over a large program.
    pub const LOW: Self =
        Self { compared_in_loops: 5, compared_in_calls: 5, relations: 8, ..Self::MEDIUM };
    /// Enough for most loops.
    pub const MEDIUM: Self = Self {
        compared_in_loops: 8,
        compared_in_calls: 16,
        relations: 32,
        last_landmarks: 4,
        last_near_landmarks: 4,
        has_thresholds: false,
        finds_equations: false,
        last_relations: 12,
    };
    /// For loops whose variables begin to change one after the other, as in a state machine.
    pub const HIGH: Self = Self {
        relations: 40,
        last_landmarks: 20,
        last_near_landmarks: 20,
        has_thresholds: true,
        last_relations: 30,
        ..Self::MEDIUM
    };
    /// For nested loops that share a cursor and divide a count among them.
    pub const AFFINE: Self = Self { finds_equations: true, ..Self::HIGH };
    /// For loops in which the sizes of objects grow, and in which the bounds of parts of arrays must
    /// stay exact. The result bounds its forms by linear programming.
    pub const THOROUGH: Self = Self { last_near_landmarks: 1, ..Self::HIGH };
}

/// What a join is for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Purpose {
    /// Two paths meet.
    Merge,
    /// A widening at a loop head. The first state is the candidate invariant, and results from the
    /// given number of earlier widenings.
    Widen(u32),
    /// The first state covers the earlier calls of a function, or its earlier returns. `Some(n)`
    /// widens after `n` earlier widenings, and `None` joins.
    Interface(Option<u32>),
    /// An inclusion test: the result is to be compared with the first state. The flag is set if
    /// that state belongs to the entry or exit of a function.
    Inclusion(bool),
}

impl Purpose {
    /// How many widenings have preceded this one; `None` if it is a plain join.
    pub fn widenings(self) -> Option<u32> {
        match self {
            Self::Widen(earlier) => earlier.checked_sub(1),
            Self::Interface(earlier) => earlier,
            Self::Merge | Self::Inclusion(_) => None,
        }
    }

    /// Whether the states are those of the entry or the exit of a function.
    pub fn is_interface(self) -> bool {
        matches!(self, Self::Interface(_) | Self::Inclusion(true))
    }
}

/// The placeholder for a value that exists in only one of the two joined states.
#[derive(Clone, Copy)]
pub enum Witness {
    /// The least value that the form has in the other state.
    Least,
    /// The same, for an offset in bytes. Two constant offsets keep their distance as a stride, however large.
    Offset,
    /// The greatest value of a symbol minus the given amount. Lower bounds then hold for the
    /// placeholder, and no upper bounds are kept.
    Huge(i128),
}

/// Candidate forms over the symbols of a join's result, which are tested even if neither joined
/// state has an inequality for them.
#[derive(Default)]
pub struct Guesses {
    /// Forms for which `form <= 0` is kept if that holds in both states.
    pub inequalities: Vec<Form>,
    /// Forms whose bounds are kept if the bounds are small.
    pub differences: Vec<Form>,
    /// Forms for which `form <= 0` is added if that holds in both states and the result does not imply it.
    /// Unlike `inequalities`, they replace no tighter bound, so each widening must try them anew.
    pub thresholds: Vec<Form>,
}

struct Generalised {
    instances: [Form; 2],
    /// The coefficient of the symbol in the first form that contains the symbol.
    scale: i128,
    /// Bounds that hold for the symbol in both joined states, and that a widening does not exceed.
    limits: Interval,
    /// The index of the joined state in which the symbol has only a placeholder value, if any.
    witnessed: Option<usize>,
}

/// A join or widening of two states in progress. The caller first obtains a form over new symbols
/// for each pair of corresponding values, and finally the constraints on these symbols.
pub struct Generalisation<'a> {
    sides: [&'a Numbers; 2],
    purpose: Purpose,
    effort: Effort,
    symbols: Vec<Generalised>,
    /// The symbols that forms may share, each after a hash of its instances.
    known: Vec<(u32, Symbol)>,
}

/// The ways to express the symbols of the joined state `side` by new ones.
struct Images<'a> {
    of: &'a Generalisation<'a>,
    side: usize,
    /// For each old symbol, the first and the last new symbol that expresses it.
    spans: &'a [Option<(u32, u32)>],
    counter: Option<Symbol>,
}

impl Images<'_> {
    /// Appends to `found` the sums of `sum` and an image of each of the `terms`, up to the length `limit`.
    fn rewrite(
        &self,
        sum: &Form,
        terms: &[(Symbol, i32)],
        limit: usize,
        found: &mut Vec<(usize, Form)>,
    ) {
        if found.len() >= limit {
            return;
        }
        let Some((&(symbol, coefficient), rest)) = terms.split_first() else {
            return found.push((self.side, sum.normalised()));
        };
        let Some((first, last)) = self.spans[symbol.index()] else { return };
        let mut add = |image: &Form| {
            if let Some(sum) = sum.plus(coefficient.into(), image) {
                self.rewrite(&sum, rest, limit, found);
            }
        };
        for at in first as usize..=last as usize {
            let Some(image) = self.of.image(self.side, at, symbol) else { continue };
            add(&image);
            // What has changed in the first iteration may do so in step with the others.
            let Generalised { instances: [old, new], witnessed, .. } = &self.of.symbols[at];
            if let (Some(counter), None) = (self.counter, witnessed)
                && old.constant != new.constant
                && let Some(image) = image.plus(old.constant - new.constant, &Form::symbol(counter))
            {
                add(&image);
            }
        }
    }
}

/// The values, in the two joined states, of the symbol that counts the first iteration of a loop.
const COUNTER: [Form; 2] = [Form::ZERO, Form::constant(1)];

impl<'a> Generalisation<'a> {
    /// Starts a join of two states with these constraints.
    pub fn new(sides: [&'a Numbers; 2], purpose: Purpose, effort: Effort) -> Self {
        let expected = sides[0].ranges.len().min(sides[1].ranges.len()) + SPARE_SYMBOLS;
        Self {
            sides,
            purpose,
            effort,
            symbols: Vec::with_capacity(expected),
            known: Vec::with_capacity(expected),
        }
    }

    /// The shared symbol that has these `instances`, or else their hash.
    fn find(&self, instances: &[Form; 2]) -> Result<Symbol, u32> {
        let hash = FxBuildHasher.hash_one(instances) as u32;
        let is_same = |it: &&(u32, Symbol)| {
            it.0 == hash && self.symbols[it.1.index()].instances == *instances
        };
        self.known.iter().find(is_same).map(|it| it.1).ok_or(hash)
    }

    /// In the first widening of a loop, the symbol that counts its iterations.
    fn iteration_counter(&self) -> Option<Symbol> {
        if self.purpose == Purpose::Widen(0) { self.find(&COUNTER).ok() } else { None }
    }

    /// Joins two `forms` for an offset in bytes. At least one of the two must be present.
    #[inline]
    pub fn offset(&mut self, forms: [Option<Form>; 2]) -> Form {
        let form = self.form(forms, Interval::new(-HUGE, HUGE), Witness::Offset);
        if let Some((symbol, _)) = form.as_term() {
            let limits = &mut self.symbols[symbol.index()].limits;
            *limits = limits.meet(Interval::new(-FAR, FAR));
        }
        form
    }

    /// A fresh symbol of the join's result that ranges over `limits` and is unrelated to all other
    /// symbols.
    pub fn any(&mut self, limits: Interval) -> Form {
        let instances = [limits.low, limits.high].map(Form::constant);
        self.symbols.push(Generalised { instances, scale: 0, limits, witnessed: None });
        Form::symbol(Symbol(self.symbols.len() as u32 - 1))
    }

    /// A form of the result that equals `forms[0]` in the first joined state and `forms[1]` in the
    /// second. At least one must be present, and both lie within `limits`.
    #[inline]
    pub fn form(&mut self, forms: [Option<Form>; 2], limits: Interval, witness: Witness) -> Form {
        match &forms {
            [Some(a), Some(b)]
                if a.as_constant().is_some() && a.as_constant() == b.as_constant() =>
            {
                *a
            }
            _ => self.form_with_symbol(&forms, limits, witness),
        }
    }

    /// The same for `forms` that are not the same constant.
    fn form_with_symbol(
        &mut self,
        forms: &[Option<Form>; 2],
        limits: Interval,
        witness: Witness,
    ) -> Form {
        let (instances, scale, constant, witnessed) = match *forms {
            // This is the most frequent case of the next one, and needs no divisions.
            [Some(a), Some(b)] if a.as_term().is_some_and(|term| term.1 == 1) => {
                ([a.linear(), b.shifted(-a.constant)], 1, a.constant, None)
            }
            [Some(a), Some(b)] => {
                let first =
                    if a.as_constant().is_some() && b.as_constant().is_none() { b } else { a };
                let difference = b.constant - a.constant;
                let mut scale = gcd(gcd(a.content(), b.content()), difference);
                if first.terms().first().map_or(difference < 0, |term| term.1 < 0) {
                    scale = -scale;
                }
                // Unrelated constants would share a symbol, and then lose their bounds together.
                let is_step = scale.abs() <= 1 << 8
                    || matches!(witness, Witness::Offset)
                    || first.as_constant().is_none()
                    || self.effort == Effort::THOROUGH;
                let (scale, constant) = if is_step && scale.abs() <= MAX_COEFFICIENT {
                    (scale, first.constant)
                } else {
                    (1, 0)
                };
                let instance =
                    |form: Form| form.shifted(-constant).divided(scale).expect("it divides");
                ([instance(a), instance(b)], scale, constant, None)
            }
            [a, b] => {
                let (side, own) = (usize::from(a.is_none()), a.or(b).expect("one side has it"));
                let (scale, constant) = match (own.as_constant(), witness) {
                    (Some(_), Witness::Least | Witness::Offset) => return own,
                    (Some(_), Witness::Huge(_)) => (1, 0),
                    (None, Witness::Least | Witness::Offset) => (own.content(), own.constant),
                    (None, Witness::Huge(_)) => {
                        (own.content(), 0.max(own.constant) % own.content())
                    }
                };
                let (scale, constant) =
                    if (own.constant - constant) % scale == 0 { (scale, constant) } else { (1, 0) };
                let mut instances = [own.shifted(-constant).divided(scale).expect("it divides"); 2];
                instances[1 - side] = Form::constant(match witness {
                    Witness::Least | Witness::Offset => {
                        self.sides[side].interval(&instances[side]).low
                    }
                    Witness::Huge(less) => (HUGE - less - constant) / scale,
                });
                (instances, scale, constant, Some(1 - side))
            }
        };
        let limits = if scale == 1 {
            Interval::new(limits.low - constant, limits.high - constant)
        } else {
            let [low, high] =
                if scale > 0 { [limits.low, limits.high] } else { [limits.high, limits.low] };
            Interval::new(div_ceil(low - constant, scale), div_floor(high - constant, scale))
        };
        let next = Symbol(self.symbols.len() as u32);
        // The constraints that an absent object gets must not bear on anything else.
        let symbol = if witnessed.is_some() {
            next
        } else {
            self.find(&instances).unwrap_or_else(|hash| {
                self.known.push((hash, next));
                next
            })
        };
        match self.symbols.get_mut(symbol.index()) {
            Some(known) => known.limits = known.limits.meet(limits),
            None => self.symbols.push(Generalised { instances, scale, limits, witnessed }),
        }
        Form::term(symbol, scale as i32).shifted(constant)
    }

    /// Rewrites a `form` of the joined state `side` over the new symbols so far. Returns the
    /// rewritten form and its meaning in the other state.
    pub fn translated(&self, side: usize, form: &Form) -> Option<(Form, Form)> {
        self.translated_from(0, side, form)
    }

    /// Like [`Self::translated`], but with several results if several new symbols are equal in `side`.
    pub fn translations(&self, side: usize, form: &Form) -> Vec<(Form, Form)> {
        let all =
            (0..self.symbols.len()).map_while(|first| self.translated_from(first, side, form));
        all.dedup().collect()
    }

    /// Like [`Self::translated`], but only over the new symbols from the index `first` on.
    fn translated_from(&self, first: usize, side: usize, form: &Form) -> Option<(Form, Form)> {
        let image =
            |symbol| (first..self.symbols.len()).find_map(|at| self.image(side, at, symbol));
        let general = form.substituted(image)?;
        Some((general, self.instance(1 - side, &general)?))
    }

    /// Expresses the symbol `wanted` of the joined state `side` by the new symbol with the index
    /// `at`, if the two differ only by sign and a constant.
    fn image(&self, side: usize, at: usize, wanted: Symbol) -> Option<Form> {
        let instance = &self.symbols[at].instances[side];
        match instance.as_term()? {
            (symbol, sign @ (1 | -1)) if symbol == wanted => Some(
                Form::term(Symbol(at as u32), sign).shifted(-instance.constant * i128::from(sign)),
            ),
            _ => None,
        }
    }

    /// Rewrites a `form` of the result over the symbols of the joined state `side`.
    pub fn instance(&self, side: usize, form: &Form) -> Option<Form> {
        form.substituted(|symbol| Some(self.symbols[symbol.index()].instances[side]))
    }

    /// Whether a form of the result differs on the two sides by more than the names of its symbols.
    pub fn has_moved(&self, form: &Form) -> bool {
        let is_step = |&(symbol, _): &(Symbol, i32)| {
            let [first, second] = &self.symbols[symbol.index()].instances;
            first.as_symbol().is_none() || second.as_symbol().is_none()
        };
        form.terms().iter().any(is_step)
    }

    /// Completes the join, and returns the ranges of the new symbols and the inequalities between
    /// them. `guesses` are further inequalities to test.
    pub fn finish(self, guesses: &Guesses) -> Numbers {
        let mut numbers = Numbers {
            ranges: Vec::with_capacity(self.symbols.len() + SPARE_SYMBOLS),
            relations: Vec::new(),
            unrelated: 0,
            equations: Vec::new(),
            is_thorough: self.effort == Effort::THOROUGH,
        };
        let mut changed = SmallVec::<usize, 32>::new();
        // The inequalities may be about symbols that the join drops. A state that must be reproduced or
        // widened stays as it is.
        let ours = (self.purpose == Purpose::Merge).then(|| self.sides[0].tightened());
        let theirs = self.sides[1].tightened();
        for (at, symbol) in self.symbols.iter().enumerate() {
            let a = self.range(0, &symbol.instances[0], ours.as_deref());
            let b = self.range(1, &symbol.instances[1], Some(&theirs));
            let limits = symbol.limits.meet(Interval::new(-HUGE, HUGE));
            let mut range = match self.purpose.widenings() {
                // The states of a state machine arrive one by one. And a value that has been constant
                // so far has not been compared, and so has no landmarks yet.
                Some(earlier)
                    if self.effort.has_thresholds
                        && earlier < self.effort.last_landmarks
                        && symbol.instances.iter().any(|it| it.as_constant().is_some()) =>
                {
                    a.join(&b)
                }
                // A symbol that has had no meaning so far has not grown.
                Some(earlier) if symbol.witnessed != Some(0) => {
                    let b = if earlier < self.effort.last_near_landmarks {
                        b
                    } else {
                        b.without_near_landmarks()
                    };
                    a.widen(&b, limits, earlier < self.effort.last_landmarks)
                }
                _ => a.join(&b),
            };
            if let Some(side) = symbol.witnessed {
                range.mask |= [a, b][1 - side].mask;
            }
            // What a loop does not change keeps its landmarks for an enclosing loop.
            if !matches!(self.purpose, Purpose::Merge | Purpose::Interface(_))
                && a.interval != range.interval
                && !self.effort.has_thresholds
            {
                range.landmarks = Interval::TOP;
            }
            range.interval = range.interval.meet(limits).non_empty().unwrap_or(range.interval);
            // Otherwise a join with a state that it includes could add bits that its bounds exclude.
            range.mask &= mask_of(range.interval);
            numbers.ranges.push(range);
            let [first, second] = &symbol.instances;
            let is_renamed = first.as_symbol().is_some() && second.as_symbol().is_some();
            let is_any_byte = limits.high - limits.low < 1 << 9
                && range.interval.high - range.interval.low >= 254;
            if symbol.scale != 0
                && !is_any_byte
                && !range.is_float
                && (!is_renamed
                    || (a.interval, a.tests) != (b.interval, b.tests)
                    || self.purpose.is_interface())
            {
                changed.push(at);
            }
        }
        if self.purpose.widenings().is_none_or(|earlier| earlier < self.effort.last_relations) {
            self.bound_symbols(&mut numbers, &guesses.thresholds);
            self.relate(&mut numbers, &changed, guesses);
            numbers.equations = self.equations();
            numbers.is_thorough |= !numbers.equations.is_empty();
        }
        numbers.unrelated = !numbers.relations.iter().fold(0, |bits, it| bits | it.signature());
        numbers
    }

    /// The equations between the new symbols that hold in both states, if they are worth their cost.
    fn equations(&self) -> Vec<Equation> {
        let is_wanted = match self.purpose {
            Purpose::Widen(_) | Purpose::Merge => self.effort.finds_equations,
            Purpose::Inclusion(_) => !self.sides[0].equations.is_empty(),
            Purpose::Interface(_) => false,
        };
        if !is_wanted || self.symbols.len() > MAX_EQUATED {
            return Vec::new();
        }
        let mut hull = AffineHull::new(self.symbols.len());
        for (side, numbers) in self.sides.into_iter().enumerate() {
            let instance = |symbol: &Generalised| {
                (symbol.scale != 0 && symbol.witnessed.is_none()).then_some(symbol.instances[side])
            };
            hull.include(numbers, &Vec::from_iter(self.symbols.iter().map(instance)));
        }
        if matches!(self.purpose, Purpose::Inclusion(_)) {
            return self.sides[0]
                .equations
                .iter()
                .filter(|it| hull.satisfies(it))
                .cloned()
                .collect();
        }
        let equations = hull.equations();
        // The inequalities suffice for pairs of symbols.
        if equations.iter().any(|it| it.terms.len() > 2) { equations } else { Vec::new() }
    }

    /// Whether `form <= 0` holds in both joined states, but does not evidently follow from `numbers`.
    fn is_gain(&self, numbers: &Numbers, form: &Form) -> bool {
        let range = numbers.interval(form);
        let is_known = |known: &Form| known.has_same_terms(form) && known.constant >= form.constant;
        let steps = if self.purpose == Purpose::Merge { 1 } else { 2 };
        let holds = |side: usize| {
            self.instance(side, form).is_some_and(|it| self.sides[side].upper(&it, steps, 0) <= 0)
        };
        range.low <= 0
            && range.high > 0
            && !numbers.relations.iter().any(is_known)
            && holds(0)
            && holds(1)
    }

    /// Tightens the ranges in `numbers` by those `thresholds` that have one symbol and hold in both states.
    fn bound_symbols(&self, numbers: &mut Numbers, thresholds: &[Form]) {
        for threshold in thresholds.iter().map(Form::normalised) {
            if let Some((symbol, sign)) = threshold.as_term()
                && self.is_gain(numbers, &threshold)
            {
                let range = &mut numbers.ranges[symbol.index()];
                if sign > 0 {
                    range.interval.high = -threshold.constant;
                } else {
                    range.interval.low = threshold.constant;
                }
                let implied = Range::new(range.interval);
                range.mask &= implied.mask;
                range.excludes_zero |= implied.excludes_zero;
            }
        }
    }

    /// Whether a form of the result may have other values in one joined state than in the other.
    pub fn differs(&self, form: &Form) -> bool {
        let range = |side: usize, symbol: Symbol| {
            self.sides[side].interval(&self.symbols[symbol.index()].instances[side])
        };
        self.has_moved(form) || form.terms().iter().any(|term| range(0, term.0) != range(1, term.0))
    }

    /// The values of a form on one side, whose symbols may have `tightened` bounds.
    fn range(&self, side: usize, form: &Form, tightened: Option<&[Interval]>) -> Range {
        let numbers = self.sides[side];
        match form.as_symbol() {
            Some(symbol) => {
                let mut own = numbers.ranges[symbol.index()];
                if let Some(bounds) = tightened.and_then(|all| all[symbol.index()].non_empty()) {
                    own.interval = if numbers.is_thorough {
                        numbers.bounds(form).meet(bounds).non_empty().unwrap_or(bounds)
                    } else {
                        bounds
                    };
                }
                Range {
                    excludes_zero: own.excludes_zero || !own.interval.contains(0),
                    mask: own.mask & mask_of(own.interval),
                    ..own
                }
            }
            None if form.terms().len() > 1 || numbers.is_thorough && tightened.is_some() => {
                numbers.range(form)
            }
            None => numbers.range_with(form, numbers.interval(form)),
        }
    }

    /// Adds to `numbers` inequalities over the new symbols that hold in both joined states.
    /// Candidates come from the two states, from pairs of the `changed` symbols and from `guesses`.
    fn relate(&self, numbers: &mut Numbers, changed: &[usize], guesses: &Guesses) {
        let only_keeps = match self.purpose {
            Purpose::Inclusion(_) => true,
            _ => self.purpose.widenings().is_some_and(|earlier| earlier >= LAST_NEW_RELATIONS),
        };
        let mut candidates =
            Vec::with_capacity(self.sides[0].relations.len() + self.sides[1].relations.len());
        for side in 0..if only_keeps { 1 } else { 2 } {
            self.inherit(side, only_keeps, &mut candidates);
        }
        let may_weaken = self.purpose.widenings().is_none() && !only_keeps;
        let mut tried: Vec<Form> = Vec::with_capacity(candidates.len());
        for &(side, candidate) in &candidates {
            // An inequality that has not held would come back with ever larger constants.
            let is_unstable =
                |old: &Form| old.has_same_terms(&candidate) && old.constant > candidate.constant;
            let has_failed =
                side == 1 && self.purpose.widenings().is_some() && tried.iter().any(is_unstable);
            if !has_failed && !tried.contains(&candidate) {
                tried.push(candidate);
                if candidate.terms().len() > 1
                    && !self.purpose.is_interface()
                    && candidates.contains(&(1 - side, candidate))
                {
                    // What both states say needs no proof.
                    self.insert(numbers, candidate);
                    continue;
                }
                self.try_relation(numbers, candidate, Some(side), may_weaken);
                if let Some(tilted) = self.tilted(&candidate, side) {
                    self.insert(numbers, tilted);
                }
            }
        }
        // With high effort, the thresholds supply the candidates of later widenings.
        let has_thresholds =
            self.effort.has_thresholds && matches!(self.purpose, Purpose::Widen(1..));
        if !only_keeps && self.purpose != Purpose::Merge && !has_thresholds {
            let is_real =
                |at: &&usize| self.purpose.is_interface() || self.symbols[**at].witnessed.is_none();
            let real = changed.iter().filter(is_real).copied();
            let most = if self.purpose.is_interface() {
                self.effort.compared_in_calls
            } else {
                self.effort.compared_in_loops
            };
            let compared = Vec::from_iter(real.take(most));
            for (position, &one) in compared.iter().enumerate() {
                for &other in &compared[..position] {
                    self.compare(numbers, [one, other], &tried);
                }
            }
        }
        if matches!(self.purpose, Purpose::Widen(_)) && !only_keeps && self.effort != Effort::LOW {
            let inherited = candidates.iter().filter(|it| it.0 == 0).map(|it| it.1);
            self.bound_sums(numbers, changed, &Vec::from_iter(inherited));
        }
        for difference in guesses.differences.iter().map(|it| it.linear().normalised()) {
            self.try_relation(numbers, difference, None, true);
            self.try_relation(numbers, difference.negated(), None, true);
        }
        for guess in
            guesses.inequalities.iter().map(Form::normalised).filter(|it| it.terms().len() > 1)
        {
            let holds = |side: usize| {
                self.instance(side, &guess).is_some_and(|it| self.sides[side].entails(&it))
            };
            let is_widening = matches!(self.purpose, Purpose::Widen(_));
            let is_known =
                |known: &Form| known.has_same_terms(&guess) && known.constant >= guess.constant;
            if (is_widening || !numbers.relations.iter().any(is_known)) && holds(0) && holds(1) {
                // A tighter one may not survive the next widening.
                numbers.relations.retain(|known| !known.has_same_terms(&guess));
                numbers.relations.insert(0, guess);
            }
        }
        if self.effort != Effort::LOW && !matches!(self.purpose, Purpose::Inclusion(_)) {
            numbers.remove_redundant_relations();
        }
        numbers.relations.truncate(self.effort.relations);
        for threshold in
            guesses.thresholds.iter().filter(|it| it.terms().len() > 1).map(Form::normalised)
        {
            if numbers.relations.len() < MAX_RELATIONS && self.is_gain(numbers, &threshold) {
                self.insert(numbers, threshold);
            }
        }
        numbers.relations.sort_unstable();
    }

    /// Guesses inequalities between two new symbols, scaled as in the program's values. A widening
    /// skips the inequalities that were already `tried`, since their constants would only grow.
    fn compare(&self, numbers: &mut Numbers, [one, other]: [usize; 2], tried: &[Form]) {
        let term = |at: usize| Form::term(Symbol(at as u32), self.symbols[at].scale as i32);
        if let Some(difference) = term(one).minus(&term(other)).map(|form| form.normalised()) {
            for form in [difference, difference.negated()] {
                let is_tried = tried.iter().any(|known| known.has_same_terms(&form));
                if !is_tried || self.purpose.widenings().is_none() {
                    self.try_relation(numbers, form, None, true);
                }
            }
        }
    }

    /// Appends to `candidates` the inequalities of the joined state `side`, rewritten over the new
    /// symbols. Unless `only_keeps` is set, also appends the equations between the new symbols in
    /// that state.
    fn inherit(&self, side: usize, only_keeps: bool, candidates: &mut Vec<(usize, Form)>) {
        let (numbers, counter) = (self.sides[side], self.iteration_counter().filter(|_| side == 0));
        let mut spans = SmallVec::<Option<(u32, u32)>, 64>::from_iter(std::iter::repeat_n(
            None,
            numbers.ranges.len(),
        ));
        for (at, generalised) in self.symbols.iter().enumerate() {
            let Some((symbol, 1 | -1)) = generalised.instances[side].as_term() else { continue };
            let (first, last) = spans[symbol.index()].get_or_insert((at as u32, 0));
            *last = at as u32;
            if first != last
                && let Some(earlier) = self.image(side, *first as usize, symbol)
                && let Some(difference) =
                    self.image(side, at, symbol).and_then(|it| earlier.minus(&it))
            {
                candidates.extend([(side, difference), (side, difference.negated())]);
            }
        }
        let is_kept = |symbol: Symbol| spans[symbol.index()].is_some();
        let projected = if only_keeps { Vec::new() } else { numbers.projected(is_kept) };
        let images = Images { of: self, side, spans: &spans, counter };
        let mut add = |form: &Form, extra: Form| {
            if form.terms().iter().all(|term| is_kept(term.0)) {
                let limit = candidates.len() + MAX_IMAGES;
                images.rewrite(&extra.shifted(form.constant), form.terms(), limit, candidates);
            }
        };
        for relation in self.sides[side].relations.iter().chain(&projected) {
            add(relation, Form::ZERO);
        }
        for (at, generalised) in self.symbols.iter().enumerate().filter(|_| !only_keeps) {
            let instance = &generalised.instances[side];
            if instance.terms().len() > 1 || instance.content() > 1 {
                add(instance, Form::term(Symbol(at as u32), -1));
                add(&instance.negated(), Form::symbol(Symbol(at as u32)));
            }
        }
    }

    /// Adds `form <= 0` to `numbers` if the inequality holds in both joined states; it is known to
    /// hold in the state `origin`. Otherwise, if `may_weaken` is set, tries a weaker constant.
    /// Without an `origin`, the constant is computed.
    fn try_relation(
        &self,
        numbers: &mut Numbers,
        mut form: Form,
        origin: Option<usize>,
        may_weaken: bool,
    ) {
        if form.terms().len() < 2 {
            return;
        }
        let plain = numbers.interval(&form).high;
        // What the ranges imply is kept where a widening may yet enlarge them.
        if plain <= 0 && origin.is_some() && matches!(self.purpose, Purpose::Interface(_)) {
            return;
        }
        let (mut excess, enough) = if origin.is_some() { (0, 0) } else { (-HUGE, i128::MIN) };
        for side in (0..2).filter(|&side| Some(side) != origin) {
            let Some(instance) = self.instance(side, &form) else { return };
            if origin.is_some() && self.sides[side].relations.contains(&instance) {
                continue;
            }
            let mut bound = self.sides[side].upper(&instance, 1, enough);
            if bound > enough.max(0) && !self.sides[side].is_thorough {
                bound = self.sides[side].upper(&instance, 2, enough);
            }
            excess = excess.max(bound);
            if excess > 0 && !may_weaken || (excess > 0 || origin.is_none()) && excess >= plain {
                return;
            }
        }
        form = form.shifted(-excess);
        // Such an inequality only cuts a corner off the box that the ranges form.
        let is_marginal = (plain - excess).saturating_mul(8) < form.constant.abs();
        if (excess != 0 || origin.is_none()) && (form.constant.abs() > MAX_SLACK || is_marginal) {
            return;
        }
        self.insert(numbers, form);
    }

    /// The convex hull of an inequality of one side and its weaker form on the other side, after the first
    /// iteration of a loop: `start + 1 <= end` with `i = 0` and `start + 2 <= end` with `i = 1` give
    /// `start + i + 1 <= end`.
    fn tilted(&self, form: &Form, origin: usize) -> Option<Form> {
        let counter = self.iteration_counter()?;
        if form.terms().is_empty() || form.terms().iter().any(|term| term.0 == counter) {
            return None;
        }
        let other = 1 - origin;
        let excess = self.sides[other].upper(&self.instance(other, form)?, 2, 0);
        if !(1..=MAX_STEP).contains(&excess) {
            return None;
        }
        match origin {
            0 => form.plus(-excess, &Form::symbol(counter)),
            _ => form.shifted(-excess).plus(excess, &Form::symbol(counter)),
        }
    }

    fn insert(&self, numbers: &mut Numbers, form: Form) {
        match numbers.relations.iter_mut().find(|known| known.has_same_terms(&form)) {
            Some(known) => known.constant = known.constant.max(form.constant),
            None => numbers.relations.push(form),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Tests that the inclusion test of `i + 1` in `i`, for `i` in `0..=INT_MAX` and within the
    /// limits of `int`, reproduces the original constraints. Otherwise a loop with such a counter
    /// would never stabilise.
    #[test]
    fn bits_stay_within_the_limits_of_a_type() {
        let limits = Interval::of_type(cfa::IntTy::INT);
        let mut numbers = Numbers::default();
        let counter = numbers.any_in(Interval::new(0, limits.high));
        let mut join =
            Generalisation::new([&numbers, &numbers], Purpose::Inclusion(false), Effort::MEDIUM);
        join.form([Some(counter), Some(counter.shifted(1))], limits, Witness::Least);
        assert_eq!(join.finish(&Guesses::default()), numbers);
    }
}

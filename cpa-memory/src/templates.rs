// SPDX-License-Identifier: Apache-2.0
//! The constraints of a join, as a template polyhedron (Sankaranarayanan, Sipma and Manna, 2005).
//!
//! The templates are the relations of either side restated over the symbols of the result, the
//! distances of pointers from the ends of their objects, and the comparisons that the program makes.
//! Each is bounded by the hull of its two instances, or by the next threshold if it grows.

use std::sync::Arc;

use arrayvec::ArrayVec;
use indexmap::IndexMap;
use numeric::Interval;
use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};

use crate::constraints::{Constraints, INFINITY, Range, Relation, is_informative};
use crate::form::{Form, Symbol};
use crate::join::{Generalised, Join};
use crate::state::State;
use crate::value::Base;

/// The maximum number of ways in which a form of one operand of a join is expressed over the
/// symbols of the joined state.
const MAX_VARIANTS: usize = 4;
/// The maximum number of terms of a template, a linear form for which a join seeks an upper bound.
const MAX_TERMS: usize = 4;
/// The difference of two values becomes a template only if at most this many other values lie
/// between the two.
const MAX_DISTANCE: usize = 4;

/// The options and hints that turn a join into a widening.
pub(crate) struct Widening<'a> {
    /// Forms over the symbols of the first side that the program has compared with zero.
    pub(crate) comparisons: &'a [Form],
    pub(crate) widens_bounds: bool,
    pub(crate) widens_hulls: bool,
    /// Whether a bound that a constant exceeds grows only to that constant.
    pub(crate) follows_constants: bool,
    /// Whether the comparisons give thresholds.
    pub(crate) uses_thresholds: bool,
    pub(crate) keeps_equalities: bool,
    pub(crate) keeps_relations: bool,
}

/// For each symbol of one operand of a join, the forms of the joined state that equal the symbol in
/// that operand.
#[derive(Default)]
struct Restatements(FxHashMap<Symbol, ArrayVec<Form, 3>>);

#[derive(Clone, Copy, Default)]
struct Template {
    /// An upper bound of the template in each operand of the join, if a bound is known without a
    /// search.
    known: [Option<i128>; 2],
    /// Whether the template is a mere guess, which is kept only if its upper bound is at most 0.
    is_guess: bool,
}

/// The linear forms for which a join seeks upper bounds. Each form has coprime coefficients and no
/// constant.
#[derive(Default)]
struct Templates(IndexMap<Form, Template, FxBuildHasher>);

impl Templates {
    fn entry(&mut self, form: &Form, is_guess: bool) -> Option<&mut Template> {
        if !(2..=MAX_TERMS).contains(&form.terms().len()) {
            return None;
        }
        let template = self
            .0
            .entry(form.normalised().linear())
            .or_insert(Template { is_guess, ..Template::default() });
        template.is_guess &= is_guess;
        Some(template)
    }

    fn add_both(&mut self, form: Option<Form>, is_guess: bool) {
        for side in form.into_iter().flat_map(|form| [form, form.negated()]) {
            self.entry(&side, is_guess);
        }
    }
}

/// The upper bounds to which each template is widened.
#[derive(Default)]
struct Thresholds(FxHashMap<Form, Vec<i128>>);

impl Thresholds {
    /// Adds the upper bound that `form <= 0` states as a threshold for the linear part of `form`.
    fn add(&mut self, form: &Form) {
        let form = form.normalised();
        self.0.entry(form.linear()).or_default().push(-form.constant);
    }

    fn next(&self, template: &Form, least: i128) -> i128 {
        let listed = self.0.get(template).into_iter().flatten().copied();
        listed.chain([0]).filter(|&threshold| threshold >= least).min().unwrap_or(INFINITY)
    }
}

impl Restatements {
    fn first(&self, symbol: Symbol, is_kept: &impl Fn(Symbol) -> bool) -> Option<Form> {
        if is_kept(symbol) {
            Some(Form::symbol(symbol))
        } else {
            self.0.get(&symbol)?.first().copied()
        }
    }

    fn add(&mut self, symbol: Symbol, form: Form) {
        let forms = self.0.entry(symbol).or_default();
        if !forms.contains(&form) && form != Form::symbol(symbol) {
            _ = forms.try_push(form);
        }
    }

    /// Restates `form`, which belongs to one operand of a join, as forms of the joined state that
    /// have the same value in that operand.
    fn variants(
        &self,
        form: &Form,
        is_kept: &impl Fn(Symbol) -> bool,
    ) -> ArrayVec<Form, MAX_VARIANTS> {
        let mut variants = ArrayVec::from_iter([Form::constant(form.constant)]);
        for &(symbol, factor) in form.terms() {
            let itself = is_kept(symbol).then(|| Form::symbol(symbol));
            let choices = self.0.get(&symbol).into_iter().flatten().chain(&itself);
            let sums = choices.flat_map(|choice| {
                variants.iter().filter_map(move |it| it.plus(factor.into(), choice))
            });
            variants = sums.take(MAX_VARIANTS).collect();
        }
        variants
    }
}

impl Join<'_> {
    /// Computes the constraints of the joined `state`. Returns the comparisons of the widening,
    /// restated over the symbols of `state`.
    pub(crate) fn constrain(&mut self, state: &mut State) -> Vec<Form> {
        let (live, pinned) = (state.sweep(self.context), self.context.pinned.get());
        let [a, b] = [0, 1].map(|side| &self.sides[side].constraints);
        let shared = itertools::merge_join_by(a.ranges.iter(), b.ranges.iter(), |a, b| {
            a.symbol.cmp(&b.symbol)
        });
        let shared = shared.filter_map(itertools::EitherOrBoth::both).filter(|(range, _)| {
            range.symbol < self.first_own && (range.symbol < pinned || live.contains(&range.symbol))
        });
        let ranges = shared.map(|(a, b)| {
            let excludes_zero =
                [a, b].iter().all(|it| it.excludes_zero || !it.interval.contains(0));
            Range {
                symbol: a.symbol,
                interval: a.interval.join(b.interval),
                excludes_zero,
                bits: a.bits.join(b.bits),
            }
        });
        let mut result =
            Constraints { ranges: Arc::new(ranges.collect()), relations: Arc::default() };

        let mut templates = Templates::default();
        let restatements = [0, 1].map(|side| self.restatements(side, &result, &mut templates));
        let relations = self.common_relations(&result, &restatements, &mut templates);
        let given = self.widening.map_or(&[][..], |widening| widening.comparisons);
        let comparisons =
            given.iter().flat_map(|form| restatements[0].variants(form, &|it| result.has(it)));
        let comparisons = Vec::from_iter(comparisons.filter(|form| !form.is_older(self.first_own)));
        self.propose(&comparisons, &mut templates);

        let thresholds = self.thresholds(&comparisons);
        let new: FxHashSet<Symbol> = self.symbols.iter().copied().collect();
        for &symbol in
            self.symbols.iter().filter(|&&symbol| symbol < pinned || live.contains(&symbol))
        {
            let form = Form::symbol(symbol);
            let [high, low] = [form, form.negated()]
                .map(|it| self.bound(&it, Template::default(), INFINITY, &thresholds));
            let bounds = Interval::new(-low, high).non_empty().unwrap_or(Interval::TOP);
            if let Some(&(bits, ty)) = self.bits.get(&symbol) {
                result.declare(
                    symbol,
                    if self.widening.is_some() { bits.interval(ty) } else { bounds },
                );
                result.assume_bits(&form, bits);
            } else {
                result.declare(symbol, bounds);
            }
            let is_nonzero = |side: usize| {
                self.sides[side].constraints.excludes_zero(&self.instances[side].forms[&symbol])
            };
            if is_nonzero(0) && is_nonzero(1) {
                Arc::make_mut(&mut result.ranges)
                    .last_mut()
                    .expect("it was just declared")
                    .excludes_zero = true;
            }
        }
        result.relations = relations.into();
        // Simple templates come first, and make many of the others redundant.
        let weight =
            |form: &Form| form.terms().iter().map(|term| term.1.unsigned_abs().min(2)).sum::<u32>();
        templates.0.sort_by_cached_key(|form, _| weight(form));
        for (form, &template) in &templates.0 {
            let is_new = form.symbols().any(|symbol| new.contains(&symbol));
            if !form.symbols().all(|symbol| result.has(symbol))
                || is_new && self.widening.is_some_and(|it| !it.keeps_relations)
            {
                continue;
            }
            let implied = result.plain_upper(form);
            let limit = if template.is_guess { implied.min(1) } else { implied };
            let bound = self.bound(form, template, limit, &thresholds);
            if bound < limit
                && bound.abs() < 1 << 80
                && (self.is_value(form)
                    || is_informative(&form.shifted(-bound), implied.saturating_sub(bound)))
            {
                let relation = form.shifted(-bound);
                if weight(form) <= 2 || !result.entails(&relation) {
                    result.insert(&relation);
                }
            }
        }
        self.context.charge(4 * templates.0.len());
        state.constraints = result;
        comparisons
    }

    /// Whether `template` has the same symbols, judged by their Bloom filter, as the joined value
    /// of some variable or cell. Such a value must be known to fit its type.
    fn is_value(&self, template: &Form) -> bool {
        self.generalised.iter().any(|value| value.form.signature() == template.signature())
    }

    /// Expresses the symbols of operand `side` by forms of the joined state, by solving the
    /// equations of its instance. Equalities that are left over become templates.
    fn restatements(
        &self,
        side: usize,
        result: &Constraints,
        templates: &mut Templates,
    ) -> Restatements {
        let (mut found, is_kept) = (Restatements::default(), |symbol| result.has(symbol));
        let symbols =
            self.symbols.iter().map(|it| (Form::symbol(*it), self.instances[side].forms[it]));
        let mut pairs = Vec::from_iter(
            symbols.chain(self.generalised.iter().map(|it| (it.form, it.instances[side]))),
        );
        pairs.retain(|pair| !pair.1.terms().is_empty());
        pairs.sort_by_key(|pair| pair.1.terms().len());
        for (form, instance) in pairs {
            let restated = instance.substituted(|symbol| found.first(symbol, &is_kept));
            templates.add_both(restated.and_then(|it| form.minus(&it)), false);
            let is_unknown = |term: &&(Symbol, i32)| found.first(term.0, &is_kept).is_none();
            let unknown = instance.terms().iter().find(is_unknown);
            let Some(&(symbol, factor)) = unknown.or(instance.terms().last()) else { continue };
            let rest = instance.without(symbol).substituted(|other| found.first(other, &is_kept));
            if let Some(solved) = rest.and_then(|rest| form.minus(&rest)?.divided(factor.into())) {
                found.add(symbol, solved);
                if solved.terms().len() > 1 {
                    templates.add_both(Some(solved), false);
                }
            }
        }
        found
    }

    /// Returns the linear inequalities that both sides of the join have. Adds the other
    /// inequalities, and all that are restated over the joined state's symbols, to `templates`.
    fn common_relations(
        &self,
        result: &Constraints,
        restatements: &[Restatements; 2],
        templates: &mut Templates,
    ) -> Vec<Relation> {
        let is_kept = |symbol| result.has(symbol);
        let sides = [0, 1].map(|side| {
            let mut constraints = self.sides[side].constraints.clone();
            constraints.project_relations(|symbol| {
                is_kept(symbol) || restatements[side].0.contains_key(&symbol)
            });
            constraints.relations
        });
        let mut common = Vec::new();
        for side in [0, 1] {
            let restated = restatements[side].0.keys().fold(0, |bits, symbol| bits | symbol.bit());
            for relation in sides[side].iter() {
                let is_same = |other: &Relation| {
                    other.signature == relation.signature && other.form == relation.form
                };
                let is_common =
                    sides[1 - side].iter().any(is_same) && relation.form.symbols().all(is_kept);
                if is_common && side == 0 {
                    common.push(*relation);
                }
                if is_common && relation.signature & restated == 0 {
                    continue;
                }
                for variant in restatements[side].variants(&relation.form, &is_kept) {
                    if !(is_common && variant == relation.form)
                        && let Some(template) = templates.entry(&variant, false)
                    {
                        let bound = -variant.normalised().constant;
                        template.known[side] =
                            Some(template.known[side].map_or(bound, |old| old.min(bound)));
                    }
                }
            }
        }
        common
    }

    fn propose(&self, comparisons: &[Form], templates: &mut Templates) {
        let values = self.generalised.iter().map(|value| &value.form);
        for form in values.chain(&self.equalities) {
            templates.add_both(Some(*form), false);
        }
        for form in self.overhangs.iter().chain(comparisons) {
            templates.entry(form, false);
        }
        for (at, value) in self.generalised.iter().enumerate().filter(|_| self.widening.is_some()) {
            for (distance, other) in self.generalised[at + 1..].iter().enumerate() {
                if value.base == other.base
                    && (value.base != Base::None || distance <= MAX_DISTANCE)
                {
                    templates.add_both(
                        value
                            .form
                            .minus(&other.form)
                            .filter(|it| it.content() == 1 || it.constant == 0),
                        true,
                    );
                }
            }
        }
    }

    fn thresholds(&self, comparisons: &[Form]) -> Thresholds {
        let mut thresholds = Thresholds::default();
        let Some(widening) = self.widening.filter(|widening| widening.widens_bounds) else {
            return thresholds;
        };
        for &Generalised { form, ty, base, .. } in &self.generalised {
            // Offsets beyond all objects still leave room for more arithmetic.
            let is_offset = base != Base::None && ty.bits == 64 && widening.uses_thresholds;
            let above =
                [ty.max()].into_iter().chain([1 << 53, 1 << 58].into_iter().filter(|_| is_offset));
            let below = [0, ty.min()]
                .into_iter()
                .chain([-1 << 16, -1 << 53].into_iter().filter(|_| is_offset));
            above.for_each(|limit| thresholds.add(&form.shifted(-limit)));
            below.for_each(|limit| thresholds.add(&form.negated().shifted(limit)));
        }
        let largest = i128::from(self.context.module().machine.largest_object());
        self.referents
            .iter()
            .for_each(|(_, referent)| thresholds.add(&referent.size.shifted(-largest)));
        let compared = comparisons.iter().filter(|_| widening.uses_thresholds);
        compared.chain(&self.overhangs).for_each(|form| thresholds.add(form));
        thresholds
    }

    /// An upper bound of `form` that holds on both sides of the join; a widening raises a growing
    /// bound to one of `thresholds`. The bound need not be tight if it is at least `limit`.
    fn bound(&self, form: &Form, template: Template, limit: i128, thresholds: &Thresholds) -> i128 {
        let instances = [0, 1].map(|side| self.instances[side].apply(form));
        let upper = |side: usize, goal: i128| match (template.known[side], &instances[side]) {
            (Some(known), Some(instance)) => {
                known.min(self.sides[side].constraints.plain_upper(instance))
            }
            (None, Some(instance)) => self.sides[side].constraints.upper(instance, goal),
            (known, None) => known.unwrap_or(INFINITY),
        };
        let is_hopeless = |side: usize| {
            instances[side]
                .is_some_and(|it| -self.sides[side].constraints.plain_upper(&it.negated()) >= limit)
        };
        if is_hopeless(0) || is_hopeless(1) {
            return INFINITY;
        }
        let widening =
            self.widening.filter(|it| it.widens_bounds && !form.is_older(self.first_own));
        let Some(widening) = widening else {
            let first = usize::from(template.known[0].is_none() && template.known[1].is_some());
            let bound = upper(first, -INFINITY);
            return if bound >= limit { bound } else { bound.max(upper(1 - first, bound)) };
        };
        let old = upper(0, -INFINITY);
        let new = if old >= limit { old } else { upper(1, old) };
        let is_constant = |side: usize| instances[side].is_some_and(|it| it.terms().is_empty());
        // What has been constant so far has not been compared, and so has no thresholds yet.
        let is_constant = is_constant(1) || is_constant(0) && self.context.has_handlers();
        if new <= old || is_constant && widening.follows_constants {
            old.max(new)
        } else {
            thresholds.next(form, new)
        }
    }
}

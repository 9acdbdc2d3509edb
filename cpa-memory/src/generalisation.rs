// SPDX-License-Identifier: Apache-2.0
//! The general forms of a join.
//!
//! There are as few new symbols as Gaussian elimination of the differences between the two sides allows,
//! which preserves linear equalities (Karr, 1976). The offset of a null pointer and the contents of an
//! object that does not exist have no value on their side, and take whichever suits the other.

use cfa::IntTy;
use num_integer::gcd;
use numeric::Interval;

use crate::eval::MAX_TERMS;
use crate::form::{Form, Symbol};
use crate::join::{Generalised, Join};
use crate::value::Base;

const MAX_STRIDE: i128 = 1 << 16;

/// A row of the Gaussian elimination in a join: a form over new symbols, and the difference between
/// its values in the two joined states.
pub(crate) struct Row {
    form: Form,
    difference: Form,
}

impl Join<'_> {
    fn new_symbol(&mut self, instances: [Form; 2]) -> Form {
        let symbol = self.context.fresh();
        self.symbols.push(symbol);
        for (side, instance) in instances.into_iter().enumerate() {
            self.instances[side].forms.insert(symbol, instance);
        }
        Form::symbol(symbol)
    }

    /// The form in the join for a pointer `offset` in operand `side`, if the pointer has no object
    /// in the other operand.
    pub(crate) fn offset_or_zero(&mut self, side: usize, offset: Form, base: Base) -> Form {
        let stride = offset.content().clamp(1, MAX_STRIDE);
        let mut instances = [Form::constant(offset.constant.rem_euclid(stride)); 2];
        instances[side] = offset;
        self.form(instances, self.context.signed_word(), base)
    }

    /// A form of the joined state that equals `form` in operand `side` of the join. Its value in
    /// the other operand does not matter.
    pub(crate) fn expressed(&mut self, side: usize, form: &Form) -> Form {
        if form.symbols().all(|symbol| self.is_shared(symbol))
            && (self.first_own == Symbol::MAX || form.is_older(self.first_own))
        {
            return *form;
        }
        if self.postponed.is_some() {
            self.postponed = Some(true);
            return Form::ZERO;
        }
        let expression = |this: &Self, symbol| {
            if this.is_shared(symbol) {
                return Some(Form::symbol(symbol));
            }
            let mut solutions =
                this.generalised.iter().filter_map(|it| match *it.instances[side].terms() {
                    [(only, factor)] if only == symbol => {
                        it.form.shifted(-it.instances[side].constant).divided(factor.into())
                    }
                    _ => None,
                });
            solutions.next()
        };
        if let Some(same) =
            self.generalised.iter().find(|it| it.instances[side].terms() == form.terms())
        {
            return same.form.shifted(form.constant - same.instances[side].constant);
        }
        let direct = form.substituted(|symbol| expression(self, symbol));
        if let Some(result) = direct.filter(|result| result.terms().len() <= MAX_TERMS) {
            return result;
        }
        let stride = form.content().clamp(1, MAX_STRIDE);
        let residue = form.constant.rem_euclid(stride);
        let (index, stride, residue) = form
            .shifted(-residue)
            .divided(stride)
            .map_or((*form, 1, 0), |it| (it, stride, residue));
        let mut instances =
            [Form::constant(witness(self.sides[side].constraints.bounds(&index))); 2];
        instances[side] = index;
        let scaled = |index: &Form| {
            Form::constant(residue).plus(stride, index).expect("the numbers are small")
        };
        let result = scaled(&self.new_symbol(instances));
        let ty = IntTy { bits: 64, signed: self.sides[side].constraints.interval(form).low < 0 };
        self.generalised.push(Generalised {
            form: result,
            instances: instances.each_ref().map(scaled),
            ty,
            base: Base::None,
        });
        result
    }

    /// Joins two forms: returns a form that equals `given[0]` in the first state and `given[1]` in
    /// the second, modulo `2^bits` of `ty`. If the forms are offsets, `base` is their object.
    pub(crate) fn form(&mut self, given: [Form; 2], ty: IntTy, base: Base) -> Form {
        let is_same = |[a, b]: &[Form; 2]| a == b && a.is_older(self.first_own);
        if is_same(&given) {
            return given[0];
        }
        let instances = [0, 1].map(|side| {
            let state = &mut self.sides[side];
            // A constant step may be a variable that a condition has fixed.
            let local = given[side].part(|symbol, _| {
                symbol >= self.first_own.min(self.context.pinned.get())
                    && given[1 - side].coefficient(symbol) == 0
            });
            let folded = given[side]
                .minus(&local)
                .and_then(|rest| rest.plus(1, &state.constraints.folded(&local)));
            state.exact(
                self.context,
                folded.filter(|it| !it.terms().is_empty()).unwrap_or(given[side]),
                ty,
            )
        });
        if instances[0] == instances[1] && instances[0].is_older(self.first_own) {
            return instances[0];
        }
        if let Some(&known) = self.known.get(&instances) {
            return known;
        }
        let form = self.with_stride(instances).unwrap_or_else(|| self.new_symbol(instances));
        self.known.insert(instances, form);
        self.generalised.push(Generalised { form, instances, ty, base });
        form
    }

    /// Joins two forms that hold bit fields or flags. Differing forms become a new symbol that
    /// keeps the known bits on which both agree.
    pub(crate) fn packed(&mut self, given: [Form; 2], ty: IntTy) -> Form {
        if given[0] == given[1] && given[0].is_older(self.first_own) {
            return given[0];
        }
        let instances = [0, 1].map(|side| self.sides[side].exact(self.context, given[side], ty));
        if let Some(&known) = self.known.get(&instances) {
            return known;
        }
        if instances[0] == instances[1] && instances[0].as_constant().is_some() {
            return instances[0];
        }
        let form = self.new_symbol(instances);
        self.known.insert(instances, form);
        self.generalised.push(Generalised { form, instances, ty, base: Base::None });
        if self.widening.is_none_or(|widening| widening.keeps_equalities) {
            let [a, b] = [0, 1].map(|side| self.sides[side].constraints.bits(&instances[side]));
            self.bits.extend(form.symbols().map(|symbol| (symbol, (a.join(b).truncated(ty), ty))));
        }
        form
    }

    /// Generalises the forms `a` and `b` to a form that keeps their common congruence.
    fn with_stride(&mut self, [a, b]: [Form; 2]) -> Option<Form> {
        let first_own = self.first_own;
        let is_common = |symbol, factor| {
            symbol < first_own && a.coefficient(symbol) == factor && b.coefficient(symbol) == factor
        };
        let [x, y] =
            [a, b].map(|form| form.part(|symbol, factor| !is_common(symbol, factor)).content());
        let stride = Some(gcd(gcd(x, y), a.constant - b.constant))
            .filter(|it| (1..=MAX_STRIDE).contains(it))
            .unwrap_or(1);
        // Neither a stride nor a part that both have may change for ever.
        if self.widening.is_some_and(|widening| !widening.keeps_relations) {
            return None;
        }
        let common = a.part(|symbol, factor| is_common(symbol, factor) && factor % stride != 0);
        if common.terms().len() >= MAX_TERMS {
            return None;
        }
        let common = common.shifted(a.constant.rem_euclid(stride));
        let instances = [a.minus(&common)?.divided(stride)?, b.minus(&common)?.divided(stride)?];
        let index = self.eliminated(instances, MAX_TERMS - common.terms().len());
        common.plus(stride, &index)
    }

    /// Generalises two `instances` to a form of at most `terms` terms over the symbols that the
    /// join has already introduced, or to a new symbol if there is no such form.
    fn eliminated(&mut self, instances: [Form; 2], terms: usize) -> Form {
        let Some((scale, known, rest)) = self.reduced(instances) else {
            return self.new_symbol(instances);
        };
        let remainder =
            self.instances[1].apply(&known).and_then(|it| instances[1].times(scale)?.minus(&it));
        let multiple = remainder.and_then(|it| it.plus(1, &known)).filter(|_| rest == Form::ZERO);
        if let Some(form) = multiple.and_then(|it| it.divided(scale))
            && form.terms().len() <= terms
            && form.terms().iter().all(|term| term.1.abs() <= 1 << 8)
        {
            return form;
        }
        let symbol = self.new_symbol(instances);
        if rest == Form::ZERO {
            self.equalities.extend(multiple.and_then(|it| it.plus(-scale, &symbol)));
        } else if let Some(form) = known.negated().plus(scale, &symbol) {
            self.rows
                .insert(rest.terms().last().map(|term| term.0), Row { form, difference: rest });
        }
        symbol
    }

    /// Reduces `b - a` by Gaussian elimination. Returns `(scale, known, rest)`, where `known` is a
    /// form over new symbols, and `rest` is `scale * (b - a)` minus the difference between the two
    /// instances of `known`. No row reduces `rest` further.
    fn reduced(&self, [a, b]: [Form; 2]) -> Option<(i128, Form, Form)> {
        if self.widening.is_some_and(|widening| !widening.keeps_equalities) {
            return None;
        }
        // The own symbols of the two sides are unrelated.
        let tagged = a.substituted(|it| {
            Some(Form::symbol(if it < self.first_own { it } else { it.primed() }))
        })?;
        let (mut scale, mut known, mut rest) = (1, Form::ZERO, b.minus(&tagged)?);
        let leading = |form: &Form| form.terms().last().map_or(form.constant, |term| term.1.into());
        while rest != Form::ZERO
            && let Some(row) = self.rows.get(&rest.terms().last().map(|term| term.0))
        {
            let (ours, pivot) = (leading(&rest), leading(&row.difference));
            let unit = gcd(ours, pivot) * pivot.signum();
            let (own, factor) = (pivot / unit, ours / unit);
            if own * scale > 64 {
                return None;
            }
            rest = rest.times(own)?.plus(-factor, &row.difference)?;
            known = known.times(own)?.plus(factor, &row.form)?;
            scale *= own;
        }
        Some((scale, known, rest))
    }
}

/// The value chosen for a symbol in an operand of a join where its value does not matter.
pub(crate) fn witness(range: Interval) -> i128 {
    0.clamp(range.low, range.high)
}

// SPDX-License-Identifier: Apache-2.0
//! The integers that C can compute from lvalues, with their bounds, strides and pairwise relations.

use cfa::types::Type;
use cfa::{IntTy, MachineModel};
use itertools::Itertools;
use mem_invariants::{Measure, Operand, Quantity, Statement};
use mem_numbers::Form;
use mem_values::Flags;
use numeric::Interval;

use super::snapshot::{Lvalue, Snapshot};

/// The greatest factor and the greatest constant in a relation.
const MAX_COEFFICIENT: i128 = 1 << 12;

/// A quantity with its values.
pub(super) struct Measured {
    pub(super) quantity: Quantity,
    /// The value in each snapshot; `None` where the pointer is null.
    forms: Vec<Option<Form>>,
    /// For a number of bytes, the size of the elements that they hold, if it is known; otherwise 1.
    element: i128,
}

impl Measured {
    pub(super) fn is_constant(&self) -> bool {
        self.quantity.range.as_constant().is_some()
    }

    /// The greatest common divisor of the coefficients in all snapshots.
    fn stride(&self) -> i128 {
        self.forms.iter().flatten().map(Form::content).fold(0, num_integer::gcd)
    }
}

/// The snapshots that one description covers. Each fact holds in all of them.
pub(super) struct Cases<'d> {
    pub(super) snapshots: Vec<Snapshot<'d>>,
    pub(super) machine: MachineModel,
}

/// One lvalue in each snapshot of some [`Cases`].
pub(super) type Column<'s> = Vec<&'s Lvalue<'s>>;

impl Cases<'_> {
    /// The lvalues that all snapshots have.
    pub(super) fn columns(&self) -> Vec<Column<'_>> {
        let first = self.snapshots.iter().take(1).flat_map(|snapshot| &snapshot.lvalues);
        first
            .filter_map(|it| self.snapshots.iter().map(|own| own.get(&it.path.text)).collect())
            .collect()
    }

    /// What a pointer may be other than the address of a live object.
    pub(super) fn flags(&self, pointer: &Column<'_>) -> Flags {
        let all = self.snapshots.iter().zip(pointer);
        all.map(|(snapshot, it)| snapshot.state.pointer_flags(&it.value)).collect()
    }

    /// The bounds of one form for each snapshot; `None` if no snapshot has a form.
    pub(super) fn range(&self, forms: &[Option<Form>]) -> Option<Interval> {
        let all = self.snapshots.iter().zip(forms);
        let ranges = all.filter_map(|(it, form)| Some(it.state.numbers.bounds(form.as_ref()?)));
        ranges.reduce(Interval::join)
    }

    /// The quantity that has these `forms`, and is certain to lie `within` a range.
    fn measured(
        &self,
        measure: Measure,
        ty: IntTy,
        within: Interval,
        forms: Vec<Option<Form>>,
    ) -> Option<Measured> {
        let range = within.meet(self.range(&forms)?).non_empty()?;
        Some(Measured {
            quantity: Quantity { measure, ty, range, nullable: None },
            forms,
            element: 1,
        })
    }

    pub(super) fn integer(&self, column: &Column<'_>, ty: IntTy) -> Option<Measured> {
        let forms = column.iter().map(|it| Some(it.value.form)).collect();
        self.measured(Measure::Integer(column[0].path.clone()), ty, Interval::of_type(ty), forms)
    }

    /// The offset of a valid pointer in its object.
    pub(super) fn offset(&self, pointer: &Column<'_>) -> Option<Measured> {
        if !self.flags(pointer).is_empty() {
            return None;
        }
        let mut forms = Vec::new();
        for (snapshot, Lvalue { value, is_in_bounds, .. }) in self.snapshots.iter().zip(pointer) {
            let object = snapshot.state.object(value.object.filter(|_| *is_in_bounds)?);
            forms.push(Some(object.before.plus(1, &value.form)?));
        }
        let within = Interval::new(0, self.machine.largest_object().into());
        let measure = Measure::Offset(pointer[0].path.clone());
        self.measured(measure, self.machine.size_type(), within, forms)
    }

    /// The bytes left at a pointer to `target` that is null or valid.
    pub(super) fn bytes_left(&self, pointer: &Column<'_>, target: &Type) -> Option<Measured> {
        let (flags, path) = (self.flags(pointer), &pointer[0].path);
        if !Flags::ZERO.contains(flags) {
            return None;
        }
        let mut forms = Vec::new();
        for (snapshot, Lvalue { value, is_in_bounds, .. }) in self.snapshots.iter().zip(pointer) {
            forms.push(match value.object {
                Some(_) if !is_in_bounds => return None,
                Some(object) => Some(snapshot.state.object(object).room.minus(&value.form)?),
                None => None,
            });
        }
        let element_bits = if target.is_pointer() {
            self.machine.pointer_bits
        } else {
            target.integer().map_or(8, |ty| ty.bits)
        };
        let Operand { ty, range, .. } = Operand::bytes_left(&path.text, self.machine);
        let mut left = self.measured(Measure::BytesLeft(path.clone()), ty, range, forms)?;
        left.quantity.nullable = flags.contains(Flags::ZERO).then(|| path.clone());
        Some(Measured { element: (element_bits / 8).into(), ..left })
    }

    /// The bytes between two valid pointers into one object. The lesser one is subtracted, if their
    /// order is known.
    pub(super) fn distance(&self, one: &Column<'_>, other: &Column<'_>) -> Option<Measured> {
        let forward = self.difference(other, one)?;
        let Interval { low, high } = forward.quantity.range;
        if low < 0 && high <= 0 { self.difference(one, other) } else { Some(forward) }
    }

    fn difference(&self, to: &Column<'_>, from: &Column<'_>) -> Option<Measured> {
        let mut forms = Vec::new();
        for (to, from) in to.iter().zip(from) {
            if !to.is_in_bounds || !from.is_in_bounds || to.value.object != from.value.object {
                return None;
            }
            forms.push(Some(to.value.form.minus(&from.value.form)?));
        }
        if !(self.flags(to) | self.flags(from)).is_empty() {
            return None;
        }
        let (to, from) = (to[0], from[0]);
        let are_arrays = to.ty.length().is_some() && from.ty.length().is_some();
        let target = to.ty.inner()?;
        if are_arrays || from.ty.inner() != Some(target) || !target.is_transparent() {
            return None;
        }
        let counts_characters = target.integer().is_some_and(|ty| ty.bits == 8);
        let (to, from) = (to.path.clone(), from.path.clone());
        let ty = IntTy { signed: true, ..self.machine.size_type() };
        let measure = Measure::Distance { to, from, counts_characters };
        self.measured(measure, ty, Interval::of_type(ty), forms)
    }

    /// The remainder that a quantity leaves, if there is a modulus for which that is constant.
    pub(super) fn stride(&self, Measured { quantity, forms, .. }: &Measured) -> Option<Statement> {
        let (first, mut modulus) = (forms.first()?.as_ref()?.constant, 0);
        for (snapshot, form) in self.snapshots.iter().zip(forms) {
            let (form, numbers) = (form.as_ref()?, &snapshot.state.numbers);
            modulus = num_integer::gcd(modulus, form.constant - first);
            for &(symbol, factor) in form.terms() {
                let symbol = Form::symbol(symbol);
                let mask = numbers.range_with(&symbol, numbers.interval(&symbol)).mask;
                let zeros = mask.trailing_zeros().min(MAX_COEFFICIENT.ilog2());
                modulus = num_integer::gcd(modulus, i128::from(factor) << zeros);
            }
        }
        (2..=MAX_COEFFICIENT).contains(&modulus).then(|| Statement::Stride {
            quantity: quantity.clone(),
            modulus,
            remainder: first.rem_euclid(modulus),
        })
    }

    /// The relations between two quantities that do not follow from their ranges.
    pub(super) fn relations(&self, one: &Measured, other: &Measured) -> Vec<Statement> {
        let (forward, mut backward) = (self.upper_bound(one, other), self.upper_bound(other, one));
        if let Some(Statement::Relation { is_equation: true, .. }) = forward {
            backward = None;
        }
        forward.into_iter().chain(backward).collect()
    }

    /// A bound of a multiple of `left` by a multiple of `right`.
    fn upper_bound(&self, left: &Measured, right: &Measured) -> Option<Statement> {
        if let Measure::BytesLeft(_) = left.quantity.measure {
            return None;
        }
        // A count of elements is compared with bytes.
        let ratio = |a: &Measured, b: &Measured| {
            let ratio = a.stride().checked_div(b.stride());
            ratio.filter(|ratio| (1..=MAX_COEFFICIENT).contains(ratio)).unwrap_or(1)
        };
        let likely = match right.element {
            1 => [ratio(right, left), ratio(left, right)],
            element => [element, 1],
        };
        [likely, [1, 1]].into_iter().dedup().find_map(|it| self.scaled_bound(left, right, it))
    }

    fn scaled_bound(
        &self,
        left: &Measured,
        right: &Measured,
        [left_factor, right_factor]: [i128; 2],
    ) -> Option<Statement> {
        let mut differences = Vec::new();
        for pair in left.forms.iter().zip(&right.forms) {
            differences.push(match pair {
                (Some(left), Some(right)) => {
                    Some(left.times(left_factor)?.plus(-right_factor, right)?)
                }
                _ => None,
            });
        }
        let Interval { low, high: excess } = self.range(&differences)?;
        let implied =
            left_factor * left.quantity.range.high - right_factor * right.quantity.range.low;
        (excess.abs() <= MAX_COEFFICIENT && excess < implied).then(|| Statement::Relation {
            sides: [left, right].map(|it| it.quantity.clone()).into(),
            factors: [left_factor, right_factor],
            excess,
            is_equation: low == excess,
        })
    }
}

// SPDX-License-Identifier: Apache-2.0
//! The integers that C can compute from lvalues, with their bounds and their pairwise relations.

use cfa::types::Type;
use cfa::{IntTy, MachineModel};
use itertools::Itertools;
use mem_invariants::{Comparison, Operand, Shape};
use mem_numbers::Form;
use mem_values::Flags;
use numeric::Interval;

use super::snapshot::{Lvalue, Snapshot};

/// The greatest factor and the greatest constant in a relation.
const MAX_COEFFICIENT: i128 = 1 << 12;

/// An integer lvalue, the bytes left at a pointer, or the distance of two pointers.
pub(super) struct Quantity {
    operand: Operand,
    /// The value in each snapshot; `None` where the pointer is null.
    forms: Vec<Option<Form>>,
    /// For the bytes left at a pointer that may be null, that pointer.
    nullable: Option<String>,
    /// For a number of bytes, the size of the elements that they hold, if it is known; otherwise 1.
    element: i128,
}

impl Quantity {
    pub(super) fn is_constant(&self) -> bool {
        self.operand.range.as_constant().is_some()
    }

    /// The condition that the quantity lies in its range.
    pub(super) fn bounds(&self) -> Option<String> {
        self.operand.bounds().map(|condition| self.guarded(condition))
    }

    fn guarded(&self, condition: String) -> String {
        match &self.nullable {
            Some(pointer) => format!("!{pointer} || {condition}"),
            None => condition,
        }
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
            .filter_map(|it| self.snapshots.iter().map(|own| own.get(&it.text)).collect())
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

    fn quantity(&self, mut operand: Operand, forms: Vec<Option<Form>>) -> Option<Quantity> {
        operand.range = operand.range.meet(self.range(&forms)?).non_empty()?;
        Some(Quantity { operand, forms, nullable: None, element: 1 })
    }

    pub(super) fn integer(&self, column: &Column<'_>, ty: IntTy) -> Option<Quantity> {
        let text = column[0].text.clone();
        let operand = Operand { text, ty, range: Interval::of_type(ty), shape: Shape::Lvalue };
        self.quantity(operand, column.iter().map(|it| Some(it.value.form)).collect())
    }

    /// The bytes left at a pointer to `target` that is null or valid.
    pub(super) fn bytes_left(&self, pointer: &Column<'_>, target: &Type) -> Option<Quantity> {
        let (flags, text) = (self.flags(pointer), &pointer[0].text);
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
        Some(Quantity {
            nullable: flags.contains(Flags::ZERO).then(|| text.clone()),
            element: (element_bits / 8).into(),
            ..self.quantity(Operand::bytes_left(text, self.machine), forms)?
        })
    }

    /// The bytes between two valid pointers into one object. The lesser one is subtracted, if their
    /// order is known.
    pub(super) fn distance(&self, one: &Column<'_>, other: &Column<'_>) -> Option<Quantity> {
        let forward = self.difference(other, one)?;
        let Interval { low, high } = forward.operand.range;
        if low < 0 && high <= 0 { self.difference(one, other) } else { Some(forward) }
    }

    fn difference(&self, to: &Column<'_>, from: &Column<'_>) -> Option<Quantity> {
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
        let cast = if target.integer().is_some_and(|ty| ty.bits == 8) { "" } else { "(char *)" };
        let text = format!("{cast}{} - {cast}{}", to.text, from.text);
        let ty = IntTy { signed: true, ..self.machine.size_type() };
        self.quantity(
            Operand { text, ty, range: Interval::of_type(ty), shape: Shape::Difference },
            forms,
        )
    }

    /// The conditions between two quantities that do not follow from their ranges.
    pub(super) fn relations(&self, one: &Quantity, other: &Quantity) -> Vec<String> {
        let (forward, mut backward) = (self.upper_bound(one, other), self.upper_bound(other, one));
        if forward.as_ref().is_some_and(|it| it.is_equation) {
            backward = None;
        }
        let texts = forward.into_iter().chain(backward).filter_map(|it| it.text(self.machine));
        texts.map(|text| one.guarded(other.guarded(text))).collect()
    }

    /// A bound of a multiple of `left` by a multiple of `right`.
    fn upper_bound(&self, left: &Quantity, right: &Quantity) -> Option<Comparison> {
        if left.operand.shape == Shape::BytesLeft {
            return None;
        }
        // A count of elements is compared with bytes.
        let ratio = |a: &Quantity, b: &Quantity| {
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
        left: &Quantity,
        right: &Quantity,
        [left_factor, right_factor]: [i128; 2],
    ) -> Option<Comparison> {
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
            left_factor * left.operand.range.high - right_factor * right.operand.range.low;
        (excess.abs() <= MAX_COEFFICIENT && excess < implied).then(|| Comparison {
            left: left.operand.clone(),
            left_factor,
            right: right.operand.clone(),
            right_factor,
            excess,
            is_equation: low == excess,
        })
    }
}

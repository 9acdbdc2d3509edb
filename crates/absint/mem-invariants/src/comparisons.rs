// SPDX-License-Identifier: Apache-2.0
//! Linear constraints over the integers, as conditions in C that mean the same.
//!
//! For two `int`s, `4 * i - n <= -1` is written `4 * i < n` if `i` is small, and otherwise
//! `4 * (long long)i < n`. No operation in the text overflows or wraps around, and no conversion
//! changes a value. A constraint that cannot be written in this way has no text.

use cfa::{IntTy, MachineModel};
use numeric::Interval;

const LONG_LONG: IntTy = IntTy { bits: 64, signed: true };

/// Which arithmetic can be applied to the text of an operand.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Shape {
    /// A variable, member or element.
    Lvalue,
    /// A subtraction, which needs parentheses in a product or cast.
    Difference,
    /// `cpa_bytes_left(p)`. It is `SIZE_MAX` in a normal build, and so must stand alone as an upper
    /// bound.
    BytesLeft,
}

/// An integer expression in C.
#[derive(Clone, Debug)]
pub struct Operand {
    /// The expression.
    pub text: String,
    /// The type of the expression, before the integer promotions.
    pub ty: IntTy,
    /// Includes all values of the expression.
    pub range: Interval,
    /// The form of the text.
    pub shape: Shape,
}

impl Operand {
    /// The number of bytes from `pointer` to the end of its object.
    pub fn bytes_left(pointer: &str, machine: MachineModel) -> Self {
        Self {
            text: format!("cpa_bytes_left({pointer})"),
            ty: machine.size_type(),
            range: Interval::new(0, machine.largest_object().into()),
            shape: Shape::BytesLeft,
        }
    }

    /// The condition that the operand is in its range; `None` if its type says as much.
    pub fn bounds(&self) -> Option<String> {
        let Self { ref text, ty, range, shape } = *self;
        let has_upper_bound = shape != Shape::BytesLeft;
        if has_upper_bound && let Some(value) = range.as_constant() {
            return Some(format!("{text} == {}", literal(value)));
        }
        let mut bounds = Vec::new();
        if range.low > ty.min() {
            bounds.push(format!("{} <= {text}", literal(range.low)));
        }
        if has_upper_bound && range.high < ty.max() {
            bounds.push(format!("{text} <= {}", literal(range.high)));
        }
        (!bounds.is_empty()).then(|| bounds.join(" && "))
    }

    /// `factor * self + addend`, computed in `long long` if it may overflow otherwise.
    fn affine(&self, factor: i128, addend: i128, machine: MachineModel) -> Option<Self> {
        let mut ty = if self.ty.bits < machine.int_bits { machine.int() } else { self.ty };
        if (factor, addend) == (1, 0) {
            return Some(Self { ty, ..self.clone() });
        }
        let mut text = match self.shape {
            Shape::Lvalue => self.text.clone(),
            Shape::Difference => format!("({})", self.text),
            Shape::BytesLeft => return None,
        };
        let product = self.range * Interval::constant(factor);
        let range = product + Interval::constant(addend);
        let all_values = self.range.join(product).join(range);
        if !all_values.fits(ty) {
            (text, ty) = (format!("(long long){text}"), LONG_LONG);
        }
        if factor != 1 {
            text = format!("{factor} * {text}");
        }
        if addend != 0 {
            text = format!("{text} {} {}", if addend < 0 { '-' } else { '+' }, addend.abs());
        }
        all_values.fits(ty).then_some(Self { text, ty, range, shape: Shape::Difference })
    }

    /// Whether a comparison with `other` may convert a negative value to an unsigned type.
    fn may_lose_sign(&self, other: &Self) -> bool {
        self.range.low < 0 && !other.ty.signed && other.ty.bits >= self.ty.bits
    }
}

/// A constant of up to 64 bits.
fn literal(value: i128) -> String {
    if value > LONG_LONG.max() {
        format!("{value}u")
    } else if value == LONG_LONG.min() {
        format!("{} - 1", value + 1)
    } else {
        value.to_string()
    }
}

/// The constraint `left_factor * left <= right_factor * right + excess`, or the equation.
#[derive(Clone, Debug)]
pub struct Comparison {
    /// The lesser operand.
    pub left: Operand,
    /// The positive factor of `left`.
    pub left_factor: i128,
    /// The greater operand.
    pub right: Operand,
    /// The positive factor of `right`.
    pub right_factor: i128,
    /// By how much the left product may exceed the right one.
    pub excess: i128,
    /// Whether both sides are equal.
    pub is_equation: bool,
}

impl Comparison {
    /// A condition in C that follows from the constraint and from the ranges of its operands.
    pub fn text(mut self, machine: MachineModel) -> Option<String> {
        if self.left.shape == Shape::BytesLeft {
            return None;
        }
        self.is_equation &= self.right.shape != Shape::BytesLeft;
        let most = self.right_factor * self.right.range.high + self.excess;
        let implied = Interval::at_most(most.div_euclid(self.left_factor));
        self.left.range = self.left.range.meet(implied).non_empty()?;
        if let Some(text) = self.unguarded(machine) {
            return Some(text);
        }
        // The small values of the left side may be all that wraps around.
        let least = self.excess.max(0);
        self.left.range = self.left.range.meet(Interval::at_least(least)).non_empty()?;
        Some(format!("{} < {least} || {}", self.left.text, self.unguarded(machine)?))
    }

    /// The constraint as one comparison, if possible with its constant on the side where it is added.
    fn unguarded(&self, machine: MachineModel) -> Option<String> {
        let (operator, excess) = match self.excess {
            excess if self.is_equation => ("==", excess),
            -1 => ("<", 0),
            excess => ("<=", excess),
        };
        let with_addends = |left_addend, right_addend| {
            let left = self.left.affine(self.left_factor, left_addend, machine)?;
            let right = self.right.affine(self.right_factor, right_addend, machine)?;
            let is_exact = !left.may_lose_sign(&right) && !right.may_lose_sign(&left);
            is_exact.then(|| format!("{} {operator} {}", left.text, right.text))
        };
        let (on_left, on_right) = (with_addends(-excess, 0), with_addends(0, excess));
        if excess < 0 { on_left.or(on_right) } else { on_right.or(on_left) }
    }
}

// SPDX-License-Identifier: Apache-2.0
//! The language of candidates. `T` is the type of the client's terms, which this crate does not look into.

use std::fmt;

use numeric::{CmpOp, IntTy};

/// A term of the client, read as an integer of a type.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Atom<T> {
    /// The term.
    pub term: T,
    /// The type, which decides how the term is extended to a wider one.
    pub ty: IntTy,
}

/// An atom, or the product of two.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Monomial<T> {
    /// `x`.
    Linear(Atom<T>),
    /// `x * y`.
    Product(Atom<T>, Atom<T>),
}

/// A constant plus multiples of monomials.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Sum<T> {
    /// The monomials, each after its factor, which is not 0.
    pub summands: Vec<(i128, Monomial<T>)>,
    /// The summand without a monomial.
    pub constant: i128,
}

impl<T> Sum<T> {
    /// The sum without monomials.
    pub fn constant(constant: i128) -> Self {
        Self { summands: Vec::new(), constant }
    }

    /// This sum plus `factor * atom`.
    #[must_use]
    pub fn plus(mut self, factor: i128, atom: Atom<T>) -> Self {
        if factor != 0 {
            self.summands.push((factor, Monomial::Linear(atom)));
        }
        self
    }

    /// This sum plus `constant`.
    pub(crate) fn shifted(self, constant: i128) -> Self {
        Self { constant: self.constant + constant, ..self }
    }
}

impl<T> From<Atom<T>> for Sum<T> {
    fn from(atom: Atom<T>) -> Self {
        Self::constant(0).plus(1, atom)
    }
}

impl<T> From<i128> for Sum<T> {
    fn from(constant: i128) -> Self {
        Self::constant(constant)
    }
}

/// `left op right`. All atoms are converted to the type `ty`, in which the arithmetic wraps around.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Comparison<T> {
    /// The left side.
    pub left: Sum<T>,
    /// The relation.
    pub op: CmpOp,
    /// The right side.
    pub right: Sum<T>,
    /// The type of both sides. It may be wider than any type of C.
    pub ty: IntTy,
}

impl<T> Comparison<T> {
    /// The comparison `left op right` in the type `ty`.
    pub fn new(left: impl Into<Sum<T>>, op: CmpOp, right: impl Into<Sum<T>>, ty: IntTy) -> Self {
        Self { left: left.into(), op, right: right.into(), ty }
    }
}

impl<T: Copy> Comparison<T> {
    /// The comparison of the mathematical values of two atoms.
    pub(crate) fn of_atoms(left: Atom<T>, op: CmpOp, right: Atom<T>) -> Self {
        let wide = IntTy { bits: left.ty.bits.max(right.ty.bits) + 1, signed: true };
        Self::new(left, op, right, if left.ty == right.ty { left.ty } else { wide })
    }

    /// The comparison of an atom with a constant of its type.
    pub(crate) fn with_constant(atom: Atom<T>, op: CmpOp, constant: i128) -> Self {
        Self::new(atom, op, constant, atom.ty)
    }

    /// This comparison with its sides exchanged, and the same relation.
    pub(crate) fn mirrored(self) -> Self {
        Self { left: self.right, right: self.left, ..self }
    }
}

/// A comparison whose left side comes closer to its right side in each iteration, as that of `i < n` does.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Approach<T> {
    /// The lesser side.
    pub left: Atom<T>,
    /// `<`, `<=` or `!=`.
    pub op: CmpOp,
    /// The greater side.
    pub right: Atom<T>,
    /// The positive amount by which each iteration reduces the distance between the sides.
    pub pace: i128,
}

/// A statement about the state at one place.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Formula<T> {
    /// `i + 1 <= n`.
    Comparison(Comparison<T>),
    /// `value % modulus == residue`.
    Congruence {
        /// The dividend, whose bits are read as an unsigned number.
        value: Sum<T>,
        /// The type in which the dividend is computed.
        ty: IntTy,
        /// The positive divisor.
        modulus: i128,
        /// The remainder.
        residue: i128,
    },
    /// `(x & (x - 1)) == 0`.
    PowerOfTwo(Atom<T>),
    /// `x == a || x == b`. It is false if the list is empty.
    OneOf(Atom<T>, Vec<Atom<T>>),
    /// A condition of the program has this truth value.
    Condition(T, bool),
    /// The comparison has held in all earlier iterations.
    HasHeld(Approach<T>),
    /// The comparison holds in this iteration too.
    StillHolds(Approach<T>),
    /// The pointer is not null.
    NotNull(T),
    /// The pointer is null or has an object.
    NullOrObject(T),
    /// The pointer points into its object, or to its end.
    InBounds(T),
    /// The two pointers have the same object.
    SameObject(T, T),
    /// The pointer, with the index if there is one, points into its object.
    Readable(T, Option<T>),
    /// The object of the pointer has at least as many further elements as the second term says.
    HasRoom(T, T),
}

impl<T> From<Comparison<T>> for Formula<T> {
    fn from(comparison: Comparison<T>) -> Self {
        Self::Comparison(comparison)
    }
}

/// Prints the sum as C, without conversions.
impl<T: fmt::Display> fmt::Display for Sum<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.summands.is_empty() {
            return write!(f, "{}", self.constant);
        }
        for (index, (factor, monomial)) in self.summands.iter().enumerate() {
            match (index, *factor < 0) {
                (0, false) => {}
                (0, true) => f.write_str("-")?,
                (_, false) => f.write_str(" + ")?,
                (_, true) => f.write_str(" - ")?,
            }
            if factor.abs() != 1 {
                write!(f, "{} * ", factor.abs())?;
            }
            match monomial {
                Monomial::Linear(x) => write!(f, "{}", x.term)?,
                Monomial::Product(x, y) => write!(f, "{} * {}", x.term, y.term)?,
            }
        }
        match self.constant {
            0 => Ok(()),
            1.. => write!(f, " + {}", self.constant),
            _ => write!(f, " - {}", self.constant.unsigned_abs()),
        }
    }
}

/// Prints the comparison as C, without conversions.
impl<T: fmt::Display> fmt::Display for Comparison<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let op = match self.op {
            CmpOp::Eq => "==",
            CmpOp::Ne => "!=",
            CmpOp::Lt => "<",
            CmpOp::Le => "<=",
        };
        write!(f, "{} {op} {}", self.left, self.right)
    }
}

// SPDX-License-Identifier: Apache-2.0
//! What an abstract state says about the lvalues in scope, as data.
//!
//! `--state-at` prints these statements for a person, and `cpa-loopabs` in the dialect of another verifier.

use cfa::{IntTy, MachineModel};
use numeric::Interval;

use crate::comparisons::{Comparison, Operand, Shape};

/// An lvalue that can certainly be read, such as `i`, `r->size` or `line[i]`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Path {
    /// The lvalue in C, as a postfix expression.
    pub text: String,
    /// The variables that it names.
    pub variables: Vec<String>,
}

/// How an integer is computed from lvalues.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Measure {
    /// The value of an integer.
    Integer(Path),
    /// The bytes from a pointer to the end of its object.
    BytesLeft(Path),
    /// The bytes from the start of its object to a pointer.
    Offset(Path),
    /// The bytes between two pointers into one object.
    Distance {
        /// The minuend.
        to: Path,
        /// The subtrahend.
        from: Path,
        /// Whether the pointers point to characters.
        counts_characters: bool,
    },
}

impl Measure {
    /// The lvalues that are read.
    pub fn paths(&self) -> Vec<&Path> {
        match self {
            Self::Integer(path) | Self::BytesLeft(path) | Self::Offset(path) => vec![path],
            Self::Distance { to, from, .. } => vec![to, from],
        }
    }
}

/// A measure with its values.
#[derive(Clone, Debug)]
pub struct Quantity {
    /// What is measured.
    pub measure: Measure,
    /// The type of the value.
    pub ty: IntTy,
    /// Includes all values.
    pub range: Interval,
    /// A pointer that may be null. Nothing is said about the quantity if it is.
    pub nullable: Option<Path>,
}

impl Quantity {
    /// The quantity as an expression with this text.
    pub fn spelled(&self, text: String, shape: Shape) -> Operand {
        Operand { text, ty: self.ty, range: self.range, shape }
    }

    /// The quantity as a user of `cpa.h` would write it; `None` for an offset.
    pub fn in_source(&self, machine: MachineModel) -> Option<Operand> {
        Some(match &self.measure {
            Measure::Integer(path) => self.spelled(path.text.clone(), Shape::Lvalue),
            Measure::BytesLeft(pointer) => {
                Operand { range: self.range, ..Operand::bytes_left(&pointer.text, machine) }
            }
            Measure::Offset(_) => return None,
            Measure::Distance { to, from, counts_characters } => {
                let cast = if *counts_characters { "" } else { "(char *)" };
                self.spelled(format!("{cast}{} - {cast}{}", to.text, from.text), Shape::Difference)
            }
        })
    }

    fn guarded(&self, condition: String) -> String {
        match &self.nullable {
            Some(pointer) => format!("!{} || {condition}", pointer.text),
            None => condition,
        }
    }
}

/// A fact that holds in some abstract states.
#[derive(Clone, Debug)]
pub enum Statement {
    /// What only a person can use.
    Remark(String),
    /// A pointer has no object, and has this address.
    Address(Path, i128),
    /// A pointer is not null.
    NotNull(Path),
    /// A quantity lies in its range.
    Range(Quantity),
    /// `factors[0] * sides[0] <= factors[1] * sides[1] + excess`, or the equation.
    Relation {
        /// The lesser quantity, and the greater one.
        sides: Box<[Quantity; 2]>,
        /// Their positive factors.
        factors: [i128; 2],
        /// By how much the left product may exceed the right one.
        excess: i128,
        /// Whether both sides are equal.
        is_equation: bool,
    },
    /// A quantity leaves a constant remainder.
    Stride {
        /// The dividend.
        quantity: Quantity,
        /// The divisor, which is greater than 1.
        modulus: i128,
        /// The remainder, which is not negative.
        remainder: i128,
    },
    /// Unless a pointer is null, its object has a zero byte at or after it.
    Terminated(Path),
    /// The character at a pointer, or at an index from there, is zero.
    Terminator(Path, Option<Path>),
}

impl Statement {
    /// The lvalues that the statement is about.
    pub fn paths(&self) -> Vec<&Path> {
        match self {
            Self::Remark(_) => Vec::new(),
            Self::Address(path, _) | Self::NotNull(path) | Self::Terminated(path) => vec![path],
            Self::Range(quantity) | Self::Stride { quantity, .. } => quantity.measure.paths(),
            Self::Relation { sides, .. } => {
                sides.iter().flat_map(|it| it.measure.paths()).collect()
            }
            Self::Terminator(pointer, index) => [pointer].into_iter().chain(index).collect(),
        }
    }

    /// The statement as a condition in C, in which `spell` writes the quantities. `None` if the
    /// condition would be trivial, or C has none.
    pub fn condition(
        &self,
        machine: MachineModel,
        spell: impl Fn(&Quantity) -> Option<Operand>,
    ) -> Option<String> {
        Some(match self {
            Self::Remark(_) | Self::Terminated(_) => return None,
            Self::Address(pointer, 0) => format!("{} == 0", pointer.text),
            Self::Address(pointer, address) => format!("{} == (void *){address:#x}", pointer.text),
            Self::NotNull(pointer) => format!("{} != 0", pointer.text),
            Self::Range(quantity) => quantity.guarded(spell(quantity)?.bounds()?),
            &Self::Relation {
                ref sides,
                factors: [left_factor, right_factor],
                excess,
                is_equation,
            } => {
                let [lesser, greater] = &**sides;
                let (left, right) = (spell(lesser)?, spell(greater)?);
                let comparison =
                    Comparison { left, left_factor, right, right_factor, excess, is_equation };
                greater.guarded(comparison.text(machine)?)
            }
            Self::Stride { quantity, modulus, remainder } => {
                // The remainder of C has the sign of the dividend.
                let operand = spell(quantity).filter(|it| it.range.low >= 0 || *remainder == 0)?;
                let text = match operand.shape {
                    Shape::Lvalue => operand.text,
                    Shape::Difference => format!("({})", operand.text),
                    Shape::BytesLeft => return None,
                };
                format!("{text} % {modulus} == {remainder}")
            }
            Self::Terminator(pointer, None) => format!("*{} == 0", pointer.text),
            Self::Terminator(pointer, Some(index)) => {
                format!("{}[{}] == 0", pointer.text, index.text)
            }
        })
    }
}

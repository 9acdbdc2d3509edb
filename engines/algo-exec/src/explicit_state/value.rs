// SPDX-License-Identifier: Apache-2.0
//! Abstract values of variables and expressions.

use numeric::Interval;

use super::path_condition::{PathCondition, Symbol};

/// The value of a variable.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Val {
    /// Unconstrained, or dead.
    Any,
    Const(i128),
    /// The symbol plus this number, as mathematical integers; in the range of the variable's type.
    Sym(Symbol, i128),
}

impl Val {
    /// The value as an operand; `None` if it is unconstrained.
    #[inline]
    pub(crate) fn known(self) -> Option<Operand> {
        match self {
            Val::Any => None,
            Val::Const(value) => Some(Operand::Const(value)),
            Val::Sym(symbol, offset) => Some(Operand::Sym(symbol, offset)),
        }
    }
}

/// The abstract value of an expression.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Operand {
    Const(i128),
    Sym(Symbol, i128),
    Range(Interval),
}

impl Operand {
    pub(crate) fn constant(self) -> Option<i128> {
        if let Operand::Const(value) = self { Some(value) } else { None }
    }

    #[inline]
    pub(crate) fn bounds(self, symbols: &PathCondition) -> Interval {
        match self {
            Operand::Const(value) => Interval { low: value, high: value },
            Operand::Sym(symbol, offset) => {
                // Machine integers cannot overflow here, so skip the saturating arithmetic.
                let Interval { low, high } = symbols.bounds(symbol);
                Interval { low: low + offset, high: high + offset }
            }
            Operand::Range(bounds) => bounds,
        }
    }
}

impl From<Interval> for Operand {
    fn from(bounds: Interval) -> Self {
        bounds.as_constant().map_or(Operand::Range(bounds), Operand::Const)
    }
}

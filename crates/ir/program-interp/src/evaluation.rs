// SPDX-License-Identifier: Apache-2.0
//! Evaluates expressions, and tracks which of their bits are poison.

use cfa::eval::{apply, binary_value, cmp_value};
use cfa::{BinOp, ExprId, ExprKind, Exprs, Undefined, VarId};
use rustc_hash::FxHashMap;

/// Evaluating an expression up to this depth again is cheaper than remembering its value.
const SHALLOW: u32 = 6;

/// The value of a variable or an expression.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Value {
    pub(crate) number: i128,
    /// A mask of the bits of `number` that are indeterminate.
    pub(crate) poison: i128,
}

impl Value {
    pub(crate) const POISON: Self = Self { number: 0, poison: !0 };

    pub(crate) fn known(number: i128) -> Self {
        Self { number, poison: 0 }
    }

    /// The number, if none of its bits is poison.
    #[inline]
    pub(crate) fn as_known(self) -> Option<i128> {
        (self.poison == 0).then_some(self.number)
    }
}

/// The evaluation of expressions in one state.
pub(crate) struct Evaluation<'a> {
    exprs: &'a Exprs,
    variables: &'a [Value],
    numbers: FxHashMap<ExprId, i128>,
    /// The first undefined operation. The evaluation goes on with 0 as its result.
    pub(crate) undefined: Option<Undefined>,
    /// The first variable with poison that was read.
    pub(crate) poisoned: Option<VarId>,
    /// The number of operators that were applied.
    pub(crate) operators: usize,
}

impl<'a> Evaluation<'a> {
    pub(crate) fn new(exprs: &'a Exprs, variables: &'a [Value]) -> Self {
        let numbers = FxHashMap::default();
        Self { exprs, variables, numbers, undefined: None, poisoned: None, operators: 0 }
    }

    /// The value of an expression. The operands that C skips are not evaluated.
    #[inline(always)]
    pub(crate) fn number(&mut self, id: ExprId) -> i128 {
        match self.exprs.get(id).kind {
            ExprKind::Const(number) => number,
            ExprKind::Var(var) => {
                let Value { number, poison } = self.variables[var.index()];
                if poison != 0 {
                    self.poisoned.get_or_insert(var);
                }
                number
            }
            _ => self.apply_operator(id),
        }
    }

    fn apply_operator(&mut self, id: ExprId) -> i128 {
        self.operators += 1;
        let is_remembered = self.operators > 1 << SHALLOW && self.exprs.depth(id) > SHALLOW;
        if is_remembered && let Some(&number) = self.numbers.get(&id) {
            return number;
        }
        let expr = self.exprs.get(id);
        let result = match expr.kind {
            ExprKind::Binary(op, a, b) => binary_value(op, expr.ty, self.number(a), self.number(b)),
            ExprKind::Cmp(op, a, b) => Ok(cmp_value(op, self.number(a), self.number(b)).into()),
            ExprKind::Cast(a) => Ok(expr.ty.wrap(self.number(a))),
            ExprKind::And(a, b) => Ok((self.number(a) != 0 && self.number(b) != 0).into()),
            ExprKind::Or(a, b) => Ok((self.number(a) != 0 || self.number(b) != 0).into()),
            ExprKind::Ite(condition, yes, no) => {
                let chosen = if self.number(condition) != 0 { yes } else { no };
                Ok(self.number(chosen))
            }
            _ => {
                let mut numbers = [0; 2];
                for (number, operand) in numbers.iter_mut().zip(self.exprs.operands(id)) {
                    *number = self.number(operand);
                }
                apply(expr, numbers)
            }
        };
        let number = result.unwrap_or_else(|undefined| {
            self.undefined.get_or_insert(undefined);
            0
        });
        if is_remembered {
            self.numbers.insert(id, number);
        }
        number
    }

    /// The mask of the bits of an expression that depend on poison. The expression must be total.
    /// `masks` remembers the results for its operands.
    ///
    /// Bitwise operators and casts are exact, since a variable may hold a small structure of which
    /// only some members are initialised.
    pub(crate) fn poison(&mut self, id: ExprId, masks: &mut FxHashMap<ExprId, i128>) -> i128 {
        if let Some(&mask) = masks.get(&id) {
            return mask;
        }
        let expr = self.exprs.get(id);
        let mut of_operands = [0; 3];
        for (mask, operand) in of_operands.iter_mut().zip(self.exprs.operands(id)) {
            *mask = self.poison(operand, masks);
        }
        let mask = expr.ty.wrap(match (&expr.kind, of_operands) {
            (ExprKind::Var(var), _) => self.variables[var.index()].poison,
            (_, [0, 0, 0]) => 0,
            (ExprKind::Cast(_), [mask, ..]) => mask,
            (&ExprKind::Binary(BinOp::BitAnd, a, b), [of_a, of_b, _]) => {
                let may_be_set = (self.number(a) | of_a) & (self.number(b) | of_b);
                (of_a | of_b) & may_be_set
            }
            (ExprKind::Binary(BinOp::BitOr | BinOp::BitXor, ..), [of_a, of_b, _]) => of_a | of_b,
            (&ExprKind::Binary(BinOp::Shl | BinOp::Shr, _, amount), [mask, 0, _]) => {
                apply(expr, [mask, self.number(amount)]).unwrap_or(!0)
            }
            (&ExprKind::And(a, _), [0, ..]) if self.number(a) == 0 => 0,
            (&ExprKind::Or(a, _), [0, ..]) if self.number(a) != 0 => 0,
            (&ExprKind::Ite(condition, ..), [0, yes, _]) if self.number(condition) != 0 => yes,
            (ExprKind::Ite(..), [0, _, no]) => no,
            _ => !0,
        });
        masks.insert(id, mask);
        mask
    }
}

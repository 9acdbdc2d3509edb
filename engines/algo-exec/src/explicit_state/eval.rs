// SPDX-License-Identifier: Apache-2.0
//! Symbolic evaluation with case splits.
//!
//! If a result depends on an undecided constraint, evaluation returns that constraint as a
//! [`Split`]; the caller forks the state and retries. Operations that no split makes exact, such as
//! products of symbols, are over-approximated by intervals.

use cfa::eval::cmp_value;
use cfa::{BinOp, CmpOp, ExprId, ExprKind, Exprs, IntTy, floats};
use numeric::Interval;

use super::path_condition::{Order, Symbol};
use super::state::{Split, State};
use super::value::{Operand, Val};

/// Expressions with a larger tree size evaluate to top.
const MAX_TREE_SIZE: u32 = 4096;
/// Symbols with at most this many values are enumerated when that makes evaluation exact.
const MAX_ENUMERATED: i128 = 16;

/// Evaluates expressions in one state.
pub(crate) struct Eval<'a> {
    pub(crate) exprs: &'a Exprs,
    pub(crate) sizes: &'a [u32],
    pub(crate) state: &'a State,
}

impl Eval<'_> {
    /// The value of an expression.
    pub(crate) fn value(&self, id: ExprId) -> Result<Operand, Split> {
        let ty = self.exprs.ty(id);
        if self.sizes[id.index()] > MAX_TREE_SIZE {
            return Ok(any(ty));
        }
        match self.small(id) {
            Some(value) => Ok(Operand::Const(value.into())),
            None => self.expr(id),
        }
    }

    /// The value as an address or size, if it is constant.
    pub(crate) fn number(&self, id: ExprId) -> Result<Option<u64>, Split> {
        if self.sizes[id.index()] > MAX_TREE_SIZE {
            return Ok(None);
        }
        if let Some(value) = self.small(id) {
            return Ok(u64::try_from(value).ok());
        }
        Ok(self.exact(id)?.constant().and_then(|value| u64::try_from(value).ok()))
    }

    /// Whether an expression is not zero, if that is known.
    pub(crate) fn truth(&self, id: ExprId) -> Result<Option<bool>, Split> {
        if self.sizes[id.index()] > MAX_TREE_SIZE {
            return Ok(None);
        }
        match self.small(id) {
            Some(value) => Ok(Some(value != 0)),
            None => self.holds(id),
        }
    }

    /// Fast path for the common case: all operands are constants and everything fits in `i64`.
    fn small(&self, id: ExprId) -> Option<i64> {
        let expr = self.exprs.get(id);
        let within = |value: i64| (expr.ty.wrap(value.into()) == value.into()).then_some(value);
        match expr.kind {
            ExprKind::Const(value) => i64::try_from(value).ok(),
            ExprKind::Var(var) => match self.state.vars[var.index()] {
                Val::Const(value) => i64::try_from(value).ok(),
                Val::Any | Val::Sym(..) => None,
            },
            ExprKind::Binary(BinOp::Add, left, right) => {
                within(self.small(left)?.checked_add(self.small(right)?)?)
            }
            ExprKind::Binary(BinOp::Sub, left, right) => {
                within(self.small(left)?.checked_sub(self.small(right)?)?)
            }
            ExprKind::Cast(arg) => within(self.small(arg)?),
            ExprKind::Cmp(op, left, right) => {
                Some(cmp_value(op, self.small(left)?.into(), self.small(right)?.into()).into())
            }
            ExprKind::Not(arg) => Some((self.small(arg)? == 0).into()),
            ExprKind::And(left, right) => {
                Some((self.small(left)? != 0 && self.small(right)? != 0).into())
            }
            ExprKind::Or(left, right) => {
                Some((self.small(left)? != 0 || self.small(right)? != 0).into())
            }
            ExprKind::Ite(cond, yes, no) => {
                self.small(if self.small(cond)? != 0 { yes } else { no })
            }
            _ => None,
        }
    }

    // Recursion is fine: the lowering bounds the depth of expressions.
    fn expr(&self, id: ExprId) -> Result<Operand, Split> {
        let expr = self.exprs.get(id);
        let ty = expr.ty;
        // Floating-point operations are evaluated on constants only.
        let fold = |arg, f: &dyn Fn(i128) -> Option<i128>| {
            self.expr(arg).map(|arg| arg.constant().and_then(f).map_or(any(ty), Operand::Const))
        };
        Ok(match expr.kind {
            ExprKind::Const(value) => Operand::Const(value),
            ExprKind::Var(var) => self.state.var(var.index()).known().ok_or(Split::Fresh(var))?,
            ExprKind::Unary(op, arg) => self.bounds(self.exact(arg)?).unary(op, ty).into(),
            ExprKind::Binary(op, left, right) => self.binary(op, ty, left, right)?,
            ExprKind::Cmp(CmpOp::Ne, left, right) if self.exprs.as_const(right) == Some(0) => {
                let left = self.expr(left)?;
                match self.bounds(left) {
                    // Already Boolean, so no split is needed.
                    Interval::BOOL => left,
                    _ => truth_value(self.compare(CmpOp::Ne, left, Operand::Const(0))?),
                }
            }
            ExprKind::Cmp(..)
            | ExprKind::FloatCmp(..)
            | ExprKind::Not(_)
            | ExprKind::And(..)
            | ExprKind::Or(..) => truth_value(self.holds(id)?),
            ExprKind::Ite(cond, yes, no) => match self.holds(cond)? {
                Some(true) => self.expr(yes)?,
                Some(false) => self.expr(no)?,
                None => {
                    let (yes, no) = (self.expr(yes)?, self.expr(no)?);
                    if yes == no { yes } else { self.bounds(yes).join(self.bounds(no)).into() }
                }
            },
            ExprKind::Cast(arg) => self.fit(self.expr(arg)?, ty)?,
            ExprKind::Float(op, float, left, right) => {
                let left = self.expr(left)?.constant();
                fold(right, &|right| Some(floats::binary(op, float, left?, right)))?
            }
            ExprKind::FloatFn(f, float, arg) => {
                fold(arg, &|x| Some(floats::function(f, float, x)))?
            }
            ExprKind::FloatFromInt(to, arg) => fold(arg, &|x| Some(floats::from_int(to, x)))?,
            ExprKind::FloatToInt(from, arg) => fold(arg, &|x| floats::to_int(from, x, ty).ok())?,
            ExprKind::FloatToFloat(from, arg) => fold(arg, &|x| Some(floats::convert(from, x)))?,
            ExprKind::Pointer(_) => cfa::removed_by_passes(),
        })
    }

    fn bounds(&self, known: Operand) -> Interval {
        known.bounds(&self.state.symbols)
    }

    /// Evaluates an expression, enumerating a symbol with few values.
    fn exact(&self, id: ExprId) -> Result<Operand, Split> {
        let known = self.expr(id)?;
        if let Operand::Sym(symbol, _) = known {
            let Interval { low, high } = self.state.symbols.bounds(symbol);
            if high - low < MAX_ENUMERATED {
                return Err(Split::AtMost(symbol, low + (high - low) / 2));
            }
        }
        Ok(known)
    }

    /// Converts a mathematical integer to a type, modulo 2^bits.
    pub(crate) fn fit(&self, known: Operand, ty: IntTy) -> Result<Operand, Split> {
        let Interval { low, high } = self.bounds(known);
        if ty.min() <= low && high <= ty.max() {
            return Ok(if low == high { Operand::Const(low) } else { known });
        }
        let window = |value: i128| (value - ty.min()) >> ty.bits;
        let (first, last) = (window(low), window(high));
        let end = |window: i128| ty.max() + (window << ty.bits);
        match known {
            Operand::Const(value) => Ok(Operand::Const(ty.wrap(value))),
            Operand::Sym(symbol, offset) if first == last => {
                Ok(Operand::Sym(symbol, offset - (first << ty.bits)))
            }
            Operand::Sym(symbol, offset) if last - first <= 3 => {
                Err(Split::AtMost(symbol, end(first) - offset))
            }
            Operand::Sym(..) | Operand::Range(_) => Ok(self.bounds(known).wrap(ty).into()),
        }
    }

    fn binary(&self, op: BinOp, ty: IntTy, left: ExprId, right: ExprId) -> Result<Operand, Split> {
        if matches!(op, BinOp::Add | BinOp::Sub) {
            let (a, b) = (self.expr(left)?, self.expr(right)?);
            let sum = match (op, a, b) {
                (BinOp::Add, Operand::Sym(symbol, offset), Operand::Const(value))
                | (BinOp::Add, Operand::Const(value), Operand::Sym(symbol, offset)) => {
                    Some(Operand::Sym(symbol, offset + value))
                }
                (BinOp::Sub, Operand::Sym(symbol, offset), Operand::Const(value)) => {
                    Some(Operand::Sym(symbol, offset - value))
                }
                (BinOp::Sub, Operand::Sym(a, first), Operand::Sym(b, second)) if a == b => {
                    Some(Operand::Const(first - second))
                }
                _ => None,
            };
            if let Some(sum) = sum {
                return self.fit(sum, ty);
            }
        }
        let (a, b) = (self.exact(left)?, self.exact(right)?);
        // Undefined operations yield top.
        Ok(self.bounds(a).binary(op, ty, self.bounds(b)).map_or(any(ty), Operand::from))
    }

    fn holds(&self, id: ExprId) -> Result<Option<bool>, Split> {
        Ok(match self.exprs.get(id).kind {
            ExprKind::Cmp(op, left, right) => {
                let (left, right) = (self.expr(left)?, self.expr(right)?);
                self.compare(op, left, right)?
            }
            ExprKind::FloatCmp(op, ty, left, right) => {
                let operands = self.expr(left)?.constant().zip(self.expr(right)?.constant());
                operands.map(|(left, right)| floats::compare(op, ty, left, right))
            }
            ExprKind::Not(arg) => self.holds(arg)?.map(|truth| !truth),
            ExprKind::And(left, right) => match self.holds(left)? {
                Some(false) => Some(false),
                Some(true) => self.holds(right)?,
                None => (self.holds(right)? == Some(false)).then_some(false),
            },
            ExprKind::Or(left, right) => match self.holds(left)? {
                Some(true) => Some(true),
                Some(false) => self.holds(right)?,
                None => (self.holds(right)? == Some(true)).then_some(true),
            },
            _ => {
                let value = self.expr(id)?;
                self.compare(CmpOp::Ne, value, Operand::Const(0))?
            }
        })
    }

    fn compare(&self, op: CmpOp, left: Operand, right: Operand) -> Result<Option<bool>, Split> {
        if let Some(truth) = self.bounds(left).compare(op, self.bounds(right)) {
            return Ok(Some(truth));
        }
        match (left, right) {
            (Operand::Sym(symbol, offset), Operand::Const(value))
            | (Operand::Const(value), Operand::Sym(symbol, offset)) => {
                let value = value - offset;
                match (op, matches!(left, Operand::Sym(..))) {
                    (CmpOp::Eq | CmpOp::Ne, _) if self.state.symbols.excludes(symbol, value) => {
                        Ok(Some(op == CmpOp::Ne))
                    }
                    (CmpOp::Eq | CmpOp::Ne, _) => Err(Split::Is(symbol, value)),
                    // `value < symbol` is the negation of `symbol <= value`.
                    (CmpOp::Le, true) | (CmpOp::Lt, false) => Err(Split::AtMost(symbol, value)),
                    (CmpOp::Lt, true) | (CmpOp::Le, false) => Err(Split::AtMost(symbol, value - 1)),
                }
            }
            (Operand::Sym(a, first), Operand::Sym(b, second)) if a == b => {
                Ok(Some(cmp_value(op, first, second)))
            }
            (Operand::Sym(a, first), Operand::Sym(b, second)) if first == second => {
                self.ordered(op, a, b)
            }
            _ => Ok(None),
        }
    }

    /// Compares two symbols.
    fn ordered(&self, op: CmpOp, a: Symbol, b: Symbol) -> Result<Option<bool>, Split> {
        let order = self.state.symbols.order(a, b);
        match op {
            CmpOp::Eq | CmpOp::Ne => match order {
                Some(Order::Less | Order::Different | Order::Greater) => Ok(Some(op == CmpOp::Ne)),
                Some(Order::LessOrEqual | Order::GreaterOrEqual) | None => Err(Split::Equal(a, b)),
            },
            CmpOp::Lt => match order {
                Some(Order::Less) => Ok(Some(true)),
                Some(Order::Greater | Order::GreaterOrEqual) => Ok(Some(false)),
                // For distinct symbols, `a < b` is equivalent to `a <= b`.
                Some(Order::Different) => Err(Split::Order(a, b)),
                Some(Order::LessOrEqual) | None => Err(Split::Order(b, a)),
            },
            CmpOp::Le => match order {
                Some(Order::Less | Order::LessOrEqual) => Ok(Some(true)),
                Some(Order::Greater) => Ok(Some(false)),
                Some(Order::Different | Order::GreaterOrEqual) | None => Err(Split::Order(a, b)),
            },
        }
    }
}

fn any(ty: IntTy) -> Operand {
    Operand::Range(Interval::of_type(ty))
}

fn truth_value(truth: Option<bool>) -> Operand {
    truth.map_or(Operand::Range(Interval::BOOL), |truth| Operand::Const(i128::from(truth)))
}

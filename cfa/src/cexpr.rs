// SPDX-License-Identifier: Apache-2.0
//! Translation of IR expressions to C, using the names in scope at a source location.
//!
//! The result has the same value under C11 6.3.1 and 6.5 and no undefined behaviour: arithmetic
//! that may overflow is done unsigned and converted back. Invariants are weakened by replacing
//! inexpressible parts (unnamed variables, float bits, addresses) with true.

use std::collections::BTreeMap;

use crate::names::Name;
use crate::{
    BinOp, CmpOp, ExprId, ExprKind, Exprs, FloatOp, FloatTy, IntTy, Program, UnOp, VarId, floats,
};

/// The maximum length of the text of a printed C expression. Longer expressions are left out.
const MAX_LENGTH: usize = 2000;
/// Expressions nested deeper than this are left out.
const MAX_DEPTH: u32 = 60;

/// Operator precedence.
mod precedence {
    pub(super) const COND: u8 = 1;
    pub(super) const OR: u8 = 2;
    pub(super) const AND: u8 = 3;
    pub(super) const BITS: u8 = 4;
    pub(super) const EQ: u8 = 5;
    pub(super) const REL: u8 = 6;
    pub(super) const SHIFT: u8 = 7;
    pub(super) const ADD: u8 = 8;
    pub(super) const MUL: u8 = 9;
    pub(super) const UNARY: u8 = 10;
    pub(super) const PRIMARY: u8 = 11;
}

/// A C expression.
#[derive(Clone, Debug)]
struct CExpr {
    text: String,
    precedence: u8,
    /// The type that C gives the printed text. This is the type of the IR expression, except that a
    /// type no wider than `int` may be replaced by another such type.
    ty: IntTy,
}

impl CExpr {
    fn new(text: String, precedence: u8, ty: IntTy) -> Option<Self> {
        (text.len() <= MAX_LENGTH).then_some(Self { text, precedence, ty })
    }

    /// The text of the expression, parenthesised if its precedence is lower than `precedence`.
    fn within(&self, precedence: u8) -> String {
        if self.precedence < precedence { format!("({})", self.text) } else { self.text.clone() }
    }

    fn cast(&self, ty: IntTy) -> Option<Self> {
        if self.ty == ty {
            return Some(self.clone());
        }
        Self::new(
            format!("({}){}", ty.c_name(), self.within(precedence::UNARY)),
            precedence::UNARY,
            ty,
        )
    }

    /// The type after the integer promotions.
    fn promoted(&self) -> IntTy {
        if self.ty.bits < 32 { IntTy::INT } else { self.ty }
    }
}

/// A C constant expression for `value`. The expression has the type `ty` if `ty` is at least as
/// wide as `int`, and otherwise the type `int`.
pub fn literal(value: i128, ty: IntTy) -> String {
    let suffix = match (ty.bits, ty.signed) {
        (64, true) => "LL",
        (64, false) => "ULL",
        (32, false) => "U",
        _ => "",
    };
    // The least value has no literal: 2147483648 does not fit into int.
    if ty.bits >= 32 && value == ty.min() && ty.signed {
        return format!("(-{}{suffix} - 1)", ty.max());
    }
    format!("{value}{suffix}")
}

/// Prints `id` as a C expression with the same value, using `names` for the variables; `None` if it
/// cannot be printed. `names` may also name integer variables that the program does not have.
pub fn expression(
    program: &Program,
    exprs: &Exprs,
    id: ExprId,
    names: &BTreeMap<VarId, Name>,
) -> Option<String> {
    Writer { program, exprs, names, as_written: false }.text(id)
}

/// Like [`expression`], but signed sums and products stay signed and may overflow. This is for an
/// expression that the program itself evaluates in the same state.
pub fn as_written(
    program: &Program,
    exprs: &Exprs,
    id: ExprId,
    names: &BTreeMap<VarId, Name>,
) -> Option<String> {
    Writer { program, exprs, names, as_written: true }.text(id)
}

/// A C expression implied by a formula in disjunctive normal form; `None` if it would be trivial.
pub fn invariant(
    program: &Program,
    exprs: &Exprs,
    disjuncts: &[Vec<ExprId>],
    names: &BTreeMap<VarId, Name>,
) -> Option<String> {
    let writer = Writer { program, exprs, names, as_written: false };
    let mut cases: Vec<CExpr> = Vec::new();
    for case in disjuncts {
        let parts = case.iter().filter_map(|&conjunct| writer.weakened(conjunct));
        let case = parts.reduce(|all, part| conjunction(&all, &part))?;
        if !cases.iter().any(|other| other.text == case.text) {
            cases.push(case);
        }
    }
    let any = cases.into_iter().reduce(|any, case| disjunction(&any, &case))?;
    (any.text.len() <= 4 * MAX_LENGTH).then_some(any.text)
}

fn conjunction(left: &CExpr, right: &CExpr) -> CExpr {
    let text = format!("{} && {}", left.within(precedence::AND), right.within(precedence::AND));
    CExpr { text, precedence: precedence::AND, ty: IntTy::INT }
}

fn disjunction(left: &CExpr, right: &CExpr) -> CExpr {
    // Conjunctions within disjunctions get parentheses, for the reader and for compilers that warn
    // otherwise.
    let side = |piece: &CExpr| {
        if piece.precedence == precedence::OR {
            piece.text.clone()
        } else {
            piece.within(precedence::BITS)
        }
    };
    CExpr {
        text: format!("{} || {}", side(left), side(right)),
        precedence: precedence::OR,
        ty: IntTy::INT,
    }
}

struct Writer<'a> {
    program: &'a Program,
    exprs: &'a Exprs,
    names: &'a BTreeMap<VarId, Name>,
    /// Whether signed arithmetic is kept even if it may overflow.
    as_written: bool,
}

impl Writer<'_> {
    /// Whether an expression is shallow enough to print, and defined in every state.
    fn is_printable(&self, id: ExprId) -> bool {
        self.exprs.depth(id) <= MAX_DEPTH && self.exprs.is_total(id)
    }

    fn text(&self, id: ExprId) -> Option<String> {
        if !self.is_printable(id) {
            return None;
        }
        Some(self.value(id)?.text)
    }

    /// Prints a C condition that the condition `id` implies, by leaving out conjuncts that cannot
    /// be printed. Returns `None` if nothing but "true" remains.
    fn weakened(&self, id: ExprId) -> Option<CExpr> {
        if !self.is_printable(id) {
            return None;
        }
        match self.exprs.get(id).kind {
            ExprKind::And(left, right) => match (self.weakened(left), self.weakened(right)) {
                (Some(left), Some(right)) => Some(conjunction(&left, &right)),
                (one, other) => one.or(other),
            },
            ExprKind::Or(left, right) => {
                Some(disjunction(&self.weakened(left)?, &self.weakened(right)?))
            }
            ExprKind::Ite(_, yes, no) => self
                .value(id)
                .or_else(|| Some(disjunction(&self.weakened(yes)?, &self.weakened(no)?))),
            ExprKind::Const(value) if value != 0 => None,
            _ => self.value(id),
        }
    }

    fn name(&self, var: VarId) -> Option<&Name> {
        self.names.get(&var)
    }

    fn is_pointer(&self, id: ExprId) -> bool {
        matches!(self.exprs.get(id).kind, ExprKind::Var(var) if self.name(var).is_some_and(|name| name.pointer))
    }

    /// A cheap interval that contains the expression's values.
    fn range(&self, id: ExprId) -> (i128, i128) {
        let expr = self.exprs.get(id);
        let all = (expr.ty.min(), expr.ty.max());
        let within =
            |low: i128, high: i128| if low >= all.0 && high <= all.1 { (low, high) } else { all };
        match expr.kind {
            ExprKind::Const(value) => (value, value),
            ExprKind::Cmp(..) | ExprKind::Not(_) | ExprKind::And(..) | ExprKind::Or(..) => (0, 1),
            ExprKind::Cast(inner) => {
                let (low, high) = self.range(inner);
                within(low, high)
            }
            ExprKind::Binary(op, left, right) => {
                let ((a, b), (c, d)) = (self.range(left), self.range(right));
                match op {
                    BinOp::Add => within(a + c, b + d),
                    BinOp::Sub => within(a - d, b - c),
                    BinOp::Mul => {
                        let products =
                            [(a, c), (a, d), (b, c), (b, d)].map(|(x, y)| x.saturating_mul(y));
                        let least = products.iter().min().expect("there are four");
                        within(*least, *products.iter().max().expect("there are four"))
                    }
                    _ => all,
                }
            }
            _ => all,
        }
    }

    fn value(&self, id: ExprId) -> Option<CExpr> {
        let expr = self.exprs.get(id);
        let ty = expr.ty;
        match expr.kind {
            ExprKind::Const(value) => {
                let text = literal(value, ty);
                let precedence =
                    if text.starts_with('-') { precedence::UNARY } else { precedence::PRIMARY };
                CExpr::new(text, precedence, if ty.bits < 32 { IntTy::INT } else { ty })
            }
            ExprKind::Var(var) => {
                let name = self.name(var).filter(|name| !name.pointer)?;
                let known = self.program.vars.get(var.index());
                known
                    .is_none_or(|known| known.float.is_none() && known.ty == ty)
                    .then(|| CExpr::new(name.text.clone(), precedence::PRIMARY, ty))?
            }
            ExprKind::Unary(op, arg) => self.unary(op, arg, ty),
            ExprKind::Binary(op, left, right) => self.binary(id, op, left, right, ty),
            ExprKind::Cmp(op, left, right) => self.compare(op, left, right),
            ExprKind::Not(arg) if self.is_pointer(arg) => self.pointers(CmpOp::Eq, arg, None),
            ExprKind::Not(arg) => {
                let text = format!("!{}", self.value(arg)?.within(precedence::UNARY));
                CExpr::new(text, precedence::UNARY, IntTy::INT)
            }
            ExprKind::And(left, right) => {
                Some(conjunction(&self.value(left)?, &self.value(right)?))
            }
            ExprKind::Or(left, right) => Some(disjunction(&self.value(left)?, &self.value(right)?)),
            ExprKind::Ite(cond, yes, no) => {
                let (cond, yes, no) =
                    (self.value(cond)?, self.value(yes)?.cast(ty)?, self.value(no)?.cast(ty)?);
                let stronger = precedence::COND + 1;
                let text = format!(
                    "{} ? {} : {}",
                    cond.within(stronger),
                    yes.within(stronger),
                    no.within(stronger)
                );
                CExpr::new(text, precedence::COND, if ty.bits < 32 { IntTy::INT } else { ty })
            }
            ExprKind::Cast(arg) => {
                let inner = self.value(arg)?;
                // Promotions are implicit.
                let from = self.exprs.ty(arg);
                if ty == IntTy::INT && from.bits < 32 { Some(inner) } else { inner.cast(ty) }
            }
            ExprKind::FloatCmp(op, format, left, right) => {
                let (sign, precedence) = operator(op);
                let (left, right) = (self.float(left, format)?, self.float(right, format)?);
                CExpr::new(format!("{left} {sign} {right}"), precedence, IntTy::INT)
            }
            ExprKind::Float(..)
            | ExprKind::FloatFn(..)
            | ExprKind::FloatFromInt(..)
            | ExprKind::FloatToInt(..)
            | ExprKind::FloatToFloat(..) => None,
            ExprKind::Pointer(_) => crate::removed_by_passes(),
        }
    }

    fn unary(&self, op: UnOp, arg: ExprId, ty: IntTy) -> Option<CExpr> {
        let inner = self.value(arg)?;
        let sign = if op == UnOp::Neg { "-" } else { "~" };
        let wide = if ty.bits < 32 { IntTy::INT } else { ty };
        if op == UnOp::Neg && ty.bits >= 32 && ty.signed && self.range(arg).0 == ty.min() {
            let unsigned = IntTy { signed: false, ..ty };
            let zero = literal(0, unsigned);
            let text = format!("{zero} - {}", inner.cast(unsigned)?.within(precedence::UNARY));
            return CExpr::new(text, precedence::ADD, unsigned)?.cast(ty);
        }
        let inner = if ty.bits < 32 { inner } else { inner.cast(ty)? };
        // Two signs in a row would be a decrement.
        let text = format!("{sign}{}", inner.within(precedence::PRIMARY));
        CExpr::new(text, precedence::UNARY, wide)?.cast(if ty.bits < 32 { ty } else { wide })
    }

    fn binary(
        &self,
        id: ExprId,
        op: BinOp,
        left: ExprId,
        right: ExprId,
        ty: IntTy,
    ) -> Option<CExpr> {
        let (sign, precedence) = match op {
            BinOp::Add => ("+", precedence::ADD),
            BinOp::Sub => ("-", precedence::ADD),
            BinOp::Mul => ("*", precedence::MUL),
            BinOp::MulOverflows => return None,
            BinOp::Div => ("/", precedence::MUL),
            BinOp::Rem => ("%", precedence::MUL),
            BinOp::Shl => ("<<", precedence::SHIFT),
            BinOp::Shr => (">>", precedence::SHIFT),
            BinOp::BitAnd => ("&", precedence::BITS),
            BinOp::BitOr => ("|", precedence::BITS),
            BinOp::BitXor => ("^", precedence::BITS),
        };
        let wraps = matches!(op, BinOp::Add | BinOp::Sub | BinOp::Mul | BinOp::Shl);
        // The type in which C shall compute.
        let unsigned = IntTy { bits: ty.bits.max(32), signed: false };
        let fits = self.as_written || self.range(id) != (ty.min(), ty.max());
        let at = match (wraps, ty.bits < 32) {
            (true, _) if ty.signed && ty.bits >= 32 && fits && op != BinOp::Shl => ty,
            (true, _) => unsigned,
            (false, true) => IntTy::INT,
            (false, false) => ty,
        };
        let (mut a, b) = (self.value(left)?, self.value(right)?);
        // One operand of that type is enough: no operand has a wider type, and to an unsigned one C
        // converts modulo 2^bits. The type of a shift is that of its left operand.
        let shift = matches!(op, BinOp::Shl | BinOp::Shr);
        if a.promoted() != at && (shift || b.promoted() != at) {
            a = a.cast(at)?;
        }
        // Bit operators and shifts are easily misread without parentheses.
        let own = if matches!(precedence, precedence::BITS | precedence::SHIFT) {
            precedence::UNARY
        } else {
            precedence
        };
        let result =
            CExpr::new(format!("{} {sign} {}", a.within(own), b.within(own + 1)), precedence, at)?;
        // Without wrap-around the value already fits the narrow type.
        if at == ty || !wraps { Some(result) } else { result.cast(ty) }
    }

    fn compare(&self, op: CmpOp, left: ExprId, right: ExprId) -> Option<CExpr> {
        if self.is_pointer(left) || self.is_pointer(right) {
            return match (self.exprs.as_const(left), self.exprs.as_const(right)) {
                (None, Some(0)) => self.pointers(op, left, None),
                (None, None) => self.pointers(op, left, Some(right)),
                _ => None,
            };
        }
        let (sign, precedence) = operator(op);
        let (left, right) = (self.value(left)?, self.value(right)?);
        let text =
            format!("{} {sign} {}", left.within(precedence + 1), right.within(precedence + 1));
        CExpr::new(text, precedence, IntTy::INT)
    }

    /// Prints `==` or `!=` between two named pointer variables, or between `left` and NULL if
    /// `right` is `None`. Returns `None` for other operators and operands.
    fn pointers(&self, op: CmpOp, left: ExprId, right: Option<ExprId>) -> Option<CExpr> {
        let name = |id: ExprId| match self.exprs.get(id).kind {
            ExprKind::Var(var) => {
                self.name(var).filter(|name| name.pointer).map(|name| name.text.as_str())
            }
            _ => None,
        };
        let sign = match op {
            CmpOp::Eq => "==",
            CmpOp::Ne => "!=",
            CmpOp::Lt | CmpOp::Le => return None,
        };
        let text = match right {
            None => format!("{} {sign} 0", name(left)?),
            Some(right) => format!("(void *){} {sign} (void *){}", name(left)?, name(right)?),
        };
        CExpr::new(text, precedence::EQ, IntTy::INT)
    }

    /// Prints `id`, which holds the bits of a number in `format`, as a floating-point expression of
    /// C, parenthesised unless atomic. Returns `None` unless it consists of named variables, finite
    /// constants and arithmetic operators.
    fn float(&self, id: ExprId, format: FloatTy) -> Option<String> {
        match self.exprs.get(id).kind {
            ExprKind::Var(var) if self.program.var(var).float == Some(format) => {
                Some(self.name(var)?.text.clone())
            }
            ExprKind::Const(bits) => {
                let text = floats::hexadecimal(format, bits);
                let finite = text.contains("0x") && !text.contains("nan");
                finite.then(|| if format == FloatTy::F32 { format!("{text}f") } else { text })
            }
            ExprKind::Float(op, of, left, right) if of == format => {
                let sign = match op {
                    FloatOp::Add => "+",
                    FloatOp::Sub => "-",
                    FloatOp::Mul => "*",
                    FloatOp::Div => "/",
                };
                Some(format!(
                    "({} {sign} {})",
                    self.float(left, format)?,
                    self.float(right, format)?
                ))
            }
            _ => None,
        }
    }
}

fn operator(op: CmpOp) -> (&'static str, u8) {
    match op {
        CmpOp::Eq => ("==", precedence::EQ),
        CmpOp::Ne => ("!=", precedence::EQ),
        CmpOp::Lt => ("<", precedence::REL),
        CmpOp::Le => ("<=", precedence::REL),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn extreme_constants_keep_their_type() {
        let ty = |bits, signed| IntTy { bits, signed };
        assert_eq!(literal(-2_147_483_648, ty(32, true)), "(-2147483647 - 1)");
        assert_eq!(literal(i128::from(i64::MIN), ty(64, true)), "(-9223372036854775807LL - 1)");
        assert_eq!(literal(i128::from(u64::MAX), ty(64, false)), "18446744073709551615ULL");
        assert_eq!(literal(-128, ty(8, true)), "-128");
        assert_eq!(literal(7, ty(32, false)), "7U");
    }
}

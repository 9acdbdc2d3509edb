// SPDX-License-Identifier: Apache-2.0
//! Human-readable infix notation.
//!
//! Suffixes `s` and `u` mark signed and unsigned operators, and bit-vector constants are printed as
//! signed. Shared subterms are repeated, so output is elided after [`BUDGET`] nodes; use `smtlib`
//! for large terms.

use std::fmt;

use super::ids::{Sort, TermId};
use super::node::{BvBin, BvCmp, BvUn, FpBin, FpCmp, FpUn, Rounding, Term};
use super::semantics::to_signed;
use super::store::Terms;

/// Maximum number of nodes printed.
const BUDGET: usize = 4000;
/// Maximum depth printed.
const NESTING: usize = 200;

/// A term in infix notation, see [`Terms::display`].
pub struct Infix<'a> {
    terms: &'a Terms,
    root: TermId,
}

impl Terms {
    /// The term in infix notation.
    pub fn display(&self, t: TermId) -> Infix<'_> {
        Infix { terms: self, root: t }
    }
}

impl fmt::Display for Infix<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Printer { terms: self.terms, f, left: BUDGET, depth: 0 }.term(self.root, Level::Top)
    }
}

/// Operator precedence, lowest first.
#[derive(Copy, Clone, Eq, PartialEq, Ord, PartialOrd)]
enum Level {
    Top,
    Junction,
    Comparison,
    Sum,
    Product,
    Tight,
}

struct Printer<'a, 'f> {
    terms: &'a Terms,
    f: &'a mut fmt::Formatter<'f>,
    left: usize,
    depth: usize,
}

impl Printer<'_, '_> {
    fn term(&mut self, t: TermId, context: Level) -> fmt::Result {
        if self.left == 0 || self.depth > NESTING {
            return self.f.write_str("...");
        }
        let level = self.level(t);
        let (open, close) =
            if level <= context && level != Level::Tight { ("(", ")") } else { ("", "") };
        self.f.write_str(open)?;
        self.left -= 1;
        self.depth += 1;
        self.node(t)?;
        self.depth -= 1;
        self.f.write_str(close)
    }

    fn level(&self, t: TermId) -> Level {
        match *self.terms.get(t) {
            Term::And(_) | Term::Or(_) => Level::Junction,
            Term::Not(a) => match self.terms.get(a) {
                Term::Eq(..) | Term::BvCmp(..) | Term::IntLe(..) => Level::Comparison,
                _ => Level::Tight,
            },
            Term::Eq(..) | Term::BvCmp(..) | Term::IntLe(..) | Term::FpCmp(..) => Level::Comparison,
            Term::FpBin(FpBin::Add | FpBin::Sub, ..) => Level::Sum,
            Term::FpBin(..) => Level::Product,
            Term::IntAdd(_) | Term::BvBin(BvBin::Add | BvBin::Sub, ..) => Level::Sum,
            Term::BvUn(..)
            | Term::BvBin(..)
            | Term::IntMulConst(..)
            | Term::IntMul(..)
            | Term::IntDiv(..)
            | Term::IntMod(..) => Level::Product,
            _ => Level::Tight,
        }
    }

    fn list(&mut self, xs: &[TermId], separator: &str) -> fmt::Result {
        for (i, &x) in xs.iter().enumerate() {
            if i > 0 {
                self.f.write_str(separator)?;
            }
            if self.left == 0 {
                return self.f.write_str("...");
            }
            self.term(x, Level::Junction)?;
        }
        Ok(())
    }

    fn infix(&mut self, l: Level, a: TermId, op: &str, b: TermId) -> fmt::Result {
        // Sums are left-associative.
        let left = if l == Level::Sum && self.level(a) == l { Level::Comparison } else { l };
        self.term(a, left)?;
        write!(self.f, " {op} ")?;
        self.term(b, l)
    }

    fn call(&mut self, name: &str, args: &[TermId]) -> fmt::Result {
        write!(self.f, "{name}(")?;
        for (i, &x) in args.iter().enumerate() {
            if i > 0 {
                self.f.write_str(", ")?;
            }
            self.term(x, Level::Top)?;
        }
        self.f.write_str(")")
    }

    fn comparison(&mut self, t: TermId, negated: bool) -> fmt::Result {
        let level = Level::Comparison;
        match *self.terms.get(t) {
            Term::Eq(a, b) => {
                let op = match (self.terms.sort(a), negated) {
                    (Sort::Bool, false) => "<=>",
                    (Sort::Bool, true) => "xor",
                    (Sort::Bv(_) | Sort::Int | Sort::Array { .. }, false) => "=",
                    (Sort::Bv(_) | Sort::Int | Sort::Array { .. }, true) => "!=",
                };
                self.infix(level, a, op, b)
            }
            // The negation of a <= b is b < a; next to a constant the order is kept.
            Term::BvCmp(op, a, b) => {
                let sign = if op == BvCmp::Sle { 's' } else { 'u' };
                match (negated, self.terms.as_value(b)) {
                    (false, _) => self.infix(level, a, &format!("<={sign}"), b),
                    (true, Some(_)) => self.infix(level, a, &format!(">{sign}"), b),
                    (true, None) => self.infix(level, b, &format!("<{sign}"), a),
                }
            }
            Term::IntLe(a, b) => self.infix(level, a, if negated { ">" } else { "<=" }, b),
            _ => self.term(t, Level::Tight),
        }
    }

    fn node(&mut self, t: TermId) -> fmt::Result {
        match self.terms.get(t) {
            Term::True => self.f.write_str("true"),
            Term::False => self.f.write_str("false"),
            &Term::Bv { width, bits } => write!(self.f, "{}", to_signed(width, bits)),
            Term::Int(v) => write!(self.f, "{v}"),
            &Term::Var { sym, index } => self.f.write_str(&self.terms.instance_name(sym, index)),
            &Term::Not(a) => {
                if self.level(a) == Level::Comparison {
                    return self.comparison(a, true);
                }
                self.f.write_str("!")?;
                self.term(a, Level::Product)
            }
            Term::And(xs) => self.list(xs, " & "),
            Term::Or(xs) => self.list(xs, " | "),
            &Term::Ite(c, a, b) => self.call("ite", &[c, a, b]),
            Term::Eq(..) | Term::BvCmp(..) | Term::IntLe(..) => self.comparison(t, false),
            &Term::BvUn(op, a) => {
                self.f.write_str(if op == BvUn::Neg { "-" } else { "~" })?;
                self.term(a, Level::Product)
            }
            &Term::BvBin(BvBin::Add, a, b) => match self.terms.get(b) {
                // Adding a negative number reads better as a difference.
                &Term::Bv { width, bits } if to_signed(width, bits) < 0 => {
                    self.term(a, Level::Comparison)?;
                    write!(self.f, " - {}", to_signed(width, bits).unsigned_abs())
                }
                _ => self.infix(Level::Sum, a, "+", b),
            },
            &Term::BvBin(op, a, b) => {
                let level = if op == BvBin::Sub { Level::Sum } else { Level::Product };
                self.infix(level, a, binary_name(op), b)
            }
            &Term::Extract { hi, lo, arg } => {
                self.term(arg, Level::Product)?;
                write!(self.f, "[{hi}:{lo}]")
            }
            &Term::Zext { width, arg } => self.call(&format!("zext{width}"), &[arg]),
            &Term::Sext { width, arg } => self.call(&format!("sext{width}"), &[arg]),
            &Term::Concat(a, b) => self.call("concat", &[a, b]),
            &Term::ConstArray { element, .. } => {
                self.f.write_str("[..: ")?;
                self.term(element, Level::Top)?;
                self.f.write_str("]")
            }
            &Term::Select(a, i) => {
                self.term(a, Level::Product)?;
                self.f.write_str("[")?;
                self.term(i, Level::Top)?;
                self.f.write_str("]")
            }
            &Term::Store { array, base, ref writes } => self.store(array, base, writes),
            &Term::FpUn(op, a) => self.call(&float_name(op), &[a]),
            &Term::FpBin(op, a, b) => {
                let (level, name) = match op {
                    FpBin::Add => (Level::Sum, "+."),
                    FpBin::Sub => (Level::Sum, "-."),
                    FpBin::Mul => (Level::Product, "*."),
                    FpBin::Div => (Level::Product, "/."),
                };
                self.infix(level, a, name, b)
            }
            &Term::FpCmp(op, a, b) => {
                let name = match op {
                    FpCmp::Eq => "=.",
                    FpCmp::Lt => "<.",
                    FpCmp::Le => "<=.",
                };
                self.infix(Level::Comparison, a, name, b)
            }
            Term::IntAdd(xs) => self.sum(xs),
            &Term::IntMulConst(k, a) => {
                write!(self.f, "{k} * ")?;
                self.term(a, Level::Product)
            }
            &Term::IntMul(a, b) => self.infix(Level::Product, a, "*", b),
            &Term::IntDiv(a, k) => {
                self.term(a, Level::Product)?;
                write!(self.f, " div {k}")
            }
            &Term::IntMod(a, k) => {
                self.term(a, Level::Product)?;
                write!(self.f, " mod {k}")
            }
        }
    }

    /// Prints an array with its writes, as in `mem[i := x, i + 1 := y]`.
    fn store(
        &mut self,
        array: TermId,
        base: TermId,
        writes: &super::writes::Writes,
    ) -> fmt::Result {
        self.term(array, Level::Product)?;
        let is_constant = self.terms.as_bv(base) == Some(0);
        for (i, (offset, element)) in writes.to_vec().into_iter().enumerate() {
            self.f.write_str(if i == 0 { "[" } else { ", " })?;
            if self.left == 0 {
                self.f.write_str("...")?;
                break;
            }
            if is_constant {
                write!(self.f, "{offset}")?;
            } else {
                self.term(base, Level::Comparison)?;
                if offset != 0 {
                    write!(self.f, " + {}", to_signed(self.terms.width(base), offset))?;
                }
            }
            self.f.write_str(" := ")?;
            self.term(element, Level::Top)?;
        }
        self.f.write_str("]")
    }

    fn sum(&mut self, xs: &[TermId]) -> fmt::Result {
        for (i, &x) in xs.iter().enumerate() {
            let (negative, factor, rest) = match *self.terms.get(x) {
                Term::IntMulConst(k, a) => (k < 0, k.unsigned_abs(), Some(a)),
                Term::Int(k) => (k < 0, k.unsigned_abs(), None),
                _ => (false, 1, Some(x)),
            };
            self.f.write_str(match (i, negative) {
                (0, true) => "-",
                (0, false) => "",
                (_, true) => " - ",
                (_, false) => " + ",
            })?;
            match rest {
                None => write!(self.f, "{factor}")?,
                Some(a) => {
                    if factor != 1 {
                        write!(self.f, "{factor} * ")?;
                    }
                    self.term(a, Level::Sum)?;
                }
            }
        }
        Ok(())
    }
}

fn float_name(op: FpUn) -> String {
    match op {
        FpUn::Sqrt => "sqrt".to_owned(),
        FpUn::Round(Rounding::NearestEven) => "roundeven".to_owned(),
        FpUn::Round(Rounding::NearestAway) => "round".to_owned(),
        FpUn::Round(Rounding::TowardZero) => "trunc".to_owned(),
        FpUn::Round(Rounding::Up) => "ceil".to_owned(),
        FpUn::Round(Rounding::Down) => "floor".to_owned(),
        FpUn::FromInt { signed, bits } => format!("{}2f{bits}", if signed { 's' } else { 'u' }),
        FpUn::ToInt { signed, bits } => format!("f2{}{bits}", if signed { 's' } else { 'u' }),
        FpUn::ToFloat { bits } => format!("f{bits}"),
    }
}

fn binary_name(op: BvBin) -> &'static str {
    match op {
        BvBin::Add => "+",
        BvBin::Sub => "-",
        BvBin::Mul => "*",
        BvBin::Udiv => "/u",
        BvBin::Sdiv => "/s",
        BvBin::Urem => "%u",
        BvBin::Srem => "%s",
        BvBin::Shl => "<<",
        BvBin::Lshr => ">>u",
        BvBin::Ashr => ">>s",
        BvBin::And => "&",
        BvBin::Or => "|",
        BvBin::Xor => "^",
    }
}

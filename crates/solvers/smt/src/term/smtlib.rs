// SPDX-License-Identifier: Apache-2.0
//! SMT-LIB 2 output. Each compound subterm gets a definition, so the text is linear in the DAG.

use std::fmt::Write;

use indexmap::IndexSet;
use rustc_hash::FxHashMap;

use super::float::{canonical_nan, int_limits, integer_indefinite};
use super::ids::{Sort, TermId};
use super::node::{FpCmp, FpUn, Rounding, Term};
use super::store::Terms;

/// The start of a script. Declarations must survive `(pop)`.
pub(crate) const PREAMBLE: &str = "(set-option :global-declarations true)\n(set-logic ALL)\n";

/// A printer that remembers what it has declared and defined.
#[derive(Clone, Debug, Default)]
pub(crate) struct SmtLib {
    /// The text of terms that were printed before: a constant, a variable or the name of a
    /// definition.
    names: FxHashMap<TermId, String>,
}

impl SmtLib {
    /// A printer without declarations.
    pub(crate) fn new() -> Self {
        Self::default()
    }

    /// Returns the name of a term, appending the declarations and definitions it needs to `script`.
    fn term(&mut self, terms: &Terms, t: TermId, script: &mut String) -> String {
        for s in terms.post_order(&[t], |s| self.names.contains_key(&s)) {
            let sort = sort_name(terms.sort(s));
            let name = match terms.get(s) {
                Term::True => "true".to_owned(),
                Term::False => "false".to_owned(),
                &Term::Bv { width, bits } => format!("(_ bv{bits} {width})"),
                &Term::Int(v) => int_text(v),
                &Term::Var { sym, index } => {
                    let name = quote(&terms.instance_name(sym, index));
                    // Writing to a String cannot fail, here and below.
                    let _ = writeln!(script, "(declare-const {name} {sort})");
                    name
                }
                // SMT-LIB has no function from a float to its bits, so an axiom specifies them.
                _ if is_float(terms, s) => {
                    let name = format!("t!{}", s.index());
                    let _ = writeln!(script, "(declare-const {name} {sort})");
                    name
                }
                _ => {
                    let name = format!("t!{}", s.index());
                    let body = self.application(terms, s);
                    let _ = writeln!(script, "(define-fun {name} () {sort} {body})");
                    name
                }
            };
            self.names.insert(s, name);
        }
        self.names[&t].clone()
    }

    /// Appends the assertion of a formula with all that it needs. `specified` are the terms whose
    /// axioms are in force: the bounds of bounded symbols and the bits of floats.
    pub(crate) fn assert(
        &mut self,
        terms: &Terms,
        formula: TermId,
        specified: &mut IndexSet<TermId>,
        script: &mut String,
    ) {
        let name = self.term(terms, formula, script);
        for t in terms.post_order(&[formula], |t| !terms.has_bounded(t) && !terms.has_float(t)) {
            if let Some(axiom) = self.axiom(terms, t).filter(|_| specified.insert(t)) {
                let _ = writeln!(script, "(assert {axiom})");
            }
        }
        let _ = writeln!(script, "(assert {name})");
    }

    fn axiom(&self, terms: &Terms, t: TermId) -> Option<String> {
        let name = &self.names[&t];
        if is_float(terms, t) {
            let (width, value) = (terms.width(t), self.application(terms, t));
            let (nan, own) = (bits_text(width, canonical_nan(width)), number(width, name));
            return Some(format!(
                "(let ((f {value})) (ite (fp.isNaN f) (= {name} {nan}) (= {own} f)))"
            ));
        }
        let (lo, hi) = terms.as_var(t).and_then(|(sym, _)| terms.symbol_bounds(sym))?;
        Some(format!("(and (<= {} {name}) (<= {name} {}))", int_text(lo), int_text(hi)))
    }

    fn application(&self, terms: &Terms, t: TermId) -> String {
        let head = match *terms.get(t) {
            Term::Not(_) => "not".to_owned(),
            Term::And(_) => "and".to_owned(),
            Term::Or(_) => "or".to_owned(),
            Term::Ite(..) => "ite".to_owned(),
            Term::Eq(..) => "=".to_owned(),
            Term::BvUn(op, _) => operator("bv", op),
            Term::BvBin(op, ..) => operator("bv", op),
            Term::BvCmp(op, ..) => operator("bv", op),
            Term::Extract { hi, lo, .. } => format!("(_ extract {hi} {lo})"),
            Term::Zext { width, arg } => format!("(_ zero_extend {})", width - terms.width(arg)),
            Term::Sext { width, arg } => format!("(_ sign_extend {})", width - terms.width(arg)),
            Term::Concat(..) => "concat".to_owned(),
            Term::ConstArray { .. } => format!("(as const {})", sort_name(terms.sort(t))),
            Term::Select(..) => "select".to_owned(),
            Term::Store { array, base, ref writes } => {
                let (base, width) = (&self.names[&base], terms.width(base));
                let mut text = self.names[&array].clone();
                writes.for_each(|offset, v| {
                    text = format!(
                        "(store {text} (bvadd {base} (_ bv{offset} {width})) {})",
                        self.names[&v]
                    );
                });
                return text;
            }
            Term::FpUn(op, a) => return float_unary(op, terms.width(a), &self.names[&a]),
            Term::FpBin(op, a, b) => {
                let width = terms.width(a);
                let (x, y) = (number(width, &self.names[&a]), number(width, &self.names[&b]));
                let name = operator("fp.", op);
                return format!("({name} RNE {x} {y})");
            }
            Term::FpCmp(op, a, b) => {
                let width = terms.width(a);
                let (x, y) = (number(width, &self.names[&a]), number(width, &self.names[&b]));
                let name = match op {
                    FpCmp::Eq => "fp.eq",
                    FpCmp::Lt => "fp.lt",
                    FpCmp::Le => "fp.leq",
                };
                return format!("({name} {x} {y})");
            }
            Term::IntAdd(_) => "+".to_owned(),
            Term::IntMulConst(k, _) => format!("* {}", int_text(k)),
            Term::IntMul(..) => "*".to_owned(),
            Term::IntDiv(a, k) => return format!("(div {} {})", self.names[&a], int_text(k)),
            Term::IntMod(a, k) => return format!("(mod {} {})", self.names[&a], int_text(k)),
            Term::IntLe(..) => "<=".to_owned(),
            Term::True | Term::False | Term::Bv { .. } | Term::Int(_) | Term::Var { .. } => {
                unreachable!("leaves are printed by the caller")
            }
        };
        let mut text = format!("({head}");
        terms.get(t).for_each_child(|c| {
            text.push(' ');
            text.push_str(&self.names[&c]);
        });
        text.push(')');
        text
    }
}

impl Terms {
    /// An SMT-LIB 2 script that asserts the formulas, with the bounds of bounded symbols.
    pub fn smtlib(&self, formulas: &[TermId]) -> String {
        let mut printer = SmtLib::new();
        let (mut script, mut specified) = (String::from(PREAMBLE), IndexSet::new());
        for &formula in formulas {
            printer.assert(self, formula, &mut specified, &mut script);
        }
        script
    }
}

fn sort_name(sort: Sort) -> String {
    match sort {
        Sort::Bool => "Bool".to_owned(),
        Sort::Bv(width) => format!("(_ BitVec {width})"),
        Sort::Int => "Int".to_owned(),
        Sort::Array { index, element } => {
            format!("(Array (_ BitVec {index}) (_ BitVec {element}))")
        }
    }
}

/// The SMT-LIB text that reinterprets the bit-vector `bits` as a floating-point number of `width`
/// bits.
fn number(width: u32, bits: &str) -> String {
    format!("({} {bits})", to_fp(width))
}

fn to_fp(width: u32) -> &'static str {
    if width == 32 { "(_ to_fp 8 24)" } else { "(_ to_fp 11 53)" }
}

/// Whether a term is the bits of a computed float.
fn is_float(terms: &Terms, t: TermId) -> bool {
    match terms.get(t) {
        Term::FpUn(op, _) => !matches!(op, FpUn::ToInt { .. }),
        other => matches!(other, Term::FpBin(..)),
    }
}

/// The SMT-LIB text that applies `op` to `bits`. The result is a float, except for a conversion to
/// an integer.
fn float_unary(op: FpUn, width: u32, bits: &str) -> String {
    let x = number(width, bits);
    match op {
        FpUn::Sqrt => format!("(fp.sqrt RNE {x})"),
        FpUn::Round(rounding) => {
            let mode = match rounding {
                Rounding::NearestEven => "RNE",
                Rounding::NearestAway => "RNA",
                Rounding::TowardZero => "RTZ",
                Rounding::Up => "RTP",
                Rounding::Down => "RTN",
            };
            format!("(fp.roundToIntegral {mode} {x})")
        }
        FpUn::ToFloat { bits: to } => format!("({} RNE {x})", to_fp(to)),
        FpUn::FromInt { signed: true, bits: to } => {
            format!("({} RNE {bits})", to_fp(to))
        }
        FpUn::FromInt { signed: false, bits: to } => {
            format!("({} RNE {bits})", to_fp(to).replace("to_fp", "to_fp_unsigned"))
        }
        FpUn::ToInt { signed, bits: to } => {
            let whole = format!("(fp.roundToIntegral RTZ {x})");
            let (least, limit) = int_limits(width, signed, to);
            let (least, limit) =
                (number(width, &bits_text(width, least)), number(width, &bits_text(width, limit)));
            let name = if signed { "fp.to_sbv" } else { "fp.to_ubv" };
            let integer_indefinite = bits_text(to, integer_indefinite(to));
            format!(
                "(let ((w {whole})) (ite (and (fp.leq {least} w) (fp.lt w {limit})) ((_ {name} {to}) RTZ w) {integer_indefinite}))"
            )
        }
    }
}

fn bits_text(width: u32, bits: u128) -> String {
    format!("(_ bv{bits} {width})")
}

fn int_text(v: i128) -> String {
    if v < 0 { format!("(- {})", v.unsigned_abs()) } else { v.to_string() }
}

/// A quoted symbol, which cannot contain `|` or `\`.
fn quote(name: &str) -> String {
    format!("|{}|", name.replace(['|', '\\'], "_"))
}

/// The SMT-LIB name of `op`: `prefix` and the variant's name in lower case, such as `bvadd`.
fn operator(prefix: &str, op: impl std::fmt::Debug) -> String {
    format!("{prefix}{op:?}").to_lowercase()
}

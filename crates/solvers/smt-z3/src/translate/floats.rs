// SPDX-License-Identifier: Apache-2.0
//! Translation of floating-point operations.
//!
//! Terms represent floats as bit-vectors, whereas Z3 has a sort for them. Each result is available
//! in both forms, so that chains of operations, negations and if-then-elses avoid conversions. Z3
//! leaves the bits of NaN unspecified; here they are canonical.
//!
//! The QF_BV solver has no floating-point sort, so it gets circuits derived from Z3's own encoding.
//! With Z3 5.3.2, it refutes a labelled sum of ten doubles in 0.6 s, against 16 s for the general
//! solver.

use smt::term::{canonical_nan, int_limits, integer_indefinite};
use smt::{BvBin, Error, FpBin, FpCmp, FpUn, Rounding, Sort, Term, TermId, Terms};
use z3::ast::{Ast, Bool, Dynamic, Float, RoundingMode};
use z3_sys::*;

use super::{Translator, cast};
use crate::config::Z3Logic;

impl Translator {
    /// The Z3 floating-point sort of `width` bits. The result is only valid until the next term is
    /// built.
    fn float_sort(&self, width: u32) -> Result<Z3_sort, Error> {
        let make = if width == 32 { Z3_mk_fpa_sort_32 } else { Z3_mk_fpa_sort_64 };
        // SAFETY: the context is alive.
        self.context.checked(unsafe { make(self.context.raw()) })
    }

    fn rounding(&self, rounding: Rounding) -> Result<RoundingMode, Error> {
        let make = match rounding {
            Rounding::NearestEven => Z3_mk_fpa_rne,
            Rounding::NearestAway => Z3_mk_fpa_rna,
            Rounding::TowardZero => Z3_mk_fpa_rtz,
            Rounding::Up => Z3_mk_fpa_rtp,
            Rounding::Down => Z3_mk_fpa_rtn,
        };
        // SAFETY: the context is alive.
        unsafe { self.context.wrap(make(self.context.raw())) }
    }

    fn decode(&self, width: u32, bits: &impl Ast) -> Result<Float, Error> {
        let (c, sort) = (self.context.raw(), self.float_sort(width)?);
        // SAFETY: the operand is borrowed, and the sort was returned by the last call.
        unsafe { self.context.wrap(Z3_mk_fpa_to_fp_bv(c, bits.get_z3_ast(), sort)) }
    }

    fn encode(&self, width: u32, float: &Float) -> Result<Dynamic, Error> {
        let nan = self.bv(width, canonical_nan(width))?;
        Ok(float.is_nan().ite(&nan, &float.to_ieee_bv()).into())
    }

    /// The floating-point reading of a translated bit-vector term.
    fn float(&mut self, terms: &Terms, t: TermId) -> Result<Float, Error> {
        let skip = |s| self.floats.contains_key(&s) || !is_transparent(terms, s);
        for s in terms.post_order(&[t], skip) {
            let float = match *terms.get(s) {
                Term::Ite(c, a, b) => {
                    cast::<Bool>(&self.memo[&c]).ite(&self.leaf(terms, a)?, &self.leaf(terms, b)?)
                }
                Term::BvBin(BvBin::Xor, a, _) => self.leaf(terms, a)?.unary_neg(),
                Term::BvBin(BvBin::And, a, _) => self.leaf(terms, a)?.unary_abs(),
                _ => unreachable!("only transparent nodes are visited"),
            };
            self.floats.insert(s, float);
        }
        self.leaf(terms, t)
    }

    /// The known floating-point reading of `t`, or else its decoded bits.
    fn leaf(&self, terms: &Terms, t: TermId) -> Result<Float, Error> {
        match self.floats.get(&t) {
            Some(float) => Ok(float.clone()),
            None => self.decode(terms.width(t), &self.memo[&t]),
        }
    }

    /// Translates the floating-point node `t` to a bit-vector or Boolean.
    pub(super) fn float_node(
        &mut self,
        terms: &Terms,
        t: TermId,
        op: Operation,
        args: &[TermId],
    ) -> Result<Dynamic, Error> {
        let width = terms.width(args[0]);
        if self.config.logic == Some(Z3Logic::QfBv) {
            return self.circuit(op, width, args, terms.sort(t));
        }
        let operand = |&x| {
            if op.takes_bits() {
                Ok(self.memo[&x].clone())
            } else {
                self.float(terms, x).map(Dynamic::from)
            }
        };
        let operands = args.iter().map(operand).collect::<Result<Vec<_>, _>>()?;
        let result = self.operation(op, width, &operands)?;
        let Some(float) = result.as_float() else { return Ok(result) };
        self.floats.insert(t, float.clone());
        self.encode(terms.width(t), &float)
    }

    /// Applies an operation of the FloatingPoint theory to operands of `width` bits.
    fn operation(&self, op: Operation, width: u32, args: &[Dynamic]) -> Result<Dynamic, Error> {
        let nearest = self.rounding(Rounding::NearestEven)?;
        let arg = |i: usize| cast::<Float>(&args[i]);
        let convert = |make: Conversion, bits| {
            let (mode, x) = (nearest.get_z3_ast(), args[0].get_z3_ast());
            // SAFETY: the operands are borrowed, and the sort is used right after its creation.
            unsafe { self.context.wrap(make(self.context.raw(), mode, x, self.float_sort(bits)?)) }
        };
        Ok(match op {
            Operation::Compare(FpCmp::Eq) => arg(0).eq_fpa(arg(1)).into(),
            Operation::Compare(FpCmp::Lt) => arg(0).lt(arg(1)).into(),
            Operation::Compare(FpCmp::Le) => arg(0).le(arg(1)).into(),
            Operation::Binary(FpBin::Add) => nearest.add(arg(0), arg(1)).into(),
            Operation::Binary(FpBin::Sub) => nearest.sub(arg(0), arg(1)).into(),
            Operation::Binary(FpBin::Mul) => nearest.mul(arg(0), arg(1)).into(),
            Operation::Binary(FpBin::Div) => nearest.div(arg(0), arg(1)).into(),
            Operation::Unary(op) => match op {
                FpUn::Sqrt => arg(0).sqrt_with_rounding_mode(&nearest).into(),
                FpUn::Round(mode) => {
                    arg(0).round_to_integral_with_rounding_mode(&self.rounding(mode)?).into()
                }
                FpUn::ToFloat { bits } => convert(Z3_mk_fpa_to_fp_float, bits)?,
                FpUn::FromInt { signed: true, bits } => convert(Z3_mk_fpa_to_fp_signed, bits)?,
                FpUn::FromInt { signed: false, bits } => convert(Z3_mk_fpa_to_fp_unsigned, bits)?,
                FpUn::ToInt { signed, bits } => self.to_int(width, &arg(0), signed, bits)?,
            },
        })
    }

    fn to_int(&self, width: u32, x: &Float, signed: bool, bits: u32) -> Result<Dynamic, Error> {
        let (least, limit) = int_limits(width, signed, bits);
        let (least, limit) = (self.bv(width, least)?, self.bv(width, limit)?);
        let (least, limit) = (self.decode(width, &least)?, self.decode(width, &limit)?);
        let (indefinite, mode) =
            (self.bv(bits, integer_indefinite(bits))?, self.rounding(Rounding::TowardZero)?);
        let whole = x.round_to_integral_with_rounding_mode(&mode);
        let fits = self.context.nary(Z3_mk_and, &[least.le(&whole), whole.lt(limit)])?;
        let value = if signed {
            x.to_sbv_with_rounding_mode(&mode, bits)
        } else {
            x.to_ubv_with_rounding_mode(&mode, bits)
        };
        Ok(fits.ite(&value, &indefinite).into())
    }

    /// Whether an operation on floating-point numbers has been translated.
    pub(crate) fn has_floats(&self) -> bool {
        !self.templates.is_empty() || !self.floats.is_empty()
    }

    /// Instantiates the bit-vector circuit of an operation with result sort `sort`.
    fn circuit(
        &mut self,
        op: Operation,
        width: u32,
        args: &[TermId],
        sort: Sort,
    ) -> Result<Dynamic, Error> {
        if !self.templates.contains_key(&(op, width)) {
            let params = args.iter().map(|_| self.fresh(c"operand", Sort::Bv(width)));
            let params = params.collect::<Result<Vec<_>, _>>()?;
            let body = self.template(op, width, &params, sort)?;
            self.templates.insert((op, width), (params, body));
        }
        let (params, body) = &self.templates[&(op, width)];
        let from: Vec<Z3_ast> = params.iter().map(Ast::get_z3_ast).collect();
        let to: Vec<Z3_ast> = args.iter().map(|x| self.memo[x].get_z3_ast()).collect();
        let (c, body, count) = (self.context.raw(), body.get_z3_ast(), to.len() as u32);
        // SAFETY: the translator keeps all terms alive. Unlike `Ast::substitute`, this reports
        // cancellation by a late interrupt as an error, on which the solver retries.
        unsafe { self.context.wrap(Z3_substitute(c, body, count, from.as_ptr(), to.as_ptr())) }
    }

    /// The result of an operation as a term over bit-vector parameters, derived by `fpa2bv`.
    fn template(
        &self,
        op: Operation,
        width: u32,
        params: &[Dynamic],
        sort: Sort,
    ) -> Result<Dynamic, Error> {
        let operand = |x: &Dynamic| {
            if op.takes_bits() { Ok(x.clone()) } else { self.decode(width, x).map(Dynamic::from) }
        };
        let operands = params.iter().map(operand).collect::<Result<Vec<_>, _>>()?;
        let mut value = self.operation(op, width, &operands)?;
        if let (Some(float), Sort::Bv(width)) = (value.as_float(), sort) {
            value = self.encode(width, &float)?;
        }
        let result = self.fresh(c"result", sort)?;
        let tactics = [c"simplify", c"fpa2bv", c"simplify"];
        let goal = self.context.apply(&tactics, &[result.eq(value)])?;
        for formula in self.context.formulas(&goal)? {
            if matches!(formula.decl().kind(), DeclKind::Eq | DeclKind::Iff)
                && let [a, b] = &formula.children()[..]
                && (result == a || result == b)
            {
                return Ok(if result == a { b } else { a }.clone());
            }
        }
        Err(Error::Untranslatable("a floating-point operation without circuit".to_owned()))
    }
}

type Conversion = unsafe extern "C" fn(Z3_context, Z3_ast, Z3_ast, Z3_sort) -> Option<Z3_ast>;

/// A floating-point operation.
#[derive(Copy, Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Operation {
    Unary(FpUn),
    Binary(FpBin),
    Compare(FpCmp),
}

impl Operation {
    /// Whether the operand is an integer.
    fn takes_bits(self) -> bool {
        matches!(self, Operation::Unary(FpUn::FromInt { .. }))
    }
}

/// Whether a node is an if-then-else, a negation or an absolute value when read as a float.
fn is_transparent(terms: &Terms, t: TermId) -> bool {
    let sign = || 1 << (terms.width(t) - 1);
    match *terms.get(t) {
        Term::Ite(..) => matches!(terms.sort(t), Sort::Bv(_)),
        Term::BvBin(BvBin::Xor, _, k) => terms.as_bv(k) == Some(sign()),
        Term::BvBin(BvBin::And, _, k) => terms.as_bv(k) == Some(sign() - 1),
        _ => false,
    }
}

// SPDX-License-Identifier: Apache-2.0
//! Translation of terms to Z3, memoised for the lifetime of the context.

use std::cell::RefCell;
use std::ffi::CStr;

use rustc_hash::FxHashMap;
use smt::term::StoreId;
use smt::{BvBin, BvCmp, BvUn, Error, Sort, Term, TermId, Terms};
use z3::ast::{Ast, BV, Bool, Dynamic, Float, Int};
use z3_sys::*;

use self::arrays::Cells;
use self::floats::Operation;
use crate::config::Z3Config;
use crate::context::{Context, c_string, catching};

pub(crate) mod arrays;
mod floats;

/// A context with the terms translated into it.
pub(crate) struct Translator {
    pub(crate) config: Z3Config,
    pub(crate) memo: FxHashMap<TermId, Dynamic>,
    pub(crate) cells: Cells,
    /// The range constraints of bounded variables.
    bounds: FxHashMap<TermId, Bool>,
    /// The floating-point readings of bit-vector terms.
    floats: FxHashMap<TermId, Float>,
    /// Parameters and body of the circuit for an operation and operand width.
    templates: FxHashMap<(Operation, u32), (Vec<Dynamic>, Dynamic)>,
    sorts: RefCell<FxHashMap<Sort, (Z3_sort, Dynamic)>>,
    store: Option<StoreId>,
    /// Whether a product of two integer terms has been translated.
    pub(crate) is_nonlinear: bool,
    pub(crate) context: Context,
}

/// Views a term at its sort.
pub(crate) fn cast<A: TryFrom<Dynamic, Error = String>>(ast: &Dynamic) -> A {
    ast.clone().try_into().expect("terms are well-sorted")
}

impl Translator {
    pub(crate) fn new(config: &Z3Config) -> Result<Self, Error> {
        Ok(Translator {
            config: config.clone(),
            memo: FxHashMap::default(),
            cells: Cells::default(),
            bounds: FxHashMap::default(),
            floats: FxHashMap::default(),
            templates: FxHashMap::default(),
            sorts: RefCell::default(),
            store: None,
            is_nonlinear: false,
            context: Context::new()?,
        })
    }

    /// The Z3 term for `t`.
    pub(crate) fn term(&mut self, terms: &Terms, t: TermId) -> Result<&Dynamic, Error> {
        if !self.memo.contains_key(&t) {
            let store = self.store.get_or_insert_with(|| terms.id().handle());
            assert!(store.same(terms.id()), "the caller uses one term store per solver");
            for s in terms.post_order(&[t], |s| self.memo.contains_key(&s)) {
                let ast = catching(|| self.node(terms, s))?;
                self.memo.insert(s, ast);
                self.is_nonlinear |= matches!(terms.get(s), Term::IntMul(..));
            }
        }
        Ok(&self.memo[&t])
    }

    pub(crate) fn formula(&mut self, terms: &Terms, t: TermId) -> Result<Bool, Error> {
        self.term(terms, t).map(cast)
    }

    /// The range constraint of `t`, if it is an instance of a bounded symbol.
    pub(crate) fn bounds(&mut self, terms: &Terms, t: TermId) -> Result<Option<Bool>, Error> {
        if let Some((lo, hi)) = terms.as_var(t).and_then(|(sym, _)| terms.symbol_bounds(sym))
            && !self.bounds.contains_key(&t)
        {
            let x: Int = cast(self.term(terms, t)?);
            let (lo, hi) = (self.int(lo)?, self.int(hi)?);
            let range = catching(|| self.context.nary(Z3_mk_and, &[lo.le(&x), x.le(hi)]))?;
            self.bounds.insert(t, range);
        }
        Ok(self.bounds.get(&t).cloned())
    }

    /// The Z3 sort, which lives as long as the translator.
    fn sort(&self, sort: Sort) -> Result<Z3_sort, Error> {
        if let Some(&(known, _)) = self.sorts.borrow().get(&sort) {
            return Ok(known);
        }
        let c = self.context.raw();
        // SAFETY: the context is alive.
        let new = self.context.checked(unsafe {
            match sort {
                Sort::Bool => Z3_mk_bool_sort(c),
                Sort::Bv(width) => Z3_mk_bv_sort(c, width),
                Sort::Int => Z3_mk_int_sort(c),
                Sort::Array { index, element } => {
                    Z3_mk_array_sort(c, self.sort(Sort::Bv(index))?, self.sort(Sort::Bv(element))?)
                }
            }
        })?;
        // SAFETY: the sort was returned by the last call; the wrapper only holds a reference.
        let reference = unsafe { self.context.wrap(Z3_sort_to_ast(c, new))? };
        self.sorts.borrow_mut().insert(sort, (new, reference));
        Ok(new)
    }

    fn numeral<A: Ast>(&self, value: impl ToString, sort: Sort) -> Result<A, Error> {
        let (c, sort) = (self.context.raw(), self.sort(sort)?);
        // SAFETY: the sort is alive, and the string outlives the call.
        unsafe { self.context.wrap(Z3_mk_numeral(c, c_string(&value.to_string()).as_ptr(), sort)) }
    }

    fn int(&self, value: i128) -> Result<Int, Error> {
        self.numeral(value, Sort::Int)
    }

    fn bv(&self, width: u32, bits: u128) -> Result<BV, Error> {
        self.numeral(bits, Sort::Bv(width))
    }

    /// A fresh uninterpreted constant.
    pub(crate) fn fresh(&self, prefix: &CStr, sort: Sort) -> Result<Dynamic, Error> {
        let sort = self.sort(sort)?;
        // SAFETY: the sort is alive.
        unsafe { self.context.wrap(Z3_mk_fresh_const(self.context.raw(), prefix.as_ptr(), sort)) }
    }

    /// Translates a node whose operands are in the memo.
    fn node(&mut self, terms: &Terms, t: TermId) -> Result<Dynamic, Error> {
        let Self { context, memo, .. } = &*self;
        let (bool, bv) = (|t| cast::<Bool>(&memo[&t]), |t| cast::<BV>(&memo[&t]));
        let int = |t| cast::<Int>(&memo[&t]);
        let nary = |make, xs: &[TermId]| context.nary(make, xs.iter().map(|x| &memo[x]));
        let eliminated =
            |t| self.config.eliminate_arrays && matches!(terms.sort(t), Sort::Array { .. });
        Ok(match *terms.get(t) {
            // A placeholder: only the reads of an eliminated array are translated.
            _ if eliminated(t) => context.truth(true)?,
            Term::Eq(a, _) if eliminated(a) => {
                return Err(Error::Untranslatable("an equation between arrays".to_owned()));
            }
            Term::Select(array, index) if eliminated(array) => self.read(terms, array, index)?.0,
            Term::Select(array, index) => self.array(array).select(&memo[&index]),
            Term::ConstArray { index, element } => self.const_array(index, element)?,
            Term::Store { array, base, ref writes } => self.store(terms, array, base, writes)?,
            Term::True | Term::False => context.truth(t == TermId::TRUE)?,
            Term::Bv { width, bits } => self.bv(width, bits)?.into(),
            Term::Int(value) => self.int(value)?.into(),
            Term::Var { sym, index } => {
                let name = context.symbol(&terms.instance_name(sym, index))?;
                // SAFETY: the sort is alive.
                unsafe {
                    context.wrap(Z3_mk_const(context.raw(), name, self.sort(terms.sort(t))?))?
                }
            }
            Term::Not(a) => bool(a).not().into(),
            Term::And(ref xs) => nary(Z3_mk_and, xs)?,
            Term::Or(ref xs) => nary(Z3_mk_or, xs)?,
            Term::Ite(c, a, b) => bool(c).ite(&memo[&a], &memo[&b]),
            Term::Eq(a, b) => Dynamic::eq(&memo[&a], &memo[&b]).into(),
            Term::BvUn(BvUn::Neg, a) => bv(a).bvneg().into(),
            Term::BvUn(BvUn::Not, a) => bv(a).bvnot().into(),
            Term::BvBin(op, a, b) => binary(op, &bv(a), bv(b)).into(),
            Term::BvCmp(op, a, b) => comparison(op, &bv(a), bv(b)).into(),
            Term::Extract { hi, lo, arg } => bv(arg).extract(hi, lo).into(),
            Term::Zext { width, arg } => bv(arg).zero_ext(width - terms.width(arg)).into(),
            Term::Sext { width, arg } => bv(arg).sign_ext(width - terms.width(arg)).into(),
            Term::Concat(a, b) => bv(a).concat(bv(b)).into(),
            Term::FpUn(op, a) => self.float_node(terms, t, Operation::Unary(op), &[a])?,
            Term::FpBin(op, a, b) => self.float_node(terms, t, Operation::Binary(op), &[a, b])?,
            Term::FpCmp(op, a, b) => self.float_node(terms, t, Operation::Compare(op), &[a, b])?,
            Term::IntAdd(ref xs) => nary(Z3_mk_add, xs)?,
            Term::IntMulConst(k, a) => context.nary(Z3_mk_mul, &[self.int(k)?, int(a)])?.into(),
            Term::IntMul(a, b) => nary(Z3_mk_mul, &[a, b])?,
            Term::IntDiv(a, k) => int(a).div(self.int(k)?).into(),
            Term::IntMod(a, k) => int(a).modulo(self.int(k)?).into(),
            Term::IntLe(a, b) => int(a).le(int(b)).into(),
        })
    }
}

fn binary(op: BvBin, a: &BV, b: BV) -> BV {
    match op {
        BvBin::Add => a.bvadd(b),
        BvBin::Sub => a.bvsub(b),
        BvBin::Mul => a.bvmul(b),
        BvBin::Udiv => a.bvudiv(b),
        BvBin::Sdiv => a.bvsdiv(b),
        BvBin::Urem => a.bvurem(b),
        BvBin::Srem => a.bvsrem(b),
        BvBin::Shl => a.bvshl(b),
        BvBin::Lshr => a.bvlshr(b),
        BvBin::Ashr => a.bvashr(b),
        BvBin::And => a.bvand(b),
        BvBin::Or => a.bvor(b),
        BvBin::Xor => a.bvxor(b),
    }
}

fn comparison(op: BvCmp, a: &BV, b: BV) -> Bool {
    match op {
        BvCmp::Ult => a.bvult(b),
        BvCmp::Ule => a.bvule(b),
        BvCmp::Slt => a.bvslt(b),
        BvCmp::Sle => a.bvsle(b),
    }
}

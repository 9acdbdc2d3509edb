// SPDX-License-Identifier: Apache-2.0
//! Translation of Z3 terms back into the term store.
//!
//! Rotations, reductions and similar operators are expanded; other unsupported operators are
//! errors.

use rustc_hash::FxHashMap;
use smt::{BvBin, BvCmp, BvUn, Error, Sort, TermId, Terms, Value};
use z3::ast::{Ast, Dynamic};
use z3_sys::*;

use crate::context::text;
use crate::translate::Translator;

impl Translator {
    /// The term for `root`. `bound` gives the terms for bound variables, by de Bruijn index.
    pub(crate) fn import(
        &self,
        terms: &mut Terms,
        root: &Dynamic,
        bound: &[TermId],
    ) -> Result<TermId, Error> {
        let mut memo: FxHashMap<Z3_ast, TermId> = FxHashMap::default();
        let mut stack = vec![root.clone()];
        while let Some(ast) = stack.pop() {
            let raw = ast.get_z3_ast();
            if memo.contains_key(&raw) {
                continue;
            }
            let t = match ast.kind() {
                AstKind::Numeral => terms.value(constant(&ast)?),
                AstKind::Var => {
                    // SAFETY: `ast` is a live bound variable.
                    let index = unsafe { Z3_get_index_value(self.context.raw(), raw) };
                    *bound
                        .get(index as usize)
                        .ok_or_else(|| unsupported("an unknown bound variable"))?
                }
                AstKind::App => {
                    let operands = ast.children();
                    let known = |x: &Dynamic| memo.get(&x.get_z3_ast()).copied();
                    let Some(xs) = operands.iter().map(known).collect::<Option<Vec<_>>>() else {
                        stack.push(ast);
                        stack.extend(operands);
                        continue;
                    };
                    self.application(terms, &ast, &xs)?
                }
                _ => return Err(unsupported("a quantifier")),
            };
            memo.insert(raw, t);
        }
        Ok(memo[&root.get_z3_ast()])
    }

    fn application(
        &self,
        terms: &mut Terms,
        ast: &Dynamic,
        xs: &[TermId],
    ) -> Result<TermId, Error> {
        let (c, kind) = (self.context.raw(), ast.decl().kind());
        // SAFETY: `ast` is a live application.
        let decl = unsafe { self.context.declaration(ast.get_z3_ast())? };
        // SAFETY: `ast` keeps `decl` alive; Z3 checks the position.
        let parameter = |i: u32| unsafe { Z3_get_decl_int_parameter(c, decl, i) } as u32;
        let width = || bv_width(c, Some(ast.get_sort()));
        let t = match (kind, xs) {
            (DeclKind::Uninterpreted, _) => {
                let known =
                    self.memo.iter().find(|&(&t, x)| terms.as_var(t).is_some() && *x == ast);
                *known.ok_or_else(|| unsupported("an uninterpreted function"))?.0
            }
            (DeclKind::True, _) => TermId::TRUE,
            (DeclKind::False, _) => TermId::FALSE,
            (DeclKind::Not, &[a]) => terms.not(a),
            (DeclKind::And, _) => terms.and_all(xs),
            (DeclKind::Or, _) => terms.or_all(xs),
            (DeclKind::Implies, &[a, b]) => terms.implies(a, b),
            (DeclKind::Xor, _) => xs.iter().fold(TermId::FALSE, |x, &y| terms.xor(x, y)),
            (DeclKind::Ite, &[d, a, b]) => terms.ite(d, a, b),
            (DeclKind::Eq | DeclKind::Iff | DeclKind::Oeq, &[a, b]) => terms.eq(a, b),
            (DeclKind::Distinct, _) => {
                let mut all = Vec::new();
                for (i, &x) in xs.iter().enumerate() {
                    all.extend(xs[i + 1..].iter().map(|&y| terms.ne(x, y)));
                }
                terms.and_all(&all)
            }
            (DeclKind::Select, &[a, i]) if is_array(terms, a) => terms.select(a, i),
            (DeclKind::Store, &[a, i, v]) if is_array(terms, a) => terms.store(a, i, v),
            (DeclKind::ConstArray, &[element]) if matches!(terms.sort(element), Sort::Bv(_)) => {
                terms.const_array(bv_width(c, ast.get_sort().array_domain())?, element)
            }
            (DeclKind::Extract, &[a]) => terms.extract(parameter(0), parameter(1), a),
            (DeclKind::ZeroExt, &[a]) => terms.zext(width()?, a),
            (DeclKind::SignExt, &[a]) => terms.sext(width()?, a),
            (DeclKind::Concat, _) => concat(terms, width()?, xs),
            (DeclKind::Repeat, &[a]) => concat(terms, width()?, &vec![a; parameter(0) as usize]),
            (DeclKind::RotateLeft, &[a]) => rotate_left(terms, a, parameter(0)),
            (DeclKind::RotateRight, &[a]) => {
                let width = width()?;
                rotate_left(terms, a, width - parameter(0) % width)
            }
            (DeclKind::Bit2bool, &[a]) => {
                let bit = terms.extract(parameter(0), parameter(0), a);
                let one = terms.bv(1, 1);
                terms.eq(bit, one)
            }
            (DeclKind::Bcomp, &[a, b]) => {
                let equal = terms.eq(a, b);
                bit(terms, equal)
            }
            (DeclKind::Bredor, &[a]) => {
                let zero = terms.bv(terms.width(a), 0);
                let some = terms.ne(a, zero);
                bit(terms, some)
            }
            (DeclKind::Bredand, &[a]) => {
                let ones = terms.bv(terms.width(a), u128::MAX);
                let all = terms.eq(a, ones);
                bit(terms, all)
            }
            (DeclKind::Mkbv, _) => {
                let bits: Vec<TermId> = xs.iter().rev().map(|&x| bit(terms, x)).collect();
                concat(terms, width()?, &bits)
            }
            (DeclKind::Bneg, &[a]) => terms.bv_un(BvUn::Neg, a),
            (DeclKind::Bnot, &[a]) => terms.bv_un(BvUn::Not, a),
            _ => match (binary(kind), comparison(kind), xs) {
                (Some((op, negated)), _, &[first, ref rest @ ..]) => {
                    let t = rest.iter().fold(first, |x, &y| terms.bv_bin(op, x, y));
                    if negated { terms.bv_un(BvUn::Not, t) } else { t }
                }
                (_, Some((op, swapped)), &[a, b]) => {
                    let (a, b) = if swapped { (b, a) } else { (a, b) };
                    terms.bv_cmp(op, a, b)
                }
                _ => arithmetic(terms, kind, xs)?,
            },
        };
        Ok(t)
    }
}

fn unsupported(what: &str) -> Error {
    Error::Untranslatable(what.to_owned())
}

/// The width of a bit-vector sort of the context `c`.
fn bv_width(c: Z3_context, sort: Option<z3::Sort>) -> Result<u32, Error> {
    let sort = sort.filter(|sort| sort.kind() == SortKind::Bv);
    // SAFETY: the sort is alive.
    let width = sort.map(|sort| unsafe { Z3_get_bv_sort_size(c, sort.get_z3_sort()) });
    width.filter(|&width| width <= 128).ok_or_else(|| unsupported("an unsupported sort"))
}

/// The value of a numeral or Boolean constant.
pub(crate) fn constant(ast: &Dynamic) -> Result<Value, Error> {
    let value = match ast.sort_kind() {
        SortKind::Bool => ast.as_bool().and_then(|b| b.as_bool()).map(Value::Bool),
        SortKind::Int => Some(Value::Int(numeral(ast)?)),
        _ => {
            let width = bv_width(ast.get_ctx().get_z3_context(), Some(ast.get_sort()))?;
            Some(Value::Bv { width, bits: numeral(ast)? })
        }
    };
    value.ok_or(Error::Inexpressible)
}

/// The value of a numeral. The `z3` crate only reads bit-vectors of up to 64 bits.
pub(crate) fn numeral<N: From<u64> + std::str::FromStr>(ast: &Dynamic) -> Result<N, Error> {
    if ast.kind() != AstKind::Numeral {
        return Err(Error::Inexpressible);
    }
    let (c, ast, mut small) = (ast.get_ctx().get_z3_context(), ast.get_z3_ast(), 0);
    // SAFETY: the term is alive, and the out-parameter is valid.
    unsafe {
        if Z3_get_numeral_uint64(c, ast, &raw mut small) {
            return Ok(small.into());
        }
        text(Z3_get_numeral_string(c, ast)).parse().map_err(|_| Error::Inexpressible)
    }
}

fn is_array(terms: &Terms, t: TermId) -> bool {
    matches!(terms.sort(t), Sort::Array { .. })
}

/// A Boolean as a bit-vector of width 1.
fn bit(terms: &mut Terms, b: TermId) -> TermId {
    let (one, zero) = (terms.bv(1, 1), terms.bv(1, 0));
    terms.ite(b, one, zero)
}

/// Concatenation, most significant part first.
fn concat(terms: &mut Terms, width: u32, parts: &[TermId]) -> TermId {
    let joined = parts.iter().rev().copied().reduce(|low, high| terms.concat(high, low));
    joined.unwrap_or_else(|| terms.bv(width, 0))
}

fn rotate_left(terms: &mut Terms, a: TermId, by: u32) -> TermId {
    let width = terms.width(a);
    let by = by % width;
    let left = terms.bv(width, u128::from(by));
    let right = terms.bv(width, u128::from(width - by));
    let high = terms.bv_bin(BvBin::Shl, a, left);
    let low = terms.bv_bin(BvBin::Lshr, a, right);
    terms.bv_bin(BvBin::Or, high, low)
}

/// The operator, and whether the result is to be complemented.
fn binary(kind: DeclKind) -> Option<(BvBin, bool)> {
    Some(match kind {
        DeclKind::Badd => (BvBin::Add, false),
        DeclKind::Bsub => (BvBin::Sub, false),
        DeclKind::Bmul => (BvBin::Mul, false),
        // Z3 uses the `I` variants if the divisor is non-zero or has the standard semantics.
        DeclKind::Budiv | DeclKind::BudivI => (BvBin::Udiv, false),
        DeclKind::Bsdiv | DeclKind::BsdivI => (BvBin::Sdiv, false),
        DeclKind::Burem | DeclKind::BuremI => (BvBin::Urem, false),
        DeclKind::Bsrem | DeclKind::BsremI => (BvBin::Srem, false),
        DeclKind::Bshl => (BvBin::Shl, false),
        DeclKind::Blshr => (BvBin::Lshr, false),
        DeclKind::Bashr => (BvBin::Ashr, false),
        DeclKind::Band => (BvBin::And, false),
        DeclKind::Bor => (BvBin::Or, false),
        DeclKind::Bxor => (BvBin::Xor, false),
        DeclKind::Bnand => (BvBin::And, true),
        DeclKind::Bnor => (BvBin::Or, true),
        DeclKind::Bxnor => (BvBin::Xor, true),
        _ => return None,
    })
}

/// The operator, and whether the operands are to be swapped.
fn comparison(kind: DeclKind) -> Option<(BvCmp, bool)> {
    Some(match kind {
        DeclKind::Ult => (BvCmp::Ult, false),
        DeclKind::Uleq => (BvCmp::Ule, false),
        DeclKind::Ugt => (BvCmp::Ult, true),
        DeclKind::Ugeq => (BvCmp::Ule, true),
        DeclKind::Slt => (BvCmp::Slt, false),
        DeclKind::Sleq => (BvCmp::Sle, false),
        DeclKind::Sgt => (BvCmp::Slt, true),
        DeclKind::Sgeq => (BvCmp::Sle, true),
        _ => return None,
    })
}

fn arithmetic(terms: &mut Terms, kind: DeclKind, xs: &[TermId]) -> Result<TermId, Error> {
    let divisor = |terms: &Terms, k: TermId| match terms.as_value(k) {
        Some(Value::Int(k)) if k != 0 => Ok(k),
        _ => Err(Error::Untranslatable("division by a variable".to_owned())),
    };
    if !xs.iter().all(|&x| terms.sort(x) == Sort::Int) {
        return Err(Error::Untranslatable(format!("the operator {kind:?}")));
    }
    Ok(match (kind, xs) {
        (DeclKind::Le, &[a, b]) => terms.int_le(a, b),
        (DeclKind::Lt, &[a, b]) => terms.int_lt(a, b),
        (DeclKind::Ge, &[a, b]) => terms.int_ge(a, b),
        (DeclKind::Gt, &[a, b]) => terms.int_gt(a, b),
        (DeclKind::Add, _) => terms.int_sum(xs),
        (DeclKind::Sub, &[first, ref rest @ ..]) => {
            rest.iter().fold(first, |x, &y| terms.int_sub(x, y))
        }
        (DeclKind::Uminus, &[a]) => terms.int_neg(a),
        (DeclKind::Mul, &[first, ref rest @ ..]) => {
            rest.iter().fold(first, |x, &y| terms.int_mul(x, y))
        }
        (DeclKind::Idiv, &[a, k]) => {
            let k = divisor(terms, k)?;
            terms.int_div(a, k)
        }
        (DeclKind::Mod, &[a, k]) => {
            let k = divisor(terms, k)?;
            terms.int_mod(a, k)
        }
        (DeclKind::Rem, &[a, k]) => {
            let k = divisor(terms, k)?;
            let r = terms.int_mod(a, k);
            if k > 0 { r } else { terms.int_neg(r) }
        }
        _ => return Err(Error::Untranslatable(format!("the operator {kind:?}"))),
    })
}

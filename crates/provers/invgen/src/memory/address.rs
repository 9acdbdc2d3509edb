// SPDX-License-Identifier: Apache-2.0
//! Decomposition of address expressions into an object or a pointer, scaled indices and an offset.

use std::collections::BTreeSet;

use cfa::eval::eval;
use cfa::ir::{BinOp, ExprKind, IntTy};
use cfa::{ExprId, ObjectId, PointerExpr, Program, VarId};
use cpa_predicate::Manager;
use rustc_hash::FxHashMap;
use smt::{BvBin, TermId};

use crate::terms::{INDEX, apply, inverse, number, pointer_bits, resize, variable};

/// The base address of an array or cell.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) enum Base {
    /// The start of a declared object.
    Object(ObjectId),
    /// The value of a pointer variable.
    Pointer(VarId),
}

impl Base {
    pub(crate) fn term(self, manager: &mut Manager) -> TermId {
        match self {
            Base::Object(object) => {
                let (addr, width) =
                    (manager.encoder.program().object(object).addr, pointer_bits(manager));
                number(&mut manager.terms, addr.into(), width)
            }
            Base::Pointer(var) => variable(manager, var),
        }
    }

    /// Whether the base is an object or a variable in scope.
    pub(crate) fn is_in_scope(self, in_scope: &dyn Fn(VarId) -> bool) -> bool {
        match self {
            Base::Object(_) => true,
            Base::Pointer(var) => in_scope(var),
        }
    }

    pub(crate) fn address(self, program: &Program, vars: &FxHashMap<VarId, i128>) -> Option<i128> {
        match self {
            Base::Object(object) => Some(program.object(object).addr.into()),
            Base::Pointer(var) => vars.get(&var).copied(),
        }
    }

    /// The number of elements of `stride` bytes, if it is known.
    pub(super) fn length(self, program: &Program, stride: i128) -> Option<i128> {
        let Base::Object(object) = self else { return None };
        Some(i128::from(program.object(object).size) / stride)
    }
}

/// An index: a constant, plus scaled expressions, plus optionally the position of a cursor.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Index {
    pub(crate) constant: i128,
    pub(crate) parts: Vec<Summand>,
    pub(crate) cursor: Option<Cursor>,
}

/// A pointer that traverses an array; its position is `(pointer - base) / stride`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Cursor {
    pub(crate) pointer: VarId,
    /// The base of the array.
    pub(crate) base: Base,
    /// The distance between elements, in bytes.
    pub(crate) stride: i128,
}

/// A summand of an index: a constant times a product of expressions.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Summand {
    pub(crate) factor: i128,
    pub(crate) product: Vec<ExprId>,
}

impl Summand {
    /// The variables in the product.
    pub(crate) fn variables(&self, program: &Program) -> BTreeSet<VarId> {
        self.product.iter().flat_map(|&factor| program.exprs.vars(factor)).collect()
    }
}

impl Index {
    /// The index as a term of [`INDEX`] bits, if all factors can be encoded.
    pub(crate) fn term(&self, manager: &mut Manager) -> Option<TermId> {
        let Manager { terms, encoder, .. } = manager;
        let mut sum = number(terms, self.constant, INDEX);
        for part in &self.parts {
            let mut product = number(terms, part.factor, INDEX);
            for &factor in &part.product {
                let value = encoder.value(terms, factor).ok()?;
                let value = resize(terms, value, encoder.program().exprs.ty(factor), INDEX);
                product = terms.bv_bin(BvBin::Mul, product, value);
            }
            sum = terms.bv_bin(BvBin::Add, sum, product);
        }
        let Some(Cursor { pointer, base, stride }) = self.cursor else { return Some(sum) };
        let (base, pointer) = (base.term(manager), variable(manager, pointer));
        let terms = &mut manager.terms;
        let distance = terms.bv_bin(BvBin::Sub, pointer, base);
        let distance = terms.sext(INDEX, distance);
        // Exact division: shift, then multiply by the inverse of the odd part.
        let shifted = apply(terms, BvBin::Ashr, distance, stride.trailing_zeros().into());
        let steps = apply(terms, BvBin::Mul, shifted, inverse(stride >> stride.trailing_zeros()));
        Some(terms.bv_bin(BvBin::Add, sum, steps))
    }

    /// Whether two indices differ by a constant.
    pub(crate) fn is_parallel(&self, other: &Index) -> bool {
        (&self.parts, self.cursor) == (&other.parts, other.cursor)
    }

    /// The value in a concrete state, if it is defined.
    pub(crate) fn value(&self, program: &Program, vars: &FxHashMap<VarId, i128>) -> Option<i128> {
        let mut sum = self.constant;
        for part in &self.parts {
            let mut product = part.factor;
            for &factor in &part.product {
                if !program.exprs.vars(factor).iter().all(|var| vars.contains_key(var)) {
                    return None;
                }
                product = product
                    .checked_mul(eval(&program.exprs, factor, &mut |var| vars[&var]).ok()?)?;
            }
            sum = sum.checked_add(product)?;
        }
        if let Some(Cursor { pointer, base, stride }) = self.cursor {
            let distance = vars.get(&pointer)?.checked_sub(base.address(program, vars)?)?;
            if distance % stride != 0 {
                return None;
            }
            sum = sum.checked_add(distance / stride)?;
        }
        Some(sum)
    }

    /// Strips casts and hoists constants, ignoring wrap-around.
    pub(crate) fn without_conversions(&self, program: &Program) -> Index {
        let mut index = Index { parts: Vec::new(), ..*self };
        for part in &self.parts {
            let [mut id] = part.product[..] else {
                index.parts.push(part.clone());
                continue;
            };
            loop {
                let number = |id: ExprId| {
                    program.exprs.as_const(id).map(|value| signed(value, program.exprs.ty(id)))
                };
                match program.exprs.get(id).kind {
                    ExprKind::Cast(inner) => id = inner,
                    ExprKind::Binary(BinOp::Add, left, right) if number(right).is_some() => {
                        index.constant += part.factor * number(right).unwrap_or(0);
                        id = left;
                    }
                    ExprKind::Binary(BinOp::Sub, left, right) if number(right).is_some() => {
                        index.constant -= part.factor * number(right).unwrap_or(0);
                        id = left;
                    }
                    _ => break,
                }
            }
            index.parts.push(Summand { factor: part.factor, product: vec![id] });
        }
        index
    }

    /// The variable that equals the index up to a constant and casts.
    pub(crate) fn variable(&self, program: &Program) -> Option<VarId> {
        match &self.parts[..] {
            [part] if part.factor == 1 && self.cursor.is_none() => match part.product[..] {
                [factor] => program.exprs.converted_var(factor),
                _ => None,
            },
            _ => None,
        }
    }

    /// The nonlinear summands, which are the row starts of a multidimensional array.
    pub(crate) fn rows(&self) -> impl Iterator<Item = Index> {
        let products = self.parts.iter().filter(|part| part.product.len() > 1);
        products.map(|part| Index { constant: 0, parts: vec![part.clone()], cursor: None })
    }
}

/// An address: `a[i].y` is the object `a` with the offset `8 * i + 4`.
pub(super) struct Address {
    pub(super) base: Base,
    pub(super) offset: Bytes,
}

impl Address {
    /// Splits an expression into a base and an offset. `None` unless the expression is a declared
    /// object or a variable, plus any offsets.
    pub(super) fn of(program: &Program, id: ExprId) -> Option<Self> {
        if let Some(PointerExpr::Offset { base, index, scale }) = program.as_pointer(id) {
            let mut address = Self::of(program, base)?;
            address.offset.add(program, index, scale.into());
            return Some(address);
        }
        let (base, constant) = match (program.as_address(id), &program.exprs.get(id).kind) {
            (Some((object, offset)), _) => (Base::Object(object), offset.into()),
            (None, &ExprKind::Var(var)) => (Base::Pointer(var), 0),
            (None, _) => return None,
        };
        Some(Self { base, offset: Bytes { constant, scaled: Vec::new() } })
    }
}

/// A number of bytes, as a constant plus scaled indices.
#[derive(Default)]
pub(super) struct Bytes {
    pub(super) constant: i128,
    pub(super) scaled: Vec<Summand>,
}

impl Bytes {
    /// Adds `factor * id`.
    pub(super) fn add(&mut self, program: &Program, id: ExprId, factor: i128) {
        let expr = program.exprs.get(id);
        let constant = |id: ExprId| program.exprs.as_const(id).map(|value| signed(value, expr.ty));
        match expr.kind {
            ExprKind::Const(value) => self.constant += factor * signed(value, expr.ty),
            ExprKind::Binary(BinOp::Add, a, b) => {
                self.add(program, a, factor);
                self.add(program, b, factor);
            }
            ExprKind::Binary(BinOp::Sub, a, b) if constant(b).is_some() => {
                self.add(program, a, factor);
                self.add(program, b, -factor);
            }
            ExprKind::Binary(BinOp::Mul, a, b) => match (constant(a), constant(b)) {
                (_, Some(by)) => self.add(program, a, factor * by),
                (Some(by), _) => self.add(program, b, factor * by),
                _ => {
                    let mut part = Summand { factor, product: Vec::new() };
                    multiply(program, id, &mut part);
                    self.scaled.push(part);
                }
            },
            _ => self.scaled.push(Summand { factor, product: vec![as_number(program, id)] }),
        }
    }
}

/// Strips a cast from signed to unsigned of the same width.
fn as_number(program: &Program, id: ExprId) -> ExprId {
    match program.exprs.get(id).kind {
        ExprKind::Cast(inner) => {
            let (ty, of) = (program.exprs.ty(id), program.exprs.ty(inner));
            if of.signed && !ty.signed && of.bits == ty.bits { inner } else { id }
        }
        _ => id,
    }
}

/// Multiplies a summand by an expression, flattening products.
fn multiply(program: &Program, id: ExprId, part: &mut Summand) {
    let expr = program.exprs.get(id);
    match expr.kind {
        ExprKind::Const(value) => part.factor = part.factor.saturating_mul(signed(value, expr.ty)),
        ExprKind::Binary(BinOp::Mul, left, right) => {
            multiply(program, left, part);
            multiply(program, right, part);
        }
        _ => part.product.push(id),
    }
}

fn signed(value: i128, ty: IntTy) -> i128 {
    IntTy { signed: true, ..ty }.wrap(value)
}

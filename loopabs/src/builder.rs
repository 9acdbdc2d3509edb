// SPDX-License-Identifier: Apache-2.0
//! Construction of summaries, with operator syntax for their expressions.

use std::cell::{Ref, RefCell};
use std::collections::BTreeMap;
use std::ops;

use cfa::{BinOp, CmpOp, ExprId, ExprKind, Exprs, IntTy, Name, VarId};

use crate::context::Site;
use crate::summary::{Fidelity, Guard, Stmt, Summary};
use crate::updates::LinearForm;

/// The type of iteration counts.
pub(crate) const COUNT: IntTy = IntTy { bits: 64, signed: false };

/// The unsigned type in which C computes modulo 2^bits of `ty` without integer promotion.
pub(crate) fn arithmetic(ty: IntTy) -> IntTy {
    IntTy { bits: ty.bits.max(32), signed: false }
}

/// Builds the expressions of a loop summary, and records the C names of the variables that they
/// use.
pub(crate) struct Builder<'s> {
    pub(crate) site: &'s Site<'s>,
    exprs: RefCell<Exprs>,
    names: RefCell<BTreeMap<VarId, Name>>,
}

impl<'s> Builder<'s> {
    pub(crate) fn new(site: &'s Site<'s>) -> Self {
        Self { site, exprs: RefCell::default(), names: RefCell::default() }
    }

    pub(crate) fn finish(self, fidelity: Fidelity, stmts: Vec<Stmt>) -> Summary {
        Summary { fidelity, stmts, exprs: self.exprs.into_inner(), names: self.names.into_inner() }
    }

    fn term(&self, build: impl FnOnce(&mut Exprs) -> ExprId) -> Term<'_> {
        Term { id: build(&mut self.exprs.borrow_mut()), exprs: &self.exprs }
    }

    pub(crate) fn exprs(&self) -> Ref<'_, Exprs> {
        self.exprs.borrow()
    }

    pub(crate) fn constant(&self, ty: IntTy, value: i128) -> Term<'_> {
        self.term(|exprs| exprs.constant(ty, value))
    }

    /// A term that reads `var`, whether or not C can name the variable.
    pub(crate) fn read(&self, var: VarId, ty: IntTy) -> Term<'_> {
        self.term(|exprs| exprs.var(var, ty))
    }

    /// A term for the program's expression `id`, whether or not C can express it.
    pub(crate) fn copy(&self, id: ExprId) -> Term<'_> {
        self.term(|exprs| exprs.import(&self.site.program.exprs, id, &|var| var))
    }

    /// A term that reads the program's variable `var`. Fails unless the variable is an integer that
    /// is in scope at the loop.
    pub(crate) fn var(&self, var: VarId) -> Result<Term<'_>, String> {
        let text = self.site.integer(var)?.to_owned();
        self.names.borrow_mut().insert(var, Name { text, pointer: false });
        Ok(self.term(|exprs| exprs.var(var, self.site.program.var(var).ty)))
    }

    /// Copies the expression `id` from the store `from` into the summary; `None` if it cannot be
    /// written in C with the names in scope at the loop.
    pub(crate) fn import(&self, from: &Exprs, id: ExprId) -> Option<Term<'_>> {
        let named = from.vars(id).into_iter().map(|var| Some((var, self.site.name(var)?)));
        let names: BTreeMap<VarId, Name> = named.collect::<Option<_>>()?;
        cfa::cexpr::expression(self.site.program, from, id, &names)?;
        self.names.borrow_mut().extend(names);
        Some(self.term(|exprs| exprs.import(from, id, &|var| var)))
    }

    /// A term of type `arithmetic(ty)` that is congruent to a linear form modulo 2^bits of `ty`.
    pub(crate) fn linear(&self, form: &LinearForm, ty: IntTy) -> Result<Term<'_>, String> {
        let mut sum = self.constant(arithmetic(ty), 0);
        for (var, factor) in &form.affine.terms {
            sum = sum + self.var(*var)?.cast(arithmetic(ty)) * factor.cast_signed();
        }
        Ok(sum + form.affine.constant.cast_signed())
    }

    /// The least non-negative residue of a linear form modulo 2^bits of `ty`.
    pub(crate) fn residue(&self, form: &LinearForm, ty: IntTy) -> Result<Term<'_>, String> {
        Ok(self.linear(form, ty)?.cast(IntTy { signed: false, ..ty }).cast(arithmetic(ty)))
    }

    /// Appends the declaration of an auxiliary variable with the given value.
    pub(crate) fn bind(&self, block: &mut Vec<Stmt>, name: &str, value: Term<'_>) -> Term<'_> {
        self.declare(block, name, value.ty(), Some(value.id))
    }

    /// Appends the declaration of an auxiliary variable; without a value it is nondeterministic.
    pub(crate) fn declare(
        &self,
        block: &mut Vec<Stmt>,
        name: &str,
        ty: IntTy,
        value: Option<ExprId>,
    ) -> Term<'_> {
        let var = self.auxiliary(name);
        block.push(Stmt::Let(var, ty, value));
        self.read(var, ty)
    }

    /// An auxiliary variable whose name occurs nowhere in the file. It is still to be declared.
    pub(crate) fn auxiliary(&self, name: &str) -> VarId {
        let mut names = self.names.borrow_mut();
        let var = VarId::new(self.site.program.vars.len() + names.len());
        let text = (1..)
            .map(
                |number| {
                    if number == 1 { format!("la_{name}") } else { format!("la_{name}_{number}") }
                },
            )
            .find(|text| {
                names.values().all(|name| name.text != *text) && !self.site.file().mentions(text)
            })
            .expect("finitely many names are taken");
        names.insert(var, Name { text, pointer: false });
        var
    }
}

/// An expression of a summary. Operands of binary operators must have the same type.
#[derive(Clone, Copy)]
pub(crate) struct Term<'b> {
    pub(crate) id: ExprId,
    exprs: &'b RefCell<Exprs>,
}

impl Term<'_> {
    fn derive(self, build: impl FnOnce(&mut Exprs) -> ExprId) -> Self {
        Term { id: build(&mut self.exprs.borrow_mut()), ..self }
    }

    /// Wraps `id`, an expression in the same store as `self`, as a term.
    pub(crate) fn at(self, id: ExprId) -> Self {
        Term { id, ..self }
    }

    pub(crate) fn ty(self) -> IntTy {
        self.exprs.borrow().ty(self.id)
    }

    pub(crate) fn kind(self) -> ExprKind {
        self.exprs.borrow().get(self.id).kind.clone()
    }

    pub(crate) fn as_const(self) -> Option<i128> {
        self.exprs.borrow().as_const(self.id)
    }

    pub(crate) fn vars(self) -> Vec<VarId> {
        self.exprs.borrow().vars(self.id)
    }

    pub(crate) fn depth(self) -> u32 {
        self.exprs.borrow().depth(self.id)
    }

    pub(crate) fn is_total(self) -> bool {
        self.exprs.borrow().is_total(self.id)
    }

    /// Replaces the variables for which there is a value.
    pub(crate) fn substitute(self, value: &impl Fn(VarId) -> Option<Self>) -> Self {
        self.replace(&|part| if let ExprKind::Var(var) = part.kind() { value(var) } else { None })
    }

    /// Replaces each outermost subterm for which `image` returns a term by that term.
    pub(crate) fn replace(self, image: &impl Fn(Self) -> Option<Self>) -> Self {
        if let Some(image) = image(self) {
            return image;
        }
        let operands = Vec::from_iter(self.exprs.borrow().operands(self.id));
        let operands = Vec::from_iter(operands.iter().map(|id| self.at(*id).replace(image).id));
        self.derive(|exprs| exprs.with_operands(self.id, &operands))
    }

    pub(crate) fn guard(self) -> Guard {
        Guard::Expr(self.id)
    }

    pub(crate) fn cast(self, ty: IntTy) -> Self {
        self.derive(|exprs| exprs.cast(self.id, ty))
    }

    pub(crate) fn compare(self, op: CmpOp, other: Self) -> Self {
        self.derive(|exprs| exprs.cmp(op, self.id, other.id))
    }

    pub(crate) fn and(self, other: Self) -> Self {
        self.derive(|exprs| exprs.and(self.id, other.id))
    }

    pub(crate) fn or(self, other: Self) -> Self {
        self.derive(|exprs| exprs.or(self.id, other.id))
    }

    /// `self ? yes : no`.
    pub(crate) fn select(self, yes: Self, no: Self) -> Self {
        self.derive(|exprs| exprs.ite(self.id, yes.id, no.id))
    }
}

macro_rules! operators {
    ($($op:ident $method:ident),*) => {$(
        impl ops::$op for Term<'_> {
            type Output = Self;
            fn $method(self, other: Self) -> Self {
                self.derive(|exprs| exprs.binary(BinOp::$op, self.id, other.id))
            }
        }

        impl ops::$op<i128> for Term<'_> {
            type Output = Self;
            fn $method(self, value: i128) -> Self {
                ops::$op::$method(self, self.derive(|exprs| exprs.constant(exprs.ty(self.id), value)))
            }
        }
    )*};
}

operators!(Add add, Sub sub, Mul mul, Div div, Rem rem, Shr shr, BitAnd bitand);

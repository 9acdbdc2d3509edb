// SPDX-License-Identifier: Apache-2.0
//! Symbolic evaluation of expressions.
//!
//! Machine integers are mathematical integers: each result is proved to fit its type or is wrapped
//! explicitly. Addresses are an object's base plus an offset, modulo the address width.

use cfa::ir::{BinOp, ExprKind, UnOp};
use cfa::{CmpOp, ExprId, IntTy};
use numeric::Interval;

use crate::error::{Result, gave_up};
use crate::executor::Executor;
use crate::state::{ObjectId, Origin, State};
use crate::term::polynomial::{Atom, Poly};
use crate::term::store::{AtomKind, CondId, TermStore};

impl Executor<'_> {
    /// The atom for the start of the object or row into which `value` points; `None` for an
    /// integer. Gives up if `value` contains addresses but is not one base plus an integer.
    pub(crate) fn base(&self, value: &Poly) -> Result<Option<Atom>> {
        if !self.terms.has_address(value) {
            return Ok(None);
        }
        let starts =
            |atom: &Atom| matches!(self.terms.kind(*atom), AtomKind::Base(_) | AtomKind::Row(..));
        let base = value.atoms().into_iter().find(starts);
        match base {
            Some(base) if !self.terms.has_address(&value.minus(&Poly::atom(base))?) => {
                Ok(Some(base))
            }
            _ => gave_up("an address is used as a number"),
        }
    }

    /// Whether a value is an address, or a conditional over addresses and null.
    pub(crate) fn is_pointer(&self, value: &Poly) -> bool {
        let of_case = |case: &Poly| case.as_constant() == Some(0) || self.is_pointer(case);
        match value.as_atom().map(|atom| self.terms.kind(atom)) {
            Some(AtomKind::Ite(_, yes, no)) => of_case(yes) && of_case(no),
            _ => matches!(self.base(value), Ok(Some(_))),
        }
    }

    /// Converts a mathematical integer to `ty`, wrapping it around unless it provably fits in
    /// `state`. Gives up if an address is converted to a type of another width.
    pub(crate) fn fit(&mut self, state: &State, mut value: Poly, ty: IntTy) -> Result<Poly> {
        let is_address = self.is_pointer(&value)
            || match self.base(&value) {
                Err(_) if self.guess => {
                    // For example, a pointer difference with one side still unsolved.
                    value = self.terms.without_addresses(&value)?;
                    false
                }
                base => base?.is_some(),
            };
        if is_address && ty.bits != self.program.machine.size_type().bits {
            return gave_up("an address is used as a number");
        }
        if let Some(constant) = value.as_constant() {
            return Ok(Poly::constant(ty.wrap(constant)));
        }
        if is_address || self.terms.interval(&value).fits(ty) || self.guess {
            return Ok(value);
        }
        let above = self.terms.at_most(&Poly::constant(ty.min()), &value)?;
        let below = self.terms.at_most(&value, &Poly::constant(ty.max()))?;
        if self.holds(state, above)? && self.holds(state, below)? {
            return Ok(value);
        }
        Ok(self.terms.wrap(&value, ty))
    }

    /// Evaluates an expression. With `modular`, an address-sized result is exact only modulo its
    /// width.
    pub(crate) fn value(&mut self, state: &State, id: ExprId, modular: bool) -> Result<Poly> {
        let expr = self.program.exprs.get(id).clone();
        let ty = expr.ty;
        let modular = modular && ty.bits == self.program.machine.size_type().bits;
        let fit = |executor: &mut Self, value: Poly| {
            if modular { Ok(value) } else { executor.fit(state, value, ty) }
        };
        match expr.kind {
            ExprKind::Const(value) => match self.program.as_address(id) {
                // The address of a function is only compared.
                Some((object, offset)) if self.program.object(object).size > 0 => {
                    let base = self.terms.atom(AtomKind::Base(object.index() as ObjectId));
                    Poly::atom(base).offset(offset.into())
                }
                _ => Ok(Poly::constant(value)),
            },
            ExprKind::Var(var) => match state.vars.get(&var) {
                Some(value) => Ok(value.clone()),
                None => {
                    let name = self.names.name(Origin::Variable(var), &State::default());
                    Ok(self.terms.input(name, Vec::new(), Interval::of_type(ty)))
                }
            },
            ExprKind::Unary(UnOp::Neg, arg) => {
                let arg = self.value(state, arg, modular)?;
                self.require_integer(&arg)?;
                let value = arg.scale(-1)?;
                fit(self, value)
            }
            ExprKind::Unary(UnOp::BitNot, arg) => {
                let arg = self.value(state, arg, false)?;
                self.require_integer(&arg)?;
                // The value with all bits set.
                let ones = if ty.signed { -1 } else { ty.max() };
                Poly::constant(ones).minus(&arg)
            }
            ExprKind::Binary(op, left, right) => {
                let linear = matches!(op, BinOp::Add | BinOp::Sub | BinOp::Mul);
                let a = self.value(state, left, modular && linear)?;
                let b = self.value(state, right, modular && linear)?;
                if !matches!(op, BinOp::Add | BinOp::Sub) {
                    self.require_integer(&a)?;
                    self.require_integer(&b)?;
                }
                let result = match op {
                    BinOp::Add => a.plus(&b)?,
                    BinOp::Sub => a.minus(&b)?,
                    BinOp::Mul => a.times(&b)?,
                    _ => self.terms.operation(op, &a, &b, ty)?,
                };
                let result = match (!linear).then(|| self.terms.as_ite(&result)).flatten() {
                    Some((cond, yes, no)) => self
                        .decides(&state.facts, cond)?
                        .map_or(result, |truth| if truth { yes } else { no }),
                    None => result,
                };
                if modular && linear { Ok(result) } else { self.fit(state, result, ty) }
            }

            ExprKind::Cmp(..) | ExprKind::Not(_) | ExprKind::And(..) | ExprKind::Or(..) => {
                let cond = self.cond(state, id)?;
                Ok(self.terms.indicator(cond))
            }
            ExprKind::Ite(cond, yes, no) => {
                let cond = self.cond(state, cond)?;
                let (yes, no) = (self.value(state, yes, false)?, self.value(state, no, false)?);
                if TermStore::as_truth(cond).is_none() && yes != no {
                    self.require_integer(&yes)?;
                    self.require_integer(&no)?;
                }
                Ok(self.terms.ite(cond, yes, no))
            }
            ExprKind::Cast(arg) => {
                let from = self.program.exprs.ty(arg);
                // A congruence survives narrowing, but not widening.
                let value = self.value(state, arg, modular && from.bits >= ty.bits)?;
                fit(self, value)
            }
            _ => gave_up("floating-point numbers are not summarised"),
        }
    }

    /// Fails, so that the analysis gives up, if `value` contains an address.
    fn require_integer(&self, value: &Poly) -> Result<()> {
        if self.terms.has_address(value) {
            gave_up("an address is used as a number")
        } else {
            Ok(())
        }
    }

    /// The condition that an expression is non-zero.
    pub(crate) fn cond(&mut self, state: &State, id: ExprId) -> Result<CondId> {
        match self.program.exprs.get(id).kind.clone() {
            ExprKind::Cmp(op, left, right) => {
                let (a, b) = (self.value(state, left, false)?, self.value(state, right, false)?);
                if self.program.exprs.ty(left).signed && matches!(op, CmpOp::Lt | CmpOp::Le) {
                    self.require_integer(&a)?;
                    self.require_integer(&b)?;
                }
                self.compare(state, op, &a, &b)
            }
            ExprKind::Not(arg) => {
                let arg = self.cond(state, arg)?;
                self.terms.not(arg)
            }
            ExprKind::And(left, right) => {
                let parts = vec![self.cond(state, left)?, self.cond(state, right)?];
                Ok(self.terms.and(parts))
            }
            ExprKind::Or(left, right) => {
                let parts = vec![self.cond(state, left)?, self.cond(state, right)?];
                Ok(self.terms.or(parts))
            }
            _ => {
                let value = self.value(state, id, false)?;
                self.compare(state, CmpOp::Ne, &value, &Poly::constant(0))
            }
        }
    }

    fn compare(&mut self, state: &State, op: CmpOp, a: &Poly, b: &Poly) -> Result<CondId> {
        if self.terms.has_address(a) || self.terms.has_address(b) {
            return self.compare_addresses(state, op, a, b);
        }
        match op {
            CmpOp::Eq => self.terms.equal(a, b),
            CmpOp::Ne => {
                let equal = self.terms.equal(a, b)?;
                self.terms.not(equal)
            }
            CmpOp::Lt => self.terms.less(a, b),
            CmpOp::Le => self.terms.at_most(a, b),
        }
    }

    /// An integer, or an address of a static object, as an unsigned number of the width of pointers.
    fn as_number(&mut self, state: &State, value: &Poly) -> Result<Option<Poly>> {
        let Ok(base) = self.base(value) else { return Ok(None) };
        let mut number = value.clone();
        if let Some(base) = base {
            let AtomKind::Base(object) = *self.terms.kind(base) else { return Ok(None) };
            let Some(declared) = self.program.objects.get(object as usize) else { return Ok(None) };
            number = number.minus(&Poly::atom(base))?.offset(declared.addr.into())?;
        }
        self.fit(state, number, self.program.machine.size_type()).map(Some)
    }

    /// Compares an address with null or with an address in the same object. Addresses of static
    /// objects may also be compared with each other and with numbers.
    fn compare_addresses(
        &mut self,
        state: &State,
        op: CmpOp,
        a: &Poly,
        b: &Poly,
    ) -> Result<CondId> {
        let equality = matches!(op, CmpOp::Eq | CmpOp::Ne);
        let (pointer, other, swapped) =
            if self.terms.has_address(a) { (a, b, false) } else { (b, a, true) };
        if let Some((cond, yes, no)) = self.terms.as_ite(pointer)
            && equality
        {
            let yes = self.compare(state, op, &yes, other)?;
            let no = self.compare(state, op, &no, other)?;
            let not = self.terms.not(cond)?;
            let (first, second) = (self.terms.and(vec![cond, yes]), self.terms.and(vec![not, no]));
            return Ok(self.terms.or(vec![first, second]));
        }
        let same = self
            .base(pointer)?
            .filter(|base| other.as_constant() == Some(0) || self.base(other) == Ok(Some(*base)));
        let Some(base) = same else {
            if (!self.guess || self.terms.has_address(other))
                && let (Some(a), Some(b)) = (self.as_number(state, a)?, self.as_number(state, b)?)
            {
                return self.compare(state, op, &a, &b);
            }
            if self.guess {
                // One pointer is still unsolved.
                let (a, b) = (self.terms.without_addresses(a)?, self.terms.without_addresses(b)?);
                return self.compare(state, op, &a, &b);
            }
            return gave_up("addresses are compared");
        };
        let distance = pointer.minus(&Poly::atom(base))?;
        if other.as_constant() == Some(0) && equality {
            // No address within an object, or one past its end, is null.
            let inside = distance.as_constant() == Some(0)
                || self.guess
                || self.reaches(state, base, &distance)?;
            if inside {
                return Ok(TermStore::truth(op == CmpOp::Ne));
            }
        }
        if !self.terms.has_address(other) {
            return gave_up("addresses are compared");
        }
        let from = other.minus(&Poly::atom(base))?;
        let (distance, from) = if swapped { (from, distance) } else { (distance, from) };
        if self.guess
            || self.reaches(state, base, &distance)? && self.reaches(state, base, &from)?
        {
            return self.compare(state, op, &distance, &from);
        }
        gave_up("addresses are compared that may lie outside of an object")
    }
}

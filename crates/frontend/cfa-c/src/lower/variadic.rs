// SPDX-License-Identifier: Apache-2.0
//! `va_start`, `va_arg`, `va_copy` and `va_end`, on the representation of [`c_expand::variadic`].

use c_expand::variadic;
use c_sema::DeclarationKind;
use cfa::{ExprId, ExprKind, Fault, HavocOrigin, IntTy, Op, VarId};

use crate::ast::{Expr, ExprRef, Param, Range};
use crate::types::Type;

use super::lvalue::Place;
use super::{Lower, Val};

impl<'a> Lower<'a> {
    /// Lowers a call of the builtin for `va_start`, `va_arg`, `va_copy` or `va_end`; `None` for
    /// other functions and unsuitable operands.
    pub(super) fn variable_list(
        &mut self,
        name: &str,
        args: &'a [ExprRef],
        range: Range,
    ) -> Option<Val> {
        if c_sema::is_va_start(name) {
            let (list, from) = (args.first().and_then(|list| self.list(*list)), self.cx.arguments);
            let (Some(list), Some(from)) = (list, from) else { return None };
            let value = self.exprs.var(from, self.machine.size_type());
            self.store_at(&list, value, range);
            return Some(Val::Void);
        }
        match (name, args) {
            ("__builtin_va_copy", [to, from]) => {
                let to = self.list(*to)?;
                let from = self.list_behind_cast(*from).unwrap_or(*from);
                let Val::Int(value, Type::VaList) = self.value(from) else { return None };
                self.store_at(&to, value, range);
                Some(Val::Void)
            }
            ("__builtin_va_end", [list]) => {
                let list = self.list(*list)?;
                let invalid = self.exprs.constant(self.machine.size_type(), 0);
                self.store_at(&list, invalid, range);
                Some(Val::Void)
            }
            ("__builtin_va_arg", [list, ty]) => {
                let list = self.list(*list)?;
                let Expr::SizeofType(_) = self.ast().expr(*ty) else { return None };
                let ty = self.written_type(*ty);
                let value = variadic::next_argument(&mut self.emitter(range), &list, &ty);
                self.inlined.lists_read.push(self.graph.edges.len());
                Some(c_expand::arith::without_padding(&mut self.exprs, value))
            }
            _ => None,
        }
    }

    /// The positions of those `params` of a definition, with their `types`, that are lists which it never mentions.
    pub(super) fn ignored_lists(&self, params: &[Param<'a>], types: &[Type]) -> Vec<usize> {
        let unit = self.unit();
        let is_ignored = |param: &Param<'a>| {
            let mut expressions = (0..unit.ast().exprs.len() as u32).map(ExprRef);
            let id = unit.declared_by(&param.declarator);
            id.is_some_and(|id| expressions.all(|it| unit.resolve(it) != Some(id)))
        };
        let lists =
            params.iter().zip(types).enumerate().filter(|(_, (_, ty))| **ty == Type::VaList);
        lists.filter(|(_, (param, _))| is_ignored(param)).map(|(position, _)| position).collect()
    }

    /// The types to which the `args` of a call of `func` are converted: its `params`, except that a pointer stays one
    /// if the function ignores the list for which it is passed.
    pub(super) fn with_pointers_for_ignored_lists(
        &self,
        func: cfa::FuncId,
        args: &[ExprRef],
        params: &[Type],
    ) -> Vec<Type> {
        let mut types = params.to_vec();
        for &position in &self.signatures[func.index()].ignored_lists {
            if let (Some(&arg), Some(ty @ Type::VaList)) =
                (args.get(position), types.get_mut(position))
                && let own @ Type::Pointer(_) = self.unit().type_of(arg).decayed()
            {
                *ty = own;
            }
        }
        types
    }

    /// The storage that an expression designates, if it is a `va_list`.
    fn list(&mut self, at: ExprRef) -> Option<Place> {
        if let Some(list) = self.list_behind_cast(at) {
            return Some(self.lvalue(list).place);
        }
        let list = self.lvalue(at);
        (list.ty == Type::VaList).then_some(list.place)
    }

    /// The list in `(__va_list_tag *)&list`, which is how CIL prints the decay of a `va_list` that is an array.
    /// CIL may also declare the list as an array of one list.
    fn list_behind_cast(&self, at: ExprRef) -> Option<ExprRef> {
        let &Expr::Cast(_, address) = self.ast().expr(at) else { return None };
        let &Expr::Unary(crate::ast::Unary::AddrOf, list) = self.ast().expr(address) else {
            return None;
        };
        let mut ty = &self.unit().type_of(list);
        while let Type::Array(element, Some(1)) = ty {
            ty = element;
        }
        // Where a list is an array, a parameter of that type is a pointer.
        let is_parameter =
            self.unit().referent(list).is_some_and(|it| it.kind == DeclarationKind::Parameter);
        (*ty == Type::VaList && !is_parameter).then_some(list)
    }

    /// The address from which a temporary was loaded, unless a call may change that expression.
    fn loaded_from(&self, value: ExprId) -> Option<ExprId> {
        let ExprKind::Var(var) = self.exprs.get(value).kind else { return None };
        let edge = self.graph.edges.iter().rfind(|edge| edge.op.written() == Some(var))?;
        let Op::Load { addr, .. } = edge.op else { return None };
        self.exprs
            .vars(addr)
            .iter()
            .all(|var| self.vars[var.index()].scope != cfa::Scope::Global)
            .then_some(addr)
    }

    /// Invalidates a `va_list`.
    pub(super) fn forget_list(&mut self, list: VarId, range: Range) {
        let value = self.exprs.constant(self.machine.size_type(), 0);
        self.emit(Op::Assign { var: list, value }, range);
    }

    /// The variable in which a function of an executable leaves the last value of its `va_list`
    /// parameter at `position`; `None` in a module for proofs.
    fn returned_list(&mut self, position: usize) -> Option<VarId> {
        while self.execution.as_ref()?.returned_lists.len() <= position {
            let var = self.new_var("(list)", self.machine.size_type(), cfa::Scope::Global, true);
            self.execution.as_mut()?.returned_lists.push(var);
        }
        Some(self.execution.as_ref()?.returned_lists[position])
    }

    /// At the end of a function with `params`, tells the caller how far each list has been read.
    pub(super) fn return_lists(&mut self, params: &[Param<'a>], range: Range) {
        let signature = self.signatures[self.cx.func.index()].clone();
        for (position, (param, ty)) in params.iter().zip(&signature.params).enumerate() {
            if *ty == Type::VaList
                && let Some(var) = self.returned_list(position)
            {
                let is_taken =
                    |(name, _)| self.preanalysis.is_taken(name, (self.file, self.cx.start));
                let value = if param.declarator.name().is_some_and(is_taken) {
                    self.exprs.constant(self.machine.size_type(), 0)
                } else {
                    self.exprs.var(signature.vars[position][0].var, self.machine.size_type())
                };
                self.emit(Op::Assign { var, value }, range);
            }
        }
    }

    /// The value of `list` after it has been passed to a function. It is still valid if that function
    /// has not read from it. Proofs must cover that case too where an invalid list ends the execution.
    /// An execution compares it with what the function has `returned`.
    fn passed_list(&mut self, list: ExprId, returned: Option<VarId>, range: Range) -> ExprId {
        let invalid = self.exprs.constant(self.machine.size_type(), 0);
        if let Some(returned) = returned {
            let returned = self.exprs.var(returned, self.machine.size_type());
            let is_unread = self.exprs.cmp(cfa::CmpOp::Eq, returned, list);
            return self.exprs.ite(is_unread, list, invalid);
        }
        if !self.checks.has(Fault::Precondition) || self.execution.is_some() {
            return invalid;
        }
        let what = "whether a call leaves an uninitialised variable argument list".into();
        let byte = IntTy { bits: 8, signed: false };
        let is_read = self.any_integer(HavocOrigin::Unmodelled { what }, byte, range);
        self.exprs.ite(is_read, invalid, list)
    }

    /// Invalidates each `va_list` passed to a callee, after which it is indeterminate (C11 7.16p3).
    pub(super) fn forget_lists(&mut self, values: &[Val], range: Range) {
        self.take_back_lists(values, &[], range);
    }

    /// Like [`Self::forget_lists`], for a callee that has a body and `params`.
    pub(super) fn take_back_lists(&mut self, values: &[Val], params: &[Type], range: Range) {
        for (position, value) in values.iter().enumerate() {
            if let Val::Int(expr, Type::VaList) = value {
                let is_returned = params.get(position) == Some(&Type::VaList);
                let returned = if is_returned { self.returned_list(position) } else { None };
                match self.exprs.get(*expr).kind {
                    ExprKind::Var(var) if !self.vars[var.index()].temporary => {
                        let value = self.passed_list(*expr, returned, range);
                        self.emit(Op::Assign { var, value }, range);
                    }
                    ExprKind::Const(_) => {}
                    _ => match self.loaded_from(*expr) {
                        Some(address) => {
                            let value = self.passed_list(*expr, returned, range);
                            self.store_at(&Place::Memory(address), value, range);
                        }
                        None => self.unsupported("variable argument list that is computed", range),
                    },
                }
            }
        }
    }
}

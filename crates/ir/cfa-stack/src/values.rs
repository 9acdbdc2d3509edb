// SPDX-License-Identifier: Apache-2.0
//! Where the values of a function come from, as far as its variables are assigned only once.

use cfa::{BinOp, ExprId, ExprKind, FuncId, Module, Op, Scope, VarId};
use cfa_analysis::Bodies;
use rustc_hash::FxHashMap;

/// The most assignments and conversions that are followed.
const MAX_DEPTH: usize = 8;

/// The variables that one function writes.
pub(crate) struct Values<'m> {
    module: &'m Module,
    func: FuncId,
    /// Each written variable, with its value if one assignment is all that writes it.
    written: FxHashMap<VarId, Option<ExprId>>,
}

impl<'m> Values<'m> {
    /// The values of `func` without the `ignored` edges.
    pub(crate) fn new(
        module: &'m Module,
        bodies: &Bodies,
        func: FuncId,
        ignored: &[usize],
    ) -> Self {
        let mut written = FxHashMap::default();
        for at in bodies.of(func).iter().filter(|at| !ignored.contains(at)) {
            let op = &module.graph.edges[*at].op;
            let Some(var) = op.written() else { continue };
            let value = if let Op::Assign { value, .. } = *op { Some(value) } else { None };
            written.entry(var).and_modify(|known| *known = None).or_insert(value);
        }
        Self { module, func, written }
    }

    fn parameters(&self) -> &[VarId] {
        &self.module.funcs[self.func.index()].params
    }

    pub(crate) fn is_written(&self, var: VarId) -> bool {
        self.written.contains_key(&var)
    }

    /// The expression whose value `id` has, without copies and conversions that keep each value. Its variables
    /// may have changed since it was evaluated.
    pub(crate) fn origin(&self, mut id: ExprId) -> ExprId {
        let exprs = &self.module.exprs;
        for _ in 0..MAX_DEPTH {
            id = match exprs.get(id).kind {
                ExprKind::Cast(operand)
                    if cfa::exprs::contains(exprs.ty(id), exprs.ty(operand))
                        || exprs
                            .as_const(self.assigned(operand).unwrap_or(operand))
                            .is_some_and(|value| exprs.ty(id).wrap(value) == value) =>
                {
                    operand
                }
                _ if let Some(value) = self.assigned(id) => value,
                _ => break,
            };
        }
        id
    }

    /// The only value of a local variable that is no parameter.
    fn assigned(&self, id: ExprId) -> Option<ExprId> {
        let ExprKind::Var(var) = self.module.exprs.get(id).kind else { return None };
        let is_local = self.module.vars[var.index()].scope != Scope::Global;
        self.written.get(&var).copied()?.filter(|_| is_local && !self.parameters().contains(&var))
    }

    /// The parameter whose value at the entry `id` certainly has.
    pub(crate) fn parameter(&self, id: ExprId) -> Option<VarId> {
        let ExprKind::Var(var) = self.module.exprs.get(self.origin(id)).kind else { return None };
        (self.parameters().contains(&var) && !self.is_written(var)).then_some(var)
    }

    /// The operation that yields `id`, apart from a last conversion.
    pub(crate) fn operation(&self, id: ExprId) -> Option<(BinOp, ExprId, ExprId)> {
        let exprs = &self.module.exprs;
        let id = match exprs.get(self.origin(id)).kind {
            ExprKind::Cast(operand) => self.origin(operand),
            _ => self.origin(id),
        };
        match exprs.get(id).kind {
            ExprKind::Binary(op, left, right) => Some((op, left, right)),
            _ => None,
        }
    }

    /// Whether `id` is computed from a variable. It serves only for guesses.
    pub(crate) fn depends_on(&self, id: ExprId, var: VarId) -> bool {
        let sources = |it: VarId| {
            let value = self.written.get(&it).copied().flatten();
            value.map(|value| self.module.exprs.vars(value)).unwrap_or_default()
        };
        cfa::reachable(self.module.exprs.vars(id), sources).contains(&var)
    }
}

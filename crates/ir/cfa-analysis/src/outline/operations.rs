// SPDX-License-Identifier: Apache-2.0
//! Hashes of operations that depend on all of their meaning, but on no id, region or place in the source.

use std::mem::discriminant;

use cfa::ir::ShortList;
use cfa::{
    Check, CopyShape, ExprKind, Filling, Module, ObjectOp, Op, Operands, PointerExpr, Query,
};

use super::{Name, Outline};

/// Names the operations of one module.
pub(super) struct OperationNames<'a> {
    outline: &'a Outline,
    exprs: Vec<Name>,
}

impl<'a> OperationNames<'a> {
    /// `outline` must have the names of all functions, variables and objects of `module`.
    pub(super) fn new(module: &Module, outline: &'a Outline) -> Self {
        let mut names = Self { outline, exprs: Vec::with_capacity(module.exprs.len()) };
        // Operands precede their expressions.
        for id in module.exprs.ids() {
            let cfa::Expr { kind, ty } = module.exprs.get(id);
            let operands = module.exprs.operands(id).map(|operand| names.exprs[operand.index()]);
            let operands = ShortList::from_iter(operands);
            names.exprs.push(Name::of((discriminant(kind), ty, names.operator(kind), operands)));
        }
        names
    }

    /// A hash of what an expression has besides its operands.
    fn operator(&self, kind: &ExprKind) -> Name {
        match *kind {
            ExprKind::Const(value) => Name::of(value),
            // An expression that no edge uses may name a variable or an object that has been discarded.
            ExprKind::Var(var) => {
                self.outline.variables.get(var.index()).copied().unwrap_or_default()
            }
            ExprKind::Unary(op, _) => Name::of(op),
            ExprKind::Binary(op, _, _) => Name::of(op),
            ExprKind::Cmp(op, _, _) => Name::of(op),
            ExprKind::Float(op, format, _, _) => Name::of((op, format)),
            ExprKind::FloatFn(function, format, _) => Name::of((function, format)),
            ExprKind::FloatCmp(op, format, _, _) => Name::of((op, format)),
            ExprKind::FloatFromInt(format, _)
            | ExprKind::FloatToInt(format, _)
            | ExprKind::FloatToFloat(format, _) => Name::of(format),
            ExprKind::Pointer(PointerExpr::Address(object, offset)) => {
                Name::of((self.outline.objects.get(object.index()), offset))
            }
            ExprKind::Pointer(PointerExpr::Offset { scale, base: _, index: _ }) => Name::of(scale),
            ExprKind::Pointer(PointerExpr::Distance(_, _)) => Name::of("distance"),
            ExprKind::Pointer(PointerExpr::Expose(_)) => Name::of("expose"),
            ExprKind::Not(_)
            | ExprKind::And(..)
            | ExprKind::Or(..)
            | ExprKind::Ite(..)
            | ExprKind::Cast(_) => Name::default(),
        }
    }

    /// The name of `op`. That of a call includes the signature of the callee.
    pub(super) fn of(&self, op: &Op) -> Name {
        let details = match op {
            Op::Assume { truth, .. } => Name::of(truth),
            Op::Havoc { origin, .. } => Name::of(origin),
            Op::Call { callee, .. } => {
                let Outline { functions, signatures, .. } = self.outline;
                Name::of((functions[callee.index()], signatures[callee.index()]))
            }
            Op::Alloc { kind, .. } => Name::of(kind),
            Op::Unsupported { construct } => Name::of(construct),
            Op::Object(op) => Name::of((discriminant(&**op), self.details_of(op))),
            Op::Skip
            | Op::Assign { .. }
            | Op::Load { .. }
            | Op::Store { .. }
            | Op::Free { .. }
            | Op::Zero { .. } => Name::default(),
        };
        let operands = ShortList::from_iter(op.operands().iter().map(|id| self.exprs[id.index()]));
        let written = op.written().map(|var| self.outline.variable(var));
        Name::of((discriminant(op), details, operands, written))
    }

    /// A hash of what `op` has besides its operands and its result.
    fn details_of(&self, op: &ObjectOp) -> Name {
        match op {
            &ObjectOp::Check(Check::Guard { fault, mut operands, is_fatal, .. }) => {
                let operator =
                    if let Operands::Binary(operator, ..) = operands { operator } else { "" };
                let values =
                    Vec::from_iter(operands.exprs_mut().iter().map(|id| self.exprs[id.index()]));
                Name::of((fault, is_fatal, discriminant(&operands), operator, values))
            }
            ObjectOp::Check(Check::Access { write, .. })
            | ObjectOp::Query { query: Query::Accessible { write, .. }, .. } => {
                Name::of(("access", write))
            }
            ObjectOp::Check(Check::NoLeaks(roots)) => Name::of(("leaks", roots)),
            ObjectOp::Check(check) => Name::of(discriminant(check)),
            ObjectOp::Query { query, .. } => Name::of(discriminant(query)),
            ObjectOp::Copy { shape: CopyShape::Units(unit), .. } => Name::of(unit),
            ObjectOp::Fill { value: value @ Filling::Unmodelled { .. }, .. } => Name::of(value),
            ObjectOp::StorageLive(object) => self.outline.object(*object),
            ObjectOp::When(_, inner) | ObjectOp::UnlessSameObject(_, inner) => self.of(inner),
            ObjectOp::Copy { shape: CopyShape::Prefix(_), .. }
            | ObjectOp::Fill { value: Filling::Byte(_), .. }
            | ObjectOp::StorageDead(_)
            | ObjectOp::Close(_) => Name::default(),
        }
    }
}

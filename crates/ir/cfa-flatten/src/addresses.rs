// SPDX-License-Identifier: Apache-2.0
//! Turns pointers into integers, by the [reference placement](cfa::addresses) of objects.

use cfa::exprs::canonical;
use cfa::ir::ShortList;
use cfa::{BinOp, CmpOp, ExprId, ExprKind, Exprs, Module, Object, ObjectOp, Op, PointerExpr};
use cfa_analysis::expressions_containing;
use fixedbitset::FixedBitSet;

/// The relation between the expressions before and after [`flatten`].
pub(crate) struct Flat {
    /// The new id of each old expression.
    pub(crate) images: Vec<ExprId>,
    /// The pointer expression from which each new expression was made, if any; see
    /// [`cfa::Program::as_pointer`].
    pub(crate) pointers: Vec<Option<PointerExpr>>,
}

/// Replaces all pointer expressions of `module` by integer arithmetic. Rebuilds the module's
/// expression table, and returns the mapping between old and new expressions.
pub(crate) fn flatten(module: &mut Module) -> Flat {
    let old = std::mem::take(&mut module.exprs);
    module.exprs = Exprs::with_capacity(old.len());
    let mut images: Vec<ExprId> = Vec::with_capacity(old.len());
    let mut pointers = Vec::new();
    for id in old.ids() {
        let operands =
            ShortList::from_iter(old.operands(id).map(|operand| images[operand.index()]));
        let image = integer(&mut module.exprs, &module.objects, old.get(id), &operands);
        images.push(image);
        pointers.resize(module.exprs.len(), None);
        let known = &mut pointers[image.index()];
        match old.get(id).kind {
            // Two addresses may be one number, if one of them is far outside of its object.
            ExprKind::Pointer(address @ PointerExpr::Address(object, offset)) => {
                let size = module.objects[object.index()].size;
                if known.is_none() || u64::try_from(offset).is_ok_and(|offset| offset <= size) {
                    *known = Some(address);
                }
            }
            // Unless the sum has been folded.
            ExprKind::Pointer(PointerExpr::Offset { scale, .. })
                if module.exprs.operands(image).next() == Some(operands[0]) =>
            {
                *known = Some(PointerExpr::Offset { base: operands[0], index: operands[1], scale });
            }
            _ => {}
        }
    }
    for edge in &mut module.graph.edges {
        for operand in edge.op.operands_mut() {
            *operand = images[operand.index()];
        }
        if let Op::Object(op) = &mut edge.op
            && let ObjectOp::When(_, inner) = &mut **op
        {
            inner.operands_mut().into_iter().for_each(|operand| *operand = images[operand.index()]);
        }
    }
    Flat { images, pointers }
}

fn integer(exprs: &mut Exprs, objects: &[Object], expr: &cfa::Expr, operands: &[ExprId]) -> ExprId {
    match expr.kind {
        ExprKind::Pointer(PointerExpr::Address(object, offset)) => {
            exprs.constant(expr.ty, i128::from(objects[object.index()].addr) + i128::from(offset))
        }
        ExprKind::Pointer(PointerExpr::Offset { scale, .. }) => {
            exprs.integer_offset(operands[0], operands[1], scale)
        }
        ExprKind::Pointer(PointerExpr::Distance(..)) => {
            let [left, right] = [0, 1].map(|side| exprs.cast(operands[side], expr.ty));
            exprs.binary(BinOp::Sub, left, right)
        }
        ExprKind::Pointer(PointerExpr::Expose(_)) => operands[0],
        _ => exprs.rebuild(expr.clone(), operands),
    }
}

/// Tells which conditions of a module [`flatten`] will make constant, such as `&a[1] == &b[1]`.
pub(crate) struct Folder<'m> {
    module: &'m Module,
    /// The expressions that contain a pointer expression. The others are folded already.
    with_pointers: FixedBitSet,
    flat: Exprs,
    images: Vec<Option<ExprId>>,
}

impl<'m> Folder<'m> {
    pub(crate) fn new(module: &'m Module) -> Self {
        let exprs = &module.exprs;
        let with_pointers =
            expressions_containing(exprs, |id| matches!(exprs.get(id).kind, ExprKind::Pointer(_)));
        Self { module, with_pointers, flat: Exprs::new(), images: vec![None; exprs.len()] }
    }

    /// Whether a condition holds, if it is constant in the program.
    pub(crate) fn truth(&mut self, cond: ExprId) -> Option<bool> {
        if !self.with_pointers.contains(cond.index()) {
            return self.module.exprs.as_truth(cond);
        }
        if self.is_choice_of_addresses(cond) {
            return None;
        }
        let image = self.image(cond);
        self.flat.as_truth(image)
    }

    /// Whether a condition has the form `p == &f || p == &g`, which is never folded. Each call through a pointer has
    /// such a guard, with a term for most functions of the program.
    fn is_choice_of_addresses(&self, cond: ExprId) -> bool {
        let exprs = &self.module.exprs;
        match exprs.get(cond).kind {
            ExprKind::Or(left, right) => {
                self.is_choice_of_addresses(left) && self.is_choice_of_addresses(right)
            }
            ExprKind::Cmp(CmpOp::Eq, pointer, address) => {
                matches!(exprs.get(pointer).kind, ExprKind::Var(_))
                    && exprs.as_address(address).is_some()
            }
            _ => false,
        }
    }

    fn image(&mut self, id: ExprId) -> ExprId {
        if let Some(image) = self.images[id.index()] {
            return image;
        }
        let Module { exprs, objects, .. } = self.module;
        let operands = ShortList::from_iter(exprs.operands(id).map(|operand| self.image(operand)));
        *self.images[id.index()].insert(integer(&mut self.flat, objects, exprs.get(id), &operands))
    }
}

/// Restores the normal form of the branches whose conditions have been simplified.
pub(crate) fn normalise_branches(module: &mut Module) {
    let leaving = module.graph.leaving();
    for node in 0..module.graph.len() {
        let &[yes, no] = leaving.of(node) else { continue };
        let [yes, no] = [yes as usize, no as usize];
        let Op::Assume { cond, .. } = module.graph.edges[yes].op else { continue };
        let (cond, same_truth) = canonical(&module.exprs, cond);
        let edges = &mut module.graph.edges;
        if !same_truth {
            (edges[yes].dst, edges[no].dst) = (edges[no].dst, edges[yes].dst);
        }
        edges[yes].op = Op::Assume { cond, truth: true };
        edges[no].op = Op::Assume { cond, truth: false };
        if let Some(holds) = module.exprs.as_truth(cond) {
            let (taken, other) = if holds { (yes, no) } else { (no, yes) };
            edges[taken].op = Op::Skip;
            module.graph.edges[other].src = module.graph.node(module.func_of(other), false);
        }
    }
}

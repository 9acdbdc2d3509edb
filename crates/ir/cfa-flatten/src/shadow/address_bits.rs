// SPDX-License-Identifier: Apache-2.0
//! Over-approximates the bytes of addresses in storage that also holds integers.
//!
//! Copies propagate a mask of the bits that belong to an address. Before an operator uses a variable
//! as an integer, those bits take the values of any placement. So do the bits that remain of an
//! address when it is loaded after a part of it was overwritten. A program with very many such uses
//! gets no masks: all bits are taken to belong to an address.

use cfa::{BinOp, CmpOp, ExprId, ExprKind, HavocOrigin, ObjectOp, Op, PointerExpr, Scope, VarId};
use cfa_analysis::expressions_containing;
use cfa_analysis::memory::{Carrier, Tainted, taint};
use rustc_hash::FxHashSet;

use super::Instrumenter;
use super::state::Field;

/// The most uses of address bytes as integers for which a program gets shadow masks that track
/// address bits. The masks enlarge zlib and LibYAML by half, which slows down the search for
/// violations.
const MAX_TRACKED_USES: usize = 500;

/// A place at which a variable may hold bytes of an address whose values matter.
#[derive(Clone, Copy)]
enum Use {
    /// The operation of the edge uses the variable as an integer.
    Integer { edge: usize, var: VarId },
    /// The edge loads an address of which a part may be overwritten.
    Torn { edge: usize, var: VarId },
}

impl Instrumenter {
    /// Makes the bits of an address arbitrary wherever the program may use them as an integer by
    /// type punning, so that proofs hold for every placement. Shadow masks track exactly which bits
    /// belong to addresses if there are few such uses. A program whose loops are bounded
    /// (`is_bounded`) always gets masks, since bounded model checking is expected to prove it.
    pub(super) fn havoc_address_bits(&mut self, is_bounded: bool) {
        if !self.partition.placement.needs_shadows() {
            return;
        }
        self.addresses = self.carriers_of_addresses();
        let uses = self.uses_of_address_bits();
        let has_masks = is_bounded || uses.len() <= MAX_TRACKED_USES;
        for place in uses {
            let (Use::Integer { edge, var } | Use::Torn { edge, var }) = place;
            let whole = self.module.exprs.constant(self.module.vars[var.index()].ty, -1);
            let mask = if has_masks { self.shadow(var, Field::AddressBits) } else { whole };
            match place {
                Use::Integer { .. } => {
                    let ops = self.in_any_placement(edge, var, mask, mask);
                    let node = self.module.graph.edges[edge].src;
                    self.at_nodes.entry(node).or_default().extend(ops);
                }
                Use::Torn { .. } => {
                    let exprs = &mut self.module.exprs;
                    let is_partial = exprs.cmp(CmpOp::Ne, mask, whole);
                    let is_torn = if has_masks { exprs.and(mask, is_partial) } else { whole };
                    // The new bytes may equal those that an address has in another placement.
                    for op in self.in_any_placement(edge, var, whole, is_torn) {
                        self.after(edge, op);
                    }
                }
            }
        }
    }

    fn uses_of_address_bits(&self) -> Vec<Use> {
        let (mut uses, mut visited) = (Vec::new(), FxHashSet::default());
        let punned = &self.partition.placement.punned;
        let affected = expressions_containing(&self.module.exprs, |id| punned.contains_key(&id));
        for &edge in &self.edges {
            let cfa::Edge { op, src, .. } = &self.module.graph.edges[edge];
            // Both edges of a branch have the same condition.
            if op.operands().iter().any(|id| affected.contains(id.index())) && visited.insert(*src)
            {
                uses.extend(self.punned_in(op).into_iter().map(|var| Use::Integer { edge, var }));
            }
            if let Op::Load { var, .. } = *op
                && self.partition.placement.torn.contains(&var)
                && !self.annotations.valid.contains(&edge)
            {
                uses.push(Use::Torn { edge, var });
            }
        }
        uses
    }

    /// Everything into which bits of an address may flow.
    fn carriers_of_addresses(&self) -> Tainted {
        let exprs = &self.module.exprs;
        let declared = exprs.ids().filter(|&id| exprs.as_address(id).is_some());
        let mut seeds = Vec::from_iter(declared.map(Carrier::Expr));
        for &at in &self.edges {
            if let Op::Alloc { var, .. } = self.module.graph.edges[at].op {
                seeds.push(Carrier::Var(var));
            }
        }
        taint(&self.module, &self.edges, seeds, |id, operand| match exprs.get(id).kind {
            ExprKind::Cast(_) | ExprKind::Binary(..) => true,
            ExprKind::Ite(_, yes, no) => operand == yes || operand == no,
            ExprKind::Pointer(PointerExpr::Expose(base) | PointerExpr::Offset { base, .. }) => {
                operand == base
            }
            _ => false,
        })
    }

    /// The variables that an operation uses as integers, and that may hold bytes of an address.
    fn punned_in(&self, op: &Op) -> Vec<VarId> {
        let (exprs, punned) = (&self.module.exprs, &self.partition.placement.punned);
        let mut todo = op.operands();
        if matches!(op, Op::Assign { .. } | Op::Store { .. } | Op::Call { .. }) {
            todo.retain(|operand| !self.is_copy(*operand));
        }
        let parts = cfa::reachable(todo, |id| exprs.operands(id));
        let mut vars =
            Vec::from_iter(parts.iter().filter_map(|id| punned.get(id)).flatten().copied());
        vars.sort_unstable();
        vars.dedup();
        vars.retain(|&var| self.addresses.contains(&Carrier::Var(var)));
        vars
    }

    /// Whether an expression is a variable, or converts one to types that are too narrow for an address.
    fn is_copy(&self, id: ExprId) -> bool {
        let expr = self.module.exprs.get(id);
        match expr.kind {
            ExprKind::Var(_) => true,
            ExprKind::Cast(operand) => {
                expr.ty.bits < self.module.machine.pointer_bits && self.is_copy(operand)
            }
            _ => false,
        }
    }

    /// The operations that give the bits of `mask` in a variable any values if `cond` is not 0.
    fn in_any_placement(&mut self, at: usize, var: VarId, mask: ExprId, cond: ExprId) -> [Op; 2] {
        let old = self.module.read(var);
        let scope = Scope::Local(self.module.func_of(at));
        let choice = self.module.ghost("layout", self.module.exprs.ty(old), scope);
        let difference = self.module.read(choice);
        let difference = self.module.exprs.binary(BinOp::BitAnd, difference, mask);
        let value = self.module.exprs.binary(BinOp::BitXor, old, difference);
        let ops =
            [Op::Havoc { var: choice, origin: HavocOrigin::Placement }, Op::Assign { var, value }];
        if self.module.exprs.as_truth(cond) == Some(true) {
            return ops;
        }
        ops.map(|op| ObjectOp::When(cond, op).into())
    }

    /// The mask of the bits of an expression that belong to an address. The result of an operator
    /// that does not just pass on an address has no such bits, since its operands are
    /// over-approximated.
    pub(super) fn address_bits(&mut self, id: ExprId) -> ExprId {
        let cfa::Expr { kind, ty } = self.module.exprs.get(id).clone();
        let [none, all] = [0, -1].map(|mask| self.module.exprs.constant(ty, mask));
        match kind {
            _ if !self.addresses.contains(&Carrier::Expr(id)) => none,
            ExprKind::Var(var) => self.shadow(var, Field::AddressBits),
            ExprKind::Pointer(PointerExpr::Address(..)) => all,
            ExprKind::Pointer(PointerExpr::Expose(base) | PointerExpr::Offset { base, .. }) => {
                self.address_bits(base)
            }
            ExprKind::Cast(operand) => {
                let mask = self.address_bits(operand);
                self.module.exprs.cast(mask, ty)
            }
            ExprKind::Ite(cond, yes, no) => {
                let [yes, no] = [yes, no].map(|branch| self.address_bits(branch));
                self.module.exprs.ite(cond, yes, no)
            }
            ExprKind::Binary(op @ (BinOp::Shl | BinOp::Shr), operand, count) => {
                let mask = self.address_bits(operand);
                self.module.exprs.binary(op, mask, count)
            }
            ExprKind::Binary(op, left, right) => {
                let [one, other] = [left, right].map(|operand| self.address_bits(operand));
                let exprs = &mut self.module.exprs;
                let either = exprs.binary(BinOp::BitOr, one, other);
                let constant = [left, right].into_iter().find(|&id| exprs.as_const(id).is_some());
                match (op, constant) {
                    (BinOp::BitAnd, Some(kept)) => exprs.binary(op, either, kept),
                    (BinOp::BitAnd | BinOp::BitOr | BinOp::BitXor, _) => either,
                    (BinOp::Add, _) => exprs.ite(either, all, none),
                    (BinOp::Sub, _) => {
                        let moved = exprs.ite(one, all, none);
                        exprs.ite(other, none, moved)
                    }
                    _ => none,
                }
            }
            _ => none,
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
//! Bit-precise tracking of uninitialised values (Seward and Nethercote, *Using Valgrind to Detect
//! Undefined Value Errors with Bit-Precision*, 2005).
//!
//! Copies propagate a mask of poisoned bits. Shadow memory starts as zero, so it holds the mask XOR
//! that of a new object, which a table gives by base address.

use cfa::{
    BinOp, Check, ExprId, ExprKind, Fault, HavocOrigin, IntTy, ObjectId, Op, Operands, PointerExpr,
    RegionId, Scope,
};
use cfa_analysis::memory::{Carrier, Provenance, taint};

use super::Instrumenter;
use super::state::{Field, TAG};

impl Instrumenter {
    pub(super) fn guard_reads(&mut self) {
        if !self.has(Fault::UninitializedRead) {
            return;
        }
        let mut poisoned: Vec<usize> = self.declared_locals().map(Provenance::declared).collect();
        let mut seeds = Vec::new();
        for &at in self.edges.iter().filter(|at| !self.startup.contains(at)) {
            match self.op(at) {
                Op::Havoc { var, origin: HavocOrigin::Uninitialised | HavocOrigin::Padding } => {
                    seeds.push(Carrier::Var(var))
                }
                Op::Alloc { kind, .. } if kind.is_supplied() => {}
                Op::Alloc { var, .. } => {
                    let first = self.zeroings(self.module.graph.edges[at].dst).next();
                    let zeroed = first
                        .and_then(|at| self.module.exprs.converted_var(self.op(at).operands()[0]));
                    poisoned.extend((zeroed != Some(var)).then(|| self.provenance.sites[&at]));
                }
                _ => {}
            }
        }
        self.poisoned = poisoned.into_iter().collect();
        let regions = self.provenance.members.iter().enumerate();
        let regions = regions.filter(|(_, members)| !members.is_disjoint(&self.poisoned));
        seeds.extend(regions.map(|(region, _)| Carrier::Region(RegionId::new(region))));
        self.indeterminate = taint(&self.module, &self.edges, seeds, |_, _| true);
        for at in self.edges.clone() {
            let Some(Check::Initialised(value)) = self.check(at) else { continue };
            let (mask, span) = (self.poison(value), self.module.graph.edges[at].span);
            if self.module.exprs.as_const(mask) != Some(0) {
                self.guard(at, span, Fault::UninitializedRead, mask, Operands::None);
            }
        }
    }

    fn declared_locals(&self) -> impl Iterator<Item = ObjectId> {
        let objects = (0..self.module.objects.len()).map(ObjectId::new);
        objects.filter(|object| self.module.objects[object.index()].scope != Scope::Global)
    }

    /// The mask of the uninitialised bits of an expression.
    pub(super) fn poison(&mut self, id: ExprId) -> ExprId {
        let cfa::Expr { kind, ty } = self.module.exprs.get(id).clone();
        let [none, all] = [0, -1].map(|mask| self.module.exprs.constant(ty, mask));
        let mut operands: Vec<ExprId> = self.module.exprs.operands(id).collect();
        // The operands to which the operator applies in the same way as to their masks.
        let masked = match kind {
            _ if !self.indeterminate.contains(&Carrier::Expr(id)) => return none,
            ExprKind::Var(var) => return self.shadow(var, Field::Poison),
            ExprKind::Pointer(PointerExpr::Expose(pointer)) => return self.poison(pointer),
            ExprKind::Cast(_) => 0..1,
            ExprKind::Binary(BinOp::BitAnd | BinOp::Shl | BinOp::Shr, _, by)
                if self.module.exprs.as_const(by).is_some() =>
            {
                0..1
            }
            ExprKind::Binary(BinOp::BitOr, ..) => 0..2,
            ExprKind::Ite(..) => 1..3,
            _ => {
                return operands.into_iter().fold(none, |otherwise, operand| {
                    let mask = self.poison(operand);
                    self.module.exprs.ite(mask, all, otherwise)
                });
            }
        };
        operands[masked].iter_mut().for_each(|operand| *operand = self.poison(*operand));
        self.module.exprs.with_operands(id, &operands)
    }

    /// Builds the mask of uninitialised bits for a value of type `ty` at `addr` that was never
    /// written: all ones if its object starts uninitialised, otherwise zero. Inserts the necessary
    /// metadata load before the edge `at`.
    fn initial_poison(&mut self, at: usize, addr: ExprId, ty: IntTy) -> ExprId {
        let [none, all] = [0, -1].map(|mask| self.module.exprs.constant(ty, mask));
        let Some(object) =
            self.pointer(addr).objects().find(|&object| self.poisoned.contains(object))
        else {
            return none;
        };
        let (table, base) = (self.table(object, Field::Poison), self.metadata(addr, Field::Base));
        let (load, is_poisoned) = self.load(at, table, base, TAG);
        self.first_before(at, load);
        self.module.exprs.ite(is_poisoned, all, none)
    }

    pub(super) fn load_poison(
        &mut self,
        at: usize,
        addr: ExprId,
        region: RegionId,
        ty: IntTy,
    ) -> ExprId {
        if !self.indeterminate.contains(&Carrier::Region(region)) {
            return self.module.exprs.constant(ty, 0);
        }
        let (initial, region) =
            (self.initial_poison(at, addr, ty), self.shadow_of_region(region, Field::Poison));
        let (load, stored) = self.load(at, region, addr, ty);
        self.before(at, load);
        self.module.exprs.binary(BinOp::BitXor, stored, initial)
    }

    pub(super) fn store_poison(&mut self, at: usize) {
        match self.op(at) {
            _ if self.startup.contains(&at) => {}
            Op::Store { addr, value, region } => {
                let (mask, initial) = (
                    self.poison(value),
                    self.initial_poison(at, addr, self.module.exprs.ty(value)),
                );
                let value = self.module.exprs.binary(BinOp::BitXor, mask, initial);
                let region = self.shadow_of_region(region, Field::Poison);
                self.before(at, Op::Store { addr, value, region });
            }
            // Zeroing starts the initialisation of a whole object.
            Op::Zero { addr, size, region } => {
                let Some(object) =
                    self.pointer(addr).objects().find(|&object| self.poisoned.contains(object))
                else {
                    return;
                };
                let (base, value) =
                    (self.metadata(addr, Field::Base), self.module.exprs.constant(TAG, 0));
                let (table, region) = (
                    self.table(object, Field::Poison),
                    self.shadow_of_region(region, Field::Poison),
                );
                self.after(at, Op::Store { addr: base, value, region: table });
                self.after(at, Op::Zero { addr, size, region });
            }
            _ => {}
        }
    }

    /// Enters the objects that start uninitialised into the metadata tables.
    pub(super) fn poison_new_objects(&mut self) {
        let one = self.module.exprs.constant(TAG, 1);
        for object in Vec::from_iter(self.declared_locals()) {
            let (base, object) = (self.module.address(object), Provenance::declared(object));
            self.prologue.extend(self.update(object, Field::Poison, base, one));
        }
        for at in self.edges.clone() {
            if let Op::Alloc { var, .. } = self.op(at)
                && self.poisoned.contains(self.provenance.sites[&at])
            {
                let base = self.module.read(var);
                self.update(self.provenance.sites[&at], Field::Poison, base, one)
                    .into_iter()
                    .for_each(|op| self.after(at, op));
            }
        }
    }
}

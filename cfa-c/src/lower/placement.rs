// SPDX-License-Identifier: Apache-2.0
//! Over-approximates what the program cannot know about addresses: values that depend on the
//! placement of objects, and the targets of pointers that the environment supplies.

use cfa::MARGIN;
use cfa::ids::ExprId;
use cfa::ir::{BinOp, CmpOp, HavocOrigin, IntTy, Op, Scope as VarScope};
use cfa::location::LineTable;

use crate::memory::{Dependence, Dependences, Observation, UnknownAccess};

use super::Lower;
use super::havoc::Arbitrary;

const BYTE: IntTy = IntTy { bits: 8, signed: false };

/// Bounds the size of the guard of an access. Omitting intervals only rejects more counterexamples.
const MAX_INTERVALS: usize = 32;

impl Lower<'_> {
    /// Rewrites the reachable edges so that a proof covers every placement, and records the
    /// assumptions under which it does.
    pub(super) fn abstract_placement(&mut self, dependences: &Dependences, live: &[bool]) {
        for (assumption, span) in &dependences.assumptions {
            let source = &self.sources[span.file as usize];
            self.assumptions.push(if (span.file as usize) < self.library {
                let first = LineTable::new(&source.text, self.options.line_markers)
                    .location(&source.name, span.start);
                format!("{assumption} (first at {first})")
            } else {
                format!("{assumption} (in a library function)")
            });
        }
        if dependences.exprs.is_empty() {
            return;
        }
        self.rewrite_with_havocs(live, |lower, arbitrary, op| {
            for expr in op.operands_mut() {
                *expr = lower.abstracted(dependences, arbitrary, *expr);
            }
        });
    }

    fn abstracted(
        &mut self,
        dependences: &Dependences,
        arbitrary: &mut Arbitrary,
        id: ExprId,
    ) -> ExprId {
        if let Some(known) = arbitrary.rewritten.get(&(id, true)) {
            return *known;
        }
        let operands: Vec<ExprId> = self.exprs.operands(id).collect();
        let mut new: Vec<ExprId> =
            operands.iter().map(|at| self.abstracted(dependences, arbitrary, *at)).collect();
        let mut expr = if new == operands { id } else { self.exprs.with_operands(id, &new) };
        if let Some(dependence) = dependences.exprs.get(&id) {
            let exact = new.clone();
            let position = operands.iter().position(|operand| *operand == dependence.address);
            match position {
                _ if dependence.relative => {
                    expr = self.relation(arbitrary, dependence, expr, [new[0], new[1]])
                }
                Some(at) if dependence.part != id => {
                    let address = new[at];
                    new[at] = self.over_approximation(arbitrary, dependence, address, address);
                    expr = self.exprs.with_operands(id, &new);
                }
                at => {
                    expr = self.over_approximation(
                        arbitrary,
                        dependence,
                        expr,
                        at.map_or(expr, |at| new[at]),
                    )
                }
            }
            if let cfa::ExprKind::Binary(BinOp::BitAnd, ..) = self.exprs.get(id).kind
                && let Some(at) = position
            {
                expr = self.unless_selected(exact[at], exact[1 - at], expr);
            }
        }
        arbitrary.rewritten.insert((id, true), expr);
        expr
    }

    /// `address & mask`, given its over-approximation. Branch-free code selects a pointer with a mask
    /// of all ones or all zeros, for which the result is the same in every placement.
    fn unless_selected(&mut self, address: ExprId, mask: ExprId, approximate: ExprId) -> ExprId {
        let clears = self.exprs.unary(cfa::UnOp::BitNot, mask);
        let cleared = self.exprs.ite(mask, approximate, mask);
        self.exprs.ite(clears, cleared, address)
    }

    /// The order or distance of two pointers: exact within one object, and otherwise arbitrary.
    fn relation(
        &mut self,
        arbitrary: &mut Arbitrary,
        dependence: &Dependence,
        exact: ExprId,
        pointers: [ExprId; 2],
    ) -> ExprId {
        let (ty, func) = (self.exprs.ty(exact), arbitrary.func);
        let var = self.new_var(
            &format!("{}::__layout", self.funcs[func.index()].name),
            ty,
            VarScope::Local(func),
            true,
        );
        let read = self.exprs.var(var, ty);
        let read = if self.exprs.is_truth(exact) { self.exprs.truth(read) } else { read };
        let (what, value, result) = match dependence.observation {
            Observation::Unmodelled(what) => (Some(what), exact, read),
            _ => (None, self.exprs.constant(ty, 0), self.exprs.binary(BinOp::BitXor, exact, read)),
        };
        arbitrary.made.extend([
            Op::Assign { var, value },
            self.unless_same_object(pointers, var, what, func),
        ]);
        result
    }

    /// An expression that takes every value that `exact` has in some placement of `address`.
    fn over_approximation(
        &mut self,
        arbitrary: &mut Arbitrary,
        dependence: &Dependence,
        exact: ExprId,
        address: ExprId,
    ) -> ExprId {
        let ty = self.exprs.ty(exact);
        let approximate = match dependence.observation {
            Observation::Unmodelled(what) if self.exprs.is_truth(exact) => {
                let origin = HavocOrigin::Unmodelled { what: what.into() };
                let value = self.arbitrary_value(arbitrary, "__layout", BYTE, origin);
                self.vars.last_mut().expect("just created").truth = true;
                let truth = self.exprs.truth(value);
                self.exprs.cast(truth, ty)
            }
            Observation::Unmodelled(what) => self.arbitrary_value(
                arbitrary,
                "__layout",
                ty,
                HavocOrigin::Unmodelled { what: what.into() },
            ),
            Observation::Bits(mask) => self.with_arbitrary_bits(arbitrary, exact, mask),
            Observation::RoundedDown { mask, unknown } => {
                let real = self.with_arbitrary_bits(arbitrary, address, unknown);
                let mask = self.exprs.constant(ty, mask);
                let excess = self.exprs.binary(BinOp::BitAnd, real, mask);
                self.exprs.binary(BinOp::Sub, address, excess)
            }
        };
        if !dependence.mixed {
            return approximate;
        }
        let highest = self.machine.size_type().max() - MARGIN;
        let is_address = self.in_interval(
            address,
            i128::from(self.machine.first_address() / 2),
            highest.min(1 << 48),
        );
        self.exprs.ite(is_address, approximate, exact)
    }

    fn with_arbitrary_bits(
        &mut self,
        arbitrary: &mut Arbitrary,
        value: ExprId,
        mask: i128,
    ) -> ExprId {
        let ty = self.exprs.ty(value);
        let difference = self.arbitrary_value(arbitrary, "__layout", ty, HavocOrigin::Placement);
        let mask = self.exprs.constant(ty, mask);
        let difference = self.exprs.binary(BinOp::BitAnd, difference, mask);
        self.exprs.binary(BinOp::BitXor, value, difference)
    }

    /// `low <= address && address <= high`.
    fn in_interval(&mut self, address: ExprId, low: i128, high: i128) -> ExprId {
        let ty = self.machine.size_type();
        let address = self.exprs.cast(address, ty);
        let (low, high) = (self.exprs.constant(ty, low), self.exprs.constant(ty, high));
        let (above, below) =
            (self.exprs.cmp(CmpOp::Le, low, address), self.exprs.cmp(CmpOp::Le, address, high));
        self.exprs.and(above, below)
    }

    /// Inserts an assumption on an unmodelled value before an access, unless the address lies in a known
    /// object. It can always be satisfied, so proofs cover every target, whereas a
    /// counterexample cannot guess the address of an object.
    pub(super) fn guard_unknown_access(&mut self, access: &UnknownAccess) {
        let at = access.edge;
        let (src, span) = (self.graph.edges[at].src, self.graph.edges[at].span);
        let address = self.graph.edges[at].op.operands()[0];
        let func = self.graph.func(src);
        let name = format!("{}::__foreign", self.funcs[func.index()].name);
        let var = self.new_var(&name, BYTE, VarScope::Local(func), true);
        let (value, zero) = (self.exprs.var(var, BYTE), self.exprs.constant(BYTE, 0));
        let mut cond = self.exprs.cmp(CmpOp::Eq, value, zero);
        for &(low, high) in access.known.iter().take(MAX_INTERVALS) {
            let is_known = self.in_interval(address, low.into(), high.into());
            cond = self.exprs.or(is_known, cond);
        }
        let (branch, next) = (self.graph.node(func, false), self.graph.node(func, false));
        let dead_end = self.graph.node(func, false);
        let havoc = Op::Havoc { var, origin: HavocOrigin::ForeignTarget };
        let assume = |truth| Op::Assume { cond, truth };
        for (from, to, op) in
            [(src, branch, havoc), (branch, next, assume(true)), (branch, dead_end, assume(false))]
        {
            self.graph.edge(from, to, op, span);
        }
        self.graph.edges[at].src = next;
    }
}

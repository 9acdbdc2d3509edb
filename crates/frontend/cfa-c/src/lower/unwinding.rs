// SPDX-License-Identifier: Apache-2.0
//! User-given loop bounds, counted and numbered as in CBMC. A counter ends the executions that exceed
//! a bound, so every analysis respects it.

use c_sema::loop_bound;
use cfa::{BinOp, Fault, IntTy, NodeId, Op, Operands, Scope};

use super::Lower;
use crate::ast::Range;

impl Lower<'_> {
    /// Starts a loop statement at `head`, and returns the node to which its back edges must lead.
    /// If the loop has an unwinding bound, that node counts the iterations and checks the bound;
    /// otherwise it is `head`.
    pub(super) fn enter_loop(&mut self, head: NodeId, range: Range) -> NodeId {
        let function = (&*self.cx.name, self.cx.start);
        let bound = loop_bound(self.ast(), &self.sources[self.file], function, range, self.options);
        let Some(bound) = bound.filter(|_| self.is_checked(Fault::UnwindingBound)) else {
            self.flow_to(head, range);
            return head;
        };
        let ty = IntTy { bits: 32, signed: false };
        let var =
            self.ghost(&format!("{}::__visits", self.cx.name), ty, Scope::Local(self.cx.func));
        let (visits, one, latch) =
            (self.exprs.var(var, ty), self.exprs.constant(ty, 1), self.fresh());
        self.edge(self.cur, head, Op::Assign { var, value: one }, range);
        self.cur = latch;
        let exceeded = self.exprs.outside(visits, 0, i128::from(bound.max(1)) - 1);
        self.guard(Fault::UnwindingBound, exceeded, Operands::None, range);
        let value = self.exprs.binary(BinOp::Add, visits, one);
        self.edge(self.cur, head, Op::Assign { var, value }, range);
        self.cur = head;
        latch
    }
}

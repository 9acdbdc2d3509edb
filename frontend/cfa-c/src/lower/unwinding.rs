// SPDX-License-Identifier: Apache-2.0
//! User-given loop bounds, counted and numbered as in CBMC. A counter ends the executions that exceed
//! a bound, so every analysis respects it.

use c_sema::preanalysis::loop_number;
use c_syntax::mangling::mangled_name;
use cfa::location::LineTable;
use cfa::{BinOp, Fault, IntTy, NodeId, Op, Operands, Scope};

use super::Lower;
use crate::ast::Range;

impl Lower<'_> {
    /// Starts a loop statement at `head`, and returns where its back edges must lead.
    pub(super) fn enter_loop(&mut self, head: NodeId, range: Range) -> NodeId {
        let Some(bound) = self.loop_bound(range) else {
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

    /// Whether a plain or mangled name denotes the function that is being lowered.
    fn is_current_function(&self, name: &str) -> bool {
        match name.strip_suffix(&*self.cx.name) {
            None => false,
            Some("") => true,
            Some(_) => {
                let source = &self.sources[self.file];
                let lines = LineTable::new(&source.text, self.options.line_markers);
                let file = lines.location(&source.name, self.cx.start).file;
                name == mangled_name(&file, &self.cx.name)
            }
        }
    }

    fn loop_bound(&self, range: Range) -> Option<u32> {
        let loops = &self.options.unwinding.loops;
        let named = loops.iter().filter(|bound| self.is_current_function(&bound.0));
        let number = || loop_number(self.ast(), self.cx.start, range);
        let own = named.rev().find(|bound| bound.1 as usize == number()).map(|bound| bound.2);
        own.or(self.options.unwinding.default).filter(|_| self.is_checked(Fault::UnwindingBound))
    }
}

// SPDX-License-Identifier: Apache-2.0
//! The instrumentation for [`Coverage`](crate::Coverage).

use cfa::{EdgeId, NodeId, Op};

use super::Compiler;
use crate::code::{Instr, Reg};

/// The most empty edges between a check and its target.
const MAX_SKIPS: usize = 4;

impl Compiler<'_> {
    /// If coverage is enabled, emits an instruction that counts how often the branch edge `id` is
    /// taken. Skips the branches of checks, and those whose count the next branches imply.
    pub(super) fn record_branch(&mut self, id: EdgeId) {
        let edge = self.program.edge(id);
        if !self.setup.coverage || self.is_check(edge.src) {
            return;
        }
        let next = self.program.node(edge.dst);
        if next.entering.len() > 1 || next.leaving.len() < 2 || self.is_check(edge.dst) {
            self.emit(Instr::Cover(self.branches.len() as u32));
            self.branches.push(id);
        }
    }

    /// If coverage is enabled and the current edge belongs to a check, emits an instruction that
    /// records the distance between the compared registers. The distance tells a fuzzer how close
    /// the check came to failing.
    pub(crate) fn record_margin(&mut self, left: Reg, right: Reg) {
        if self.setup.coverage && self.is_check(self.program.edge(self.edge).src) {
            self.emit(Instr::Margin(left, right, self.margins));
            self.margins += 1;
        }
    }

    /// Whether a location has a branch that leads straight to a target.
    fn is_check(&self, node: NodeId) -> bool {
        let program = self.program;
        let after_skip = |&node: &NodeId| match program.node(node).leaving[..] {
            [only] if program.edge(only).op == Op::Skip => Some(program.edge(only).dst),
            _ => None,
        };
        let leaving = &program.node(node).leaving;
        leaving.len() > 1
            && leaving.iter().any(|&edge| {
                let path = std::iter::successors(Some(program.edge(edge).dst), after_skip);
                path.take(MAX_SKIPS).any(|node| self.setup.targets.contains(&node))
            })
    }
}

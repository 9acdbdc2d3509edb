// SPDX-License-Identifier: Apache-2.0
//! Compiles branches. Each operand of `&&` and `||` gets a branch of its own, so that coverage tells them
//! apart. A chain of comparisons of one value with constants becomes a switch.

use cfa::{ExprId, ExprKind, NodeId, Op};

use super::{Compiler, Label};
use crate::code::{Arm, Switch};
use crate::instruction::{Instruction, Interval, Relation};

/// The fewest comparisons that become a switch.
const MIN_CASES: usize = 3;
/// The most entries of the table of a switch.
const MAX_TABLE: u64 = 1024;
/// The maximum expression depth at which `&&` and `||` are compiled to short-circuit jumps. Deeper
/// conditions are computed as values, since their operands may be shared.
const MAX_SPLIT_DEPTH: u32 = 12;

/// A two-way branch of the CFA: its condition, and the successors if the condition is true and
/// false.
#[derive(Clone, Copy)]
struct Fork {
    condition: ExprId,
    yes: NodeId,
    no: NodeId,
}

impl Compiler<'_> {
    /// Emits the branch at a node. Returns the successor to which it falls through, if there is one.
    pub(super) fn branch_at(&mut self, node: NodeId) -> Option<NodeId> {
        let Some(fork) = self.fork_at(node) else {
            self.unsupported("an assumption");
            return None;
        };
        if self.switch(fork) {
            return None;
        }
        let Fork { condition, yes, no } = fork;
        let (next, other, jumps_if) =
            if self.is_placed(yes) { (no, yes, true) } else { (yes, no, false) };
        let label = self.label_of(other);
        self.current.pending.push(other);
        self.jump_if(condition, jumps_if, label);
        Some(next)
    }

    fn fork_at(&self, node: NodeId) -> Option<Fork> {
        let &[first, second] = self.leaving.of(node.index()) else { return None };
        let [first, second] = [first, second].map(|at| &self.module.graph.edges[at as usize]);
        let Op::Assume { cond: condition, truth } = first.op else { return None };
        let (yes, no) = if truth { (first.dst, second.dst) } else { (second.dst, first.dst) };
        Some(Fork { condition, yes, no })
    }

    /// Emits code that jumps to `label` if the truth value of `condition` equals `truth`, and
    /// otherwise falls through.
    fn jump_if(&mut self, condition: ExprId, truth: bool, label: Label) {
        let exprs = &self.module.exprs;
        let is_small = exprs.depth(condition) <= MAX_SPLIT_DEPTH;
        match exprs.get(condition).kind {
            ExprKind::Not(operand) => self.jump_if(operand, !truth, label),
            ref kind @ (ExprKind::And(left, right) | ExprKind::Or(left, right)) if is_small => {
                // The truth value of an operand that decides the whole condition.
                let decisive = matches!(kind, ExprKind::Or(..));
                if truth == decisive {
                    self.jump_if(left, truth, label);
                    self.jump_if(right, truth, label);
                } else {
                    let after = self.new_label();
                    self.jump_if(left, decisive, after);
                    self.jump_if(right, truth, label);
                    self.place(after);
                }
            }
            ExprKind::Cmp(op, left, right) if self.as_interval(condition).is_none() => {
                self.require_real_distance(condition);
                let (op, left, right) = op.holding(left, right, truth);
                let relation = Relation::new(op, exprs.ty(left).signed);
                let (left, right) = (self.value(left), self.value(right));
                let (target, counter) = (self.target(label), self.new_counters(2));
                self.emit(Instruction::Branch { left, right, relation, target, counter });
            }
            _ => {
                let non_zero = (condition, Interval::ZERO.complement());
                let (value, holding) = self.as_interval(condition).unwrap_or(non_zero);
                let interval = if truth { holding } else { holding.complement() };
                let value = self.value(value);
                let (target, counter) = (self.target(label), self.new_counters(2));
                self.emit(Instruction::BranchIfIn { value, interval, target, counter });
            }
        }
    }

    /// Matches a two-way branch that tests for equality with a constant. Returns the tested value,
    /// the constant, the successor if they are equal, and the successor otherwise.
    fn as_case(&self, Fork { condition, yes, no }: Fork) -> Option<(ExprId, u64, NodeId, NodeId)> {
        let non_zero = (condition, Interval::ZERO.complement());
        let (value, interval) = self.as_interval(condition).unwrap_or(non_zero);
        if interval.length == 0 {
            Some((value, interval.low, yes, no))
        } else if interval.complement().length == 0 {
            Some((value, interval.complement().low, no, yes))
        } else {
            None
        }
    }

    /// Emits one `Switch` instruction if `fork` starts a chain of at least `MIN_CASES` equality
    /// tests of one value against constants. Returns whether it did.
    fn switch(&mut self, fork: Fork) -> bool {
        let Some((value, constant, equal, mut rest)) = self.as_case(fork) else { return false };
        let mut cases = vec![(constant, equal)];
        while self.in_degrees[rest.index()] == 1
            && let Some((other, constant, equal, next)) =
                self.fork_at(rest).and_then(|fork| self.as_case(fork))
            && other == value
        {
            cases.push((constant, equal));
            rest = next;
        }
        if cases.len() < MIN_CASES {
            return false;
        }
        // Of equal cases, the first is taken.
        cases.sort_by_key(|&(constant, _)| constant);
        cases.dedup_by_key(|&mut (constant, _)| constant);

        let cases =
            Vec::from_iter(cases.into_iter().map(|(constant, node)| (constant, self.arm(node))));
        let mut switch = Switch { cases, default: self.arm(rest), table: Vec::new() };
        let small = switch.cases.iter().map(|&(constant, _)| constant).filter(|&it| it < MAX_TABLE);
        let length = small.max().map_or(0, |last| last + 1);
        switch.table = (0..length).map(|constant| switch.search(constant)).collect();
        let value = self.value(value);
        self.emit(Instruction::Switch { value, switch: self.code.switches.len() as u32 });
        self.code.switches.push(switch);
        true
    }

    fn arm(&mut self, node: NodeId) -> Arm {
        let label = self.label_of(node);
        self.current.pending.push(node);
        Arm { target: self.target(label), counter: self.new_counters(1) }
    }
}

// SPDX-License-Identifier: Apache-2.0
//! The points at which the handlers of signals and interrupts may run.
//!
//! The module has `if (unmasked) dispatcher();` after most steps of a program with handlers. As a
//! branch, that would make three more blocks and merge the states each time. So it is one step, after
//! which the states go straight on to the next block.

use cfa::{EdgeId, FuncId, FunctionRole, Op};
use cpa_core::Stop;

use crate::blocks::{Body, Functions, Position};
use crate::erased::State;
use crate::iterator::Pass;

/// A branch of which one side only calls a dispatcher, and then meets the other.
#[derive(Debug)]
pub struct OptionalCall {
    /// The side of the branch that makes the call: 0 for false, 1 for true.
    pub side: usize,
    /// The edge of the call.
    pub edge: EdgeId,
    dispatcher: FuncId,
    /// The blocks of that side: the call, and the jump after it.
    pub blocks: [Position; 2],
    /// The block at which both sides meet. Nothing else leads there.
    pub end: Position,
}

impl Functions {
    /// Marks the blocks of `body` that end with an optional call.
    pub(crate) fn find_optional_calls(&self, body: &mut Body) {
        for position in 0..body.blocks.len() {
            if body.blocks[position].branch.is_some()
                && let Some(call) = self.optional_call(body, position)
            {
                body.blocks[call.end].follows_optional_call = true;
                body.blocks[position].optional_call = Some(call);
            }
        }
    }

    /// The optional call with which the block at `position` ends, if it has one.
    fn optional_call(&self, body: &Body, position: Position) -> Option<OptionalCall> {
        let sides = &body.blocks[position].successors;
        (0..2).find_map(|side| {
            let (call, end) = (&body.blocks[sides[side]], sides[1 - side]);
            let (&[edge], &[after]) = (&call.edges[..], &call.successors[..]) else { return None };
            let Op::Call { callee, .. } = self.cfg.edge(edge).op else { return None };
            let jump = &body.blocks[after];
            let is_optional = self.cfg.func(callee).role == FunctionRole::Dispatcher
                && jump.successors == [end]
                && jump.edges.iter().all(|&it| self.cfg.edge(it).op == Op::Skip)
                && self.entering(body.blocks[end].node) == 2
                && body.blocks[end].loop_end.is_none();
            is_optional.then_some(OptionalCall {
                side,
                edge,
                dispatcher: callee,
                blocks: [sides[side], after],
                end,
            })
        })
    }
}

impl Pass<'_> {
    /// The states at the end of `call`, given the `states` before its branch into `sides`.
    pub(crate) fn interrupt(
        &mut self,
        body: &Body,
        call: &OptionalCall,
        sides: [EdgeId; 2],
        states: Vec<State>,
    ) -> Result<Vec<State>, Stop> {
        let [first, jump] = call.blocks.map(|position| &body.blocks[position]);
        if !self.findings.reached.contains(first.node.index()) {
            return Ok(states);
        }
        let (mut unmasked, mut masked) = (Vec::new(), Vec::new());
        self.at(sides[0], |domain, env| {
            for state in states {
                let mut branches = [Vec::new(), Vec::new()];
                domain.branch(env, state.clone(), sides, &mut branches);
                // A dispatcher need not run any handler, so its call covers the other side too.
                if branches[call.side].is_empty() { &mut masked } else { &mut unmasked }
                    .push(state);
            }
        });
        if unmasked.is_empty() {
            return Ok(masked);
        }
        self.watch(first.node, &unmasked);
        self.log.reach(first.node, 1);
        self.log.reach(jump.node, jump.edges.len());
        let count = unmasked.len();
        masked.extend(self.call(call.edge, call.dispatcher, unmasked)?);
        Ok(if masked.len() > count { self.merge(masked) } else { masked })
    }
}

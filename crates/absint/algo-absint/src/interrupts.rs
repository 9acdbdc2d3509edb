// SPDX-License-Identifier: Apache-2.0
//! Handlers and `longjmp` in the control flow that is proved.
//!
//! For the searches, a module has `if (unmasked) dispatcher();` after each step that conflicts with a
//! handler, and `if (jumping) goto unwind;` after each call that may be left by `longjmp`. Neither makes
//! a block here. The first is an [`Interruption`] within a block, at which a state learns what handlers
//! write, and they learn what it has stored. The second is another successor of the block with the call.

use cfa::{EdgeId, ExprKind, FuncId, FunctionRole, NodeId, Op, Scope, Step};
use cpa_core::Stop;

use crate::blocks::Functions;
use crate::erased::State;
use crate::iterator::Pass;

/// A point within a block at which the handlers of signals or interrupts may run.
#[derive(Debug)]
pub(crate) struct Interruption {
    /// The number of the block's edges that precede it.
    pub(crate) after: usize,
    /// The assumption that handlers are not masked; `None` if they never are.
    pub(crate) test: Option<EdgeId>,
    /// The call of the dispatcher.
    pub(crate) call: EdgeId,
    dispatcher: FuncId,
    /// The node at which that call starts, and the number of edges from there to `end`.
    pub(crate) detour: (NodeId, usize),
    /// The node at which the block goes on.
    pub(crate) end: NodeId,
}

impl Functions {
    /// The interruption that starts at `node`, if there is one. `after` edges of its block precede it.
    pub(crate) fn interruption_at(&self, node: NodeId, after: usize) -> Option<Interruption> {
        match *self.leaving(node) {
            [call] => self.call_of_dispatcher(call, after),
            [one, other] => {
                let optional = |test, bypass| self.optional_call(test, bypass, after);
                optional(one, other).or_else(|| optional(other, one))
            }
            _ => None,
        }
    }

    fn call_of_dispatcher(&self, call: EdgeId, after: usize) -> Option<Interruption> {
        let edge = self.cfg.edge(call);
        let Op::Call { callee: dispatcher, .. } = edge.op else { return None };
        let (detour, end) = ((edge.src, 1), edge.dst);
        (self.cfg.func(dispatcher).role == FunctionRole::Dispatcher).then_some(Interruption {
            after,
            test: None,
            call,
            dispatcher,
            detour,
            end,
        })
    }

    /// The interruption in which only a dispatcher is called after the assumption `test`, and which ends
    /// where the opposite assumption `bypass` leads.
    fn optional_call(&self, test: EdgeId, bypass: EdgeId, after: usize) -> Option<Interruption> {
        let (start, end) = (self.cfg.edge(test).dst, self.cfg.edge(bypass).dst);
        let &[call] = self.leaving(start) else { return None };
        let plain = self.call_of_dispatcher(call, after)?;
        let (mut node, mut length) = (plain.end, 1);
        while node != end {
            let &[skip] = self.leaving(node) else { return None };
            if self.is_join(node) || self.cfg.edge(skip).op != Op::Skip {
                return None;
            }
            (node, length) = (self.cfg.edge(skip).dst, length + 1);
        }
        let detour = (start, length);
        (!self.is_join(start) && self.entering(end) == 2).then_some(Interruption {
            test: Some(test),
            detour,
            end,
            ..plain
        })
    }

    /// Whether the code at `node`, which follows a call, only tests whether a `longjmp` has left the call.
    pub(crate) fn tests_jump(&self, node: NodeId) -> bool {
        let &[first, _] = self.leaving(node) else { return false };
        let Op::Assume { cond, .. } = self.cfg.edge(first).op else { return false };
        let ExprKind::Var(var) = self.cfg.exprs().get(cond).kind else { return false };
        let flag = self.cfg.var(var);
        flag.temporary && flag.scope == Scope::Global && self.interruption_at(node, 0).is_none()
    }
}

impl Pass<'_> {
    /// The states after `interruption`, given the `states` before it.
    pub(crate) fn interrupt(
        &mut self,
        interruption: &Interruption,
        states: Vec<State>,
    ) -> Result<Vec<State>, Stop> {
        let &Interruption { test, call, dispatcher, detour: (start, length), .. } = interruption;
        if self.prunes(start) {
            return Ok(states);
        }
        // A dispatcher need not run any handler, so its call covers the masked case too.
        let (unmasked, mut after): (Vec<State>, Vec<State>) =
            states.into_iter().partition(|state| test.is_none_or(|it| self.may_pass(state, it)));
        if unmasked.is_empty() {
            return Ok(after);
        }
        if test.is_some() {
            self.watch(start, &unmasked);
        }
        let count = unmasked.len();
        self.count_transfers(count);
        let returned = self.call(call, dispatcher, unmasked)?;
        self.log.reach(start, if returned.is_empty() { 0 } else { length });
        after.extend(returned);
        Ok(if after.len() > count { self.merge(after) } else { after })
    }

    /// Whether an execution in `state` may pass the assumption `test`.
    fn may_pass(&mut self, state: &State, test: EdgeId) -> bool {
        let mut successors = Vec::new();
        self.post(Step::Edge(test), [state.clone()], &mut successors);
        !successors.is_empty()
    }
}

// SPDX-License-Identifier: Apache-2.0
//! Calls. A small function is analysed in the state of its caller. Any other is a unit of the
//! solver, whose summary the call applies.

use cfa::{EdgeId, FuncId, Op, Span, Step};
use cpa_core::Stop;
use cpa_core::domain::Cfg;

use crate::Extent;
use crate::erased::State;
use crate::findings::SummaryAlarms;
use crate::iterator::Pass;

/// The maximum depth of the call stack at which a call is still followed into its callee.
const MAX_DEPTH: usize = 80;

/// If the innermost of the active `calls` enters a library model, the span of the call at which the
/// user's code entered the models. Otherwise `None`.
pub(crate) fn user_call(cfg: &Cfg, calls: &[EdgeId]) -> Option<Span> {
    let edges = calls.iter().rev().map(|&call| cfg.edge(call));
    let models =
        edges.take_while(|edge| matches!(edge.op, Op::Call { callee, .. } if cfg.is_model(callee)));
    models.last().map(|edge| edge.span)
}

/// If `func` is a library model, the innermost of the active `calls` that lies in the user's code.
pub(crate) fn site_of_model(cfg: &Cfg, func: FuncId, calls: &[EdgeId]) -> Option<EdgeId> {
    if !cfg.is_model(func) {
        return None;
    }
    calls.iter().copied().rfind(|&edge| !cfg.is_model(cfg.func_of(cfg.edge(edge).src)))
}

impl Pass<'_> {
    /// The states after the call on an edge.
    pub(crate) fn call(
        &mut self,
        edge: EdgeId,
        callee: FuncId,
        states: Vec<State>,
    ) -> Result<Vec<State>, Stop> {
        let (mut entries, mut after) = (Vec::new(), Vec::new());
        self.post(Step::Enter(edge), states, &mut entries);
        for entry in entries {
            self.calls.push(edge);
            let exits = self.exits(edge, callee, entry);
            self.calls.pop();
            self.post(Step::Leave(edge), exits?, &mut after);
        }
        Ok(after)
    }

    /// The states at the exit of `func`, given the state of its `caller` at its entry. The innermost
    /// active call must be that on `edge`.
    fn exits(&mut self, edge: EdgeId, func: FuncId, mut caller: State) -> Result<Vec<State>, Stop> {
        let is_model = self.cfg.is_model(func);
        let mut alarms = SummaryAlarms::default();
        if is_model && let Some(exits) = self.domain.apply_model(func, &caller, &mut alarms) {
            if !alarms.0.is_empty() {
                for replaced in self.functions.calls.reachable([func]) {
                    if self.cfg.is_model(replaced) {
                        self.raise_within(&self.functions.body(replaced).blocks, &alarms);
                    }
                }
            }

            self.log.replaced.insert(func);
            return Ok(exits);
        }
        let is_too_deep = self.calls.len() > MAX_DEPTH;
        if !is_too_deep && self.is_inlined(edge, func) {
            let exits = self.run(self.functions.body(func), caller)?;
            return Ok(self.merge(exits));
        }
        let is_modular = self.precision.extent == Extent::Modular;
        if !is_too_deep && !is_modular {
            let site = site_of_model(self.cfg, func, &self.calls);
            if is_model && site.is_none() {
                // The alarms in the model belong to no call.
                self.log.skipped.insert(func);
            }
            return self.call_unit((edge, func), site, caller);
        }
        if is_modular && !is_model {
            self.pass_arguments(edge, func, &mut caller);
        } else {
            self.log.skipped.insert(func);
        }
        self.domain.skip(func, &mut caller);
        Ok(vec![caller])
    }
}

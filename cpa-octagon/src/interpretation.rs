// SPDX-License-Identifier: Apache-2.0
//! Octagons as a [`Domain`], for abstract interpretation with function summaries.

use std::sync::Arc;

use cfa::{ExprId, Exprs, FuncId, Op, Program, Scope, Step, VarId};
use cpa_core::domain::{Cfg, Domain, Env, Passes, Simple};

use crate::state::{OctagonState, Thresholds};
use crate::transfer::Transfer;

/// Octagons (Miné, 2006), or another numerical domain, over all variables of a program.
pub struct OctagonDomain {
    cfg: Cfg,
    transfer: Transfer,
    thresholds: Thresholds,
}

impl OctagonDomain {
    /// The domain with the program and the settings of a transfer relation.
    pub fn with_transfer(transfer: Transfer, thresholds: Thresholds) -> Self {
        Self { cfg: Cfg::Program(Arc::clone(&transfer.program)), transfer, thresholds }
    }
}

impl Domain for OctagonDomain {
    const NAME: &str = "octagon";
    type State = OctagonState;

    fn cfg(&self) -> &Cfg {
        &self.cfg
    }

    fn top(&mut self) -> OctagonState {
        self.transfer.top()
    }

    fn post(
        &mut self,
        _: &mut Env<'_>,
        mut state: OctagonState,
        step: Step,
        next: &mut Vec<OctagonState>,
    ) {
        match (&self.cfg.edge(step.edge()).op, step) {
            (Op::Unsupported { .. }, _) => state = self.transfer.top(),
            (Op::Call { callee, args, .. }, Step::Enter(_)) => {
                // Under recursion, the state has the locals of an outer activation. If the arguments
                // mention some, the transfer relation forgets them after reading them.
                let is_local = |var| self.cfg.var(var).scope == Scope::Local(*callee);
                if !args.iter().flat_map(|&arg| self.cfg.exprs().vars(arg)).any(is_local) {
                    state.forget(&is_local);
                }
            }
            _ => {}
        }
        next.extend(self.transfer.post(&state, step, &None));
    }

    fn leq(&mut self, lesser: &OctagonState, greater: &OctagonState) -> bool {
        lesser.leq(greater, &self.transfer.program)
    }

    fn join(&mut self, one: OctagonState, other: OctagonState) -> OctagonState {
        one.join(&other, &self.transfer.program)
    }

    fn widen(&mut self, old: OctagonState, new: OctagonState, _: u32) -> OctagonState {
        old.widen(&new, &self.thresholds, &self.transfer.program)
    }
}

impl Simple for OctagonDomain {
    fn reduce(&self, entry: &OctagonState, shared: impl Fn(VarId) -> bool) -> OctagonState {
        let mut reduced = entry.clone();
        reduced.forget(&|var| !shared(var));
        reduced
    }

    fn expand(
        &self,
        entry: &OctagonState,
        exit: &OctagonState,
        shared: impl Fn(VarId) -> bool,
    ) -> OctagonState {
        let callers = self.reduce(entry, |var| !shared(var));
        self.reduce(exit, shared).meet(&callers, &self.transfer.program)
    }
}

impl Passes for OctagonDomain {
    fn new(_: &Arc<Program>, cfg: &Cfg) -> Option<Self> {
        let Cfg::Program(program) = cfg else { return None };
        let transfer = Transfer::new(Arc::clone(program));
        let thresholds = transfer.thresholds();
        Some(Self::with_transfer(transfer, thresholds))
    }

    fn conditions(&self, state: &OctagonState, func: FuncId, exprs: &mut Exprs) -> Vec<ExprId> {
        let is_visible =
            |var| [Scope::Global, Scope::Local(func)].contains(&self.cfg.var(var).scope);
        self.reduce(state, is_visible).facts(&self.transfer.program, exprs)
    }
}

// SPDX-License-Identifier: Apache-2.0
//! Intervals as a [`Domain`], for abstract interpretation with trace partitioning.

use std::sync::Arc;

use cfa::{ExprId, Exprs, FuncId, Program, Step, VarId};
use cpa_core::PartitionKey;
use cpa_core::domain::{Cfg, Detail, Domain, Env, Level, Passes, Setting, Simple};

use crate::roles::flags;
use crate::state::{IntervalState, Value};
use crate::transfer::Transfer;
use crate::widening::{Thresholds, Widening};

/// The number of widenings after which the thresholds are ignored.
const THRESHOLD_WIDENINGS: u32 = 38;

/// Intervals of variables and memory cells (Cousot and Cousot, 1977). Affine forms refine them
/// between two joins.
///
/// States are kept apart by the values of flags and, at [`Detail::Conditions`], of counters.
#[derive(Clone)]
pub struct IntervalDomain {
    cfg: Cfg,
    transfer: Arc<Transfer>,
    thresholds: Arc<Thresholds>,
    /// The variables by whose constant values states are kept apart in this pass.
    partitioning: Vec<VarId>,
}

impl IntervalDomain {
    fn along(transfer: Arc<Transfer>) -> Self {
        Self {
            cfg: Cfg::Program(Arc::clone(&transfer.program)),
            thresholds: Thresholds::new(&transfer.program).into(),
            partitioning: Vec::new(),
            transfer,
        }
    }

    fn variables(&self) -> impl Iterator<Item = VarId> + use<> {
        (0..self.transfer.program.vars.len()).map(VarId::new)
    }
}

impl Domain for IntervalDomain {
    const NAME: &str = "interval";
    type State = IntervalState;

    fn cfg(&self) -> &Cfg {
        &self.cfg
    }

    fn top(&mut self) -> IntervalState {
        IntervalState::top(&self.transfer.program)
    }

    fn post(
        &mut self,
        _: &mut Env<'_>,
        state: IntervalState,
        step: Step,
        next: &mut Vec<IntervalState>,
    ) {
        let program = &*self.transfer.program;
        next.extend(self.transfer.advance(state, step, || IntervalState::top(program)));
    }

    /// Affine forms are not compared, so a state that has some includes only itself.
    fn leq(&mut self, lesser: &IntervalState, greater: &IntervalState) -> bool {
        lesser == greater || greater.covers(&self.transfer.program, lesser) && greater.is_box()
    }

    fn join(&mut self, mut one: IntervalState, other: IntervalState) -> IntervalState {
        one.widen(&self.transfer.program, &other, Widening::None);
        one
    }

    fn widen(&mut self, mut old: IntervalState, new: IntervalState, earlier: u32) -> IntervalState {
        let widening = self.thresholds.schedule(earlier, 0, THRESHOLD_WIDENINGS);
        old.widen(&self.transfer.program, &new, widening);
        old
    }

    fn key(&self, state: &IntervalState, _: Level) -> PartitionKey {
        let constant = |&var: &VarId| Some((var, state.interval(var).as_constant()?));
        PartitionKey::of(Vec::from_iter(self.partitioning.iter().filter_map(constant)))
    }

    fn forget_dead(&self, state: &mut IntervalState, func: FuncId, live: &[VarId]) {
        for &var in &self.transfer.locals[func.index()] {
            if live.binary_search(&var).is_err() {
                state.vars[var.index()] = Value::top(&self.transfer.program, var);
            }
        }
    }
}

impl Simple for IntervalDomain {
    fn reduce(&self, entry: &IntervalState, shared: impl Fn(VarId) -> bool) -> IntervalState {
        let mut reduced = entry.clone();
        for var in self.variables().filter(|&var| !shared(var)) {
            reduced.vars[var.index()] = Value::top(&self.transfer.program, var);
        }
        reduced
    }

    /// The two states number their values independently, so only intervals are taken from `entry`.
    fn expand(
        &self,
        entry: &IntervalState,
        exit: &IntervalState,
        shared: impl Fn(VarId) -> bool,
    ) -> IntervalState {
        let mut expanded = exit.clone();
        for var in self.variables().filter(|&var| !shared(var)) {
            expanded.set(var, Value::new(entry.interval(var)));
        }
        expanded
    }
}

impl Passes for IntervalDomain {
    fn new(_: &Arc<Program>, cfg: &Cfg) -> Option<Self> {
        let Cfg::Program(program) = cfg else { return None };
        Some(Self::along(Transfer::everywhere(Arc::clone(program)).into()))
    }

    fn begin_pass(&mut self, setting: Setting) {
        self.partitioning = match setting.detail {
            Detail::Coarse => Vec::new(),
            Detail::Full | Detail::Modes => flags(&self.transfer.program, false),
            Detail::Conditions => flags(&self.transfer.program, true),
        };
    }

    fn conditions(&self, state: &IntervalState, func: FuncId, exprs: &mut Exprs) -> Vec<ExprId> {
        state.facts(&self.transfer.program, func, exprs)
    }
}

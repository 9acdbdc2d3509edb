// SPDX-License-Identifier: Apache-2.0
//! Unions of intervals with congruences as a [`Domain`], at the precisions of Beyer, Dangl and
//! Wendler, *Boosting k-Induction with Continuously-Refined Invariants*, 2015, section 3.

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::{Program, Step, VarId};
use cpa_core::PartitionKey;
use cpa_core::domain::{Cfg, Domain, Env, Level, Passes, Simple};
use numeric::Interval;

use crate::set_state::SetState;
use crate::transfer::Transfer;

/// What a [`SetDomain`] distinguishes.
#[derive(Clone, Debug)]
pub struct SetPrecision {
    /// The most intervals per variable.
    pub parts: usize,
    /// The number of widenings at a loop head after which only one interval is kept.
    pub widenings: u32,
    /// States are kept apart if they differ in the constant values of these variables.
    pub important: Vec<VarId>,
}

/// The domain of [`SetState`], which keeps a union of intervals for each variable. The widening
/// thresholds are the constants of the program and their neighbours.
pub struct SetDomain {
    cfg: Cfg,
    transfer: Arc<Transfer>,
    precision: SetPrecision,
    thresholds: Vec<i128>,
    has_widened: bool,
}

impl SetDomain {
    /// Creates the domain for the program of `transfer`. Paths end at the
    /// [alarms](Transfer::alarms) of `transfer`.
    pub fn along(transfer: Arc<Transfer>, precision: SetPrecision) -> Self {
        let exprs = &transfer.program.exprs;
        let constants = exprs.ids().filter_map(|id| exprs.as_const(id)).chain([0]);
        let thresholds = BTreeSet::from_iter(constants.flat_map(|c| [c - 1, c, c + 1]));
        Self {
            cfg: Cfg::Program(Arc::clone(&transfer.program)),
            transfer,
            precision,
            thresholds: Vec::from_iter(thresholds),
            has_widened: false,
        }
    }

    /// Whether widening has been applied anywhere because joins did not suffice.
    pub fn has_widened(&self) -> bool {
        self.has_widened
    }
}

impl Domain for SetDomain {
    const NAME: &str = "interval sets";
    type State = SetState;

    fn cfg(&self) -> &Cfg {
        &self.cfg
    }

    fn top(&mut self) -> SetState {
        SetState::top(self.precision.parts)
    }

    fn post(&mut self, _: &mut Env<'_>, state: SetState, step: Step, next: &mut Vec<SetState>) {
        next.extend(self.transfer.advance(state, step, || SetState::top(self.precision.parts)));
    }

    fn leq(&mut self, lesser: &SetState, greater: &SetState) -> bool {
        lesser.leq(greater)
    }

    fn join(&mut self, one: SetState, other: SetState) -> SetState {
        one.join(&self.transfer.program, &other)
    }

    fn widen(&mut self, old: SetState, new: SetState, earlier: u32) -> SetState {
        self.has_widened = true;
        let parts = if earlier < self.precision.widenings { self.precision.parts } else { 1 };
        old.combine(&self.transfer.program, &new, |a, b, ty| {
            a.widen(b, &self.thresholds, Interval::of_type(ty), parts)
        })
    }

    fn key(&self, state: &SetState, _: Level) -> PartitionKey {
        let constant = |&var: &VarId| Some((var, state.constant(var)?));
        PartitionKey::of(Vec::from_iter(self.precision.important.iter().filter_map(constant)))
    }
}

impl Simple for SetDomain {}

impl Passes for SetDomain {
    fn new(_: &Arc<Program>, cfg: &Cfg) -> Option<Self> {
        let Cfg::Program(program) = cfg else { return None };
        let precision = SetPrecision { parts: 1, widenings: 0, important: Vec::new() };
        Some(Self::along(Transfer::everywhere(Arc::clone(program)).into(), precision))
    }
}

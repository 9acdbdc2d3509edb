// SPDX-License-Identifier: Apache-2.0
//! The Octagon CPA (Stieglmaier, 2014, section 3.1).
//!
//! Merge is separate, join or widening, everywhere or at loop heads only. The precision is the set
//! of tracked variables: all, or a set that starts empty and is refined.

use std::rc::Rc;

use cpa_core::{Cpa, Cx, Fingerprint, Merge, Step, Stop};

use crate::state::{OctagonState, Thresholds};
use crate::transfer::{Tracked, Transfer};

/// How states at one location are merged.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum MergeKind {
    /// Merge-sep: states are never combined.
    #[default]
    Separate,
    /// States are merged by join, so the analysis may not terminate.
    Join,
    /// States are merged by widening.
    Widening,
}

/// Settings of the Octagon CPA.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct OctagonOptions {
    /// How states are merged.
    pub merge: MergeKind,
    /// Whether states are merged at loop heads only.
    pub only_at_loop_heads: bool,
    /// Whether the precision starts empty, to be refined; otherwise all variables are tracked.
    pub refineable: bool,
}

/// The CPA that tracks numerical constraints between variables, by default as an octagon.
#[derive(Debug)]
pub struct OctagonCpa {
    transfer: Rc<Transfer>,
    options: OctagonOptions,
    thresholds: Thresholds,
}

impl OctagonCpa {
    /// The analysis with the given settings.
    pub fn new(transfer: Rc<Transfer>, options: OctagonOptions) -> Self {
        Self { transfer, options, thresholds: Thresholds::default() }
    }

    /// Sets the widening thresholds.
    pub fn with_thresholds(self, thresholds: Thresholds) -> Self {
        Self { thresholds, ..self }
    }
}

impl Cpa for OctagonCpa {
    type State = OctagonState;
    type Precision = Tracked;

    fn name(&self) -> &'static str {
        "octagon"
    }

    fn initial(&mut self, _cx: &mut Cx) -> Result<(OctagonState, Tracked), Stop> {
        Ok((self.transfer.top(), self.options.refineable.then(Rc::default)))
    }

    fn transfer(
        &mut self,
        _cx: &mut Cx,
        state: &OctagonState,
        step: Step,
        precision: &Tracked,
    ) -> Result<Vec<OctagonState>, Stop> {
        let program = self.transfer.program();
        let merging = !self.options.only_at_loop_heads
            || program.loops.heads.contains(&step.destination(program));
        let next = self.transfer.post(state, step, precision);
        Ok(next.into_iter().map(|state| state.merging_here(merging)).collect())
    }

    fn leq(
        &mut self,
        _cx: &mut Cx,
        lesser: &OctagonState,
        greater: &OctagonState,
    ) -> Result<bool, Stop> {
        Ok(lesser.leq(greater, self.transfer.program()))
    }

    fn merge(
        &mut self,
        _cx: &mut Cx,
        new: &OctagonState,
        reached: &OctagonState,
        _precision: &Tracked,
    ) -> Result<Merge<OctagonState>, Stop> {
        let program = self.transfer.program();
        Ok(match self.options.merge {
            MergeKind::Separate => Merge::Separate,
            MergeKind::Join | MergeKind::Widening if !new.merging => Merge::Separate,
            MergeKind::Join | MergeKind::Widening if new.leq(reached, program) => Merge::Contained,
            MergeKind::Join => Merge::Changed(reached.join(new, program)),
            MergeKind::Widening => Merge::Changed(reached.widen(new, &self.thresholds, program)),
        })
    }

    fn merges(&self) -> bool {
        self.options.merge != MergeKind::Separate
    }

    fn fingerprint(&self, state: &OctagonState) -> Option<Fingerprint> {
        if self.merges() {
            return None;
        }
        let content = self.project(state, state)?;
        Some(Fingerprint { shape: state.constants.shape(), content })
    }

    fn project(&self, state: &OctagonState, example: &OctagonState) -> Option<u64> {
        state.constants.content(&example.constants)
    }

    fn join_precision(&self, new: &Tracked, old: &Tracked) -> Tracked {
        match (new, old) {
            (None, _) | (_, None) => None,
            (Some(new), Some(old)) if new.is_subset(old) => Some(Rc::clone(old)),
            (Some(new), Some(old)) => Some(Rc::new(new.union(old).copied().collect())),
        }
    }
}

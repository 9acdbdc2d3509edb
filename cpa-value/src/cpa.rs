// SPDX-License-Identifier: Apache-2.0
//! The explicit-value CPA (Stieglmaier, 2014, section 2.3.3).

use std::rc::Rc;

use cpa_core::{Adjusted, At, Cpa, Cx, Fingerprint, Merge, Step, Stop};

use crate::precision::Precision;
use crate::state::ValueState;
use crate::transfer::ValueTransfer;

/// How states at one location are merged.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum MergeKind {
    /// Merge-sep: states are never combined.
    #[default]
    Separate,
    /// Merge-join: keeps the values on which both states agree.
    Join,
}

/// The Explicit-Value CPA.
#[derive(Debug)]
pub struct ValueCpa {
    transfer: Rc<ValueTransfer>,
    merge: MergeKind,
    initial: Precision,
}

impl ValueCpa {
    /// The analysis with the given initial precision.
    pub fn new(transfer: Rc<ValueTransfer>, merge: MergeKind, initial: Precision) -> Self {
        Self { transfer, merge, initial }
    }
}

impl Cpa for ValueCpa {
    type State = ValueState;
    type Precision = Precision;

    fn name(&self) -> &'static str {
        "value"
    }

    fn initial(&mut self, _cx: &mut Cx) -> Result<(ValueState, Precision), Stop> {
        Ok((self.transfer.initial(), self.initial.clone()))
    }

    fn transfer(
        &mut self,
        _cx: &mut Cx,
        state: &ValueState,
        step: Step,
        precision: &Precision,
    ) -> Result<Vec<ValueState>, Stop> {
        let tracked = precision.at(step.destination(self.transfer.program()));
        Ok(self.transfer.post(state, step, tracked).into_iter().collect())
    }

    fn leq(
        &mut self,
        _cx: &mut Cx,
        lesser: &ValueState,
        greater: &ValueState,
    ) -> Result<bool, Stop> {
        Ok(lesser.leq(greater))
    }

    fn merge(
        &mut self,
        _cx: &mut Cx,
        new: &ValueState,
        reached: &ValueState,
        _precision: &Precision,
    ) -> Result<Merge<ValueState>, Stop> {
        Ok(match self.merge {
            MergeKind::Separate => Merge::Separate,
            MergeKind::Join if new.leq(reached) => Merge::Contained,
            MergeKind::Join => {
                let mut joined = reached.clone();
                joined.join(new);
                Merge::Changed(joined)
            }
        })
    }

    fn merges(&self) -> bool {
        self.merge != MergeKind::Separate
    }

    fn fingerprint(&self, state: &ValueState) -> Option<Fingerprint> {
        (self.merge == MergeKind::Separate)
            .then(|| Fingerprint { shape: state.shape(), content: state.content() })
    }

    fn project(&self, state: &ValueState, example: &ValueState) -> Option<u64> {
        state.project(example)
    }

    fn join_precision(&self, new: &Precision, old: &Precision) -> Precision {
        old.union(new)
    }

    fn adjust(
        &mut self,
        _cx: &mut Cx,
        state: &ValueState,
        precision: &Precision,
        at: &At,
    ) -> Result<Adjusted<ValueState, Precision>, Stop> {
        if !matches!(precision, Precision::Located(_)) {
            // The transfer relation already enforces a global precision.
            return Ok(Adjusted::Unchanged);
        }
        let mut restricted = state.clone();
        restricted.restrict(&self.transfer.lvalues.borrow(), precision.at(at.node));
        Ok(if restricted == *state {
            Adjusted::Unchanged
        } else {
            Adjusted::Keep(restricted, precision.clone())
        })
    }
}

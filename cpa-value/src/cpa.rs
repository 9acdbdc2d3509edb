// SPDX-License-Identifier: Apache-2.0
//! The explicit-value CPA (Stieglmaier, 2014, section 2.3.3).

use std::rc::Rc;

use cfa::EdgeId;
use cpa_core::{Cpa, Cx, Fingerprint, Passage, Step, Stop};

use crate::precision::Precision;
use crate::state::ValueState;
use crate::transfer::ValueTransfer;

/// The Explicit-Value CPA, with merge-sep.
#[derive(Debug)]
pub struct ValueCpa {
    transfer: Rc<ValueTransfer>,
    initial: Precision,
}

impl ValueCpa {
    /// The analysis with the given initial precision.
    pub fn new(transfer: Rc<ValueTransfer>, initial: Precision) -> Self {
        Self { transfer, initial }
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
        Ok(self.transfer.post(state, step, precision.tracked()).into_iter().collect())
    }

    fn passage(&self, state: &ValueState, edge: EdgeId) -> Passage {
        self.transfer.passage(state, edge)
    }

    fn leq(
        &mut self,
        _cx: &mut Cx,
        lesser: &ValueState,
        greater: &ValueState,
    ) -> Result<bool, Stop> {
        Ok(lesser.leq(greater))
    }

    fn merges(&self) -> bool {
        false
    }

    fn fingerprint(&self, state: &ValueState) -> Option<Fingerprint> {
        Some(Fingerprint { shape: state.shape(), content: state.content() })
    }

    fn project(&self, state: &ValueState, example: &ValueState) -> Option<u64> {
        state.project(example)
    }

    fn join_precision(&self, new: &Precision, old: &Precision) -> Precision {
        old.union(new)
    }
}

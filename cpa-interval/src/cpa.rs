// SPDX-License-Identifier: Apache-2.0
//! The interval analysis as a component of a composite CPA.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;

use cfa::Program;
use cfa_analysis::CallGraph;
use cpa_core::{Cpa, Cx, Merge, Step, Stop};

use crate::state::IntervalState;
use crate::transfer::{Alarm, Transfer};
use crate::widening::{Thresholds, Widening};

/// The interval CPA. Its merge operator widens with thresholds. It gives up on recursive programs
/// and at operations that may be undefined.
#[derive(Debug)]
pub struct IntervalCpa {
    transfer: Transfer,
    thresholds: Thresholds,
}

impl IntervalCpa {
    /// The analysis of a program.
    pub fn new(program: Arc<Program>) -> Self {
        Self {
            thresholds: Thresholds::new(&program),
            transfer: Transfer::new(program, BTreeSet::new()),
        }
    }
}

type State = Rc<IntervalState>;

impl Cpa for IntervalCpa {
    type State = State;
    type Precision = ();

    fn name(&self) -> &'static str {
        "interval"
    }

    fn initial(&mut self, _cx: &mut Cx) -> Result<(State, ()), Stop> {
        if !CallGraph::new(&self.transfer.program).recursive().is_empty() {
            return Err(Stop::GaveUp("intervals do not support recursion".into()));
        }
        // `leq` ignores affine forms, so the states must not have any.
        let top = IntervalState { zonotope: None, ..IntervalState::top(&self.transfer.program) };
        Ok((Rc::new(top), ()))
    }

    fn transfer(
        &mut self,
        _: &mut Cx,
        state: &State,
        step: Step,
        _: &(),
    ) -> Result<Vec<State>, Stop> {
        let program = &self.transfer.program;
        let next = self.transfer.post(IntervalState::clone(state), step);
        let next = next.map_err(|_| Alarm::Undefined(step.source(program)).stop(program))?;
        Ok(next.into_iter().map(Rc::new).collect())
    }

    fn leq(&mut self, _cx: &mut Cx, lesser: &State, greater: &State) -> Result<bool, Stop> {
        Ok(greater.covers(&self.transfer.program, lesser))
    }

    fn merge(
        &mut self,
        cx: &mut Cx,
        new: &State,
        old: &State,
        _: &(),
    ) -> Result<Merge<State>, Stop> {
        if self.leq(cx, new, old)? {
            return Ok(Merge::Contained);
        }
        let mut merged = IntervalState::clone(old);
        merged.widen(&self.transfer.program, new, Widening::Thresholds(&self.thresholds));
        Ok(Merge::Changed(Rc::new(merged)))
    }
}

// SPDX-License-Identifier: Apache-2.0
//! Depth-first enumeration of the allocations that fail, for programs that have no other input.

use std::sync::Arc;

use cfa::{Choice, HavocOrigin, IntTy, Op, Program};
use cfa_interp::{InputRequest, Inputs};

use crate::verdicts::TestVector;

/// The maximum number of allocations in one run for which failures are enumerated. Beyond this
/// limit the program is fuzzed.
const MAX_ALLOCATIONS: usize = 1 << 12;
const MAX_RUNS: usize = 1 << 10;

/// A depth-first enumeration of which allocations fail, which supplies the choices of the current
/// run. For each allocation, success is tried before failure.
pub(super) struct Allocations {
    program: Arc<Program>,
    /// The choices of the current run, of which a prefix is given by the previous run.
    choices: TestVector,
    used: usize,
    runs: usize,
}

impl Allocations {
    pub(super) fn new(program: Arc<Program>) -> Self {
        Self { program, choices: Vec::new(), used: 0, runs: 0 }
    }

    /// The choices that the current run has made.
    pub(super) fn taken(&self) -> TestVector {
        self.choices[..self.used].to_vec()
    }

    /// Moves on to the next run; returns whether there is one.
    pub(super) fn backtrack(&mut self) -> bool {
        let Some(last) = self.choices.iter().rposition(|&(_, fails)| fails == 0) else {
            return false;
        };
        self.choices.truncate(last + 1);
        self.choices[last].1 = 1;
        (self.used, self.runs) = (0, self.runs + 1);
        true
    }
}

impl Inputs for Allocations {
    fn value(&mut self, request: InputRequest, _ty: IntTy) -> Option<i128> {
        let Op::Havoc { origin: HavocOrigin::Nondet { function }, .. } =
            &self.program.edge(request.edge).op
        else {
            return None;
        };
        if **function != *Choice::AllocationFailure.function()
            || self.used == MAX_ALLOCATIONS
            || self.runs == MAX_RUNS
        {
            return None;
        }
        if self.used == self.choices.len() {
            self.choices.push((request.edge, 0));
        }
        self.used += 1;
        Some(self.choices[self.used - 1].1)
    }

    fn byte(&mut self, _request: InputRequest, _addr: u64) -> Option<u8> {
        None
    }
}

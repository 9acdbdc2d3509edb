// SPDX-License-Identifier: Apache-2.0
//! The state at the end of a counterexample, for what its listed steps do not determine: the
//! values after a very long execution, and the object that has leaked.

use std::collections::BTreeSet;

use cfa::{EdgeId, IntTy, Program};
use cpa_core::Counterexample;
use program_interp::{End, InputRequest, Inputs, Interpreter, NanSign, Setup, Storage};

/// The approximate memory limit, in bytes, of the interpreter that replays a counterexample for the
/// report.
const MEMORY: usize = 1 << 30;
/// The limit on backward jumps and calls.
const FUEL: u64 = 8_000_000;

/// Replays `run` and returns the interpreter in its final state, at the violation; `None` if the
/// replay exceeds its limits.
pub(crate) fn final_state(program: &Program, run: &Counterexample) -> Option<Interpreter> {
    repeat(program, run).0
}

/// An object that a run has allocated.
pub(crate) struct Allocation {
    pub(crate) edge: EdgeId,
    pub(crate) address: u64,
    pub(crate) size: u64,
}

/// The allocations of a run in their order; only the first ones if it takes too long.
pub(crate) fn allocations(program: &Program, run: &Counterexample) -> Vec<Allocation> {
    repeat(program, run).1
}

fn repeat(program: &Program, run: &Counterexample) -> (Option<Interpreter>, Vec<Allocation>) {
    let targets = BTreeSet::from([run.end(program)]);
    let nans = Some(NanSign::Positive);
    let setup = Setup {
        steps: true,
        nans,
        chooses_unmodelled: true,
        ..Setup::new(&targets, Storage::Inputs)
    };
    let mut machine = Interpreter::new(program, &setup, MEMORY);
    machine.limit_steps(0);
    let rest = run.rest.as_ref().map(|rest| rest.inputs.iter()).unwrap_or_default();
    let mut inputs = Recorded { run, rest, size: 0, allocations: Vec::new() };
    let arrives = matches!(machine.run(program, &mut inputs, FUEL), Some(End::Target(_)));
    (arrives.then_some(machine), inputs.allocations)
}

/// The input value that the step `index` of `run` consumes, if any.
pub(crate) fn input_at(run: &Counterexample, index: usize) -> Option<i128> {
    let at = run.inputs.binary_search_by_key(&index, |&(step, _)| step).ok()?;
    Some(run.inputs[at].1)
}

struct Recorded<'a> {
    run: &'a Counterexample,
    rest: std::slice::Iter<'a, (EdgeId, i128)>,
    /// The size of the object that is being allocated.
    size: u64,
    allocations: Vec<Allocation>,
}

impl Inputs for Recorded<'_> {
    fn value(&mut self, request: InputRequest, _ty: IntTy) -> Option<i128> {
        if request.step < self.run.steps.len() as u64 {
            // A counterexample need not list the unmodelled values on which it does not depend.
            Some(input_at(self.run, request.step as usize).unwrap_or(0))
        } else {
            self.rest.next().map(|input| input.1)
        }
    }

    fn byte(&mut self, _request: InputRequest, addr: u64) -> Option<u8> {
        Some(self.run.memory.get(&addr).copied().unwrap_or(0))
    }

    fn allocated(&mut self, request: InputRequest, address: u64) {
        self.allocations.push(Allocation { edge: request.edge, address, size: self.size });
    }

    fn address(&mut self, request: InputRequest, size: u64) -> Option<u64> {
        self.size = size;
        input_at(self.run, request.step as usize).map(|addr| addr as u64)
    }
}

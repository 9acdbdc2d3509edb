// SPDX-License-Identifier: Apache-2.0
//! Dynamic analysis: concrete executions on random inputs (Ernst, Cockrell, Griswold and Notkin,
//! 2001). Samples refute most candidates cheaply and suggest equations.

mod inputs;
pub(crate) mod loops;

use std::collections::BTreeSet;

use cfa::{NodeId, Program};
use cpa_core::{Cx, Stop};
use program_interp::{Interpreter, Setup, Storage};

use crate::sampling::inputs::RandomInputs;

/// The number of steps between budget checks.
const CHECK: u32 = 1 << 14;
/// The total number of steps that may be replayed for backtracking.
const REPLAY_STEPS: u32 = 200_000;

/// Runs the interpreter on random inputs and reports the visits of breakpoints.
struct Sampler {
    machine: Interpreter,
    inputs: RandomInputs,
    /// Back edges and breakpoints passed in all executions.
    steps: u32,
    replay_budget: u32,
}

impl Sampler {
    /// Creates a sampler with breakpoints at `pauses` and a limit of `memory` bytes.
    fn new(
        program: &Program,
        targets: &BTreeSet<NodeId>,
        pauses: &BTreeSet<NodeId>,
        memory: usize,
    ) -> Self {
        let setup = Setup { pauses, ..Setup::new(targets, Storage::Inputs) };
        let machine = Interpreter::new(program, &setup, memory);
        Self { machine, inputs: RandomInputs::new(program), steps: 0, replay_budget: REPLAY_STEPS }
    }

    /// Runs one execution for at most `limit` steps and returns their number. An execution that
    /// ends early backtracks to its last step with fresh inputs, up to `retries` times.
    fn run(
        &mut self,
        cx: &Cx,
        program: &Program,
        limit: u32,
        mut retries: u32,
        mut visit: impl FnMut(&Interpreter, NodeId),
    ) -> Result<u32, Stop> {
        let Self { machine, inputs, .. } = self;
        machine.reset(program);
        inputs.next_run();
        let (mut steps, mut consumed) = (0, 0);
        for _ in 0..limit {
            if machine.run(program, inputs, 0).is_some() {
                if retries == 0 || steps > self.replay_budget || !inputs.rewind(consumed) {
                    break;
                }
                retries -= 1;
                self.replay_budget -= steps;
                machine.reset(program);
                (0..steps).for_each(|_| _ = machine.run(program, inputs, 0));
                continue;
            }
            (steps, consumed) = (steps + 1, inputs.consumed);
            self.steps += 1;
            if self.steps.is_multiple_of(CHECK) {
                cx.check()?;
            }
            if let Some(node) = machine.pause() {
                visit(machine, node);
            }
        }
        Ok(steps)
    }
}

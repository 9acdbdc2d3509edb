// SPDX-License-Identifier: Apache-2.0
//! All executions of a program that has no input other than the failures of its allocations.

mod progress;

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::{Choice, EdgeId, HavocOrigin, IntTy, NodeId, Op, Program};
use cpa_core::{Convergence, Cx, Progress, Reason, Stop};
use program_interp::{End, InputRequest, Inputs, Interpreter, Setup, Storage};

use self::progress::{ProgressSampler, SLICE};

/// The slices after which a run is no longer expected to end.
const LONG_RUN: u64 = 1 << 10;
/// The maximum number of allocations in one run for which failures are enumerated. Beyond this
/// limit the program is fuzzed.
const MAX_ALLOCATIONS: usize = 1 << 12;
const MAX_RUNS: usize = 1 << 10;

/// Executes a program once for each combination of failing allocations. Resumable.
pub(crate) struct Enumeration {
    machine: Interpreter,
    sampler: ProgressSampler,
    allocations: Allocations,
}

impl Enumeration {
    /// Prepares the executions of `program`, each of which may use about `max_bytes` of memory.
    pub(crate) fn new(
        program: &Arc<Program>,
        targets: &BTreeSet<NodeId>,
        max_bytes: usize,
    ) -> Self {
        let machine = Interpreter::new(program, &Setup::new(targets, Storage::Poison), max_bytes);
        let program = Arc::clone(program);
        let allocations = Allocations { program, choices: Vec::new(), used: 0, runs: 0 };
        Self { machine, sampler: ProgressSampler::default(), allocations }
    }

    /// Returns the end of the first execution that reaches a target or cannot go on, for example
    /// because it needs an input. If there is none, returns the end of the last execution.
    ///
    /// # Errors
    /// If the budget of `cx` is exhausted.
    pub(crate) fn run(&mut self, cx: &mut Cx) -> Result<End, Stop> {
        let Self { machine, sampler, allocations } = self;
        let program = &Arc::clone(&allocations.program);
        loop {
            cx.check()?;
            // Check for a recurring state at exponentially growing intervals.
            let slices = sampler.next_slice();
            let end = if slices.is_power_of_two() {
                machine.run_watching(program, allocations, SLICE)
            } else {
                machine.run(program, allocations, SLICE)
            };
            match end {
                Some(End::Returned | End::Halted(_) | End::Diverges) if allocations.backtrack() => {
                    machine.reset(program)
                }
                Some(end) => return Ok(end),
                None => {}
            }
            let convergence =
                if slices < LONG_RUN { Convergence::Converging } else { Convergence::Unknown };
            cx.report(&Progress::Convergence(convergence));
            sampler.sample(cx, program, machine);
        }
    }

    /// For each allocation of the latest execution, its edge and whether it has failed.
    pub(crate) fn choices(&self) -> Vec<(EdgeId, i128)> {
        self.allocations.choices[..self.allocations.used].to_vec()
    }
}

/// Why an execution of `program` with this end decides nothing.
pub(crate) fn reason(end: &End, program: &Program) -> Reason {
    let location = |edge: &EdgeId| program.location(program.edge(*edge).span).to_string();
    let depends = |edge, what: &str| format!("{}: the execution depends on {what}", location(edge));
    Reason::Stopped(Stop::GaveUp(match end {
        End::NeedsInput(edge) => depends(edge, "an input"),
        End::NeedsValue(edge, Some(var)) if !holds_loaded_bytes(program, *var) => {
            depends(edge, &format!("the indeterminate value of '{}'", program.var(*var).name))
        }
        End::NeedsValue(edge, _) => depends(edge, "uninitialised memory"),
        End::Undefined(edge, fault) => {
            format!("{}: undefined behaviour: {fault}", location(edge))
        }
        End::Exhausted(edge, what) => {
            format!("{}: the execution needs too much {what}", location(edge))
        }
        End::Unsupported(edge) => {
            let construct = match &program.edge(*edge).op {
                Op::Unsupported { construct } => construct.clone(),
                _ => "recursion of a function with objects at fixed addresses".into(),
            };
            return Reason::Unsupported { construct, place: location(edge) };
        }
        End::Target(_) | End::Returned | End::Halted(_) | End::Diverges => {
            "the execution ended".into()
        }
    }))
}

/// Whether a variable is a temporary that receives the result of a load.
fn holds_loaded_bytes(program: &Program, wanted: cfa::VarId) -> bool {
    let is_load = |op: &Op| matches!(*op, Op::Load { var, .. } if var == wanted);
    program.var(wanted).temporary && program.edges.iter().any(|edge| is_load(&edge.op))
}

/// A depth-first enumeration of which allocations fail, which supplies the choices of the current
/// run. For each allocation, success is tried before failure.
struct Allocations {
    program: Arc<Program>,
    /// The choices of the current run, of which a prefix is given by the previous run.
    choices: Vec<(EdgeId, i128)>,
    used: usize,
    runs: usize,
}

impl Allocations {
    /// Moves on to the next run; returns whether there is one.
    fn backtrack(&mut self) -> bool {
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

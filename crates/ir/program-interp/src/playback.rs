// SPDX-License-Identifier: Apache-2.0
//! Builds a counterexample from a test vector by re-executing it with tracing.

use std::collections::{BTreeMap, BTreeSet};

use crate::{End, InputRequest, Inputs, Interpreter, Setup, Storage};
use cfa::{EdgeId, IntTy, NodeId, Program};
use cpa_core::{Counterexample, Cx, Rest, Step, Stop};

/// The maximum number of steps listed in a counterexample.
const MAX_STEPS: usize = 100_000;
/// The number of initial steps that a counterexample lists if it has more than `MAX_STEPS`.
const FIRST_STEPS: usize = 10_000;
/// Back edges and calls between two budget checks.
const SLICE: u64 = 1 << 16;

/// The trace of the execution with the given inputs, if it reaches `target` within about
/// `max_steps` steps and `max_bytes` bytes. Missing inputs are 0. The `values` may include unmodelled
/// ones, so the result is a counterexample only if [`crate::replay`] accepts it.
///
/// # Errors
///
/// The budget of `cx` is exhausted.
pub fn counterexample(
    cx: &Cx,
    program: &Program,
    target: NodeId,
    values: &[(EdgeId, i128)],
    memory: BTreeMap<u64, u8>,
    max_bytes: usize,
    max_steps: u64,
) -> Result<Option<Counterexample>, Stop> {
    let targets = BTreeSet::from([target]);
    let setup =
        Setup { steps: true, chooses_unmodelled: true, ..Setup::new(&targets, Storage::Inputs) };
    let mut machine = Interpreter::new(program, &setup, max_bytes);
    machine.limit_steps(MAX_STEPS);
    let mut playback =
        Playback { program, values: values.iter(), memory, inputs: Vec::new(), rest: Vec::new() };
    let end = loop {
        cx.check()?;
        if let Some(end) = machine.run(program, &mut playback, SLICE) {
            break end;
        }
        if machine.step_count() > max_steps {
            return Ok(None);
        }
    };
    if end != End::Target(target) {
        return Ok(None);
    }
    let mut steps: Vec<Step> = machine.steps().to_vec();
    let Playback { memory, mut inputs, rest: later, .. } = playback;
    if machine.step_count() == steps.len() as u64 {
        return Ok(Some(Counterexample { steps, inputs, memory, ..Counterexample::default() }));
    }
    let listed = inputs.partition_point(|&(step, _)| step < FIRST_STEPS);
    let left_out = inputs.drain(listed..).map(|(step, value)| (steps[step].edge(), value));
    let rest_inputs = left_out.chain(later).collect();
    steps.truncate(FIRST_STEPS);
    let rest =
        Rest { target, steps: machine.step_count() - steps.len() as u64, inputs: rest_inputs };
    Ok(Some(Counterexample { steps, inputs, memory, rest: Some(rest), ..Default::default() }))
}

struct Playback<'a> {
    program: &'a Program,
    values: std::slice::Iter<'a, (EdgeId, i128)>,
    memory: BTreeMap<u64, u8>,
    inputs: Vec<(usize, i128)>,
    rest: Vec<(EdgeId, i128)>,
}

impl Inputs for Playback<'_> {
    fn value(&mut self, asked: InputRequest, _ty: IntTy) -> Option<i128> {
        let value = match self.values.as_slice().first() {
            Some((edge, _)) if *edge == asked.edge => self.values.next()?.1,
            Some(_) if crate::is_unmodelled(self.program, asked.edge) => 0,
            // The execution has left the recorded path.
            Some(_) => return None,
            None => 0,
        };
        if asked.step < MAX_STEPS as u64 {
            self.inputs.push((asked.step as usize, value));
        } else {
            self.rest.push((asked.edge, value));
        }
        Some(value)
    }

    fn address(&mut self, asked: InputRequest, _size: u64) -> Option<u64> {
        self.values.as_slice().first().filter(|next| next.0 == asked.edge)?;
        self.value(asked, IntTy::INT).and_then(|address| u64::try_from(address).ok())
    }

    fn byte(&mut self, _asked: InputRequest, addr: u64) -> Option<u8> {
        Some(self.memory.get(&addr).copied().unwrap_or(0))
    }
}

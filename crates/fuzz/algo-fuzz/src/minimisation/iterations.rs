// SPDX-License-Identifier: Apache-2.0
//! Minimises a counterexample that consists of independent iterations, such as the calls of a driver.
//!
//! It may come from a solver, so its attempts are replays on the program.

use std::collections::BTreeSet;

use cfa::{EdgeId, IntTy, Op, Program};
use cpa_core::{Counterexample, Cx};
use module_interp::RunInputs;
use program_interp::{End, InputRequest, Inputs};

use super::{FILLERS, Minimiser, SMALL_NUMBERS, Verdict};
use crate::replay;

/// The backward jumps, calls and inputs of all attempts together.
const FUEL: u64 = 400_000;
/// What an attempt costs beside these.
const ATTEMPT_COST: u64 = 500;
/// The most recorded inputs that are skipped to find the next one of an edge.
const MAX_SKIPPED: usize = 8192;

/// The inputs of an execution in order, each with the edge that reads it.
type TestVector = Vec<(EdgeId, i128)>;

/// A simpler counterexample for the same target, if one is found quickly. Each iteration starts
/// with the input of the edge `loop_test`.
pub fn minimise_iterations(
    program: &Program,
    run: &Counterexample,
    loop_test: Option<EdgeId>,
) -> Option<Counterexample> {
    let (target, mut fuel, mut best) = (run.end(program), FUEL, Vec::new());
    let mut interpreter = replay::interpreter(program, &BTreeSet::from([target]));
    let judge = |values: &TestVector| {
        if fuel == 0 {
            return Verdict::GiveUp;
        }
        let mut inputs = Playback { run, loop_test, values, consumed: Vec::new() };
        interpreter.reset(program);
        let end = interpreter.run(program, &mut inputs, fuel / 2 + 1);
        fuel = fuel.saturating_sub(interpreter.jumps() + values.len() as u64 + ATTEMPT_COST);
        if end != Some(End::Target(target)) {
            return Verdict::Lost;
        }
        best = inputs.consumed;
        Verdict::Kept
    };
    let listed = run.inputs.iter().map(|&(step, value)| (run.steps[step].edge(), value));
    let all = listed.chain(run.rest.iter().flat_map(|rest| rest.inputs.iter().copied()));
    let values = all.filter(|&(edge, _)| matches!(program.edge(edge).op, Op::Havoc { .. }));
    let mut minimiser = Minimiser { case: Vec::new(), judge, has_given_up: false };
    if run.interleaving.is_some() || !minimiser.attempt(values.collect()) {
        return None;
    }
    minimiser.remove_iterations(loop_test);
    minimiser.simplify_values(loop_test);
    minimiser.remove_iterations(loop_test);
    let inputs = RunInputs { values: best, memory: run.memory.clone() };
    let run = replay::counterexample(&Cx::unlimited(), program, target, inputs).ok()??;
    program_interp::replay(program, &run, target).is_ok().then_some(run)
}

impl<F: FnMut(&TestVector) -> Verdict> Minimiser<TestVector, F> {
    fn remove_iterations(&mut self, loop_test: Option<EdgeId>) {
        let all = self.case.clone();
        let iterations = all.chunk_by(|_, &(next, _)| Some(next) != loop_test).collect();
        self.reduce(iterations, |kept| kept.concat());
    }

    /// Makes each number smaller, and the bytes of each array equal.
    fn simplify_values(&mut self, loop_test: Option<EdgeId>) {
        let mut start = 0;
        for values in self.case.clone().chunk_by(|one, next| one.0 == next.0) {
            let (edge, value) = values[0];
            let candidates = if Some(edge) == loop_test || self.has_given_up {
                Vec::new()
            } else if values.len() == 1 {
                SMALL_NUMBERS.map(i128::from).into_iter().filter(|&it| it < value.abs()).collect()
            } else {
                FILLERS.map(i128::from).into_iter().rev().collect()
            };
            for candidate in candidates {
                let mut changed = self.case.clone();
                changed[start..][..values.len()].fill((edge, candidate));
                if self.attempt(changed) {
                    break;
                }
            }
            start += values.len();
        }
    }
}

/// Supplies recorded inputs to an execution that may need fewer or others. An edge gets its next
/// value in the current iteration, or else 0.
struct Playback<'a> {
    run: &'a Counterexample,
    loop_test: Option<EdgeId>,
    values: &'a [(EdgeId, i128)],
    consumed: TestVector,
}

impl Inputs for Playback<'_> {
    fn value(&mut self, request: InputRequest, ty: IntTy) -> Option<i128> {
        let ends_search =
            |&(edge, _): &(EdgeId, i128)| edge == request.edge || Some(edge) == self.loop_test;
        let mut value = 0;
        if let Some(at) = self.values.iter().take(MAX_SKIPPED).position(ends_search)
            && self.values[at].0 == request.edge
        {
            value = ty.wrap(self.values[at].1);
            self.values = &self.values[at + 1..];
        }
        self.consumed.push((request.edge, value));
        Some(value)
    }

    fn byte(&mut self, _request: InputRequest, addr: u64) -> Option<u8> {
        Some(self.run.memory.get(&addr).copied().unwrap_or(0))
    }
}

// SPDX-License-Identifier: Apache-2.0
//! Shrinks a counterexample that consists of independent iterations, such as the calls of a driver.
//!
//! Iterations are removed by delta debugging (Zeller and Hildebrandt, 2002), and then inputs are
//! made smaller. The result is replayed like any other counterexample.

use std::collections::BTreeSet;
use std::rc::Rc;

use cfa::{EdgeId, IntTy, Program};
use cfa_interp::{Code, End, InputRequest, Inputs, Interpreter, Setup, Storage};
use cpa_core::{Counterexample, Cx};
use itertools::Itertools;

/// The memory limit of an execution, in bytes.
const MEMORY: usize = 1 << 28;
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
pub fn shrink(
    program: &Program,
    run: &Counterexample,
    loop_test: Option<EdgeId>,
) -> Option<Counterexample> {
    let target = run.end(program);
    let targets = BTreeSet::from([target]);
    let setup = Setup { chooses_unmodelled: true, ..Setup::new(&targets, Storage::Inputs) };
    let code = Rc::new(Code::new(program, &setup).ok()?);
    let mut shrinker = Shrinker { code, run, loop_test, best: Vec::new(), fuel: FUEL };
    let listed = run.inputs.iter().map(|&(step, value)| (run.steps[step].edge(), value));
    let all = listed.chain(run.rest.iter().flat_map(|rest| rest.inputs.iter().copied()));
    if run.interleaving.is_some() || !shrinker.attempt(&Vec::from_iter(all)) {
        return None;
    }
    shrinker.remove_iterations();
    shrinker.simplify_values();
    shrinker.remove_iterations();
    let (cx, memory) = (Cx::unlimited(), run.memory.clone());
    let run =
        cfa_interp::counterexample(&cx, program, target, &shrinker.best, memory, MEMORY, u64::MAX);
    run.ok()?.filter(|run| cfa_interp::replay(program, run, target).is_ok())
}

struct Shrinker<'a> {
    code: Rc<Code>,
    run: &'a Counterexample,
    loop_test: Option<EdgeId>,
    /// The simplest inputs that are known to reach the target.
    best: TestVector,
    fuel: u64,
}

impl Shrinker<'_> {
    /// Keeps the inputs if they reach the target, and returns whether they do.
    fn attempt(&mut self, values: &[(EdgeId, i128)]) -> bool {
        let Self { run, loop_test, .. } = *self;
        let mut inputs = Playback { run, loop_test, values, consumed: Vec::new() };
        let mut machine = Interpreter::new(Rc::clone(&self.code), MEMORY);
        let arrives = matches!(machine.run(&mut inputs, self.fuel / 2 + 1), Some(End::Target(_)));
        self.fuel = self.fuel.saturating_sub(machine.jumps() + values.len() as u64 + ATTEMPT_COST);
        if arrives {
            self.best = inputs.consumed;
        }
        arrives
    }

    /// The positions of the inputs with which the iterations start.
    fn iterations(&self) -> Vec<usize> {
        self.best.iter().positions(|&(edge, _)| Some(edge) == self.loop_test).collect()
    }

    fn remove_iterations(&mut self) {
        let mut count = self.iterations().len().saturating_sub(1);
        while count > 0 {
            let mut first = 0;
            while self.fuel > 0
                && let Some(&[start, .., end]) = self.iterations().get(first..=first + count)
            {
                if !self.attempt(&[&self.best[..start], &self.best[end..]].concat()) {
                    first += count;
                }
            }
            count /= 2;
        }
    }

    /// Makes each number smaller, and the bytes of each array equal.
    fn simplify_values(&mut self) {
        let mut start = 0;
        while self.fuel > 0
            && let Some(&(edge, value)) = self.best.get(start)
        {
            let mut length = 1;
            if Some(edge) != self.loop_test {
                length = self.best[start..].iter().take_while(|input| input.0 == edge).count();
                let smaller =
                    [0, 1, 2, 4, 16, 64, 256, 4096].into_iter().filter(|&it| it < value.abs());
                let candidates = if length == 1 { smaller.collect() } else { vec![0, b'a'.into()] };
                for candidate in candidates {
                    let mut values = self.best.clone();
                    values[start..start + length].fill((edge, candidate));
                    if self.attempt(&values) {
                        break;
                    }
                }
            }
            start += length;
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

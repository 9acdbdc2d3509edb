// SPDX-License-Identifier: Apache-2.0
//! Turns sequences of calls with random arguments into runs of the trial driver.

use std::collections::BTreeMap;
use std::rc::Rc;

use cfa::FloatTy;
use rand::prelude::*;
use rand_pcg::Pcg64Mcg;

use super::sizes::Measurements;
use super::{FEW_RUNS, Script, extended};
use crate::library::calls::Call;
use crate::library::execution::{
    Allocation, Appendix, Block, Choices, FailedCheck, ObservedCall, Runner, Trace,
};
use crate::listing::{Input, LineId, LineKind, Purpose, Scalar};

/// The instructions of one run, of the exploration of one function, and of all trials.
const RUN_WORK: u64 = 1_500_000;
const EXPLORATION_WORK: u64 = 400_000;
const TOTAL_WORK: u64 = 40_000_000;
/// The greatest length of most arrays, and of any.
const SHORT_LENGTH: i128 = 24;
const MAX_LENGTH: i128 = 300;
/// The number of elements after which the contents of an array repeat.
const PERIOD: usize = 32;

/// A call with its arguments, or the choice of a scenario.
#[derive(Clone)]
pub(super) struct Invocation {
    pub(super) function: String,
    /// The values of the inputs, by their paths.
    pub(super) values: Rc<BTreeMap<String, Vec<i128>>>,
}

impl Invocation {
    pub(super) fn of(function: &str) -> Self {
        Self { function: function.into(), values: Rc::default() }
    }
}

/// A run that has got to its last call.
pub(super) struct Attempt {
    pub(super) start: Script,
    pub(super) invocation: Invocation,
    pub(super) call: ObservedCall,
    pub(super) crash: Option<FailedCheck>,
    /// Whether the call has freed a block that an earlier call had returned.
    pub(super) frees_object: bool,
    /// Whether the call has freed any block that it has not allocated itself.
    pub(super) frees_older_block: bool,
}

impl Attempt {
    pub(super) fn has_passed(&self) -> bool {
        self.call.result.is_some()
    }
}

pub(super) struct Bench<'t> {
    driver: &'t Appendix,
    runner: Box<dyn Runner>,
    /// For each function, the choices of loops and switches that lead to its call.
    routes: BTreeMap<&'t str, Vec<(LineId, i128)>>,
    /// For each function, the lines that choose its arguments.
    inputs: BTreeMap<&'t str, Vec<(LineId, &'t Input)>>,
    loops: Vec<LineId>,
    pub(super) random: Pcg64Mcg,
    pub(super) measurements: Measurements,
    /// The instructions of all runs so far.
    work: u64,
}

impl<'t> Bench<'t> {
    pub(super) fn new(driver: &'t Appendix, runner: Box<dyn Runner>) -> Self {
        let (routes, inputs, loops, measurements) = Default::default();
        let random = Pcg64Mcg::seed_from_u64(0);
        let mut bench =
            Self { driver, runner, routes, inputs, loops, random, measurements, work: 0 };
        for (id, line) in driver.listing.lines() {
            match &line.kind {
                LineKind::Input(input) => {
                    bench.inputs.entry(&line.function).or_default().push((id, input))
                }
                LineKind::Repeat(functions) => {
                    bench.loops.push(id);
                    functions.iter().for_each(|function| bench.add_route(function, id, 1));
                }
                LineKind::Switch(functions) => {
                    (0..)
                        .zip(functions)
                        .for_each(|(case, function)| bench.add_route(function, id, case));
                }
                _ => {}
            }
        }
        bench
    }

    fn add_route(&mut self, function: &'t str, line: LineId, choice: i128) {
        let route = self.routes.entry(function).or_default();
        if route.iter().all(|&(known, _)| known != line) {
            route.push((line, choice));
        }
    }

    pub(super) fn function_of(&self, call: &ObservedCall) -> &'t str {
        &self.driver.listing[call.line].function
    }

    /// Runs a script, and measures its arrays. The trace is empty once the trials have used up their work.
    pub(super) fn run(&mut self, script: &[Invocation], failing: Option<Allocation>) -> Trace {
        if self.work > TOTAL_WORK {
            return Trace::default();
        }
        let mut choices = Choices { failing, ..Choices::default() };
        for Invocation { function, values } in script {
            for &(line, choice) in self.routes.get(function.as_str()).into_iter().flatten() {
                choices.values.entry(line).or_default().push(choice);
            }
            for &(line, input) in self.inputs.get(function.as_str()).into_iter().flatten() {
                choices.values.entry(line).or_default().extend(&values[&input.path]);
            }
        }
        for &line in &self.loops {
            choices.values.entry(line).or_default().push(0);
        }
        let trace = self.runner.run(&choices, RUN_WORK);
        self.work += trace.work;
        self.measurements.add(&self.driver.listing, script, &trace);
        trace
    }

    /// Runs an `invocation` after a script. `None` if the run ends before that call.
    pub(super) fn attempt(
        &mut self,
        start: &[Invocation],
        invocation: Invocation,
    ) -> Option<Attempt> {
        let trace = self.run(&extended(start, &invocation), None);
        let earlier = start.iter().filter(|it| it.function == invocation.function).count();
        let own = (0..trace.calls.len())
            .filter(|&at| self.function_of(&trace.calls[at]) == invocation.function);
        let at = own.into_iter().nth(earlier)?;
        let mut returned = trace.calls[..at].iter().filter_map(|call| call.result_block);
        let is_freed_here = |block: &Block| block.next_call <= at && block.freed_in == Some(at);
        Some(Attempt {
            start: start.to_vec(),
            invocation,
            call: trace.calls[at],
            crash: trace.crash().filter(|_| trace.calls[at].result.is_none()),
            frees_object: returned.any(|block| trace.blocks[block].freed_in == Some(at)),
            frees_older_block: trace.blocks.iter().any(is_freed_here),
        })
    }

    /// Tries a `call` in up to so many `runs`, after each of the `starts` in turn.
    pub(super) fn explore(
        &mut self,
        starts: &[Script],
        call: &Call<'_>,
        runs: usize,
    ) -> Vec<Attempt> {
        let runs = if self.inputs.contains_key(call.function.name) { runs } else { starts.len() };
        let (limit, mut attempts) = (self.work + EXPLORATION_WORK, Vec::<Attempt>::new());
        for (number, start) in starts.iter().cycle().take(runs).enumerate() {
            if number >= 2 * FEW_RUNS && self.work > limit {
                break;
            }
            let best = attempts.iter().filter(|it| it.has_passed()).max_by_key(|it| it.call.effort);
            let mut invocation =
                self.invocation(call, best.filter(|_| number % 2 == 1).map(|it| &it.invocation));
            if let Some(model) = call.facts.examples.models.get(number) {
                Rc::make_mut(&mut invocation.values).extend(model.clone());
            }
            attempts.extend(self.attempt(start, invocation));
        }
        attempts
    }

    /// An invocation with random arguments, or a variant of a `model`.
    pub(super) fn invocation(&mut self, call: &Call<'_>, model: Option<&Invocation>) -> Invocation {
        let constants = call.function.effects.constants.iter().copied();
        let constants =
            Vec::from_iter(constants.filter(|it| (0..=i128::from(u16::MAX)).contains(it)));
        let inputs = self.inputs.get(call.function.name).map_or(&[][..], Vec::as_slice);
        let (changed, mut values) = (inputs.choose(&mut self.random), BTreeMap::new());
        for (_, input) in inputs {
            let is_changed = changed.is_some_and(|(_, it)| it.path == input.path);
            values.entry(input.path.clone()).or_insert_with(|| match model {
                Some(model) if !is_changed && self.random.random_ratio(3, 4) => {
                    model.values[&input.path].clone()
                }
                _ => draw(input, &constants, &mut self.random),
            });
        }
        Invocation { function: call.function.name.into(), values: values.into() }
    }
}

/// Ordinary values for an `input`, given the `constants` with which its function compares.
pub(in crate::library) fn draw(
    input: &Input,
    constants: &[i128],
    random: &mut Pcg64Mcg,
) -> Vec<i128> {
    let constant = constants.choose(random).copied().filter(|_| random.random_ratio(1, 3));
    let letters = |first: u8, last: u8| i128::from(first)..=i128::from(last);
    let (range, count) = match (input.purpose, random.random_range(0..8)) {
        (Purpose::Length, _) if let Some(it @ ..=MAX_LENGTH) = constant => (it..=it, 1),
        (Purpose::Number, _) if let Some(it) = constant => (it..=it, 1),
        (Purpose::Length | Purpose::Number, 0..2) => {
            let power = 1 << random.random_range(2..=8);
            (power..=power, 1)
        }
        (Purpose::Length, 2) => (0..=MAX_LENGTH, 1),
        (Purpose::Length, _) => (0..=SHORT_LENGTH, 1),
        (Purpose::Number, 2..4) => (0..=1, 1),
        (Purpose::Number, _) => (1..=8, 1),
        (Purpose::Enumerator(count), _) => (0..=count as i128 - 1, 1),
        (Purpose::CallbackStores | Purpose::AllocatorFails, _) => (0..=0, 1),
        (Purpose::CallbackResult | Purpose::Item | Purpose::Unusual, _) => (0..=1, 1),
        (Purpose::Character | Purpose::Contents, 0) => (letters(b'0', b'9'), PERIOD),
        (Purpose::Character, 1..3) => (letters(b'A', b'Z'), PERIOD),
        (Purpose::Character, 3..7) => (letters(b'a', b'z'), PERIOD),
        (Purpose::Character, _) => (letters(b' ', b'~'), PERIOD),
        (Purpose::Contents, 1) => (0..=1, PERIOD),
        (Purpose::Contents, _) => (letters(0, u8::MAX), PERIOD),
    };
    (0..count).map(|_| input.ty.encode(random.random_range(range.clone()))).collect()
}

impl Scalar {
    /// The choice that gives a variable of this type the value `number`.
    pub(in crate::library) fn encode(self, number: i128) -> i128 {
        match self {
            Self::Truth => number & 1,
            Self::Integer(ty) => ty.wrap(number),
            Self::Float(FloatTy::F32) => (number as f32).to_bits().into(),
            Self::Float(FloatTy::F64) => (number as f64).to_bits().into(),
        }
    }
}

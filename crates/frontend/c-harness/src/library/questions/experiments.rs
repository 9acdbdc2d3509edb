// SPDX-License-Identifier: Apache-2.0
//! Runs variants of a counterexample, to see which of its values the failure needs.
//!
//! If the counterexample cannot be run, each of its extreme values and guessed sizes may be to blame.
//!
//! A run goes on after some failures, such as a signed overflow. What it does then cannot be to blame, and
//! is cut off.

use std::collections::BTreeMap;

use itertools::Itertools;

use cfa::Fault;

use super::{Counterexample, is_overrun};
use crate::library::USUAL_LENGTH;
use crate::library::execution::{Appendix, Choices, FailedCheck, Runner, Trace};
use crate::library::replay::Event;
use crate::listing::{Input, LineId, LineKind, Purpose, Scalar};

/// The instructions of one run, and of all runs for one counterexample.
const RUN_WORK: u64 = 3_000_000;
const TOTAL_WORK: u64 = 8_000_000;
/// The values that take the place of an extreme one.
const ORDINARY: [i128; 10] = [1, 2, 3, 4, 8, 16, 32, 64, 256, 1024];

/// What a variant of the counterexample does.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Outcome {
    FailsAlike,
    /// It gets through the call that has failed.
    Passes,
    /// It ends in another way, or cannot be run.
    Unclear,
}

pub(super) struct Experiments<'e> {
    driver: &'e Appendix,
    counterexample: &'e Counterexample,
    runner: Option<&'e mut (dyn Runner + 'static)>,
    /// The events of the counterexample, without the choices that are known to follow the failure.
    events: Vec<Event>,
    /// The choices of a failing run. Their extreme values are replaced as far as possible.
    choices: Choices,
    /// The run of the counterexample up to its failure, and that failure; `None` if that could not be repeated.
    original: Option<(Trace, FailedCheck)>,
    work: u64,
}

impl<'e> Experiments<'e> {
    pub(super) fn new(
        driver: &'e Appendix,
        counterexample: &'e Counterexample,
        runner: Option<&'e mut (dyn Runner + 'static)>,
    ) -> Self {
        let events = counterexample.events.clone();
        let choices = Choices { values: chosen_values(driver, &events), failing: None };
        let mut experiments =
            Self { driver, counterexample, runner, events, choices, original: None, work: 0 };
        experiments.repeat();
        experiments
    }

    /// Runs the counterexample, if need be with each allocation failing.
    fn repeat(&mut self) {
        let mut trace = self.run(&self.choices.clone());
        let mut allocations = trace.allocations.clone();
        let has_remark = self.events.iter().any(|it| matches!(it, Event::Remark(_)));
        while has_remark && self.failure_in(&trace).is_none() && !allocations.is_empty() {
            self.choices.failing = allocations.pop();
            trace = self.run(&self.choices.clone());
        }
        let Some(failure) = self.failure_in(&trace) else { return };
        if !failure.is_fatal {
            trace = self.shortest_failing_run(trace);
            self.forget_choices_after(&trace);
        }
        self.original = Some((trace, failure));
    }

    /// The start of a `failing` run, which ends in the call that fails. It is found by bisection of the
    /// limit on the work. These runs do not count as experiments.
    fn shortest_failing_run(&mut self, mut failing: Trace) -> Trace {
        let (mut too_little, mut enough) = (0, failing.work);
        while too_little + 1 < enough
            && let Some(runner) = &mut self.runner
        {
            let limit = too_little.midpoint(enough);
            let trace = runner.run(&self.choices, limit);
            if self.failure_in(&trace).is_some() {
                (enough, failing) = (limit, trace);
            } else {
                too_little = limit;
            }
        }
        failing
    }

    /// Removes the choices that a `trace` has not got to.
    fn forget_choices_after(&mut self, trace: &Trace) {
        let mut remaining = trace.values_taken.clone();
        self.events.retain(|event| {
            let Some(line) = event.line() else { return true };
            let count = remaining.entry(line).or_default();
            let is_taken = *count > 0;
            *count = count.saturating_sub(1);
            is_taken
        });
        self.choices.values = chosen_values(self.driver, &self.events);
    }

    fn run(&mut self, choices: &Choices) -> Trace {
        let runner = self.runner.as_mut().filter(|_| self.work < TOTAL_WORK);
        let trace = runner.map(|runner| runner.run(choices, RUN_WORK)).unwrap_or_default();
        self.work += trace.work;
        trace
    }

    fn failure_in(&self, trace: &Trace) -> Option<FailedCheck> {
        trace.failures.iter().copied().find(|it| it.is_at(self.counterexample.span))
    }

    pub(super) fn choices(&self) -> &Choices {
        &self.choices
    }

    /// The values that a `line` chooses.
    pub(super) fn values(&self, line: LineId) -> &[i128] {
        &self.choices.values[&line]
    }

    /// The run with other `choices`, and whether it fails alike; `None` if the driver cannot be run. The
    /// caller limits the work.
    pub(super) fn try_choices(&mut self, choices: &Choices) -> Option<(Trace, bool)> {
        let trace = self.runner.as_mut()?.run(choices, RUN_WORK);
        let fails = self.failure_in(&trace).is_some_and(|it| it.fault == self.fault());
        Some((trace, fails))
    }

    /// The failure of the same check in an execution with other `events`.
    pub(super) fn counterexample_with(&self, events: Vec<Event>) -> Counterexample {
        Counterexample { events, ..*self.counterexample }
    }

    pub(super) fn fault(&self) -> Option<Fault> {
        self.counterexample.fault
    }

    /// Whether the failure is an access beyond an [item](Appendix::defines_items).
    pub(super) fn overruns_item(&self) -> bool {
        let failure = self.original.as_ref().map(|(_, failure)| failure);
        failure.is_some_and(|it| it.concerns_item && is_overrun(it.fault))
    }

    /// What happens if a `line` chooses these `values`.
    fn outcome(&mut self, line: LineId, values: Vec<i128>) -> Outcome {
        let Some(calls) = self.original.as_ref().map(|(trace, _)| trace.calls.len()) else {
            return Outcome::Unclear;
        };
        let mut choices = self.choices.clone();
        choices.values.insert(line, values);
        let trace = self.run(&choices);
        if self.failure_in(&trace).is_some() {
            Outcome::FailsAlike
        } else if trace.calls.iter().filter(|call| call.result.is_some()).count() >= calls.max(1) {
            Outcome::Passes
        } else {
            Outcome::Unclear
        }
    }

    /// The lines that have made choices, the latest first.
    pub(super) fn latest_lines(&self) -> Vec<LineId> {
        let lines = self.events.iter().rev().filter_map(Event::line);
        lines.dedup().unique_by(|line| line.0).collect()
    }

    /// The functions that have been called up to the failure, in their order.
    pub(super) fn functions(&self) -> Vec<&'e str> {
        let listing = &self.driver.listing;
        if let Some((trace, _)) = &self.original {
            return trace.calls.iter().map(|call| listing[call.line].function.as_str()).collect();
        }
        self.chosen_functions()
    }

    /// The functions for whose calls the counterexample makes choices, in their order.
    pub(super) fn chosen_functions(&self) -> Vec<&'e str> {
        let listing = &self.driver.listing;
        // The choices for one function within one iteration of a loop belong to one call.
        let mut iteration = 0;
        let chosen = self.events.iter().filter_map(|event| {
            let Event::Choice { line, value } = *event else { return None };
            let function = match &listing[line].kind {
                LineKind::Switch(functions) => usize::try_from(value)
                    .ok()
                    .and_then(|at| functions.get(at))
                    .or(functions.last()),
                LineKind::Repeat(functions) => {
                    iteration += 1;
                    functions.first().filter(|_| functions.len() == 1 && value != 0)
                }
                _ => Some(&listing[line].function),
            };
            Some((iteration, function?.as_str()))
        });
        chosen.dedup().map(|(_, function)| function).collect()
    }

    /// The lines that allocate the blocks which the failure may concern. If they are known, each has
    /// the size of its block and the bytes that the library wanted.
    pub(super) fn concerned_blocks(&self) -> Vec<(LineId, Option<(u64, u64)>)> {
        // A fault in the arithmetic of pointers does not name its block.
        if let Some((trace, failure)) = &self.original
            && failure.fault != Some(Fault::OutOfBoundsPointer)
        {
            let block = |line| trace.blocks.iter().rfind(|block| block.line == Some(line));
            return Vec::from_iter(
                failure.allocated_at.map(|line| (line, block(line).map(|it| (it.size, it.extent)))),
            );
        }
        let functions = self.functions();

        let lines =
            self.driver.listing.lines().filter(|(_, it)| functions.contains(&it.function.as_str()));
        lines.map(|(line, _)| (line, None)).collect()
    }

    /// Whether the failure needs an allocation to fail within a call of the `function`.
    pub(super) fn needs_failed_allocation_in(&mut self, function: &str) -> bool {
        if self.choices.failing.is_none() {
            return false;
        }
        let with_memory = self.run(&Choices { failing: None, ..self.choices.clone() });
        let Some((without_memory, _)) = &self.original else { return true };
        let blocks = |trace: &Trace, call: usize| {
            trace.blocks.iter().filter(|it| it.line.is_none() && it.next_call == call + 1).count()
        };
        let mut calls = without_memory
            .calls
            .iter()
            .positions(|call| self.driver.listing[call.line].function == function);
        calls.any(|call| blocks(without_memory, call) < blocks(&with_memory, call))
    }

    /// Whether a `line` belongs to the last call for which the counterexample makes a choice.
    pub(super) fn is_in_last_call(&self, line: LineId) -> bool {
        self.chosen_functions().last() == Some(&self.driver.listing[line].function.as_str())
    }

    /// An extreme value of a `line`, unless the failure also occurs with ordinary values in their place.
    pub(super) fn needed_value(
        &mut self,
        line: LineId,
        input: &Input,
        is_extreme: impl Fn(i128) -> bool,
    ) -> Option<i128> {
        let values = self.choices.values[&line].clone();
        let extreme = values.iter().copied().rfind(|&value| is_extreme(value))?;
        // An empty array excuses no access beyond another one.
        let has_room =
            |(_, bytes): (LineId, Option<(u64, u64)>)| bytes.is_some_and(|(size, _)| size > 1);
        if input.purpose == Purpose::Length && self.concerned_blocks().into_iter().any(has_room) {
            return None;
        }
        let mut has_passed = false;
        let substitutes =
            if input.purpose == Purpose::CallbackResult { &[1, 0, -1][..] } else { &ORDINARY };
        for substitute in
            substitutes.iter().map(|&it| input.ty.encode(it)).filter(|&it| !is_extreme(it))
        {
            let changed = Vec::from_iter(
                values.iter().map(|&it| if is_extreme(it) { substitute } else { it }),
            );
            match self.outcome(line, changed.clone()) {
                Outcome::FailsAlike => {
                    self.choices.values.insert(line, changed);
                    return None;
                }
                Outcome::Passes => has_passed = true,
                Outcome::Unclear => {}
            }
        }
        // A counterexample has 0 for most values that do not matter, and for a flag that is off.
        let is_needed = |value: i128| value != 0 || has_passed && input.purpose == Purpose::Length;
        values
            .into_iter()
            .rfind(|&it| is_extreme(it) && is_needed(it))
            .or((has_passed && self.is_zero_fatal()).then_some(extreme))
    }

    /// Whether the failure is typical of a size that is 0: a division by it, or an access to an empty block.
    fn is_zero_fatal(&self) -> bool {
        let has_empty_block = self.original.as_ref().is_some_and(|(trace, _)| {
            trace.blocks.iter().any(|block| block.size == 0 && block.line.is_none())
        });
        has_empty_block || self.fault() == Some(Fault::DivisionByZero)
    }

    /// Whether the failure needs the `exception` of a `line`. If not, later experiments do without it.
    pub(super) fn needs_exception(&mut self, line: LineId, exception: &Input) -> bool {
        if self.values(line).iter().all(|&value| value == 0) {
            return false;
        }
        let (listing, given) = (&self.driver.listing, self.choices.clone());
        self.choices.values.insert(line, vec![0]);
        if self.outcome(line, vec![0]) == Outcome::FailsAlike {
            return false;
        }
        // Without the exception, the number that it concerns needs an ordinary value.
        let number =
            listing.0[..line.0].iter().enumerate().rev().find_map(|(at, it)| match &it.kind {
                LineKind::Input(own)
                    if own.path == exception.path && !own.purpose.is_exception() =>
                {
                    (it.function == listing[line].function).then_some((LineId(at), own.ty))
                }
                _ => None,
            });
        if let Some((id, ty)) = number.filter(|_| exception.purpose == Purpose::Unusual) {
            for value in ORDINARY.map(|it| ty.encode(it)) {
                if self.outcome(id, vec![value]) == Outcome::FailsAlike {
                    self.choices.values.insert(id, vec![value]);
                    return false;
                }
            }
        }
        self.choices = given;
        true
    }

    /// Whether the failure needs a callback whose results differ from call to call.
    pub(super) fn needs_variation(&mut self, line: LineId) -> bool {
        let values = Vec::from_iter(self.choices.values[&line].iter().copied().unique());
        values.len() > 1
            && values.into_iter().all(|it| self.outcome(line, vec![it]) != Outcome::FailsAlike)
    }

    /// A condition that excludes the extreme `value` of a `line`.
    pub(super) fn range(&mut self, line: LineId, input: &Input, value: i128) -> Option<String> {
        let Scalar::Integer(_) = input.ty else { return None };
        let ordinary = || between(input, (value == 0).into(), USUAL_LENGTH.into());
        Some(self.passing_range(line, input).unwrap_or_else(ordinary))
    }

    /// The range around a value of a `line` with which the run passes, as a condition; `None` if the
    /// failure does not seem to depend on the line.
    pub(super) fn passing_range(&mut self, line: LineId, input: &Input) -> Option<String> {
        let failing = self.choices.values[&line].clone();
        let mut candidates = ORDINARY.into_iter().chain([0, b'0'.into(), b'A'.into(), b'a'.into()]);
        let mut outcome = |value| self.outcome(line, vec![input.ty.encode(value)]);
        let greatest = match input.ty {
            Scalar::Integer(ty) => ty.max().min(USUAL_LENGTH.into()),
            Scalar::Float(_) => USUAL_LENGTH.into(),
            Scalar::Truth => 1,
        };
        let passing = candidates.find(|&it| it <= greatest && outcome(it) == Outcome::Passes)?;
        // The last value from `passing` towards `limit` that does not fail, by bisection.
        let mut bound = |limit: i128| {
            let (mut good, mut bad) = (passing, limit);
            while good.abs_diff(bad) > 1 {
                let middle = good.midpoint(bad);
                let is_bad = outcome(middle) == Outcome::FailsAlike;
                *if is_bad { &mut bad } else { &mut good } = middle;
            }
            good
        };
        let below = failing.last().copied().filter(|it| (0..passing).contains(it));
        let above = failing.last().copied().filter(|it| (passing + 1..=greatest).contains(it));
        let least = bound(below.unwrap_or(-1));
        let most = if input.purpose == Purpose::Length && above.is_none() {
            greatest
        } else {
            bound(above.unwrap_or(greatest + 1))
        };
        let excludes_one = failing.iter().any(|value| !(least..=most).contains(value));
        excludes_one.then(|| between(input, least, most))
    }
}

/// The values that each line chooses in some `events`. All loops end after them.
fn chosen_values(driver: &Appendix, events: &[Event]) -> BTreeMap<LineId, Vec<i128>> {
    let mut chosen = BTreeMap::<LineId, Vec<i128>>::new();
    for event in events {
        if let Event::Choice { line, value } = *event {
            chosen.entry(line).or_default().push(value);
        }
    }
    for (&line, values) in &mut chosen {
        if let LineKind::Repeat(_) = driver.listing[line].kind {
            values.push(0);
        }
    }
    chosen
}

/// The condition that an `input` lies between two values.
fn between(Input { path, ty, purpose, .. }: &Input, least: i128, most: i128) -> String {
    let is_unsigned = matches!(ty, Scalar::Integer(ty) if !ty.signed);
    if least == most {
        format!("{path} == {least}")
    } else if least == 0 && is_unsigned {
        format!("{path} <= {most}")
    } else if *purpose == Purpose::Length && most == USUAL_LENGTH.into() {
        format!("{path} >= {least}")
    } else {
        format!("{least} <= {path} && {path} <= {most}")
    }
}

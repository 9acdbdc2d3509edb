// SPDX-License-Identifier: Apache-2.0
//! Makes the calls of a scenario, and keeps only the failures for which the library is to blame.

use std::rc::Rc;

use cfa::Fault;
use cfa_vm::{Address, Contents, Failure, FailureKind, Kind, Stop};
use test_case::{Action, Base, Bound, Class, Form, Scenario, Step, Symbol, Value};

use crate::call::{Call, Error};
use crate::library::definition;

/// The work of a step besides that of its callee, in instructions.
const STEP_WORK: u64 = 60;
/// How a scenario ends if it cannot go on.
const END: Stop = Stop::Exit(0);

/// How far a scenario has come.
#[derive(Clone, Default)]
pub(super) struct Player {
    /// The result of each step so far; `None` if it was skipped.
    results: Vec<Option<u64>>,
    /// The inputs and the objects that have been used, with their values.
    values: Vec<(Base, u64)>,
    /// Whether the call of the next step is paused.
    is_in_call: bool,
    /// The number of failures before the current step.
    failures: usize,
}

impl Call<'_> {
    /// Goes on with a `scenario`. It pauses once after its set-up, unless the test case has an inner call.
    pub(crate) fn play(&mut self, scenario: &Scenario) -> Stop {
        loop {
            let position = self.libc.variation.player.results.len();
            let has_begun = self.libc.variation.start.is_some();
            if position == scenario.set_up && !has_begun && self.libc.case.inner.is_none() {
                return Stop::Paused;
            }
            let Some(step) = scenario.steps.get(position) else { return END };
            let result = self.take_step(scenario, step);
            self.libc.variation.player.is_in_call = result == Err(Stop::Paused);
            let checked = self.libc.variation.player.failures.min(self.machine.failures().len());
            let mut failures = self.machine.failures()[checked..].iter();
            if let Some(first) = failures.position(|it| self.is_callers_fault(scenario, step, it)) {
                self.machine.truncate_failures(checked + first);
                return END;
            }
            self.libc.variation.player.failures = self.machine.failures().len();
            let value = match result {
                Ok(value) => value,
                Err(Stop::Access(_) | Stop::Jump) => return END,
                Err(stop) => return stop,
            };
            let is_alike =
                value.zip(step.result.as_ref()).is_none_or(|(it, own)| own.is_like(it, false));
            if !is_alike && position < scenario.set_up {
                return END;
            }
            let observations = &mut self.libc.observations;
            observations.faithful_steps += usize::from(is_alike);
            self.libc.variation.player.results.push(value);
        }
    }

    /// The result of a `step`; `None` if it is skipped.
    fn take_step(&mut self, scenario: &Scenario, step: &Step) -> Result<Option<u64>, Stop> {
        let Player { results, is_in_call, .. } = &self.libc.variation.player;
        if *is_in_call {
            return self.machine.resume(self.libc).map(Some);
        }
        let may_run = step.guards.iter().all(|guard| {
            let pair = results[guard.step].zip(scenario.steps[guard.step].result.as_ref());
            pair.is_some_and(|(value, result)| result.is_like(value, guard.is_exact))
        });
        if !may_run {
            return Ok(None);
        }
        self.machine.charge(STEP_WORK);
        Ok(Some(match &step.action {
            Action::Call { function, arguments, further, .. } => {
                let arguments = arguments.iter().map(|value| self.evaluate(scenario, value));
                let mut arguments = arguments.collect::<Result<Vec<_>, _>>()?;
                if let Some(further) = further {
                    arguments.push(self.variable_arguments(scenario, further)?);
                }
                self.call_in_scenario(function, &arguments)?
            }
            Action::Load { from, size } => {
                let from = self.evaluate(scenario, from)?;
                let (value, unused) = (self.load(from, *size)?, 64 - 8 * *size);
                match step.result.as_ref().map(|it| it.class) {
                    Some(Class::Int) => ((value << unused) as i64 >> unused) as u64,
                    _ => value,
                }
            }
            Action::Store { to, size, value } => {
                let (to, value) = (self.evaluate(scenario, to)?, self.evaluate(scenario, value)?);
                self.store(to, *size, value).map(|()| 0)?
            }
            Action::Write { to, bytes } => {
                let to = self.evaluate(scenario, to)?;
                self.machine.memory.write(to, bytes).map(|()| 0)?
            }
            Action::Nothing => 0,
        }))
    }

    /// The bits of a `value`. The scenario ends at a pointer that is no longer valid.
    fn evaluate(&mut self, scenario: &Scenario, value: &Value) -> Result<u64, Stop> {
        let length = |this: &Self, input: usize| this.libc.case.passed[input].len() as u64;
        let address = |this: &Self, object: Option<&cfa::ObjectId>| {
            object.map(|&object| this.machine.code().address_of(object)).ok_or(END)
        };
        let base = match value.base {
            Base::Zero => return Ok(value.offset as u64),
            Base::Input(_) | Base::Object(_) => self.provide(scenario, &value.base)?,
            Base::End(input) => self.provide(scenario, &Base::Input(input))? + length(self, input),
            Base::Length(input) => length(self, input),
            Base::Result(step) => self.libc.variation.player.results[step].ok_or(END)?,
            Base::Function(ref symbol) => {
                return address(self, self.function_object(symbol).as_ref());
            }
            Base::Variable(ref name) => address(self, self.names().variables.get(&**name))?,
            Base::Output => {
                self.variable("stdout", 8)?.or(self.variable("stderr", 8)?).ok_or(END)?
            }
        };
        let is_dangling = value.class == Class::Pointer
            && base != 0
            && self.machine.memory.extent(base).is_none();
        if is_dangling { Err(END) } else { Ok(base.wrapping_add(value.offset as u64)) }
    }

    /// The value of an input, or the address of an object. It is made at its first use.
    fn provide(&mut self, scenario: &Scenario, base: &Base) -> Result<u64, Stop> {
        if let Some(&(_, value)) = self.libc.variation.player.values.iter().find(|it| it.0 == *base)
        {
            return Ok(value);
        }
        let value = match *base {
            Base::Object(object) => {
                let size = scenario.objects[object].size;
                self.machine.memory.allocate(size, 64, Kind::Heap, Contents::Zeroed)?
            }
            Base::Input(input) if matches!(scenario.inputs[input].form, Form::Bytes { .. }) => {
                self.store_passed(input, None)?
            }
            Base::Input(input) => self.passed_number(input),
            _ => return Err(END),
        };
        self.libc.variation.player.values.push((base.clone(), value));
        Ok(value)
    }

    /// The array in which a variadic function gets its `further` arguments, each after its tag.
    fn variable_arguments(
        &mut self,
        scenario: &Scenario,
        further: &[Value],
    ) -> Result<Address, Stop> {
        let mut words = Vec::new();
        for value in further {
            let tag = Class::VARIADIC.iter().position(|&class| class == value.class).ok_or(END)?;
            words.extend([tag as u64 + 1, self.evaluate(scenario, value)?]);
        }
        let array = self.create("the variable arguments", 8 * (words.len() as u64 + 1))?;
        self.store_words(array, &words).map(|()| array)
    }

    fn call_in_scenario(&mut self, symbol: &Symbol, arguments: &[u64]) -> Result<u64, Stop> {
        let code = std::sync::Arc::clone(self.machine.code());
        let function =
            self.function_of(symbol).map(|it| (it, &code.executable().module.funcs[it.index()]));
        if let Some((id, function)) = function.filter(|(_, it)| it.body.is_some()) {
            if code.executable().module.real_params(function) != arguments.len() {
                return Err(Stop::unsupported("a call of a function with other parameters"));
            }
            let mut arguments = arguments.to_vec();
            arguments.resize(function.params.len(), 0);
            return self.machine.call(self.libc, id, &arguments);
        }
        let missing = || Stop::unsupported(format!("a call of '{}'", symbol.name));
        let definition = definition(&symbol.name).ok_or_else(missing)?;
        // The call has its number among those that may be made to fail.
        if let Some(import) = code.imports().iter().position(|name| *name == symbol.name) {
            self.libc.occurrences[import] += 1;
        }
        match (definition.run)(&mut Call { machine: self.machine, libc: self.libc, arguments }) {
            Ok(value) => Ok(value),
            Err(Error::Errno(_)) => Ok(definition.result_on_error as u64),
            Err(Error::Stop(stop)) => Err(stop),
        }
    }

    /// Whether a `failure` in a `step` may stem from a use of the library that is not allowed.
    fn is_callers_fault(&self, scenario: &Scenario, step: &Step, failure: &Failure) -> bool {
        let case = Rc::clone(&self.libc.case);
        let has_other_number = scenario.inputs.iter().zip(&case.passed).any(|(input, passed)| {
            !matches!(input.form, Form::Bytes { .. }) && input.original != *passed
        });
        let mut values = self.libc.variation.player.values.iter();
        let object = values.find(|(_, address)| Some(*address) == failure.object).map(|it| &it.0);
        let is_misuse = match (failure.kind, object) {
            (FailureKind::Assertion, _) => {
                let has_preconditions =
                    matches!(step.action, Action::Call { has_preconditions: true, .. });
                has_preconditions || has_other_number || failure.callers.is_empty()
            }
            (
                FailureKind::Fault(fault @ (Fault::OutOfBoundsRead | Fault::OutOfBoundsWrite)),
                Some(base),
            ) => match *base {
                Base::Object(object) => !scenario.objects[object].is_measured,
                Base::Input(input)
                    if let Form::Bytes { bound, .. } = scenario.inputs[input].form =>
                {
                    bound == Bound::Unknown
                        || bound == Bound::Terminator && fault == Fault::OutOfBoundsWrite
                }
                _ => false,
            },
            // The state may decide which further arguments a call must have.
            (FailureKind::Fault(Fault::Precondition), _)
                if matches!(
                    step.action,
                    Action::Call { further: Some(_), has_preconditions: true, .. }
                ) =>
            {
                true
            }
            // Arithmetic on any number may overflow or divide by zero.
            (FailureKind::Fault(fault), _) => {
                has_other_number && fault.category() != cfa::Category::Memory
            }
        };
        is_misuse || self.libc.is_in_test(failure, true)
    }
}

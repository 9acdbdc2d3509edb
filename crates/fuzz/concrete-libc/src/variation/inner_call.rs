// SPDX-License-Identifier: Apache-2.0
//! Replaces the arguments of one call in the middle of a run.

use std::rc::Rc;

use cfa_vm::{Resource, Stop};
use test_case::{CallState, Form, InnerInput};

use crate::call::Call;

impl Call<'_> {
    /// Lets the run pause at the inner call of its test case, if that has one.
    pub(crate) fn watch_inner_call(&mut self) {
        if let Some(inner) = &self.libc.case.inner
            && let Some(function) = self.function_of(&inner.state.function)
        {
            self.machine.watch_call(function, inner.state.earlier_calls);
        }
    }

    /// Gives the paused inner call the values of the test case.
    ///
    /// # Errors
    /// If the call does not have the original values, as may happen in another version of the program.
    pub(crate) fn replace_arguments(&mut self, state: &CallState) -> Result<(), Stop> {
        let (case, given) = (Rc::clone(&self.libc.case), self.machine.parameters().to_vec());
        let differs = |_| Stop::Exhausted(Resource::Work);
        if given.len() != state.parameters {
            return Err(differs(Stop::Failed));
        }
        for (position, input) in (case.first_inner_input()..).zip(&state.inputs) {
            self.replace_argument(position, input, &given).map_err(differs)?;
        }
        Ok(())
    }

    /// Replaces one of the `given` arguments by the passed value at a `position`. Bytes stay in their place if their
    /// number does, so that the callers see them too.
    fn replace_argument(
        &mut self,
        position: usize,
        InnerInput { input, parameter, member, length }: &InnerInput,
        given: &[u64],
    ) -> Result<(), Stop> {
        let original = &input.original;
        if !matches!(input.form, Form::Bytes { .. }) {
            let number = self.passed_number(position);
            self.machine.set_parameter(*parameter, number);
            let is_same = given[*parameter] as i64 == test_case::number(original);
            return if is_same { Ok(()) } else { Err(Stop::Failed) };
        }
        let pointer = member.map(|offset| given[*parameter].wrapping_add(offset));
        let old = pointer.map_or(Ok(given[*parameter]), |pointer| self.load(pointer, 8))?;
        let [before, after] =
            [original, &self.libc.case.passed[position]].map(|it| it.len() as u64);
        if before > 0 && self.machine.memory.peek(old, before)? != &**original {
            return Err(Stop::Failed);
        }
        let stays = before == after && !self.machine.memory.is_constant(old);
        let new = self.store_passed(position, stays.then_some(old))?;
        if !stays {
            self.machine.forget_member_bounds();
        }
        if let Some(pointer) = pointer.filter(|_| !stays) {
            self.store(pointer, 8, new)?;
        }
        for (other, &value) in given.iter().enumerate() {
            if *length == Some(other) {
                self.machine.set_parameter(other, value.wrapping_add(after).wrapping_sub(before));
            } else if value == old + before && other != *parameter {
                self.machine.set_parameter(other, new + after);
            } else if (old..=old + before).contains(&value) {
                self.machine.set_parameter(other, new + (value - old));
            }
        }
        Ok(())
    }

    /// Forgets the failures from the first one in the code of a unit test on, which expects the original values.
    /// Returns whether there was one.
    pub(crate) fn forget_failures_of_test(&mut self) -> bool {
        let mut failures = self.machine.failures().iter();
        let first = failures.position(|failure| self.libc.is_in_test(failure, false));
        first.inspect(|&first| self.machine.truncate_failures(first)).is_some()
    }
}

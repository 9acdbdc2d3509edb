// SPDX-License-Identifier: Apache-2.0
//! Makes the calls of a scenario few, and the values that a test case passes small.

use test_case::{Form, Part, TestCase};

use super::{Minimiser, Verdict};

impl<F: FnMut(&TestCase) -> Verdict> Minimiser<TestCase, F> {
    /// With an inner call, the way to it stays as it is.
    pub(super) fn shrink_calls(&mut self) {
        let first = if self.case.inner.is_some() { self.case.first_inner_input() } else { 0 };
        let steps = self
            .case
            .scenario
            .as_ref()
            .filter(|_| self.case.inner.is_none())
            .map_or(0, |it| it.steps.len());
        for position in (0..steps).rev() {
            if let Some(shorter) =
                self.case.scenario.as_ref().and_then(|it| it.without_step(position))
            {
                self.attempt(TestCase { scenario: Some(shorter.into()), ..self.case.clone() });
            }
        }
        for (position, input) in Vec::from_iter(self.case.inputs().cloned().enumerate().skip(first))
        {
            let part = Part::Passed(position);
            // What the failure does not need is shown as the real call has it.
            let is_original = self.case.passed[position] == input.original
                || self.attempt(self.case.with_part(&part, &input.original));
            if !is_original && matches!(input.form, Form::Bytes { .. }) {
                self.remove_bytes(&part);
                self.simplify(&part);
            }
        }
    }
}

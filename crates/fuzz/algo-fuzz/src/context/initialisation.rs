// SPDX-License-Identifier: Apache-2.0
//! Observes the uses of uninitialised values in single runs, although their check is not selected.

use std::cell::RefCell;
use std::rc::Rc;

use algo_concolic::INSTRUCTION_COST;
use cfa::{Fault, Span};
use cfa_vm::{Failure, FailureKind, Initialisation, Uses};
use steps::Stopwatch;
use test_case::TestCase;

use super::Context;
use crate::executor::{TRACING_SLOWDOWN, charge};
use crate::report::Finding;

/// The instructions that are observed of one run.
pub(crate) const MAX_OBSERVED_WORK: u64 = 10_000_000;

impl Context {
    /// Whether the user is told of such uses.
    pub(crate) fn warns_of_uninitialised(&self) -> bool {
        // In a harness, an uninitialised variable often stands for any value.
        self.executor.complete.machine().code().executable().observed.warns_of_uninitialised
            && !self.has_choices()
    }

    /// The first use of an uninitialised value in the run of `finding`, up to its failure.
    pub(super) fn uninitialised_use_before(&mut self, finding: &Finding) -> Option<Span> {
        // The observer would need several times the memory of a full stack.
        let fills_stack = finding.failure.kind == FailureKind::Fault(Fault::StackOverflow);
        if !self.warns_of_uninitialised() || finding.choices.work > MAX_OBSERVED_WORK || fills_stack
        {
            return None;
        }
        let is_own = |failure: &Failure| {
            (&failure.kind, failure.span) == (&finding.failure.kind, finding.failure.span)
        };
        let failures = self.observe_initialisation(&finding.case, MAX_OBSERVED_WORK);
        let earlier = &failures[..failures.iter().position(is_own)?];
        earlier.iter().find(|failure| is_uninitialised_use(failure)).map(|failure| failure.span)
    }

    /// Runs a test case under the observer of initialisation, and returns its failures in their order.
    pub(crate) fn observe_initialisation(
        &mut self,
        case: &TestCase,
        max_work: u64,
    ) -> Vec<Failure> {
        let (process, watch) = (&mut self.executor.complete, Stopwatch::start());
        let observer = Initialisation::new(process.machine().code(), Uses::Decisive);
        process.run_with(Rc::new(RefCell::new(observer)), &Rc::new(case.clone()), max_work);
        charge(process, case, watch);
        steps::charge(INSTRUCTION_COST, ((TRACING_SLOWDOWN - 1) * process.work()) as usize);
        process.machine().failures().to_vec()
    }
}

pub(crate) fn is_uninitialised_use(failure: &Failure) -> bool {
    failure.kind == FailureKind::Fault(Fault::UninitializedRead)
}

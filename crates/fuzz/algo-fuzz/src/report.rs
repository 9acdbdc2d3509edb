// SPDX-License-Identifier: Apache-2.0
//! The results of a campaign.

use cfa::Span;
use cfa_vm::Failure;
use concrete_libc::Ending;
use test_case::OldBehaviour;
use test_case::{Bytes, TestCase};

use crate::Transcript;

/// A test case that fails a check.
#[derive(Clone, Debug)]
pub struct Finding {
    /// The test case, after minimisation.
    pub case: TestCase,
    /// The nondeterministic values of its run.
    pub choices: Transcript,
    /// The check, and what goes wrong there.
    pub failure: Failure,
    /// The first check that the run failed earlier and continued after, if any.
    pub earlier_failure: Option<Failure>,
    /// Whether the run may have left a member array earlier, since it did not know the bounds of a stored pointer.
    pub has_lost_bounds: bool,
    /// The source span of the library call into which the test case injects a failure, or after
    /// which it lets a signal arrive.
    pub failed_call: Option<Span>,
    /// The commonly set environment variables that must be unset to reproduce the failure.
    pub unset_variables: Vec<Bytes>,
    /// The first use of an uninitialised value on the way to the failure, which another build may then not show.
    pub uninitialised_use: Option<Span>,
    /// The index of the sample that fails the check without any mutation, if there is one.
    pub sample: Option<usize>,
    /// Whether the failure depends on the order in which threads run.
    pub schedule_need: ScheduleNeed,
    /// What the old version does on the test case, if the campaign aims at a [change](crate::Plan::change).
    pub old_behaviour: Option<OldBehaviour>,
}

/// Whether a failure depends on the order in which threads run.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ScheduleNeed {
    /// No thread has been started before the failure.
    NoThreads,
    /// The failure has occurred under each schedule that was tried.
    Independent {
        /// The number of these schedules.
        tried: usize,
    },
    /// Under some schedule, the same test case does not fail.
    Particular,
    /// No other schedule has been tried, as for a long run.
    Unknown,
}

/// How much a finding matters to a user. The most important comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Severity {
    /// Input alone leads to a fault that ends the run, such as a memory error.
    FromInput,
    /// A fault that ends the run follows a failed library call.
    AfterFailedCall,
    /// A fault that ends the run follows a signal from outside.
    AfterSignal,
    /// Execution continues after the undefined behaviour, as after a signed overflow.
    Survived,
}

impl Finding {
    /// Whether the test case passes in the old version.
    pub fn is_regression(&self) -> bool {
        self.old_behaviour == Some(OldBehaviour::Passes)
    }

    /// How much the finding matters to a user.
    pub fn severity(&self) -> Severity {
        if self.failure.is_survived {
            Severity::Survived
        } else if self.case.failure.is_some() {
            Severity::AfterFailedCall
        } else if self.case.schedule.arrival.is_some() {
            Severity::AfterSignal
        } else {
            Severity::FromInput
        }
    }
}

/// The run of a sample.
#[derive(Clone, Debug)]
pub struct SampleRun {
    /// How the run ended.
    pub ending: Ending,
    /// The standard output of the run.
    pub output: Bytes,
}

/// What has become of the [recorded](crate::Plan::recorded) test cases.
#[derive(Clone, Debug, Default)]
pub struct RecordedRuns {
    /// How many have been run.
    pub tried: usize,
    /// The indices of those that have reached new code.
    pub kept: Vec<usize>,
}

/// What the runs have reached of one function.
#[derive(Clone, Debug)]
pub struct FunctionCoverage {
    /// The name of the function.
    pub name: std::sync::Arc<str>,
    /// The text of the function.
    pub definition: Span,
    /// Whether a run has called the function.
    pub is_entered: bool,
    /// The operations in that text, each with whether a run has entered its basic block.
    pub operations: Vec<(Span, bool)>,
}

/// What a campaign has done so far.
#[derive(Clone, Debug, Default)]
pub struct Report {
    /// The result of each sample that has been run, in the order of the samples.
    pub samples: Vec<SampleRun>,
    /// The runs of the recorded test cases.
    pub recorded: RecordedRuns,
    /// For a unit test, the number of the scenarios that have been cut out of it.
    pub scenarios: Option<usize>,
    /// Whether the change in each function has been executed by a scenario with something to vary, or by a call in a real state.
    pub varies_change: bool,
    /// How the first run of a unit test has ended, unless it is a sample.
    pub test_ending: Option<Ending>,
    /// What the runs have reached of each function that the program may call.
    pub coverage: Vec<FunctionCoverage>,
    /// The test cases that together cover all that has been covered without a failing call.
    pub corpus: Vec<TestCase>,
    /// The number of test cases of the [earlier corpus](crate::Plan::earlier_corpus) that have not been run.
    pub untried: usize,
    /// The strings that the program has compared its input with.
    pub tokens: Vec<Bytes>,
    /// The unsupported construct that has ended the most runs, with the number of those runs.
    pub obstacle: Option<(Ending, u64)>,
    /// The number of runs.
    pub runs: u64,
    /// The number of queries of the solver.
    pub queries: u64,
    /// The number of basic blocks that some run has entered, and the total number of blocks.
    pub blocks: (usize, usize),
}

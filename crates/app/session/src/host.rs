// SPDX-License-Identifier: Apache-2.0
//! The program that a verification runs in.

use std::sync::Arc;

use project::Description;
use report::checks::CheckResult;

use crate::{Failure, Reply, Request, Session, Since, Summary};

/// A point of a verification at which a process that does nothing else may want to act.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Milestone {
    /// The program is about to be parsed and lowered.
    LoadingBegins,
    /// It is loaded.
    LoadingEnds,
    /// The analysis has been cancelled. Its threads may go on for a while.
    Cancelled,
    /// The calling thread begins to write the results, and has little time for it.
    OutputIsLate,
    /// There is no more progress to show.
    AnalysisEnds,
}

/// The program that a verification runs in. By default, it shows nothing and never interrupts.
/// The methods are called on various threads.
pub trait Host: Send + Sync {
    /// Why the verification should end now with the results so far, if it should.
    fn interruption(&self) -> Option<&'static str> {
        None
    }

    /// Called once before the analysis begins.
    fn begin(&self, _session: &Arc<Session>) -> Result<(), Failure> {
        Ok(())
    }

    /// Called many times a second while the analysis runs.
    fn tick(&self, _session: &Session) {}

    /// Called at each milestone.
    fn reach(&self, _milestone: Milestone) {}

    /// Called when violations are found. `results` explains them, which takes time.
    fn violated(&self, _results: &dyn Fn() -> Vec<CheckResult>) {}

    /// With [`Request::describe`](crate::Request::describe), whether the described task is to be verified.
    fn accepts(&self, _description: &Description) -> bool {
        true
    }

    /// With [`Request::states_of`](crate::Request::states_of), gets the states after each pass of
    /// abstract interpretation, or why there are none.
    fn states(&self, _states: Result<&verifier::LineStates, String>) {}

    /// With [`Request::since`](crate::Request::since), finds the program in that `revision`.
    fn old_version(&self, _session: &Session, revision: &str) -> Result<Since, String> {
        Err(format!(
            "only the command cpa-verify can check out {revision}; compare with a baseline"
        ))
    }

    /// Called with the result before the last files are written, so that it can be shown even if that
    /// fails. The `request` includes what a task definition says.
    fn show(&self, _request: &Request, _summary: &mut Summary) -> Result<(), Failure> {
        Ok(())
    }

    /// Called if the calling thread is still reading the program after a limit, as from a pipe.
    /// The host may end the process. The `result` is a [`Failure::Limit`] if the old version was being read.
    fn give_up(&self, _result: Result<Reply, Failure>) {}
}

// SPDX-License-Identifier: Apache-2.0
//! The program that a verification runs in.

use std::io;
use std::path::PathBuf;
use std::process::Stdio;
use std::sync::Arc;

use baseline::Checkout;
use project::{Allowance, Claim, Description, Share};
use report::checks::CheckResult;

use crate::{Failure, Reply, Request, RunCache, Session, Summary};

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

    /// With [`Request::since`], the means to repeat the request of `session` in that `revision`.
    fn revision_runner(
        &self,
        _session: &Session,
        revision: &str,
    ) -> Result<Box<dyn RevisionRunner + '_>, String> {
        Err(format!("only the command cpa-verify can verify {revision}; compare with a baseline"))
    }

    /// Called with something that has gone wrong but does not affect the result, such as a cache that
    /// cannot be written.
    fn warn(&self, _message: &str) {}

    /// Where an output stream of the commands of [`TestOptions::samples_from`](crate::TestOptions::samples_from) goes.
    fn output_of_tests(&self) -> Stdio {
        Stdio::null()
    }

    /// Whether the process ends after this verification, without running static destructors. The
    /// result then does not wait for cancelled stages.
    fn ends_process(&self) -> bool {
        false
    }

    /// Called with the result before the last files are written, so that it can be shown even if that
    /// fails.
    fn show(&self, _summary: &mut Summary) -> Result<(), Failure> {
        Ok(())
    }

    /// Called if the calling thread is still reading the program after a limit, as from a pipe.
    /// The host may end the process. The `result` is a [`Failure::Limit`] if the old version was being read.
    fn give_up(&self, _result: Result<Reply, Failure>) {}
}

/// A host with all the defaults.
pub(crate) struct Silent;

impl Host for Silent {}

/// Repeats a request in a checkout of another revision. That takes a process of one's own, since
/// the paths of a request are relative to the working directory.
pub trait RevisionRunner {
    /// Whether nothing is analysed if the code is the same as in the revision.
    fn may_skip_unchanged(&self) -> bool;

    /// The paths that the user has named, among which may be a new harness.
    fn named_files(&self) -> Vec<PathBuf>;

    /// Calls `read` in the working directory of `checkout`, with the request for the program there.
    fn enter(
        &self,
        checkout: &Checkout,
        read: &mut dyn FnMut(Result<Request, String>),
    ) -> io::Result<()>;

    /// With [`Request::in_project`], asks the project for time. `None` if the program is not to be analysed.
    fn claim(&self, claim: &Claim) -> Option<Share>;

    /// Called before the revision is built.
    fn announce_build(&self) {}

    /// Verifies that program with `version` as its [`Request::old_version`], which leaves the result
    /// in the `cache`, within an `allowance`. Returns what the run has failed with, if it has failed.
    fn verify(
        &self,
        checkout: &Checkout,
        version: &str,
        cache: &RunCache,
        allowance: Allowance,
    ) -> Result<Option<String>, String>;
}

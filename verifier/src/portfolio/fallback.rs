// SPDX-License-Identifier: Apache-2.0
//! The fallback stage, which searches alone in a program that is too large to set up all stages.
//!
//! It works on the complete program, which is the same in each search. So it pauses at the end of one
//! search and resumes in the next, and the fuzzer keeps its corpus.

use cpa_core::{Convergence, Stop};

use super::{Portfolio, Problem, Runner};
use crate::schedule::Stage;
use crate::search::Run;

/// The state between searches of the fallback stage, which searches alone when the program is too
/// large to set up all stages.
#[derive(Default)]
pub(crate) enum Fallback {
    #[default]
    NotStarted,
    /// The stage has used up its steps, and may find something with more.
    Paused(Box<Runner>),
    /// The stage has ended, or has ceased to make progress.
    Stuck,
}

impl Run<'_> {
    /// Ends the fallback stage.
    pub(crate) fn stop_fallback(&mut self) {
        if let Fallback::Paused(runner) = std::mem::replace(&mut self.fallback, Fallback::Stuck) {
            runner.stop(self.verifier);
        }
    }
}

impl<'a, 'd> Portfolio<'a, 'd> {
    /// A portfolio of the fallback stage alone. `problem` must be about the complete program.
    pub(crate) fn of_fallback(run: &'a mut Run<'d>, problem: Problem, stage: Stage) -> Self {
        let earlier = std::mem::replace(&mut run.fallback, Fallback::Stuck);
        let mut portfolio = Self { is_fallback: true, ..Self::new(run, problem, vec![stage]) };
        if let Fallback::Paused(runner) = earlier {
            let searched = runner.facts.open();
            let wanted = &portfolio.result.targets;
            if wanted.is_subset(&searched) {
                runner.facts.drop_targets(searched.difference(wanted).copied());
                portfolio.runners[0] = *runner;
            } else {
                runner.stop(portfolio.run.verifier);
            }
        }
        portfolio
    }

    /// Saves the paused fallback stage for the next search, if it has only run out of this search's
    /// steps and is not diverging.
    pub(super) fn suspend_fallback(&mut self, stop: &Stop) {
        if self.is_fallback
            && *stop == Stop::ShareUsed
            && self.ending.is_none()
            && !self.accounts[0].has_ended
            && self.runners[0].report.convergence != Convergence::Diverging
        {
            self.run.fallback = Fallback::Paused(Box::new(self.runners[0].take(Stop::ShareUsed)));
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
//! Callbacks for watching a run.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use cfa::Program;
use cpa_core::{Check, CheckId, Engine, Facts, Outcome, Progress};
use steps::Steps;

use crate::{Alarm, CampaignResults, Outlook, PossibleViolation};

/// Creates the sink for the SMT-LIB script of a solver, given the role of that solver.
pub type QueryLog = std::rc::Rc<dyn Fn(&str) -> Box<dyn FnMut(&str)>>;

/// What a run spends its time on.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Activity {
    /// Building the program from the module.
    Flattening,
    /// Reducing the program to what a group of checks depends on.
    Slicing,
    /// Running the stages of a portfolio.
    Search,
}

/// A progress record for the observer: the steps that a stage has taken since its previous record.
#[derive(Clone, Copy, Debug)]
pub struct Work<'a> {
    /// The name of the stage.
    pub stage: &'a str,
    /// The pass of abstract interpretation to which the steps belong, if any.
    pub pass: Option<&'static str>,
    /// Whether the steps belong to a search or to the induction, which prove checks without a pass.
    pub is_search: bool,
    /// The number of steps.
    pub steps: Steps,
    /// Whether these steps complete `pass`.
    pub ends_pass: bool,
}

/// Watches a run. Most methods are called on the threads of stages, possibly concurrently, and count
/// towards their CPU time. The program passed to them may be a
/// slice of the verified one.
pub trait Observer: Send + Sync {
    /// Checks have an outcome, which is final unless it is unknown. Called on the caller's thread.
    fn decided(&self, _checks: &[&Check], _outcome: &Outcome) {}

    /// The results of a pass are about to be reported. Its proofs, its depth and the checks that it blocks fit together only
    /// at the next call of [`Self::interpreted`]. Called on the caller's thread.
    fn reads_pass(&self) {}

    /// Reports the current values of [`Verification::dead`], [`Verification::alarms`] and
    /// [`Verification::facts`] while abstract interpretation proceeds. Called on the caller's
    /// thread.
    ///
    /// [`Verification::dead`]: crate::Verification::dead
    /// [`Verification::alarms`]: crate::Verification::alarms
    /// [`Verification::facts`]: crate::Verification::facts
    fn interpreted(
        &self,
        _dead: &BTreeMap<CheckId, crate::DeadCode>,
        _alarms: &BTreeMap<CheckId, Alarm>,
        _facts: &Facts,
    ) {
    }

    /// A check has its first possible violation. Called on the caller's thread.
    fn possibly_violated(&self, _check: &Check, _possible: &Arc<PossibleViolation>) {}

    /// The search for test cases has these results so far. A check is listed in them before it is
    /// [decided](Self::decided) by a test case. Called on the caller's thread.
    fn tested(&self, _results: &CampaignResults) {}

    /// The run's estimate of what more time would achieve has changed. Called on the caller's
    /// thread.
    fn expects(&self, _outlook: &Outlook) {}

    /// The run turns to another activity. Called on the caller's thread.
    fn begins(&self, _activity: Activity) {}

    /// The stage that has [worked](Self::worked) last has proved or violated these checks. The outcome
    /// of a proof may still wait for other checks. Called on the caller's thread.
    fn settled(&self, _checks: &[&Check]) {}

    /// A stage has taken more steps. Called on the caller's thread.
    fn worked(&self, _work: &Work<'_>) {}

    /// A stage has used this much more CPU time. Called on the caller's thread.
    fn charged(&self, _stage: &str, _time: Duration) {}

    /// A stage has published the result of the pass of abstract interpretation with this number.
    fn pass_ended(&self, _stage: &str, _passes: usize) {}

    /// A stage that analyses a program reports progress.
    fn progress(&self, _stage: &str, _program: &Program, _progress: &Progress) {}

    /// The engine of a stage has returned, with a verdict or because it was stopped.
    fn inspect(&self, _stage: &str, _program: &Program, _engine: &dyn Engine) {}

    /// A factory of sinks for the SMT-LIB script of each solver, if queries are to be recorded.
    fn query_log(&self) -> Option<QueryLog> {
        None
    }
}

impl Observer for () {}

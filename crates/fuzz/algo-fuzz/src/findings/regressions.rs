// SPDX-License-Identifier: Apache-2.0
//! Tells the failures that a change has caused from those that the old version has too.
//!
//! A *regression* is an input that fails now and passes in the old version. A check that fails in both versions
//! may still have one, so its further failing inputs are run on the old version too (differential testing; McKeeman,
//! 1998).

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

use cfa::Span;
use cfa_passes::Executable;
use cfa_vm::{Code, Failure};
use concrete_libc::{Ending, Options, Process};
use cpa_core::Cx;
use rustc_hash::FxHashSet;
use steps::{Steps, Stopwatch};
use test_case::OldBehaviour;
use test_case::TestCase;

use super::chosen_values::ChosenValues;
use super::{Symptom, symptom};
use crate::executor::{MUTANT_FACTOR, MUTANT_WORK, new_process};
use crate::replay::Transcript;
use crate::share::Share;

/// Further inputs for the failures of both versions get one in this many steps of the campaign.
const INHERITED_SHARE: u32 = 8;

/// An old run that stops at an unsupported construct has passed the point of a failure if it has executed its line, and is
/// so many instructions longer than the failing run.
const MIN_LEAD: u64 = 100;

/// A change of the program, at which a campaign aims.
#[derive(Clone)]
pub struct Change {
    /// The operations that may behave differently than in the old version.
    pub operations: FxHashSet<Span>,
    /// The program before the change.
    pub old_version: Arc<dyn OldVersion>,
}

/// The program before a change.
pub trait OldVersion: Send + Sync {
    /// The program for execution, and how it is run; `None` if there is none. It is first asked for at a failure.
    fn program(&self) -> Option<(Arc<Executable>, Options)>;

    /// Whether an `old` operation is on the line from which the line of a `new` one descends. `None` if the
    /// new line has no ancestor and the old line is gone.
    fn is_same_line(&self, old: Span, new: Span) -> Option<bool>;
}

/// A failure of the new version, with what is needed to look for it in the old one.
#[derive(Clone, Copy)]
pub(crate) struct FailedRun<'r> {
    pub(crate) case: &'r Rc<TestCase>,
    pub(crate) failure: &'r Failure,
    /// The call that the test case has disturbed.
    pub(crate) failed_call: Option<Span>,
    /// The instructions of the run.
    pub(crate) work: u64,
    /// The operation at which the run has ended.
    pub(crate) end: Option<Span>,
    /// The nondeterministic values of the run, if they were recorded.
    pub(crate) choices: Option<&'r Transcript>,
}

/// Runs failing test cases on the old version.
pub(crate) struct Regressions {
    old_version: Arc<dyn OldVersion>,
    /// `None` before the first failure, and `Some(None)` if the old version cannot be run.
    process: Rc<RefCell<Option<Option<Process>>>>,
    /// The failures that are known only with inputs on which the old version fails too.
    pub(super) inherited: FxHashSet<Symptom>,
    /// The share of further inputs for those failures.
    share: Share,
}

impl Regressions {
    pub(crate) fn new(change: &Change) -> Self {
        let old_version = Arc::clone(&change.old_version);
        let share = Share::one_in(INHERITED_SHARE);
        Self { old_version, process: Rc::default(), inherited: FxHashSet::default(), share }
    }

    /// The same old version, for a search that knows no failure yet.
    pub(crate) fn afresh(&self) -> Self {
        let (old_version, process) = (Arc::clone(&self.old_version), Rc::clone(&self.process));
        Self {
            old_version,
            process,
            inherited: FxHashSet::default(),
            share: Share::one_in(INHERITED_SHARE),
        }
    }

    /// Records what the old version does on the best test case for `failure` so far.
    pub(crate) fn note(&mut self, failure: &Failure, behaviour: OldBehaviour) {
        if behaviour == OldBehaviour::Passes {
            self.inherited.remove(&symptom(failure));
        } else {
            self.inherited.insert(symptom(failure));
        }
    }

    pub(crate) fn is_inherited(&self, failure: &Failure) -> bool {
        self.inherited.contains(&symptom(failure))
    }

    /// Whether a further input for an inherited failure may be tried, in a campaign of so many `steps`.
    pub(crate) fn is_due(&self, steps: Steps) -> bool {
        !self.share.is_exceeded(steps)
    }

    /// Charges the steps since `watch` was started to the inherited failures.
    pub(crate) fn charge(&mut self, watch: Stopwatch) {
        self.share.charge(watch.elapsed());
    }

    /// Runs the old version on the test case of a failed run.
    pub(crate) fn replay(&mut self, cx: &Cx, failed: FailedRun<'_>) -> OldBehaviour {
        let FailedRun { case, failure, failed_call, work, end, choices } = failed;
        let Some(values) = ChosenValues::of(case, choices) else { return OldBehaviour::Unknown };
        let old_version = &*self.old_version;
        let mut process = self.process.borrow_mut();
        let Some(process) = process.get_or_insert_with(|| start(cx, old_version)) else {
            return OldBehaviour::Unknown;
        };
        let max_work = MUTANT_FACTOR * (work + MUTANT_WORK);
        let (ending, has_same_values) = values.run(process, case, max_work);
        let is_alike = |old: &Failure| {
            old.kind == failure.kind
                && old_version.is_same_line(old.span, failure.span) != Some(false)
        };
        // A new call shifts the numbers of the later ones.
        let is_same_call = match (process.observations().failed_call, failed_call) {
            (Some(old), Some(new)) => old_version.is_same_line(old, new) == Some(true),
            _ => !case.is_disturbed(),
        };
        let machine = process.machine();
        // What ends both runs, as in their clean-up, does not hide that only one has the failure on its way there.
        let ends_alike = failure.is_survived
            && machine
                .span()
                .zip(end)
                .is_some_and(|(old, new)| old_version.is_same_line(old, new) == Some(true));
        let has_executed_line = || {
            let blocks = machine.code().blocks().into_iter().zip(machine.counts());
            let mut spans =
                blocks.filter(|(_, count)| **count > 0).flat_map(|(block, _)| block.spans);
            spans.any(|old| old_version.is_same_line(old, failure.span) == Some(true))
        };
        match ending {
            _ if machine.failures().iter().any(is_alike) => OldBehaviour::FailsAlike,
            _ if !is_same_call || !has_same_values || machine.has_started_threads() => {
                OldBehaviour::Unknown
            }
            Ending::Failed | Ending::Unsupported(..) if ends_alike => OldBehaviour::Passes,
            Ending::Unsupported(..)
                if !failure.is_survived
                    && process.work_from_start() > work + MIN_LEAD
                    && has_executed_line() =>
            {
                OldBehaviour::Passes
            }
            Ending::Failed => OldBehaviour::FailsElsewhere,
            Ending::Exit(_) | Ending::Signal(_) | Ending::Waiting => OldBehaviour::Passes,
            Ending::Unsupported(..) | Ending::Exhausted(..) => OldBehaviour::Unknown,
        }
    }
}

fn start(cx: &Cx, old_version: &dyn OldVersion) -> Option<Process> {
    let (executable, options) = old_version.program()?;
    let mut process =
        new_process(cx, Code::new(executable, &|_, _| false).into(), &options).ok()?;
    process.observe(true);
    Some(process)
}

// SPDX-License-Identifier: Apache-2.0
//! Incremental analysis: a run on an edited program resumes from the [`Record`] of an earlier one.
//!
//! Its passes resume from the recorded fixpoints, and it ends as soon as it has decided all that the
//! earlier run has decided. The analyses of unchanged code are trusted, and so are the [`Refutations`] of the
//! induction, which are kept apart from the record. Of a violation it takes over only the inputs.
//!
//! It may leave a check open that a run from nothing decides: the invariants of the earlier version still
//! count as possible, and the checks that were open then get only a short search. So some passes start
//! from nothing after the edit of a function in which the analysis had lost what an open check needs: see [`Restart`].
//!
//! The caller matches the checks of the two versions, and gives each check its [`Precedent`].

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use algo_absint::{FixpointStore, SavedFixpoint};
use cfa::{CheckedModule, FuncId, PointId};
use cfa_analysis::outline::{Correspondence, Outline};
use cfa_passes::Loaded;
use cpa_core::{Check, CheckId, Facts, Outcome, Reason, Verdict};
use cpa_memory::MemoryDomain;
use serde::{Deserialize, Serialize};
use steps::Steps;

use crate::concretise::SavedRun;
use crate::{Alarm, Config, InductionReport, Refutations};

/// The maximum number of edited or added functions with which a run still resumes from a cached
/// record. A changed structure type, for example, may affect more.
const MAX_EDITED_FUNCTIONS: usize = 8;
/// The most counterexamples in a record. Each costs a compilation of the program for the interpreter.
const MAX_VIOLATIONS: usize = 16;
/// With more cached refutations than this, those that a run has not used are dropped.
const MAX_REFUTATIONS: usize = 20_000;

/// The CPU time limit and the step limit of a run, saved to detect whether a later run may get
/// further.
#[derive(Clone, Copy, Default, Serialize, Deserialize)]
pub struct Limits {
    cpu_time: Duration,
    steps: Steps,
}

impl Limits {
    /// The limits of `config`.
    pub fn of(config: &Config) -> Self {
        let cpu_time = config.time_cpu.unwrap_or(Duration::MAX);
        Self { cpu_time, steps: config.steps.unwrap_or(Steps::MAX) }
    }

    /// Whether a run may get further than one with the `other` limits.
    pub fn exceed(self, other: Self) -> bool {
        self.cpu_time > other.cpu_time || self.steps > other.steps
    }
}

/// What a run from scratch saves for the runs on later versions of its program. A record is valid
/// only for the same build of the verifier.
#[derive(Serialize, Deserialize)]
pub struct Record {
    outline: Arc<Outline>,
    fixpoints: Vec<Arc<SavedFixpoint<MemoryDomain>>>,
    limits: Limits,
    violations: Vec<SavedRun>,
    is_complete: bool,
    /// The functions that have open checks.
    unsettled: BTreeSet<FuncId>,
    /// The functions that have the [origin](Alarm::origin) of an open check.
    blamed: BTreeSet<FuncId>,
}

impl Record {
    /// Whether the recorded run decided all checks. A run that resumes from such a record postpones
    /// no checks.
    pub fn is_complete(&self) -> bool {
        self.is_complete
    }

    /// Why a run after `edit` cannot resume from this record; `None` if it can.
    fn obstacle(
        &self,
        checked: &CheckedModule,
        edit: &Correspondence,
        limits: Limits,
        purpose: Purpose,
    ) -> Option<String> {
        if purpose == Purpose::Resume && !self.is_complete && limits.exceed(self.limits) {
            return Some("the cached run had less time".into());
        }
        let edited = edit.edited_functions().filter(|&func| is_users(checked, func)).count();
        let mut funcs = (0..checked.module.funcs.len()).map(FuncId::new);
        if edited > 1 && !funcs.any(|func| is_users(checked, func) && edit.is_unchanged(func)) {
            return Some("the cached run was of another program".into());
        }
        (edited > MAX_EDITED_FUNCTIONS)
            .then(|| format!("{edited} functions have changed since the cached run"))
    }

    /// A function that `edit` has changed, and that had the origin of an open check.
    fn edited_origin(&self, edit: &Correspondence) -> Option<FuncId> {
        let mut blamed = self.blamed.iter().filter_map(|&func| edit.function(func));
        blamed.find(|&func| !edit.is_unchanged(func))
    }
}

fn is_users(checked: &CheckedModule, func: FuncId) -> bool {
    let function = &checked.module.funcs[func.index()];
    function.body.is_some() && checked.is_users(function.span)
}

/// How an earlier version has fared with a check.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Precedent {
    /// Abstract interpretation has proved it.
    Proved {
        /// The [depth](crate::Outlook::depth) that the proof has taken.
        depth: usize,
    },
    /// A search has proved it.
    Searched,
    /// It was violated.
    Violated,
    /// It was left open.
    Open,
}

/// Why a run is told of an earlier version.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Purpose {
    /// To get a result like that of the earlier run in less time.
    #[default]
    Resume,
    /// To find evidence that the change has broken a check.
    Compare,
    /// The same, and to decide all checks that were not open.
    CompareStrictly,
}

/// What is known of an earlier version of the program.
pub struct Earlier {
    /// Why the run is told.
    pub purpose: Purpose,
    /// The record of that version or of a similar one. Only a comparison can do without.
    pub record: Option<Record>,
    /// The precedent of each check that the earlier version has too.
    pub precedents: BTreeMap<CheckId, Precedent>,
    /// The [depth](crate::Outlook::depth) of the run on that version.
    pub depth: usize,
}

/// The passes that start from nothing, since an edit may have mended checks that were open. The saved invariants
/// include what the old version of an edited function has stored.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(crate) enum Restart {
    /// No edited function had the origin of an open check.
    #[default]
    NoPass,
    /// The coarse pass makes nearly all proofs of a large program, in a small part of the time. Most of its
    /// functions have some origin, so the later passes resume.
    CoarsePass,
    /// The passes are cheap.
    AllPasses,
}

/// What a run expects of its checks after an [`Earlier`] one: which will stay open, and
/// which earlier violations to retry.
#[derive(Clone, Default)]
pub(crate) struct Expectations {
    pub(crate) purpose: Purpose,
    pub(crate) precedents: BTreeMap<CheckId, Precedent>,
    /// The checks that were open in the recorded run, and the new checks in edited functions that
    /// had open checks. The run does not wait for these checks to be decided.
    pub(crate) open: BTreeSet<CheckId>,
    /// The checks outside edited functions that another stage than the passes has decided.
    pub(crate) searched: BTreeSet<CheckId>,
    /// The passes that may now prove checks of `open`, since the edit has changed the origin of one.
    pub(crate) restart: Restart,
    /// The targets for which no pass raises its precision: those of the `searched` checks, and those of
    /// the checks that were open unless all passes restart.
    pub(crate) ignored: BTreeSet<PointId>,
    /// The depth of the earlier run. A resumed run repeats its passes before any search.
    pub(crate) depth: usize,
    /// Whether the passes resume from saved fixpoints.
    pub(crate) has_fixpoints: bool,
    /// The inputs of the earlier violations.
    pub(crate) violations: Vec<SavedRun>,
}

/// What an edit has done to the function of a check.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Scope {
    Unchanged,
    Edited,
    /// The function is edited, and had open checks.
    EditedAndUnsettled,
}

impl Expectations {
    /// Sorts the `checks` by their precedents into those that are open, searched and ignored.
    fn classify(&mut self, checks: &[Check], scope_of: impl Fn(&Check) -> Scope) {
        for check in checks {
            let (precedent, scope) = (self.precedents.get(&check.id), scope_of(check));
            let is_ignored = match precedent {
                None | Some(Precedent::Open) if scope == Scope::EditedAndUnsettled => {
                    self.open.insert(check.id);
                    false
                }
                Some(Precedent::Open) => {
                    self.open.insert(check.id);
                    // A strict comparison also compares the values at such a check.
                    self.restart != Restart::AllPasses && self.purpose != Purpose::CompareStrictly
                }
                // A comparison does not wait for the old faults to be found again.
                Some(Precedent::Violated) if self.purpose != Purpose::Resume => {
                    self.open.insert(check.id);
                    self.purpose == Purpose::Compare
                }
                Some(Precedent::Violated | Precedent::Searched) if scope == Scope::Unchanged => {
                    self.searched.insert(check.id);
                    true
                }
                None
                | Some(Precedent::Violated | Precedent::Searched | Precedent::Proved { .. }) => {
                    false
                }
            };
            if is_ignored {
                self.ignored.extend(&check.targets);
            }
        }
    }
}

/// The state with which a run resumes from an earlier record, or prepares a record for later runs.
pub struct IncrementalRun {
    outline: Arc<Outline>,
    limits: Limits,
    pub(crate) store: Arc<FixpointStore<MemoryDomain>>,
    /// What the earlier record says about the checks; `None` unless the run resumes.
    pub(crate) expectations: Option<Expectations>,
    /// The queries of the induction that earlier runs have refuted.
    pub(crate) refutations: Arc<Refutations>,
    note: Option<String>,
}

impl IncrementalRun {
    /// Prepares a run on the `checks` of a program within the limits of `config`. It resumes from an `earlier` one
    /// with the same options, unless that would lose too much. An error is the reason why the cache cannot be read.
    pub fn new(
        checked: &Arc<CheckedModule>,
        checks: &[Check],
        config: &Config,
        earlier: Result<Option<Earlier>, &'static str>,
        refutations: Refutations,
    ) -> Self {
        let outline = Arc::new(Outline::of(checked));
        let mut incremental = Self {
            limits: Limits::of(config),
            store: Arc::new(FixpointStore::empty(checked, &outline)),
            outline,
            expectations: None,
            refutations: refutations.into(),
            note: None,
        };
        match earlier {
            Ok(Some(earlier)) => incremental.resume(checked, checks, earlier),
            Ok(None) => {}
            Err(why) => incremental.start_from_nothing(why),
        }
        incremental
    }

    /// The same run with the passes of a first run, which start from nothing and ignore no check.
    pub(crate) fn afresh(&self, checked: &Arc<CheckedModule>) -> Self {
        let afresh = |it: &Expectations| Expectations { ignored: BTreeSet::new(), ..it.clone() };
        Self {
            outline: Arc::clone(&self.outline),
            limits: self.limits,
            store: Arc::new(FixpointStore::empty(checked, &self.outline)),
            expectations: self.expectations.as_ref().map(afresh),
            refutations: Arc::clone(&self.refutations),
            note: None,
        }
    }

    fn start_from_nothing(&mut self, why: &str) {
        self.note = Some(format!("the analysis has started from nothing: {why}"));
    }

    fn resume(&mut self, checked: &Arc<CheckedModule>, checks: &[Check], earlier: Earlier) {
        let Earlier { purpose, record, precedents, depth } = earlier;
        let with_edit =
            |record: Record| (Correspondence::between(&record.outline, &self.outline), record);
        let mut resumed = record.map(with_edit);
        if let Some((edit, record)) = &resumed
            && let Some(why) = record.obstacle(checked, edit, self.limits, purpose)
        {
            self.start_from_nothing(&why);
            resumed = None;
        }
        let mut expectations =
            Expectations { purpose, precedents, depth, ..Expectations::default() };
        let Some((edit, mut record)) = resumed else {
            if purpose != Purpose::Resume {
                expectations.classify(checks, |_| Scope::Unchanged);
                self.expectations = Some(expectations);
            }
            return;
        };
        // A comparison asks what is broken, and not what is mended.
        let edited_origin = record.edited_origin(&edit).filter(|_| purpose == Purpose::Resume);
        expectations.restart = match edited_origin {
            None => Restart::NoPass,
            Some(_) if record.fixpoints.iter().all(|it| it.is_cheap()) => Restart::AllPasses,
            Some(_) => Restart::CoarsePass,
        };
        let unsettled =
            BTreeSet::from_iter(record.unsettled.iter().filter_map(|&it| edit.function(it)));
        let definitions = cfa::Definitions::of(checked);
        expectations.classify(checks, |check| {
            match definitions.function_at(check.span).filter(|&func| !edit.is_unchanged(func)) {
                Some(func) if purpose == Purpose::Resume && unsettled.contains(&func) => {
                    Scope::EditedAndUnsettled
                }
                Some(_) => Scope::Edited,
                None => Scope::Unchanged,
            }
        });
        let mut note = "the analysis has resumed from the cached run".to_owned();
        if !expectations.open.is_empty() {
            note += ", and has made only a short search for the checks that were open then; a \
                     run with a longer --timelimit, or without --cache, starts from nothing";
        }
        if let Some(func) = edited_origin {
            let restarted = if expectations.restart == Restart::AllPasses {
                record.fixpoints.clear();
                "invariants"
            } else {
                record.fixpoints.retain(|fixpoint| !fixpoint.is_coarse());
                "coarse invariants"
            };
            let name = &checked.func(func).name;
            note += &format!(
                "; the {restarted} are computed from nothing: '{name}' was edited, which may mend \
                 open checks elsewhere"
            );
        }
        (expectations.violations, expectations.has_fixpoints) =
            (record.violations, !record.fixpoints.is_empty());
        self.store =
            Arc::new(FixpointStore::of_earlier(checked, &self.outline, edit, record.fixpoints));
        (self.expectations, self.note) = (Some(expectations), Some(note));
    }

    /// Whether the run has all its time for all checks, and starts from nothing.
    pub fn is_fresh(&self) -> bool {
        self.expectations.is_none()
    }

    /// What the user should know about the use of an earlier run, if there was one.
    pub fn note(&self) -> Option<&str> {
        self.note.as_deref()
    }

    /// The refutations for later runs, given the `facts` of this one; `None` if it has found no new ones.
    pub fn refutations(&self, facts: &Facts) -> Option<Refutations> {
        let report = facts.results::<InductionReport>().find(|it| !it.solved.is_empty())?;
        let is_full = self.refutations.len() > MAX_REFUTATIONS;
        let mut kept =
            if is_full { report.reused.clone() } else { Refutations::clone(&self.refutations) };
        kept.extend(report.solved.clone());
        Some(kept)
    }

    /// The record of the run, given the `outcome` of each of its `checks` and the `alarms` of the open
    /// checks. `None` if the run has resumed, so that behaviour which one edit made possible does not outlive
    /// that edit.
    pub fn record<'o>(
        &self,
        loaded: &Loaded,
        checks: &[Check],
        outcome: impl Fn(CheckId) -> &'o Outcome,
        alarms: &BTreeMap<CheckId, Alarm>,
    ) -> Option<Record> {
        if self
            .expectations
            .as_ref()
            .is_some_and(|it| it.purpose == Purpose::Resume || it.has_fixpoints)
        {
            return None;
        }
        let mut record = Record {
            outline: self.outline.clone(),
            fixpoints: self.store.fixpoints(),
            // A comparison has not used its time.
            limits: if self.is_fresh() { self.limits } else { Limits::default() },
            violations: Vec::new(),
            is_complete: true,
            unsettled: BTreeSet::new(),
            blamed: BTreeSet::new(),
        };
        let definitions = cfa::Definitions::of(loaded.checked());
        for check in checks {
            match outcome(check.id).verdict() {
                Verdict::False(run)
                    if !run.is_test_case && record.violations.len() < MAX_VIOLATIONS =>
                {
                    record.violations.push(SavedRun::of(loaded.program(), run));
                }
                // A blocked check has a proof.
                Verdict::True | Verdict::False(_) | Verdict::Unknown(Reason::Blocked(_)) => {}
                Verdict::Unknown(_) => {
                    record.is_complete = false;
                    record.unsettled.extend(definitions.function_at(check.span));
                    let origin = alarms.get(&check.id).and_then(|alarm| alarm.origin);
                    record.blamed.extend(origin.and_then(|span| definitions.function_at(span)));
                }
            }
        }
        Some(record)
    }
}

// SPDX-License-Identifier: Apache-2.0
//! Incremental analysis: a run on an edited program resumes from the [`Record`] of an earlier one.
//!
//! Its passes resume from the recorded fixpoints, and it ends as soon as it has decided all that the
//! earlier run has decided. The analyses of unchanged code are trusted, and so are the [`Refutations`] of the
//! induction, which are kept apart from the record. Of a violation it takes over only the inputs.
//!
//! It may leave a check open that a run from nothing decides: the invariants of the earlier version still
//! count as possible, and the checks that were open then get only a short search. So the passes start
//! from nothing after the edit of a function in which the analysis had lost what an open check needs.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use algo_absint::{FixpointStore, PassResult, SavedFixpoint};
use cfa::{CheckedModule, FuncId, PointId};
use cfa_analysis::outline::{Correspondence, Name, Namer, Outline};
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
#[derive(Clone, Copy, Serialize, Deserialize)]
struct Limits {
    cpu_time: Duration,
    steps: Steps,
}

impl Limits {
    fn of(config: &Config) -> Self {
        let cpu_time = config.time_cpu.unwrap_or(Duration::MAX);
        Self { cpu_time, steps: config.steps.unwrap_or(Steps::MAX) }
    }

    /// Whether a run may get further than one with the `other` limits.
    fn exceed(self, other: Self) -> bool {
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
    /// The number of passes that the recorded run completed.
    passes: usize,
    decided: BTreeSet<Name>,
    /// The decided checks that no pass has proved.
    searched: BTreeSet<Name>,
    violations: Vec<SavedRun>,
    open: BTreeSet<Name>,
    /// The functions that have open checks.
    unsettled: BTreeSet<FuncId>,
    /// The functions that have the [origin](Alarm::origin) of an open check.
    blamed: BTreeSet<FuncId>,
}

impl Record {
    /// Whether the recorded run decided all checks. A run that resumes from such a record postpones
    /// no checks.
    pub fn is_complete(&self) -> bool {
        self.open.is_empty()
    }

    /// A hash of the code of the recorded program. It does not depend on paths, lines or comments.
    pub fn version(&self) -> Name {
        Name::of(&self.outline)
    }

    /// Why a run after `edit` cannot resume from this record; `None` if it can.
    fn obstacle(
        &self,
        checked: &CheckedModule,
        edit: &Correspondence,
        limits: Limits,
    ) -> Option<String> {
        if !self.is_complete() && limits.exceed(self.limits) {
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

/// What a run that resumes from a cached record expects of its checks: which will stay open, and
/// which earlier violations to retry.
#[derive(Default)]
pub(crate) struct Expectations {
    /// The checks that were open in the recorded run, and the new checks in edited functions that
    /// had open checks. The run does not wait for these checks to be decided.
    pub(crate) open: BTreeSet<CheckId>,
    /// The checks outside edited functions that another stage than the passes has decided.
    pub(crate) searched: BTreeSet<CheckId>,
    /// Whether the passes may now prove checks of `open`, since the edit has changed the origin of one.
    pub(crate) may_be_mended: bool,
    /// The targets for which no pass raises its precision: those of the `searched` checks, and those of
    /// the checks that were open unless they `may_be_mended`.
    pub(crate) ignored: BTreeSet<PointId>,
    /// The number of passes that the recorded run completed. The resumed run repeats them before
    /// any search.
    pub(crate) passes: usize,
    /// Whether the recorded run has saved no fixpoint, so that this run should not wait for one.
    pub(crate) lacks_fixpoint: bool,
    /// The inputs of the earlier violations.
    pub(crate) violations: Vec<SavedRun>,
}

/// The state with which a run resumes from an earlier record, or prepares a record for later runs.
pub struct IncrementalRun {
    outline: Arc<Outline>,
    limits: Limits,
    /// The name under which a record identifies each check, in the order of the checks.
    names: Vec<Name>,
    definitions: cfa::Definitions,
    pub(crate) store: Arc<FixpointStore<MemoryDomain>>,
    /// What the earlier record says about the checks; `None` unless the run resumes.
    pub(crate) expectations: Option<Expectations>,
    /// The queries of the induction that earlier runs have refuted.
    pub(crate) refutations: Arc<Refutations>,
    note: Option<String>,
}

impl IncrementalRun {
    /// Prepares a run on the `checks` of a program within the limits of `config`. It resumes from an `earlier` one
    /// with the same options, unless that would lose too much. `earlier` gets the [version](Record::version) of the
    /// program, and may fail with the reason why a record cannot be read.
    pub fn new(
        checked: &Arc<CheckedModule>,
        checks: &[Check],
        config: &Config,
        earlier: impl FnOnce(Name) -> Result<Option<Record>, &'static str>,
        refutations: Refutations,
    ) -> Self {
        let (definitions, mut namer) = (cfa::Definitions::of(checked), Namer::default());
        let name = |check: &Check| {
            let func = definitions.function_at(check.span).map(|func| &checked.func(func).name);
            let words = Vec::from_iter(checked.text(check.span).split_whitespace());
            namer.name((func, &check.kind, words.concat()))
        };
        let outline = Arc::new(Outline::of(checked));
        let mut incremental = Self {
            limits: Limits::of(config),
            names: checks.iter().map(name).collect(),
            definitions,
            store: Arc::new(FixpointStore::empty(checked, &outline)),
            outline,
            expectations: None,
            refutations: refutations.into(),
            note: None,
        };
        match earlier(Name::of(&incremental.outline)) {
            Ok(Some(earlier)) => incremental.resume(checked, checks, earlier),
            Ok(None) => {}
            Err(why) => incremental.start_from_nothing(why),
        }
        incremental
    }

    fn start_from_nothing(&mut self, why: &str) {
        self.note = Some(format!("the analysis has started from nothing: {why}"));
    }

    fn resume(&mut self, checked: &Arc<CheckedModule>, checks: &[Check], earlier: Record) {
        let edit = Correspondence::between(&earlier.outline, &self.outline);
        if let Some(why) = earlier.obstacle(checked, &edit, self.limits) {
            return self.start_from_nothing(&why);
        }
        let edited_origin = earlier.edited_origin(&edit);
        let mut expectations = Expectations {
            passes: earlier.passes,
            lacks_fixpoint: earlier.fixpoints.is_empty(),
            may_be_mended: edited_origin.is_some(),
            ..Expectations::default()
        };
        let unsettled = earlier.unsettled.iter().filter_map(|&func| edit.function(func));
        let unsettled = BTreeSet::from_iter(unsettled);
        for (check, name) in checks.iter().zip(&self.names) {
            let edited =
                self.definitions.function_at(check.span).filter(|&it| !edit.is_unchanged(it));
            if edited.is_some_and(|func| unsettled.contains(&func))
                && !earlier.decided.contains(name)
            {
                expectations.open.insert(check.id);
            } else if earlier.open.contains(name) {
                expectations.open.insert(check.id);
                if !expectations.may_be_mended {
                    expectations.ignored.extend(&check.targets);
                }
            } else if earlier.searched.contains(name) && edited.is_none() {
                expectations.searched.insert(check.id);
                expectations.ignored.extend(&check.targets);
            }
        }
        expectations.violations = earlier.violations;
        let mut note = "the analysis has resumed from the cached run".to_owned();
        if !expectations.open.is_empty() {
            note += ", and has made only a short search for the checks that were open then; a \
                     run with a longer --timelimit, or without --cache, starts from nothing";
        }
        let mut fixpoints = earlier.fixpoints;
        if let Some(func) = edited_origin {
            // The saved invariants include what the old version of that function has stored.
            fixpoints.clear();
            let name = &checked.func(func).name;
            note += &format!(
                "; the invariants are computed from nothing: '{name}' was edited, which may mend \
                 open checks elsewhere"
            );
        }
        self.store = Arc::new(FixpointStore::of_earlier(checked, &self.outline, edit, fixpoints));
        (self.expectations, self.note) = (Some(expectations), Some(note));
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

    /// The record of the run, given the `outcome` of each of its `checks`, the `alarms` of the open
    /// checks, and its `facts`. `None` if the run has resumed, so that behaviour which one edit
    /// made possible does not outlive that edit.
    pub fn record<'o>(
        &self,
        loaded: &Loaded,
        checks: &[Check],
        outcome: impl Fn(CheckId) -> &'o Outcome,
        alarms: &BTreeMap<CheckId, Alarm>,
        facts: &Facts,
    ) -> Option<Record> {
        if self.expectations.is_some() {
            return None;
        }
        let last_pass = facts.results::<PassResult>().last();
        let is_left =
            |&target: &PointId| last_pass.as_ref().is_none_or(|it| it.reachable.reaches(target));
        let (decided, searched, violations, open, unsettled, blamed) = Default::default();
        let mut record = Record {
            outline: self.outline.clone(),
            fixpoints: self.store.fixpoints(),
            limits: self.limits,
            passes: facts.results::<PassResult>().count(),
            decided,
            searched,
            violations,
            open,
            unsettled,
            blamed,
        };
        for (check, &name) in checks.iter().zip(&self.names) {
            if let Verdict::False(run) = outcome(check.id).verdict()
                && !run.is_test_case
                && record.violations.len() < MAX_VIOLATIONS
            {
                record.violations.push(SavedRun::of(loaded.program(), run));
            }
            // A blocked check has a proof.
            if let Verdict::True | Verdict::False(_) | Verdict::Unknown(Reason::Blocked(_)) =
                outcome(check.id).verdict()
            {
                record.decided.insert(name);
                if check.targets.iter().any(is_left) {
                    record.searched.insert(name);
                }
                continue;
            }
            record.open.insert(name);
            record.unsettled.extend(self.definitions.function_at(check.span));
            let origin = alarms.get(&check.id).and_then(|alarm| alarm.origin);
            record.blamed.extend(origin.and_then(|span| self.definitions.function_at(span)));
        }
        Some(record)
    }
}

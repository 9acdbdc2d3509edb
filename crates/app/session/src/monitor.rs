// SPDX-License-Identifier: Apache-2.0
//! The observer of a run: keeps the ledger, the timeline, the status line and the views of stages.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use cfa::{NodeId, Program};
use cpa_core::{Arg, ArgId, Check, CheckId, Engine, Facts, Outcome, Progress};
use report::checks::CheckResult;
use report::graph::Graph;
use verifier::{
    Activity, Alarm, CampaignResults, Observer, Outlook, PossibleViolation, QueryLog, Work,
};

use crate::ledger::{Ledger, status};
use crate::progress::StageProgress;
use crate::request::{Dump, DumpFormat, Request};
use crate::timeline::{Phase, Timeline};
use crate::{dump, queries};

/// The maximum number of ARG nodes in a drawing.
const MAX_DRAWN: usize = 1500;

/// Gets a function that explains the violations which have just been found.
type ViolationHandler = Box<dyn Fn(&dyn Fn() -> Vec<CheckResult>) + Send + Sync>;

pub(crate) struct Monitor {
    pub(crate) request: Request,
    pub(crate) query_directory: Option<queries::Directory>,
    /// The latest observations of the stages. A stage may be suspended while it holds this lock. No
    /// stage takes the other locks of the monitor.
    pub(crate) observed: Mutex<Observed>,
    /// The outcomes of the checks so far; `None` until the program is loaded.
    pub(crate) ledger: Mutex<Option<Ledger>>,
    /// The ledger before the pass whose results are being reported. It is locked only under the ledger.
    pub(crate) before_pass: Mutex<Option<Ledger>>,
    pub(crate) timeline: Mutex<Timeline>,
    pub(crate) on_violation: ViolationHandler,
}

/// The latest observations, by stage name.
#[derive(Default)]
pub(crate) struct Observed {
    pub(crate) status: String,
    pub(crate) progress: BTreeMap<String, StageProgress>,
    pub(crate) views: BTreeMap<String, Views>,
}

/// Renderings of a stage's ARG; each is computed only on request.
#[derive(Clone, Default)]
pub(crate) struct Views {
    pub(crate) busiest: Vec<(NodeId, usize)>,
    pub(crate) picture: Option<Graph>,
    pub(crate) dump: Option<String>,
    pub(crate) dot: Option<String>,
    pub(crate) predicates: Option<String>,
}

impl Monitor {
    pub(crate) fn status_line(&self) -> String {
        let status = self.lock().status.clone();
        let counts = self.ledger().as_ref().map(Ledger::progress);
        counts.map_or(status.clone(), |counts| format!("{counts}; {status}"))
    }

    pub(crate) fn lock(&self) -> MutexGuard<'_, Observed> {
        self.observed.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn ledger(&self) -> MutexGuard<'_, Option<Ledger>> {
        self.ledger.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn timeline(&self) -> MutexGuard<'_, Timeline> {
        self.timeline.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Takes back from the `ledger` the part of a pass that has been reported, if the rest has not.
    pub(crate) fn drop_partial_pass(&self, ledger: &mut Ledger) {
        if let Some(before) = self.before_pass().take() {
            *ledger = before;
        }
    }

    fn before_pass(&self) -> MutexGuard<'_, Option<Ledger>> {
        self.before_pass.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Makes `ledger` the current one, with the work of a head start. Returns false if the ledger of that has been closed.
    pub(crate) fn open_ledger(&self, mut ledger: Ledger) -> bool {
        let mut current = self.ledger();
        if let Some(early) = current.as_ref() {
            if early.is_closed {
                return false;
            }
            (ledger.efforts, ledger.steps) = (early.efforts.clone(), early.steps);
            ledger.early = early.campaign.report.is_some().then(|| early.clone().into());
        }
        *current = Some(ledger);
        true
    }

    /// Updates the ledger, unless it is closed.
    pub(crate) fn record(&self, update: impl FnOnce(&mut Ledger)) {
        self.ledger().as_mut().filter(|ledger| !ledger.is_closed).map(update);
    }

    /// Updates the timeline, unless the analysis has ended or was abandoned.
    fn account(&self, update: impl FnOnce(&mut Timeline)) {
        let mut timeline = self.timeline();
        if let Phase::Verifier(_) | Phase::Loading = timeline.phase() {
            update(&mut timeline);
        }
    }
}

impl Observer for Monitor {
    fn decided(&self, checks: &[&Check], outcome: &Outcome) {
        self.record(|ledger| ledger.record(checks.iter().map(|check| (check.id, outcome))));
        if outcome.is_violation() {
            (self.on_violation)(&|| {
                // A copy, since the watchdog must not wait for the explanations.
                let ledger = self.ledger().clone().filter(|ledger| !ledger.is_closed);
                ledger.map_or(Vec::new(), |ledger| status::violations(ledger, checks))
            });
        }
    }

    fn reads_pass(&self) {
        self.record(|ledger| *self.before_pass() = Some(ledger.clone()));
    }

    fn interpreted(
        &self,
        dead: &BTreeMap<CheckId, verifier::DeadCode>,
        alarms: &BTreeMap<CheckId, Alarm>,
        facts: &Facts,
    ) {
        self.record(|ledger| {
            ledger.dead = dead.clone();
            ledger.alarms = alarms.clone();
            ledger.facts = facts.clone();
            *self.before_pass() = None;
        });
    }

    fn possibly_violated(&self, check: &Check, possible: &Arc<PossibleViolation>) {
        self.record(|ledger| {
            ledger.path_steps += possible.run.steps.len();
            ledger.possible.insert(check.id, Arc::clone(possible));
        });
    }

    fn tested(&self, results: &CampaignResults) {
        self.record(|ledger| ledger.campaign = results.clone());
    }

    fn expects(&self, outlook: &Outlook) {
        self.record(|ledger| ledger.outlook = outlook.clone());
    }

    fn begins(&self, activity: Activity) {
        self.account(|timeline| {
            if timeline.phase() != Phase::Loading {
                timeline.begin(Phase::Verifier(activity));
            }
        });
    }

    fn settled(&self, checks: &[&Check]) {
        self.record(|ledger| checks.iter().for_each(|check| ledger.efforts.credit(check.id)));
    }

    fn worked(&self, work: &Work<'_>) {
        self.ledger().iter_mut().for_each(|ledger| ledger.steps += work.steps);
        self.record(|ledger| ledger.efforts.add(work));
    }

    fn charged(&self, stage: &str, time: Duration) {
        self.record(|ledger| ledger.efforts.charge(stage, time));
        self.account(|timeline| timeline.charge_stage(stage, time));
    }

    fn progress(&self, stage: &str, program: &Program, progress: &Progress) {
        let observed = &mut *self.lock();
        let state = observed.progress.entry(stage.into()).or_default();
        state.update(progress);
        observed.status = format!("{stage}: {}", state.line(program));
    }

    fn pass_ended(&self, stage: &str, passes: usize) {
        self.lock().status = format!("{stage}: precision level {passes} has ended");
    }

    fn inspect(&self, stage: &str, program: &Program, engine: &dyn Engine) {
        let (Some(arg), request) = (engine.graph(), &self.request) else { return };
        let (all, report) = (request.output_path.is_some(), request.report.is_some());
        let predicates =
            (all || request.dump == Some(Dump::Predicates)).then(|| engine.predicates());
        let views = Views {
            busiest: if report || request.explain_unknown { busiest(program, arg) } else { vec![] },
            picture: report.then(|| picture(program, arg)),
            dump: (request.dump == Some(Dump::Arg)).then(|| dump::graph(arg, request.format)),
            dot: all.then(|| dump::graph(arg, DumpFormat::Dot)),
            predicates: predicates.flatten().filter(|text| !text.is_empty()),
        };
        self.lock().views.insert(stage.into(), views);
    }

    fn query_log(&self) -> Option<QueryLog> {
        self.query_directory.clone().map(queries::into_directory)
    }
}

/// The three loop heads with the most states.
fn busiest(program: &Program, graph: &Arg) -> Vec<(NodeId, usize)> {
    let mut counts: BTreeMap<NodeId, usize> = BTreeMap::new();
    let locations = graph.ids().map(|id| graph.location(id));
    for node in locations.filter(|node| program.loops.heads.contains(node)) {
        *counts.entry(node).or_default() += 1;
    }
    let mut counts: Vec<(NodeId, usize)> = counts.into_iter().collect();
    counts.sort_by_key(|&(_, count)| std::cmp::Reverse(count));
    counts.truncate(3);
    counts
}

/// A drawing of the oldest nodes of an ARG.
fn picture(program: &Program, graph: &Arg) -> Graph {
    let ids: Vec<ArgId> = graph.ids().take(MAX_DRAWN).collect();
    let positions: BTreeMap<ArgId, usize> =
        ids.iter().enumerate().map(|(at, &id)| (id, at)).collect();
    let mut drawn = Graph { omitted: graph.len() - ids.len(), ..Graph::default() };
    for (at, &id) in ids.iter().enumerate() {
        let location = graph.location(id);
        let edge = program.node(location).leaving.first();
        let place = edge.map(|&edge| program.location(program.edge(edge).span));
        // Full paths would not fit into a node.
        let name =
            |file: &str| plain_text::one_line(file.rsplit('/').next().unwrap_or(file)).into_owned();
        let place = place
            .map(|at| format!(" {}:{}:{}", name(&at.file), at.line, at.column))
            .unwrap_or_default();
        let target = graph.target(id).is_some();
        drawn.nodes.push((
            format!("{id} at {location}{place}{}", if target { " (target)" } else { "" }),
            target,
        ));
        let parents = graph.parents(id).iter().filter_map(|(parent, _)| positions.get(parent));
        drawn.edges.extend(parents.map(|&parent| (parent, at, false)));
        let cover = graph.covered_by(id).and_then(|by| positions.get(&by));
        drawn.edges.extend(cover.map(|&by| (at, by, true)));
    }
    drawn
}

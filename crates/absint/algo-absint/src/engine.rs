// SPDX-License-Identifier: Apache-2.0
//! The analysis as a prover that raises its precision until all targets are unreachable.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use cfa::{NodeId, Op, PointId, Program};
use cpa_core::domain::{Cfg, Detail, Interpretable};
use cpa_core::{
    Assurance, Cx, Engine, Facts, Invariants, Outcome, Progress, Reason, Statistics, Stop, Verdict,
};
use steps::{Cost, Deadline, Steps, Stopwatch};

use crate::analyser::Request;
use crate::erased::AnyDomain;
use crate::lines::{Described, Lines};
use crate::{Alarm, Analyser, Extent, FLOOR, MODULAR, PRECISIONS, Precision, Reachable};

/// Publishing the result of a pass, for each node.
const PUBLISHED_NODE_COST: Cost = Cost::new(320);

/// The number of the pass that exports loop invariants: the first with all kinds of facts about the
/// whole program.
pub const INVARIANT_PASS: usize = 3;

/// When the first fixpoint runs ahead of the modular pass.
#[derive(Clone, Debug)]
pub struct HeadStart {
    /// The steps of the floor for which the fixpoint gets a head start.
    pub floor_steps: Range<Steps>,
    /// The length of the head start. A fixpoint that needs more pauses for the modular pass, since it
    /// proves nothing until it ends.
    pub steps: Steps,
}

/// The combined results of all passes up to a given pass. [`AbstractInterpreter`] publishes one in
/// its [`Facts`] after each pass.
#[derive(Debug)]
pub struct PassResult {
    /// The name of the domain.
    pub domain: &'static str,
    /// The number of the pass, from 1, or 0 for the [`FLOOR`].
    pub passes: usize,
    /// Which code the pass has analysed; `None` for the floor.
    pub extent: Option<Extent>,
    /// Whether the pass has ended at a limit, with results for only some functions, or is a [stand-in](Self::is_stand_in).
    pub is_cut_off: bool,
    /// The points that are not proved unreachable.
    pub reachable: Reachable,
    /// The guards that are not proved, by their targets.
    pub alarms: BTreeMap<PointId, Alarm>,
    /// The accesses with an unproved fault whose guard was omitted because of the points-to sets,
    /// which ignore the effects of threads. Empty unless the program may start a thread.
    pub doubtful_accesses: rustc_hash::FxHashSet<cfa::Span>,
    /// The loop invariants, at the nodes of the analysed code.
    invariants: Invariants,
    /// Conditions between the fields of objects, in C, each with a place that it concerns. They hold
    /// except while an object is being changed.
    pub object_invariants: Vec<(cfa::Span, String)>,
    /// The ranking functions that are proved, each with the place of its loop or recursion.
    pub rankings: Vec<(cfa::Span, cfa::termination::Ranking)>,
    /// The states at the [wanted lines](Wanted::lines).
    pub lines: Described,
}

impl PassResult {
    /// Whether this is the result of the modular pass that runs while the floor [pauses](Wanted::floor_pause).
    pub fn is_stand_in(&self) -> bool {
        self.passes == 0 && self.is_cut_off
    }

    /// Conditions that hold at the loop heads of the program, if this pass was to
    /// [export](Wanted::invariants) them.
    pub fn invariants(&self, program: &Program) -> Invariants {
        self.invariants.relocated(|node| {
            self.reachable.locate(program, node).filter(|&location| program.loops.is_head(location))
        })
    }
}

/// The locations of a program that are to be proved unreachable, and that no pass has excluded.
struct Goal {
    program: Arc<Program>,
    targets: BTreeSet<NodeId>,
    unsupported: BTreeSet<NodeId>,
}

impl Goal {
    /// The location with the lowest id that is an open target, or starts an unsupported construct
    /// that may be reachable.
    fn first_alarm(&self, facts: &Facts) -> Option<NodeId> {
        let open = self.targets.iter().find(|&&target| facts.is_open(target));
        open.into_iter().chain(self.unsupported.first()).min().copied()
    }
}

type Report = Box<dyn Fn(&dyn AnyDomain, &Facts)>;

/// What is wanted of an [`AbstractInterpreter`] besides proofs.
#[derive(Clone, Debug, Default)]
pub struct Wanted {
    /// Whether the passes go on when no target is left.
    pub all_passes: bool,
    /// Whether the [`INVARIANT_PASS`] exports loop invariants.
    pub invariants: bool,
    /// The lines at which each pass describes its states.
    pub lines: Option<Lines>,
    /// `None` if the modular pass always comes first.
    pub head_start: Option<HeadStart>,
    /// The steps after which the floor pauses for a modular pass, since it proves nothing until it ends.
    pub floor_pause: Option<Steps>,
    /// The passes that do not run.
    pub skipped: Vec<Precision>,
    /// Whether each [`MissingFact`](crate::MissingFact) of the first fixpoint is published.
    pub missing_facts: bool,
}

/// Runs the passes of abstract interpretation, and publishes their results. It never reports a violation.
/// It does not repeat a pass whose result is in its facts.
pub struct AbstractInterpreter {
    analyser: Box<Analyser<dyn AnyDomain>>,
    facts: Facts,
    goal: Option<Goal>,
    /// The [`PRECISIONS`], in the order in which they are used.
    precisions: Vec<Precision>,
    /// The index of the next precision.
    next: usize,
    wanted: Wanted,
    /// Publishes what only the domain knows, after each pass.
    report: Option<Report>,
    /// Whether the domain allows for all that threads do.
    covers_threads: bool,
    /// The analysis that precedes the first pass, until it has run.
    floor: Option<Box<Analyser<dyn AnyDomain>>>,
}

impl AbstractInterpreter {
    /// An engine that runs the passes from the index `first` into [`PRECISIONS`] on, and gives no verdict.
    pub fn new(analyser: Analyser<impl Interpretable>, first: usize, wanted: Wanted) -> Self {
        Self {
            analyser: Box::new(analyser),

            facts: Facts::default(),
            goal: None,
            precisions: PRECISIONS.to_vec(),
            next: first,
            report: None,
            covers_threads: false,
            floor: None,
            wanted,
        }
    }

    /// Says that the domain, of type `D`, allows for all that threads do, so that their start is no
    /// obstacle to a proof. What `report` returns is published after each pass.
    #[must_use]
    pub fn covering_threads<D: Interpretable, T: Send + Sync + 'static>(
        self,
        report: fn(&D) -> T,
    ) -> Self {
        let report: Report =
            Box::new(move |domain, facts| facts.publish(Arc::new(report(domain.get()))));
        Self { report: Some(report), covers_threads: true, ..self }
    }

    /// Lets a pass in the domain `floor` precede the others. They only add to its proofs, skip the code
    /// that it has found to be dead, and start from its [estimates](cpa_core::domain::Estimates).
    #[must_use]
    pub fn with_floor(self, floor: Option<impl Interpretable>) -> Self {
        let analyser = |domain| Box::new(self.analyser.copy_with(domain).checked_by(None)) as _;
        Self { floor: floor.map(analyser), ..self }
    }

    /// Makes the engine a prover for `targets` in `program`, which must be the analysed program or
    /// a program of the analysed module.
    #[must_use]
    pub fn proving(self, program: &Arc<Program>, targets: BTreeSet<NodeId>) -> Self {
        let edges = program.edges.iter().filter(|edge| matches!(edge.op, Op::Unsupported { .. }));
        let spawn = Op::Unsupported { construct: cfa::Construct::Spawn };
        let edges = edges.filter(|edge| !self.covers_threads || edge.op != spawn);
        let unsupported = edges.map(|edge| edge.src).collect();
        let facts = Facts::new(targets.iter().copied());
        let goal = Goal { program: Arc::clone(program), targets, unsupported };
        Self { facts, goal: Some(goal), ..self }
    }

    fn prove(&mut self, cx: &mut Cx) -> Result<Verdict, Stop> {
        let mut pause = None;
        if let Some(floor) = self.floor.take().filter(|_| self.next == 0) {
            let watch = Stopwatch::start();
            if self.run_floor(cx, floor)?
                && let Some(steps) = self.head_start(watch.elapsed())
            {
                self.precisions.swap(0, 1);
                pause = Some(Deadline::after(steps));
            }
        }
        while let Some(&precision) = self.precisions.get(self.next) {
            if self.wanted.skipped.contains(&precision) {
                self.next += 1;
                continue;
            }
            match self.run_pass(cx, precision, pause.take()) {
                Ok(()) if self.analyser.is_paused(precision) => {
                    self.precisions.swap(0, 1);
                    continue;
                }
                // A coarse pass may be slow because it has lost a pointer that the next one keeps.
                Err(Stop::GaveUp(_)) if precision.detail == Detail::Coarse => self.next += 1,
                ended => ended?,
            }
            self.publish_missing_facts(cx)?;
            let is_met = |goal: &Goal| goal.first_alarm(&self.facts).is_none();
            if !self.wanted.all_passes && self.goal.as_ref().is_none_or(is_met) {
                break;
            }
            cx.check()?;
        }
        let Some(goal) = &self.goal else { return Err(Stop::GaveUp("no pass is left".into())) };
        let Some(first) = goal.first_alarm(&self.facts) else { return Ok(Verdict::True) };
        let place = goal.program.place(first);
        Err(Stop::GaveUp(format!("the invariants do not exclude {place}")))
    }

    fn publish_missing_facts(&mut self, cx: &Cx) -> Result<(), Stop> {
        if self.wanted.missing_facts
            && let Some(found) = self.analyser.missing_facts(cx)
        {
            self.wanted.missing_facts = false;
            found?.into_iter().for_each(|fact| self.facts.publish(Arc::new(fact)));
        }
        Ok(())
    }

    /// Runs the pass of `floor`, and publishes its proofs and [spills](cpa_core::domain::Spills). Returns whether it has
    /// covered the program without losing all objects.
    fn run_floor(
        &mut self,
        cx: &mut Cx,
        mut floor: Box<Analyser<dyn AnyDomain>>,
    ) -> Result<bool, Stop> {
        cx.report(&Progress::Interpreting { pass: FLOOR.name });
        let steps = self.wanted.floor_pause.filter(|_| self.analyser.can_pause());
        let request = Request { pause: steps.map(Deadline::after), ..Request::default() };
        let mut ended = floor.pass(cx, FLOOR, &request);
        if floor.is_paused(FLOOR) {
            self.stand_in_for_floor(cx)?;
            ended = floor.pass(cx, FLOOR, &Request::default());
        }
        match ended {
            Ok(_) if floor.domain.is_valid() => {}
            Ok(_) | Err(Stop::GaveUp(_)) => return Ok(false),
            Err(stop) => return Err(stop),
        }
        let spills = Arc::new(floor.domain.spills());
        self.facts.publish(Arc::clone(&spills));
        self.analyser.domain.start_from(Arc::new(floor.domain.estimates()));
        self.analyser.adopt_floor(cx, floor.findings)?;
        self.publish(cx, 0, false, Invariants::new(), Described::default());
        Ok(!spills.is_general)
    }

    /// Publishes what the modular pass proves without a floor. No later pass builds on that.
    fn stand_in_for_floor(&mut self, cx: &mut Cx) -> Result<(), Stop> {
        let earlier = self.analyser.findings.clone();
        cx.report(&Progress::Interpreting { pass: MODULAR.name });
        let ended = self.analyser.pass_aside(cx, MODULAR);
        self.publish(cx, 0, true, Invariants::new(), Described::default());
        self.analyser.findings = earlier;
        ended?;
        cx.report(&Progress::Interpreting { pass: FLOOR.name });
        Ok(())
    }

    /// The steps by which the first fixpoint is to start before the modular pass, given those of the floor.
    fn head_start(&self, floor_steps: Steps) -> Option<Steps> {
        let head_start = self.wanted.head_start.as_ref()?;
        let is_suitable = head_start.floor_steps.contains(&floor_steps)
            && self.analyser.can_pause()
            // Only a modular pass that comes first covers code that runs without a call.
            && self.analyser.domain.entered_from_outside().is_empty();
        is_suitable.then_some(head_start.steps)
    }

    /// Runs a pass, or goes on with one that has paused, and publishes its result unless it pauses.
    fn run_pass(
        &mut self,
        cx: &mut Cx,
        precision: Precision,
        pause: Option<Deadline>,
    ) -> Result<(), Stop> {
        cx.report(&Progress::Interpreting { pass: precision.name });
        let (analyser, passes) = (&mut self.analyser, self.next + 1);
        let lines = self.wanted.lines.as_ref();
        let request = Request {
            invariants: self.wanted.invariants && passes == INVARIANT_PASS,
            visits: false,
            pause,
            described: lines.map(|lines| analyser.nodes_at(lines)).unwrap_or_default(),
        };
        // No later pass would find code on the lines either.
        self.wanted.all_passes &= lines.is_none() || !request.described.is_empty();
        let (invariants, mut described, ended) = match self.analyser.pass(cx, precision, &request) {
            Ok(_) if self.analyser.is_paused(precision) => return Ok(()),
            Ok(exports) => (exports.invariants, exports.described, Ok(())),
            Err(stop) if precision.extent == Extent::Modular => {
                (Invariants::new(), Described::default(), Err(stop))
            }
            Err(stop) => return Err(stop),
        };
        for line in request.described.into_keys() {
            // A line that was not analysed gets one state without facts.
            described.states.entry(line).or_insert_with(|| vec![Vec::new()]);
        }
        self.publish(cx, passes, ended.is_err(), invariants, described);
        ended
    }

    /// Publishes the findings so far as the result of the pass with a number.
    fn publish(
        &mut self,
        cx: &mut Cx,
        passes: usize,
        is_cut_off: bool,
        invariants: Invariants,
        lines: Described,
    ) {
        steps::charge(PUBLISHED_NODE_COST, self.analyser.functions.cfg.node_count());
        let analyser = &self.analyser;
        let (alarms, reachable) = (analyser.alarms(), analyser.reachable());
        let doubtful_accesses = analyser.findings.doubtful_accesses(&analyser.functions.cfg);
        let rankings = match &analyser.functions.cfg {
            Cfg::Module(ir) => analyser.findings.located_rankings(ir),
            Cfg::Program(_) => Vec::new(),
        };
        let result = Arc::new(PassResult {
            domain: analyser.domain().name(),
            passes,
            extent: self.precisions[..passes].last().map(|precision| precision.extent),
            is_cut_off,
            reachable,
            alarms,
            doubtful_accesses,
            invariants,
            object_invariants: analyser.findings.object_invariants.clone(),
            rankings,
            lines,
        });
        if let Some(report) = &self.report {
            report(analyser.domain(), &self.facts);
        }
        self.facts.publish(Arc::clone(&result));
        self.learn(&result);
        cx.report(&Progress::Interpreted { passes });
    }

    /// Marks the targets that `result` excludes as proved. If `result` comes from this engine's
    /// domain, the engine continues with the following pass.
    fn learn(&mut self, result: &PassResult) {
        if result.domain == self.analyser.domain().name() {
            self.next = self.next.max(result.passes);
        }
        let Some(goal) = &mut self.goal else { return };
        let feasible = result.reachable.in_program(&goal.program);
        let is_reached = |node: &NodeId| feasible.reaches(&goal.program, *node);
        goal.targets.retain(is_reached);
        goal.unsupported.retain(is_reached);
        if goal.unsupported.is_empty() {
            self.facts.prove(self.facts.open().difference(&goal.targets).copied());
        }
    }
}

impl Engine for AbstractInterpreter {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        let verdict = self.prove(cx).unwrap_or_else(|stop| Verdict::Unknown(Reason::Stopped(stop)));
        Outcome::conclude(
            verdict,
            Assurance::full(),
            self.analyser.functions.cfg.checked().assumptions.clone(),
        )
    }

    fn share(&mut self, facts: &Facts) {
        self.facts = facts.clone();
        facts.results::<PassResult>().for_each(|result| self.learn(&result));
    }

    fn is_incremental(&self) -> bool {
        true
    }

    fn statistics(&self) -> Statistics {
        let alarms = match &self.goal {
            Some(goal) => goal.targets.union(&goal.unsupported).count(),
            None => self.analyser.findings.obligations.values().flatten().count(),
        };
        Statistics::default().with("Number of alarms", alarms)
    }
}

// SPDX-License-Identifier: Apache-2.0
//! The analysis as a prover that raises its precision until all targets are unreachable.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use cfa::{NodeId, Op};
use cpa_core::domain::{Cfg, Interpretable};
use cpa_core::{
    Assurance, Cx, Engine, Facts, Invariants, Outcome, Progress, Reason, Statistics, Stop, Verdict,
    Workers,
};
use steps::Cost;

use crate::analyser::Request;
use crate::companion::{Companion, UnitPasses};
use crate::erased::AnyDomain;
use crate::{Alarm, Analyser, Feasible, PRECISIONS, Precision};

/// The number of the pass that exports loop invariants: the first with all kinds of facts about the
/// whole program.
pub const INVARIANT_PASS: usize = 3;

/// The number of the pass for which a [companion](AbstractInterpreter::with_companion) stands in. Each of
/// its passes has a result with this number.
const COMPANION_PASS: usize = 2;

/// Makes a companion when its pass is due, unless its domain does not take the program.
type Maker = Box<dyn FnOnce() -> Option<Box<dyn Companion>>>;

/// What is known after a pass. [`AbstractInterpreter`] publishes one for each in its [`Facts`].
#[derive(Debug)]
pub struct PassResult {
    /// The name of the domain.
    pub domain: &'static str,
    /// The number of the pass in [`PRECISIONS`], from 1.
    pub passes: usize,
    /// What executions can do.
    pub feasible: Feasible,
    /// The guards that are not proved, by their targets.
    pub alarms: BTreeMap<NodeId, Alarm>,
    /// The accesses at which a thread may cause a fault that has no guard, because the points-to sets
    /// exclude it. Empty unless the program may start one.
    pub doubtful_accesses: rustc_hash::FxHashSet<cfa::Span>,
    /// Conditions that hold at the loop heads, if this pass was to [export](Wanted::invariants) them.
    pub invariants: Invariants,
    /// Conditions between the fields of objects, in C, each with a place that it concerns. They hold
    /// except while an object is being changed.
    pub object_invariants: Vec<(cfa::Span, String)>,
    /// The ranking functions that are proved, as phrases, each with the place of its loop or recursion.
    pub rankings: Vec<(cfa::Span, String)>,
    /// The states at the [wanted line](Wanted::line), each as a list of facts in terms of the source.
    /// There is none in dead code. `None` if the line has no code that may run.
    pub states: Option<Vec<Vec<String>>>,
}

/// What is wanted of an [`AbstractInterpreter`] besides proofs.
#[derive(Clone, Debug, Default)]
pub struct Wanted {
    /// Whether the passes go on when no target is left.
    pub all_passes: bool,
    /// Whether the [`INVARIANT_PASS`] exports loop invariants.
    pub invariants: bool,
    /// The end of a path and a line of the user's source, at which each pass describes its states.
    pub line: Option<(PathBuf, u32)>,
}

/// Proves targets unreachable by abstract interpretation. It never reports a violation.
/// It does not repeat a pass whose result is in its facts.
pub struct AbstractInterpreter {
    analyser: Box<Analyser<dyn AnyDomain>>,
    make_companion: Option<Maker>,
    /// It exists from its first pass to its last.
    companion: Option<Box<dyn Companion>>,
    facts: Facts,
    /// The targets and the unsupported constructs that no precision has excluded.
    alarms: BTreeSet<NodeId>,
    unsupported: BTreeSet<NodeId>,
    /// The index of the next precision.
    next: usize,
    wanted: Wanted,
}

impl AbstractInterpreter {
    /// A prover that starts at the index `first` into [`PRECISIONS`].
    pub fn new(
        analyser: Analyser<impl Interpretable>,
        targets: BTreeSet<NodeId>,
        first: usize,
        wanted: Wanted,
    ) -> Self {
        Self::erased(Box::new(analyser), targets, first, wanted)
    }

    fn erased(
        analyser: Box<Analyser<dyn AnyDomain>>,
        targets: BTreeSet<NodeId>,
        first: usize,
        wanted: Wanted,
    ) -> Self {
        let edges = analyser.program.edges.iter();
        let unsupported = edges.filter(|edge| matches!(edge.op, Op::Unsupported { .. }));
        let unsupported = unsupported.map(|edge| edge.src).collect();
        let facts = Facts::new(targets.iter().copied());
        Self {
            analyser,
            make_companion: None,
            companion: None,
            facts,
            alarms: targets,
            unsupported,
            next: first,
            wanted,
        }
    }

    /// Lets an analyser of the same module, whose domain has [units](cpa_core::domain::Units), take the
    /// place of the coarse pass. That runs after all if there is no such analyser, or if it gives up.
    /// Its results are the same with and without `workers`.
    #[must_use]
    pub fn with_companion<C: Interpretable + Clone>(
        self,
        make: impl FnOnce() -> Option<Analyser<C>> + 'static,
        workers: Option<Workers>,
    ) -> Self
    where
        Analyser<C>: Sync,
    {
        let boxed = || make().map(|analyser| Box::new(UnitPasses::new(analyser, workers)) as _);
        Self { make_companion: Some(Box::new(boxed)), ..self }
    }

    /// Runs the next pass of the companion if one is due, and publishes its result. Returns whether there
    /// was one.
    fn run_companion(&mut self, cx: &mut Cx) -> Result<bool, Stop> {
        if let Some(make) = self.make_companion.take_if(|_| self.next + 1 == COMPANION_PASS) {
            self.companion = make();
        }
        let Some(mut companion) = self.companion.take() else { return Ok(false) };
        let has_result = companion.add_to(cx, &mut self.analyser.findings)?;
        // Its states cannot be described in place of those of the pass.
        if !has_result || self.wanted.line.is_some() {
            return Ok(false);
        }
        self.companion = Some(companion);
        self.publish(cx, COMPANION_PASS, Invariants::new(), None);
        Ok(true)
    }

    fn prove(&mut self, cx: &mut Cx) -> Result<Verdict, Stop> {
        while let Some(&precision) = PRECISIONS.get(self.next) {
            if !self.run_companion(cx)? {
                self.run_pass(cx, precision)?;
            }
            if !self.wanted.all_passes && self.first_alarm().is_none() {
                break;
            }
            cx.check()?;
        }
        let Some(first) = self.first_alarm() else { return Ok(Verdict::True) };
        let place = self.analyser.program.place(first);
        Err(Stop::GaveUp(format!("the invariants do not exclude {place}")))
    }

    /// The first open target or unsupported construct that no pass has excluded.
    fn first_alarm(&self) -> Option<NodeId> {
        let open = self.alarms.iter().find(|&&target| self.facts.is_open(target));
        open.into_iter().chain(self.unsupported.first()).min().copied()
    }

    fn run_pass(&mut self, cx: &mut Cx, precision: Precision) -> Result<(), Stop> {
        cx.report(&Progress::Interpreting { pass: precision.name });
        let (analyser, passes) = (&mut self.analyser, self.next + 1);
        let line = self.wanted.line.as_ref();
        let request = Request {
            invariants: self.wanted.invariants && passes == INVARIANT_PASS,
            visits: false,
            described: line.and_then(|(file, line)| analyser.nodes_at(file, *line)),
        };
        // No later pass would find code on the line either.
        self.wanted.all_passes &= line.is_none() || request.described.is_some();
        let (invariants, states, ended) = match analyser.pass(cx, precision, &request) {
            Ok(exports) => {
                (exports.invariants, request.described.and(Some(exports.described)), Ok(()))
            }
            Err(stop) if precision.is_modular => (Invariants::new(), None, Err(stop)),
            Err(stop) => return Err(stop),
        };
        self.publish(cx, passes, invariants, states);
        ended
    }

    /// Publishes the findings so far as the result of the pass with a number.
    fn publish(
        &mut self,
        cx: &mut Cx,
        passes: usize,
        invariants: Invariants,
        states: Option<Vec<Vec<String>>>,
    ) {
        steps::charge(Cost::PUBLISHED_NODE, self.analyser.functions.cfg.node_count());
        let analyser = &self.analyser;
        let (alarms, feasible) = (analyser.alarms(), analyser.feasible());
        let doubtful_accesses = analyser.findings.doubtful_accesses(&analyser.functions.cfg);
        let rankings = match &analyser.functions.cfg {
            Cfg::Module(ir) => analyser.findings.described_rankings(&analyser.program, ir),
            Cfg::Program(_) => Vec::new(),
        };
        let result = Arc::new(PassResult {
            domain: analyser.domain().name(),
            passes,
            feasible,
            alarms,
            doubtful_accesses,
            invariants,
            object_invariants: analyser.findings.object_invariants.clone(),
            rankings,
            states,
        });
        self.facts.publish(Arc::clone(&result));
        self.learn(&result);
        cx.report(&Progress::Interpreted { passes });
    }

    /// Proves the targets that a pass has excluded, and goes on after it if it was of this domain.
    fn learn(&mut self, result: &PassResult) {
        if result.domain == self.analyser.domain().name() {
            self.next = self.next.max(result.passes);
        }
        let is_reached = |node: &NodeId| result.feasible.reaches(&self.analyser.program, *node);
        self.alarms.retain(is_reached);
        self.unsupported.retain(is_reached);
        if self.unsupported.is_empty() {
            self.facts.prove(self.facts.open().difference(&self.alarms).copied());
        }
    }
}

impl Engine for AbstractInterpreter {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        let verdict = self.prove(cx).unwrap_or_else(|stop| Verdict::Unknown(Reason::Stopped(stop)));
        Outcome::conclude(verdict, Assurance::full(), self.analyser.program.assumptions.clone())
    }

    fn share(&mut self, facts: &Facts) {
        self.facts = facts.clone();
        facts.results::<PassResult>().for_each(|result| self.learn(&result));
    }

    fn is_incremental(&self) -> bool {
        true
    }

    fn statistics(&self) -> Statistics {
        Statistics::default().with("Number of alarms", self.alarms.union(&self.unsupported).count())
    }
}

// SPDX-License-Identifier: Apache-2.0
//! Passes of increasing precision, each of which only adds to the results of the earlier ones.

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::{NodeId, PointId, Program};
use cfa_replay::Concretisation;
use cpa_core::domain::{
    Cfg, Detail, Globals, Interpretable, Parallel, ParallelUnits, Setting, Unit,
};
use cpa_core::{Cx, Invariants, Stop, Workers};

use rustc_hash::FxHashSet;

use crate::blocks::{Body, Functions};
use crate::erased::{AnyDomain, State};
use crate::findings::{Findings, Log, Visit};
use crate::forks::Forks;
use crate::iterator::{Pass, Watched};
use crate::lines::{LineNodes, LineStates};
use crate::reachable::{Feasible, Reachable};
use crate::rounds::UnitForks;
use crate::self_check::{Claims, SelfCheck};
use crate::units::Rounds;

/// How nested loops get their invariants.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Nesting {
    /// A whole loop nest is solved in one fixpoint computation.
    Flat,
    /// A loop nest is solved in one fixpoint computation, except that small innermost loops, such
    /// as the scans of strings, are analysed anew in each iteration of the outer loop.
    Shallow,
    /// An inner loop is analysed anew in each iteration of the outer one.
    Nested,
    /// An inner loop is analysed anew in each iteration of the outer one, and an outermost loop
    /// gets a separate invariant for each case of its entry state.
    Unswitched,
}

/// The settings of one pass of abstract interpretation, which trade its cost against its precision.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Precision {
    /// The name of the pass in statistics.
    pub name: &'static str,
    /// Whether each function that is not inlined is analysed apart, for any memory. Such a pass
    /// takes about linear time, and keeps its results for each function that it completes.
    pub is_modular: bool,
    /// A function is inlined if it takes at most this many steps by a static estimate.
    pub inlined: u64,
    /// The most summaries of a function for different constant arguments.
    pub contexts: usize,
    /// If a location has at most this many states, the states are all kept apart instead of joined.
    pub paths: usize,
    /// The most states at a location that differ in flags, results of calls or null pointers.
    pub partitions: usize,
    /// How much the domain distinguishes.
    pub detail: Detail,
    /// The iterations of each loop that are analysed one by one.
    pub peeled: u32,
    /// The maximum number of iterations that are analysed one by one, for a loop that does not exit
    /// in these iterations or that runs over the digits of a number.
    pub unrolled: u32,
    /// The steps after which a loop is not unrolled further.
    pub unrolling_steps: u64,
    /// How nested loops are treated.
    pub nesting: Nesting,
    /// The steps after which a pass over the whole program gives up.
    pub max_steps: u64,
    /// The number of times that a candidate invariant grows by a plain join before widening starts.
    pub delay: u32,
    /// If the fixpoint of a loop takes more steps than this, the next analysis of the enclosing
    /// unit starts from the invariants already found. Reusing invariants is faster, but may lose
    /// precision.
    pub reused_loop: u64,
}

const MODULAR: Precision = Precision {
    name: "modular",
    is_modular: true,
    inlined: 100,
    contexts: 1,
    paths: 1,
    partitions: 2,
    detail: Detail::Full,
    peeled: 0,
    unrolled: 0,
    unrolling_steps: 0,
    nesting: Nesting::Flat,
    max_steps: u64::MAX,
    delay: 1,
    reused_loop: 3000,
};
const COARSE: Precision = Precision {
    name: "coarse",
    is_modular: false,
    detail: Detail::Coarse,
    inlined: 200,
    partitions: 3,
    ..MODULAR
};
/// The precision for a domain with [units](cpa_core::domain::Units).
pub const UNITS: Precision = Precision {
    name: "heap, precise",
    is_modular: false,
    inlined: 60,
    nesting: Nesting::Shallow,
    delay: 0,
    max_steps: 20_000_000,
    ..MODULAR
};
/// A cheaper variant of [`UNITS`] that takes about half the time and leaves a few percent more
/// alarms.
pub const COARSE_UNITS: Precision = Precision {
    name: "heap, coarse",
    detail: Detail::Coarse,
    inlined: 20,
    reused_loop: 50,
    ..UNITS
};
/// The precision with which a unit is analysed again if the passes over all units have left one of
/// its checks open.
pub(crate) const OPEN_UNITS: Precision =
    Precision { name: "heap, open functions", paths: 2, partitions: 8, ..UNITS };
/// A cheap pass over the whole program with all kinds of facts, and a base for other precisions.
pub const WHOLE: Precision = Precision {
    name: "whole",
    is_modular: false,
    inlined: 400,
    contexts: 4,
    partitions: 4,
    ..MODULAR
};
const MODES: Precision = Precision {
    name: "modes",
    inlined: 2_000,
    contexts: 8,
    partitions: 8,
    detail: Detail::Modes,
    ..WHOLE
};
const CASES: Precision =
    Precision { name: "cases", nesting: Nesting::Unswitched, paths: 2, ..MODES };
const CONDITIONS: Precision = Precision { name: "conditions", detail: Detail::Conditions, ..MODES };
const PEELED: Precision = Precision {
    name: "peeled",
    max_steps: 20_000_000,
    nesting: Nesting::Nested,
    peeled: 1,
    unrolled: 33,
    unrolling_steps: 20_000,
    inlined: 10_000,
    ..MODES
};
const PATHS: Precision = Precision {
    name: "paths",
    paths: 4,
    partitions: 16,
    peeled: 2,
    unrolled: 300,
    unrolling_steps: 200_000,
    inlined: 100_000,
    delay: 2,
    ..PEELED
};

/// The precision for a domain without summaries: each function that is not recursive is inlined.
pub const INLINING: Precision =
    Precision { name: "inlining", inlined: u64::MAX, max_steps: 20_000_000, ..MODES };

/// Precisions of increasing cost. A later one does not always prove what an earlier one does.
pub const PRECISIONS: [Precision; 9] = [
    MODULAR,
    COARSE,
    WHOLE,
    MODES,
    CASES,
    CONDITIONS,
    PEELED,
    PATHS,
    Precision {
        name: "many paths",
        paths: 64,
        partitions: 64,
        peeled: 70,
        unrolling_steps: 2_000_000,
        inlined: u64::MAX,
        ..PATHS
    },
];

/// The invariants and abstract states that a pass returns in answer to a [`Request`].
pub(crate) struct Exports {
    pub(crate) invariants: Invariants,
    /// The states at those requested lines that the pass has analysed.
    pub(crate) described: LineStates,
    /// The states at loop heads, if all calls were followed. They are complete only on request.
    visits: Option<Vec<Visit<State>>>,
}

impl Exports {
    /// The exports of a pass that provides no information: no invariants, no visits, and one
    /// unconstrained state as the description.
    pub(crate) fn nothing() -> Self {
        Self { invariants: Invariants::new(), described: LineStates::new(), visits: None }
    }
}

/// What is wanted of a pass besides its proofs.
#[derive(Clone, Default)]
pub(crate) struct Request {
    /// Whether invariants are exported for the loop heads.
    pub(crate) invariants: bool,
    /// Whether the states at loop heads are kept.
    pub(crate) visits: bool,
    /// The lines whose states are described.
    pub(crate) described: LineNodes,
}

/// A method of [`SelfCheck`] that tests a pass.
type Test = fn(&SelfCheck, &Cx, &Claims<'_>) -> Result<(), Stop>;

/// The abstract interpretation of one module or program in the domain `D`. At first nothing is proved.
pub struct Analyser<D: ?Sized> {
    /// The flow-insensitive unknowns, as the last pass over the whole program has left them.
    globals: Globals,
    pub(crate) functions: Arc<Functions>,
    /// The basic blocks from the start of the program: first the initialisation of static objects,
    /// then the entry function.
    start: Arc<Body>,
    /// The fixpoint of the last pass, if the domain has units.
    pub(crate) rounds: Option<Rounds>,
    pub(crate) findings: Findings,
    steps: u64,
    self_check: Option<Arc<SelfCheck>>,
    test: Test,
    forks: Option<Forks>,
    unit_forks: Option<UnitForks>,
    /// Targets that do not count as open when units are chosen to be [analysed
    /// again](Self::refine_open_units).
    pub(crate) ignored: BTreeSet<PointId>,
    /// The abstract domain. This must be the last field, so that its type can be
    /// [erased](Self::erased).
    domain: D,
}

impl<D: Interpretable> Analyser<D> {
    /// Creates an analyser for the module of `program` if the domain supports modules, and
    /// otherwise for the flattened program. `None` if the domain supports neither.
    pub fn new(program: &Arc<Program>) -> Option<Self> {
        let forms = [Cfg::Module(Arc::clone(&program.checked)), Cfg::Program(Arc::clone(program))];
        Some(Self::with_domain(forms.iter().find_map(|cfg| D::new(program, cfg))?))
    }

    /// Creates an analyser for the code that `domain` was built for. If the code is a module, no
    /// program is needed.
    pub fn with_domain(domain: D) -> Self {
        let functions = Functions::new(domain.cfg().clone());
        Self {
            start: Arc::new(functions.blocks_from(functions.cfg.start())),
            rounds: None,
            findings: Findings::new(&functions.cfg),
            domain,
            globals: Globals::default(),
            functions: Arc::new(functions),
            steps: 0,
            self_check: None,
            test: SelfCheck::test_induction,
            forks: None,
            unit_forks: None,
            ignored: BTreeSet::new(),
        }
    }

    /// Makes `self_check` test the invariants and summaries of each pass before the results are
    /// used, provided that the self-check was made for this program. A pass that fails the test
    /// ends with [`Stop::Internal`].
    #[must_use]
    pub fn checked_by(self, self_check: Option<&Arc<SelfCheck>>) -> Self {
        Self {
            self_check: self_check
                .filter(|check| check.is_for(self.functions.cfg.checked()))
                .cloned(),
            ..self
        }
    }

    /// Lets a self-check also compare each pass with its concrete runs.
    #[must_use]
    pub fn compared_with_runs(self) -> Self
    where
        D: Concretisation,
    {
        Self { test: SelfCheck::test::<D>, ..self }
    }

    /// Lets a modular pass analyse each function in a fork of the domain, in parallel if there are
    /// `workers`. The results do not depend on `workers`.
    #[must_use]
    pub fn in_forks(self, workers: Option<Workers>) -> Self
    where
        D: Parallel,
    {
        Self { forks: Some(Forks::new::<D>(workers)), ..self }
    }

    /// Lets a pass analyse groups of units in forks of the domain, in parallel if there are
    /// `workers`. The results do not depend on `workers`. A round of `n * n * group_steps` steps
    /// has `n` groups: more groups need more rounds, so they pay off only for a large program.
    #[must_use]
    pub fn with_unit_forks(self, group_steps: u64, workers: Option<Workers>) -> Self
    where
        D: ParallelUnits,
    {
        Self { unit_forks: Some(UnitForks::new::<D>(group_steps, workers)), ..self }
    }

    /// Lets no unit be [analysed again](Self::refine_open_units) only because one of these targets is open.
    #[must_use]
    pub fn ignoring(self, ignored: BTreeSet<PointId>) -> Self {
        Self { ignored, ..self }
    }

    /// A copy of this analyser in which `units` are to be [analysed again](Self::resume) with
    /// `precision`. The last pass must have found a fixpoint of all units.
    pub(crate) fn reopened(&self, units: &[Unit], precision: Precision) -> Self
    where
        D: Clone,
    {
        Self {
            domain: self.domain.clone(),
            globals: Globals::default(),
            functions: Arc::clone(&self.functions),
            start: Arc::clone(&self.start),
            rounds: self.rounds.as_ref().map(|rounds| rounds.reopened(units, precision)),
            findings: self.findings.clone(),
            steps: 0,
            self_check: self.self_check.clone(),
            test: self.test,
            forks: None,
            unit_forks: None,
            ignored: BTreeSet::new(),
        }
    }

    /// Runs one pass with `precision`, and adds its proofs to those of the earlier passes.
    ///
    /// # Errors
    /// If the budget of `cx` or the steps are exhausted. The results of earlier passes remain.
    pub fn refine(&mut self, cx: &Cx, precision: Precision) -> Result<(), Stop> {
        self.erased().pass(cx, precision, &Request::default()).map(drop)
    }

    /// Runs a pass, and returns states that together include each visit of a loop head. `None` if the
    /// pass is not valid or has not followed all calls.
    ///
    /// # Errors
    /// As for [`Analyser::refine`].
    pub fn loop_visits(
        &mut self,
        cx: &Cx,
        precision: Precision,
    ) -> Result<Option<Vec<Visit<D::State>>>, Stop> {
        let request = Request { visits: true, ..Request::default() };
        let visits = self.erased().pass(cx, precision, &request)?.visits;
        let typed =
            |Visit { calls, node, state }| Visit { calls, node, state: State::take::<D>(state) };
        Ok(visits.map(|visits| visits.into_iter().map(typed).collect()))
    }

    /// This analyser without the type of its domain. The passes are compiled only for that form.
    pub(crate) fn erased(&mut self) -> &mut Analyser<dyn AnyDomain> {
        self
    }
}

impl<D: ?Sized> Analyser<D> {
    /// The points of the module that no pass so far has proved unreachable.
    pub fn reachable(&self) -> Reachable {
        self.findings.reachable(&self.functions)
    }

    /// The edges and locations of `program` that no pass so far has proved unreachable. `program`
    /// must be the analysed program, or a program of the analysed module.
    pub fn feasible(&self, program: &Program) -> Feasible {
        self.findings.feasible(program, &self.functions)
    }

    /// The guards that are not proved, by their targets.
    pub fn alarms(&self) -> std::collections::BTreeMap<PointId, crate::Alarm> {
        let alarms = self.findings.alarms(&self.functions.cfg).into_iter();
        alarms.map(|(target, alarm)| (target, alarm.clone())).collect()
    }

    /// The domain, as the last pass has left it.
    pub fn domain(&self) -> &D {
        &self.domain
    }

    /// The abstract steps of all passes so far.
    pub fn steps(&self) -> u64 {
        self.steps
    }
}

impl Analyser<dyn AnyDomain> {
    pub(crate) fn is_loop_head(&self, node: NodeId) -> bool {
        self.functions.loop_heads().contains(&node)
    }

    /// What a pass must record for a request and for the self-check.
    fn watched(&self, request: &Request) -> Watched {
        let mut nodes = FxHashSet::default();
        if request.invariants || request.visits {
            nodes.extend(self.functions.loop_heads());
        }
        nodes.extend(request.described.values().flat_map(|(nodes, _)| nodes));
        if let (Some(check), Cfg::Module(_)) = (&self.self_check, &self.functions.cfg) {
            nodes.extend(&check.points);
        }
        Watched { nodes, induction: self.self_check.is_some() }
    }

    /// Adds the `log` of a completed pass to the findings, and returns the invariants and states
    /// that `request` asks for. Fails if the self-check refutes the pass.
    fn conclude(&mut self, cx: &Cx, mut log: Log, request: &Request) -> Result<Exports, Stop> {
        log.flatten();
        let (cfg, unanalysed) = (&self.functions.cfg, Findings::unanalysed(&self.functions, &log));
        let mut invariants = Invariants::new();
        for &Visit { node, ref state, .. } in &log.states {
            let func = cfg.func_of(node);
            if request.invariants && self.is_loop_head(node) && !unanalysed.contains(&func) {
                let facts = self.domain.conditions(state, func, &mut invariants.exprs);
                invariants.add_case(node, facts);
            }
        }
        let mut analysed = request.described.clone();
        analysed
            .retain(|_, (nodes, _)| nodes.iter().all(|&it| !unanalysed.contains(&cfg.func_of(it))));
        let described = crate::lines::describe(&mut self.domain, cfg, analysed, &log.states);
        let mut findings = self.findings.clone();
        findings.add(&self.functions, &self.domain, &log);
        if let Some(check) = &self.self_check {
            let (domain, functions) = (&self.domain, &*self.functions);
            let (invariants, log, findings) = (&invariants, &log, &findings);
            let (checked, unanalysed) = (&**cfg.checked(), &unanalysed);
            (self.test)(
                check,
                cx,
                &Claims { domain, functions, checked, log, unanalysed, findings, invariants },
            )?;
        }
        if let Some(units) = self.domain.units() {
            findings.object_invariants = units.invariants(cfg.checked());
        }
        self.findings = findings;
        log.states.retain(|visit| self.is_loop_head(visit.node));
        Ok(Exports { invariants, described, visits: unanalysed.is_empty().then_some(log.states) })
    }

    /// Runs a pass from scratch, and repeats the pass as long as a flow-insensitive unknown grows
    /// after it has been read.
    pub(crate) fn pass(
        &mut self,
        cx: &Cx,
        precision: Precision,
        request: &Request,
    ) -> Result<Exports, Stop> {
        let Precision { detail, partitions, is_modular, .. } = precision;
        self.domain.begin_pass(Setting { detail, partitions, is_modular });
        self.rounds = None;
        self.resume(cx, precision, request)
    }

    /// Runs a pass as [`Self::pass`] does, but continues from the current state of the domain and
    /// of the fixpoint of its units.
    pub(crate) fn resume(
        &mut self,
        cx: &Cx,
        precision: Precision,
        request: &Request,
    ) -> Result<Exports, Stop> {
        let (watched, is_modular) = (&self.watched(request), precision.is_modular);
        // A function that is not completed may extend any unknown.
        let globals = if is_modular { &mut Globals::untracked() } else { &mut self.globals };
        let mut pass = Pass::new(
            cx,
            &mut self.domain,
            globals,
            &self.functions,
            &self.findings,
            precision,
            watched,
        );
        let result = if pass.domain.units().is_some() {
            pass.rounds = self.rounds.take().unwrap_or_else(|| Rounds::new(precision));
            let result = pass.each_unit(&self.start, self.unit_forks.as_mut());
            self.rounds = Some(std::mem::replace(&mut pass.rounds, Rounds::new(precision)));
            result
        } else if is_modular {
            // A state means nothing outside of its fork.
            let forks = self.forks.as_mut().filter(|_| watched.nodes.is_empty());
            let result = pass.each_function(&self.start, forks);
            self.forks.iter_mut().for_each(Forks::end);
            result
        } else {
            pass.program(&self.start)
        };
        self.steps += pass.steps();
        let log = std::mem::take(&mut pass.log);
        drop(pass);
        let is_stable = globals.end_round();
        let is_valid = (result.is_ok() || is_modular) && is_stable && self.domain.is_valid();
        let exports = if is_valid { self.conclude(cx, log, request)? } else { Exports::nothing() };
        result?;
        if is_stable { Ok(exports) } else { self.pass(cx, precision, request) }
    }
}

// SPDX-License-Identifier: Apache-2.0
//! Passes of increasing precision, each of which only adds to the results of the earlier ones.

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::{NodeId, PointId, Program};
use cpa_core::domain::{Cfg, Detail, Interpretable, Persistent};
use cpa_core::{Cx, Invariants, Stop, Workers};
use module_interp::Concretisation;

use rustc_hash::FxHashSet;
use steps::{Deadline, Steps};

use crate::MissingFact;
use crate::blocks::{Exceptions, Functions};
use crate::erased::{AnyDomain, State};
use crate::findings::{Findings, Log, Visit};
use crate::iterator::{Pass, Watched};
use crate::lines::{Described, LineNodes};
use crate::reachable::{Feasible, Reachable};
use crate::saved::{AnyStore, FixpointStore};
use crate::self_check::{Claims, SelfCheck};
use crate::solver::{Ending, Solver};
use crate::threads::Threads;
use crate::units::Manner;
use crate::{Extent, PRECISE, Precision};

/// The steps after which an optional pass is given up, so that the later passes need not wait.
const OPTIONAL_PASS_BUDGET: Steps = Steps::giga(3);

/// The transfers up to which a fixpoint is computed anew for each precision.
pub(crate) const CHEAP_FIXPOINT: u64 = 60_000;

/// With so few alarms a complete proof is within reach, which is worth new fixpoints at any cost.
const FEW_ALARMS: usize = 100;

/// The invariants and abstract states that a pass returns in answer to a [`Request`].
pub(crate) struct Exports {
    pub(crate) invariants: Invariants,
    /// The states at those requested lines that the pass has analysed.
    pub(crate) described: Described,
    /// The states at loop heads, if all calls were followed. They are complete only on request.
    visits: Option<Vec<Visit<State>>>,
}

impl Exports {
    /// The exports of a pass that provides no information: no invariants, no visits, and one
    /// unconstrained state as the description.
    pub(crate) fn nothing() -> Self {
        Self { invariants: Invariants::new(), described: Described::default(), visits: None }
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
    /// When a pass over the whole program is to [pause](Analyser::is_paused).
    pub(crate) pause: Option<Deadline>,
}

/// A method of [`SelfCheck`] that tests a pass.
type Test = fn(&SelfCheck, &Cx, &Claims<'_>) -> Result<(), Stop>;

/// An analyser without the type of its domain.
pub(crate) type Erased = Analyser<dyn AnyDomain>;

/// The methods that work on copies of the domain, which not every domain permits.
#[derive(Clone, Copy)]
struct Copying {
    try_hypotheses: fn(&mut Erased, &Cx, &Solver) -> Result<Vec<MissingFact>, Stop>,
    resume_in_groups: fn(&mut Erased, &Cx, &Solver, Precision) -> Result<(), Stop>,
    pass_in_copy: fn(&mut Erased, &Cx, Precision, &Request) -> Result<Exports, Stop>,
}

/// The abstract interpretation of one module or program in the domain `D`. At first nothing is proved.
pub struct Analyser<D: ?Sized> {
    pub(crate) functions: Arc<Functions>,
    /// The fixpoint of the last pass, if that has found one for the whole program.
    fixpoint: Option<Solver>,
    /// The progress of a pass that has paused. The domain still has the unknowns of that pass.
    paused: Option<Solver>,
    pub(crate) findings: Findings,
    /// The transfers of the last pass over the whole program, or 0 before the first.
    pub(crate) fixpoint_steps: u64,
    /// The precision of the last such pass that has ended.
    fixpoint_precision: Option<Precision>,
    steps: u64,
    pub(crate) self_check: Option<Arc<SelfCheck>>,
    test: Test,
    pub(crate) threads: Threads,
    copying: Option<Copying>,
    store: Option<Arc<dyn AnyStore>>,
    /// Targets that do not count as open when units are chosen to be analysed more precisely.
    pub(crate) ignored: BTreeSet<PointId>,
    /// The abstract domain. This must be the last field, so that its type can be
    /// [erased](Self::erased).
    pub(crate) domain: D,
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
        let functions = Functions::new(domain.cfg().clone(), Exceptions::Implicit);
        Self {
            fixpoint: None,
            paused: None,
            findings: Findings::new(&functions.cfg),
            domain,
            functions: Arc::new(functions),
            fixpoint_steps: 0,
            fixpoint_precision: None,
            steps: 0,
            self_check: None,
            test: SelfCheck::test_induction,
            threads: Threads::new(None),
            copying: None,
            store: None,
            ignored: BTreeSet::new(),
        }
    }

    /// Makes `self_check` test the invariants of each pass before the results are
    /// used. The self-check must be [for](SelfCheck::is_for) the same module. A pass that fails
    /// the test ends with [`Stop::Internal`].
    #[must_use]
    pub fn checked_by(self, self_check: Option<&Arc<SelfCheck>>) -> Self {
        Self { self_check: self_check.cloned(), ..self }
    }

    /// Lets a self-check also compare each pass with its concrete runs.
    #[must_use]
    pub fn compared_with_runs(self) -> Self
    where
        D: Concretisation,
    {
        Self { test: SelfCheck::test::<D>, ..self }
    }

    /// Lets a pass refine groups of units in copies of the last fixpoint, in parallel if there are
    /// `workers`. The results do not depend on `workers`.
    #[must_use]
    pub fn refining_copies(self, workers: Option<Workers>) -> Self
    where
        D: Clone + Send + Sync,
    {
        Self {
            threads: Threads::new(workers),
            copying: Some(Copying {
                try_hypotheses: Analyser::try_hypotheses::<D>,
                resume_in_groups: Analyser::resume_in_groups::<D>,
                pass_in_copy: Analyser::pass_in_copy::<D>,
            }),
            ..self
        }
    }

    /// Lets no unit be analysed more precisely only because one of these targets is open.
    #[must_use]
    pub fn ignoring(self, ignored: BTreeSet<PointId>) -> Self {
        Self { ignored, ..self }
    }

    /// Lets the passes over the whole program use `store`, if that was made for the same module.
    #[must_use]
    pub fn with_store(self, store: Option<Arc<FixpointStore<D>>>) -> Self
    where
        D: Persistent,
    {
        let store = store.filter(|store| Arc::ptr_eq(&store.checked, self.functions.cfg.checked()));
        Self { store: store.map(|store| store as _), ..self }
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
    /// An analyser with the same code, findings and self-check, but with another `domain`.
    pub(crate) fn copy_with<E>(&self, domain: E) -> Analyser<E> {
        Analyser {
            domain,
            functions: Arc::clone(&self.functions),
            fixpoint: None,
            paused: None,
            findings: self.findings.clone(),
            fixpoint_steps: 0,
            fixpoint_precision: None,
            steps: 0,
            self_check: self.self_check.clone(),
            test: self.test,
            threads: Threads::new(None),
            copying: None,
            store: None,
            ignored: BTreeSet::new(),
        }
    }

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
        let (mut nodes, mut heads) = (FxHashSet::default(), FxHashSet::default());
        if request.invariants {
            heads.extend(self.functions.loop_heads());
        }
        if request.visits {
            nodes.extend(self.functions.loop_heads());
        }
        nodes.extend(request.described.values().flat_map(|line| &line.nodes));
        if let (Some(check), Cfg::Module(_)) = (&self.self_check, &self.functions.cfg) {
            nodes.extend(&check.points);
        }
        Watched { nodes, heads, induction: self.self_check.is_some() }
    }

    /// Adds the `log` of a completed pass to the findings, and returns the invariants and states
    /// that `request` asks for. Fails if the self-check refutes the pass.
    fn conclude(&mut self, cx: &Cx, mut log: Log, request: &Request) -> Result<Exports, Stop> {
        let (cfg, unanalysed) = (&self.functions.cfg, Findings::unanalysed(&self.functions, &log));
        let mut invariants = Invariants::new();
        for &Visit { node, ref state, .. } in &log.states {
            let func = cfg.func_of(node);
            let has_all_states = !unanalysed.contains(&func) && !log.summarised.contains(&node);
            if request.invariants && self.is_loop_head(node) && has_all_states {
                let facts = self.domain.conditions(state, func, &mut invariants.exprs);
                invariants.add_case(node, facts);
            }
        }
        let mut analysed = request.described.clone();
        let has_all_states = |node: &NodeId| {
            !unanalysed.contains(&cfg.func_of(*node)) && !log.summarised.contains(node)
        };
        analysed.retain(|_, line| line.nodes.iter().all(has_all_states));
        let described = crate::lines::describe(&mut self.domain, analysed, &log.states);
        let mut findings = self.findings.clone();
        findings.add(&self.functions, |fault| self.domain.decides(fault), &log);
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
        if let Some(unknowns) = self.domain.unknowns() {
            findings.object_invariants = unknowns.invariants();
        }
        self.findings = findings;
        log.states.retain(|visit| self.is_loop_head(visit.node));
        Ok(Exports { invariants, described, visits: unanalysed.is_empty().then_some(log.states) })
    }

    /// Takes over the `findings` of a floor. Fails if the self-check refutes them.
    pub(crate) fn adopt_floor(&mut self, cx: &Cx, findings: Findings) -> Result<(), Stop> {
        if let Some(check) = &self.self_check {
            // A floor has no states of the domain, so only its dead code and its alarms are tested.
            let all = (0..self.functions.cfg.funcs().len()).map(cfa::FuncId::new).collect();
            let claims = Claims {
                domain: &self.domain,
                functions: &self.functions,
                checked: self.functions.cfg.checked(),
                log: &Log::default(),
                unanalysed: &all,
                findings: &findings,
                invariants: &Invariants::new(),
            };
            (self.test)(check, cx, &claims)?;
        }
        self.findings = findings;
        Ok(())
    }

    /// Runs a pass, and returns what `request` asks for.
    pub(crate) fn pass(
        &mut self,
        cx: &Cx,
        precision: Precision,
        request: &Request,
    ) -> Result<Exports, Stop> {
        if let Some(solver) = self.paused.take_if(|solver| solver.precision == precision) {
            return self.solve_and_save(cx, solver, precision, request);
        }
        if let Some(copying) = self.copying.filter(|_| self.paused.is_some()) {
            return (copying.pass_in_copy)(self, cx, precision, request);
        }
        if precision.detail == Detail::Shapes {
            let may_help = self.may_need_shapes() && !self.prefers_resuming(precision);
            return self.optional_pass(cx, may_help, precision, request);
        }
        if let Some(copying) = self.copying.filter(|_| self.prefers_resuming(precision))
            && let Some(fixpoint) = self.fixpoint.take()
        {
            // Other inlining would need other units and other classes of objects.
            let Precision { inlined, inlining_depth, .. } = fixpoint.precision;
            let precision = Precision { inlined, inlining_depth, ..precision };
            (copying.resume_in_groups)(self, cx, &fixpoint, precision)?;
            self.fixpoint = Some(fixpoint);
            return Ok(Exports::nothing());
        }
        if precision.unrolls_short_loops {
            return self.optional_pass(cx, self.may_need_unrolling(), precision, request);
        }
        let outside = self.precision_outside_open_checks(precision, request);
        let mut solver = self.start(precision);
        if let Some(outside) = outside {
            solver.precision = outside;
            solver.focus_on_functions(
                self.needed_functions(),
                self.functions.cfg.main(),
                precision,
            );
        }
        self.resume(cx, &mut solver, precision, request)?;
        self.solve_and_save(cx, solver, precision, request)
    }

    /// If a new fixpoint with `precision` follows a costly one, the lower precision that suffices for the
    /// functions on which no open check depends. `None` if `request` asks about all functions.
    fn precision_outside_open_checks(
        &self,
        precision: Precision,
        request: &Request,
    ) -> Option<Precision> {
        let Precision { detail, reused_loop, .. } = self.fixpoint_precision?;
        let is_refinement = precision.extent == Extent::Whole
            && matches!(self.functions.cfg, Cfg::Module(_))
            && self.fixpoint_steps > CHEAP_FIXPOINT
            && !request.invariants
            && !request.visits
            && request.described.is_empty();
        // Both must agree on which calls have units.
        is_refinement.then_some(Precision { detail, reused_loop, ..precision })
    }

    /// The facts that the last fixpoint lacks; `None` if there is no fixpoint that can be copied.
    pub(crate) fn missing_facts(&mut self, cx: &Cx) -> Option<Result<Vec<MissingFact>, Stop>> {
        let (copying, fixpoint) = (self.copying?, self.fixpoint.take()?);
        let found = (copying.try_hypotheses)(self, cx, &fixpoint);
        self.fixpoint = Some(fixpoint);
        Some(found)
    }

    /// Whether other passes can run while one has paused.
    pub(crate) fn can_pause(&self) -> bool {
        self.copying.is_some()
    }

    /// Whether the pass with `precision` has paused between two rounds, as its [`Request`] has asked. It
    /// has had no results, and the next [pass](Self::pass) with `precision` continues it.
    pub(crate) fn is_paused(&self, precision: Precision) -> bool {
        self.paused.as_ref().is_some_and(|solver| solver.precision == precision)
    }

    /// Runs a pass that changes only the findings, if [that is possible](Self::can_pause).
    pub(crate) fn pass_aside(&mut self, cx: &Cx, precision: Precision) -> Result<(), Stop> {
        let Some(copying) = self.copying else { return Ok(()) };
        (copying.pass_in_copy)(self, cx, precision, &Request::default()).map(drop)
    }

    /// Runs a pass in a copy of the domain, which is a `D`, and takes over its findings.
    fn pass_in_copy<D: Interpretable + Clone>(
        &mut self,
        cx: &Cx,
        precision: Precision,
        request: &Request,
    ) -> Result<Exports, Stop> {
        let mut copy = self.copy_with(self.domain.get::<D>().clone());
        copy.ignored.clone_from(&self.ignored);
        let result = copy.erased().pass(cx, precision, request);
        self.findings = copy.findings;
        self.steps += copy.steps;
        result
    }

    fn solve_and_save(
        &mut self,
        cx: &Cx,
        solver: Solver,
        precision: Precision,
        request: &Request,
    ) -> Result<Exports, Stop> {
        let exports = self.solve(cx, solver, precision, request)?;
        if let Some(fixpoint) = &self.fixpoint {
            self.save(fixpoint, precision);
        }
        Ok(exports)
    }

    /// Whether the last fixpoint is to be refined to `precision`, instead of being computed anew. A new one
    /// may have smaller invariants of fields, but proves nothing until it ends.
    fn prefers_resuming(&self, precision: Precision) -> bool {
        match precision.extent {
            Extent::Modular | Extent::Whole => false,
            Extent::OpenResumed => true,
            Extent::OpenAfresh => {
                self.fixpoint_steps > CHEAP_FIXPOINT
                    && self.findings.obligations.values().flatten().count() > FEW_ALARMS
            }
        }
    }

    /// Runs a pass that suits only some programs, if it `may_help`. If it gives up, it has no results.
    fn optional_pass(
        &mut self,
        cx: &Cx,
        may_help: bool,
        precision: Precision,
        request: &Request,
    ) -> Result<Exports, Stop> {
        if !may_help {
            return Ok(Exports::nothing());
        }
        let solver = self.start(precision);
        match self.solve(&cx.share(OPTIONAL_PASS_BUDGET), solver, precision, request) {
            Err(Stop::GaveUp(_) | Stop::ShareUsed) => cx.check().map(|()| Exports::nothing()),
            result => result,
        }
    }

    /// Begins a pass.
    pub(crate) fn start(&mut self, precision: Precision) -> Solver {
        self.fixpoint = None;
        Solver::new(&mut self.domain, precision)
    }

    /// Lets the new `solver` resume from the saved fixpoint for `precision`, if there is one.
    fn resume(
        &mut self,
        cx: &Cx,
        solver: &mut Solver,
        precision: Precision,
        request: &Request,
    ) -> Result<(), Stop> {
        let Some(store) = self.store.clone().filter(|_| precision.extent == Extent::Whole) else {
            return Ok(());
        };
        store.restore(self, solver);
        if !solver.units.ids().any(|unit| solver.units[unit].was_analysed(Manner::Restored)) {
            return Ok(());
        }
        if self.self_check.is_some() {
            self.test_by_full_sweep(cx, solver, precision)?;
        }
        if self.watched(request) != Watched::default() {
            // A saved log has no states.
            solver.units.schedule(&mut self.domain).restart_all();
        }
        Ok(())
    }

    /// Saves `fixpoint` for a later run, if it is that of a pass over the whole program.
    fn save(&self, fixpoint: &Solver, precision: Precision) {
        let is_whole = precision.extent == Extent::Whole;
        if let Some(store) = self.store.as_ref().filter(|_| is_whole) {
            store.save(self, fixpoint);
        }
    }

    /// Lets `solver` find a fixpoint, with the extent and the limits of `precision`, and adds its
    /// proofs to the findings.
    pub(crate) fn solve(
        &mut self,
        cx: &Cx,
        mut solver: Solver,
        precision: Precision,
        request: &Request,
    ) -> Result<Exports, Stop> {
        let is_modular = precision.extent == Extent::Modular;
        let result =
            self.run_solver(cx, &mut solver, precision, &self.watched(request), request.pause);
        if matches!(result, Ok(Ending::Paused)) {
            self.paused = Some(solver);
            return Ok(Exports::nothing());
        }
        if !self.domain.is_valid() {
            return cx.check().map(|()| Exports::nothing());
        }
        if !is_modular {
            result.clone()?;
        }
        let mut log = solver.log();
        if precision == crate::FLOOR {
            log.skipped.extend(self.domain.entered_from_outside());
        }
        let exports = self.conclude(cx, log, request)?;
        self.fixpoint = (!is_modular).then_some(solver);
        result.map(|_| exports)
    }

    /// Analyses the stale units of `solver` until none is left.
    pub(crate) fn run_solver(
        &mut self,
        cx: &Cx,
        solver: &mut Solver,
        precision: Precision,
        watched: &Watched,
        pause: Option<Deadline>,
    ) -> Result<Ending, Stop> {
        let open = match precision.extent {
            Extent::Modular | Extent::Whole => BTreeSet::new(),
            Extent::OpenResumed | Extent::OpenAfresh => self.open_functions(&self.ignored),
        };
        let is_selective = precision.extent == Extent::Modular
            && (self.fixpoint_steps > 0 || !self.ignored.is_empty());
        let wanted = is_selective.then(|| self.open_functions(&self.ignored));
        let operations = self.functions.cfg.checked().flow.size().max(1) as u64;
        let mut pass =
            Pass::new(cx, &mut self.domain, &self.functions, &self.findings, solver, watched);
        pass.last_step =
            precision.max_steps.min(precision.max_steps_per_operation.saturating_mul(operations));
        // If no open check is known, the wanted proof may lie anywhere.
        if !open.is_empty() {
            pass.solver.precision = PRECISE;
            pass.focus_on(open, precision);
        }
        let result = if precision.extent == Extent::Modular {
            pass.solve_modularly(wanted).map(|()| Ending::Complete)
        } else {
            pass.solve(pause)
        };
        if matches!(result, Ok(Ending::Paused)) {
            return result;
        }
        self.steps += pass.steps();
        if precision.extent == Extent::Whole {
            // What follows depends on the cost of a new fixpoint.
            self.fixpoint_steps = pass.steps().max(pass.solver.saved_transfers);
            self.fixpoint_precision = result.is_ok().then_some(precision);
        }
        result
    }
}

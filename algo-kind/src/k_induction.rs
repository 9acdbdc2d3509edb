// SPDX-License-Identifier: Apache-2.0
//! Iterative-deepening k-induction (Beyer, Dangl and Wendler, 2018, Algorithm 3). Bounded model
//! checking provides the base case and the forward condition; the step case is repeated whenever
//! the invariants become stronger. The data-flow analysis that refines them beside the induction may
//! also prove the program by itself.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use algo_bmc::Bmc;
use cfa::{NodeId, Program};
use cfa_smt::Decoder;
use cpa_core::{
    Arg, Assurance, Convergence, Counting, Cx, Engine, Facts, Invariants, Outcome, Progress,
    Reason, Statistics, Stop, Verdict,
};
use cpa_predicate::Manager;
use invgen::generators::encode_bounds;
use invgen::generators::{CandidateGenerator, LoopContext};
use invgen::inductiveness::Candidates;
use invgen::{InvariantGenerator, SpareCore, Strategy, TransitionSystem, Unsupported};
use smt::TermId;
use steps::Steps;

use crate::base_case::BaseCase;
use crate::step_case::{errors_contain, holds, holds_algebraically};

/// The configuration of k-induction.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Options {
    /// The options of the bounded model checker that checks the base case.
    pub base: algo_bmc::Options,
    /// How auxiliary invariants are generated.
    pub invariants: Strategy,
}

/// Wall time outside the base case.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
struct Times {
    /// The time for building the formulas of the step case.
    formula: Duration,
    /// The time for checking the step case.
    check: Duration,
    /// The time for finding invariants.
    invariants: Duration,
}

/// The decision procedure for the step case.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Method {
    /// Polynomial reasoning over one segment (the paths between two cut points); for nonlinear
    /// programs only.
    Algebraic,
    /// SMT solving over k + 1 segments (paths between two cut points).
    Solver,
}

/// The minimum step limit of a step-case query; it grows with the work so far.
const STEP_CASE_STEPS: Steps = Steps::giga(2);

/// The step limit of the first query for a nonlinear program, which is either trivial or needs
/// invariants.
const FIRST_STEPS: Steps = Steps::mega(50);

/// The least number of steps for one turn of the invariant generators.
const GENERATOR_STEPS: Steps = Steps::mega(400);

/// k-induction on one program.
pub struct KInduction {
    base: BaseCase,
    /// The current k of the step case.
    k: u32,
    options: Options,
    generator: Result<InvariantGenerator, Unsupported>,
    times: Times,
    /// The k for which the step case held.
    proved: Option<u32>,
    /// The invariants with which polynomial reasoning last tried to prove the step case.
    tried: Option<Vec<TermId>>,
}

/// Proposes the candidate invariants of other engines.
struct SharedCandidates(Facts);

impl CandidateGenerator for SharedCandidates {
    fn generate(&mut self, _: &Cx, context: &mut LoopContext) -> Result<Candidates, Stop> {
        let mut bounds = self.0.candidates().cloned();
        for published in self.0.results::<cpa_core::LoopBounds>() {
            for (&head, more) in published.iter() {
                bounds.get_or_insert_default().entry(head).or_default().extend_from_slice(more);
            }
        }
        Ok(bounds.map_or_else(Vec::new, |bounds| encode_bounds(&context.system, &bounds)))
    }
}

impl KInduction {
    /// Creates a resumable engine for the reachability of `targets`.
    pub fn new(
        program: &Arc<Program>,
        targets: &BTreeSet<NodeId>,
        manager: &Rc<RefCell<Manager>>,
        mut options: Options,
    ) -> Self {
        let system = TransitionSystem::new(program, targets, manager);
        if system.is_err() {
            // Only the base case remains, and visits of loop heads do not bound recursion.
            options.base.counting = Counting::Iterations;
        }
        let bmc = Bmc::new(program, targets, manager, options.base.clone());
        let (base, k) = (BaseCase::new(bmc, options.base.clone()), options.base.first);
        let generator = system.map(|system| InvariantGenerator::new(system, options.invariants));
        Self { base, k, options, generator, times: Times::default(), proved: None, tried: None }
    }

    /// Adds a candidate generator that runs before the built-in ones. Call this before the first run.
    pub fn with_generator(mut self, added: Box<dyn CandidateGenerator>) -> Self {
        if let Ok(generator) = &mut self.generator {
            generator.generators.insert(0, added);
        }
        self
    }

    /// Lets the base case check greater bounds while invariants are generated.
    pub fn with_base_case_ahead(mut self) -> Self {
        self.base.may_run_ahead = true;
        self
    }

    /// Starts the data-flow analysis on a thread of its own, instead of interleaving it.
    pub fn with_spare_core(mut self, core: SpareCore) -> Self {
        if let Ok(generator) = &mut self.generator {
            generator.context.data_flow.run_on(core);
        }
        self
    }

    /// Ignores proofs of the data-flow analysis, so that the solver has shown all exported
    /// invariants to be inductive.
    pub fn by_induction_only(mut self) -> Self {
        if let Ok(generator) = &mut self.generator {
            generator.accepts_proofs = false;
        }
        self
    }

    /// Whether the data-flow analysis has proved the program.
    pub fn is_proved_by_data_flow(&self) -> bool {
        self.generator.as_ref().is_ok_and(InvariantGenerator::has_proof)
    }

    /// The transition system with its auxiliary invariants.
    ///
    /// # Errors
    /// If the program has no step case, so that only bounded model checking is done.
    pub fn system(&self) -> Result<&TransitionSystem, &Unsupported> {
        self.generator.as_ref().map(|generator| &generator.context.system)
    }

    /// The k for which the step case held, if it did.
    pub fn proved(&self) -> Option<u32> {
        self.proved
    }

    /// After a proof, tries to generate further invariants beyond those that the step case needed.
    /// Returns `false` if there are no more, or if the step case has not held.
    ///
    /// # Errors
    /// If the budget runs out; a later call resumes.
    pub fn strengthen(&mut self, cx: &mut Cx) -> Result<bool, Stop> {
        match &mut self.generator {
            Ok(generator) if self.proved.is_some() => generator.strengthen(cx),
            Ok(_) | Err(_) => Ok(false),
        }
    }

    fn search(&mut self, cx: &mut Cx) -> Result<Verdict, Stop> {
        loop {
            let k = self.k;
            if let Some(verdict) = self.base.violation(cx, k)? {
                return Ok(verdict);
            }
            // For nonlinear programs, this is cheaper than the forward condition.
            if let Some(verdict) = self.step_case(cx, k, Method::Algebraic)? {
                return Ok(verdict);
            }
            if let Some(verdict) = self.base.completeness(cx, k)? {
                return Ok(verdict);
            }
            if let Some(verdict) = self.step_case(cx, k, Method::Solver)? {
                return Ok(verdict);
            }
            match self.options.base.next(k) {
                Some(next) => self.k = next,
                None => return Ok(Verdict::Unknown(self.base.bmc.incomplete(k))),
            }
        }
    }

    /// Tries the step case for `k`, strengthening the invariants as needed. The search for invariants
    /// and the base case that runs beside it may give a verdict too.
    fn step_case(&mut self, cx: &mut Cx, k: u32, method: Method) -> Result<Option<Verdict>, Stop> {
        let Ok(generator) = &mut self.generator else { return Ok(None) };
        if self.base.bmc.open().is_some() {
            return Ok(None);
        }
        let mut begin = cx.elapsed();
        let segments = match method {
            Method::Algebraic => 1,
            Method::Solver => k + 1,
        };
        let system = &mut generator.context.system;
        system.extend(cx, segments)?;
        self.times.formula += cx.elapsed().saturating_sub(begin);
        if method == Method::Algebraic && !errors_contain(system, smt_algebra::has_product) {
            return Ok(None);
        }
        let divides = method == Method::Solver && errors_contain(system, smt_algebra::has_quotient);
        loop {
            let system = &mut generator.context.system;
            begin = cx.elapsed();
            // Postpone bit-blasting of products, apart from one brief attempt.
            let holds = match method {
                Method::Algebraic if self.tried.as_deref() == Some(system.invariants()) => false,
                Method::Algebraic if self.tried.is_none() => {
                    system.extend(cx, k + 1)?;
                    holds(cx, system, FIRST_STEPS)? || holds_algebraically(cx, system)?
                }
                Method::Algebraic => holds_algebraically(cx, system)?,
                Method::Solver if divides && holds_algebraically(cx, system)? => true,
                Method::Solver => holds(cx, system, STEP_CASE_STEPS.max(cx.steps() / 5))?,
            };
            self.times.check += cx.elapsed().saturating_sub(begin);
            if method == Method::Algebraic {
                self.tried = Some(system.invariants().to_vec());
            }
            if holds {
                self.proved = Some(k);
                return Ok(Some(Verdict::True));
            }

            let next = generator.generators.first();
            if method == Method::Algebraic && next.is_some_and(|next| next.uses_memory()) {
                return Ok(None);
            }
            let turns = strengthen_in_turns(cx, generator, &mut self.base, &mut self.times)?;
            let stronger = match turns {
                ControlFlow::Continue(stronger) => stronger,
                ControlFlow::Break(verdict) => return Ok(Some(verdict)),
            };
            if method == Method::Algebraic && !generator.context.has_memory() {
                // Polynomial invariants for a polynomial property usually lead to a proof.
                let convergence =
                    if stronger { Convergence::Converging } else { Convergence::Unknown };
                cx.report(&Progress::Convergence(convergence));
            }
            if !stronger || generator.has_proof() {
                return Ok(generator.has_proof().then_some(Verdict::True));
            }
        }
    }
}

/// Lets the generators and the base case take turns. Continues with whether the invariants have
/// become stronger, or breaks with a verdict of the base case.
fn strengthen_in_turns(
    cx: &mut Cx,
    generator: &mut InvariantGenerator,
    base: &mut BaseCase,
    times: &mut Times,
) -> Result<ControlFlow<Verdict, bool>, Stop> {
    let takes_turns = base.may_run_ahead && !generator.generators.is_empty();
    loop {
        if takes_turns && let Some(verdict) = base.run_ahead(cx)? {
            return Ok(ControlFlow::Break(verdict));
        }
        let begin = cx.elapsed();
        let result = if takes_turns {
            // The turns grow with the run, since a generator that is interrupted may have to start anew.
            generator.strengthen(&mut cx.share(GENERATOR_STEPS.max(cx.steps())))
        } else {
            generator.strengthen(cx)
        };
        times.invariants += cx.elapsed().saturating_sub(begin);
        match result {
            Err(Stop::ShareUsed) if takes_turns => cx.check()?,
            ended => return ended.map(ControlFlow::Continue),
        }
    }
}

impl Engine for KInduction {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        let verdict = match self.search(cx) {
            // A proof on the spare core interrupts the search.
            Err(Stop::Cancelled) if self.is_proved_by_data_flow() => Verdict::True,
            Err(stop) => Verdict::Unknown(Reason::Stopped(stop)),
            Ok(verdict) => verdict,
        };
        Outcome::conclude(verdict, Assurance::full(), Vec::new())
    }

    fn share(&mut self, facts: &Facts) {
        if let Ok(generator) = &mut self.generator {
            generator.generators.push(Box::new(SharedCandidates(facts.clone())));
        }
    }

    fn statistics(&self) -> Statistics {
        let mut statistics = self
            .base
            .bmc
            .statistics()
            .with("Time for induction formula creation", self.times.formula)
            .with("Time for induction check", self.times.check)
            .with("Time for invariant generation", self.times.invariants);
        if let Ok(InvariantGenerator { context, .. }) = &self.generator {
            statistics = statistics
                .with("Number of cut points", context.system.steps.len())
                .and(context.data_flow.statistics())
                .with("Number of data-flow proofs", usize::from(self.is_proved_by_data_flow()));
        }
        self.proved.into_iter().fold(statistics, |all, k| all.with("Step case held for k", k))
    }

    fn invariants(&mut self) -> Invariants {
        let mut invariants = Invariants::new();
        let Ok(generator) = &self.generator else { return invariants };
        let system = &generator.context.system;
        let mut known = system.invariants().to_vec();
        if self.proved.is_none() {
            let Some(proof) = generator.proof() else { return invariants };
            let terms = &mut system.manager.borrow_mut().terms;
            known = proof.iter().map(|facts| terms.and_all(facts)).collect();
        }
        let Manager { terms, encoder, .. } = &*system.manager.borrow();
        for (point, known) in system.cutpoints.iter().zip(known) {
            let known = Decoder::new(terms, encoder, &mut invariants.exprs).conjuncts(known);
            invariants.add_case(point.head, known);
        }
        invariants
    }

    fn graph(&self) -> Option<&Arg> {
        Engine::graph(&self.base.bmc)
    }
}

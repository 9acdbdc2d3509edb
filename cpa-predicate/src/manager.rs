// SPDX-License-Identifier: Apache-2.0
//! State shared by the Predicate CPA and its refiner: terms, predicates, BDDs, solvers and caches.

use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use cfa::Program;
use cpa_core::{Cx, Step, Stop};
use indexmap::IndexSet;
use rustc_hash::{FxHashMap, FxHashSet};
use smt::path::PathFormula;
use smt::solver::{Allowance, CheckResult, Limits, Model, Recorded, Solver, Timed};
use smt::{TermId, Terms};
use smt_bv::{LayeredSolver, Sums};
use smt_z3::Z3Config;
use steps::Steps;

use crate::abstract_path::Context;
use crate::formula::{Implications, Representation};
use crate::model_cache::Valuation;
use crate::precision::{Precision, PredId, Predicates};
use crate::region::{self, Library, RegionId, RegionNode, Regions};
use crate::stats::Statistics;
use crate::symbolic_execution::IncrementalSolver;
use cfa_smt::{Encoder, Encoding, Inexact};

/// How the abstraction of a block is computed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Computation {
    /// The strongest conjunction of predicates and their negations.
    Cartesian,
    /// The strongest Boolean combination of predicates, by All-SAT.
    Boolean,
    /// The Boolean abstraction, with All-SAT only over predicates that Cartesian abstraction leaves
    /// undetermined.
    #[default]
    Combined,
}

/// Options for abstraction and coverage.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Settings {
    /// How abstractions are computed.
    pub computation: Computation,
    /// How abstraction formulas are stored.
    pub representation: Representation,
    /// Whether abstractions and models are cached.
    pub cache: bool,
    /// The step limit of one abstraction or coverage query; expiry only loses precision.
    pub query_steps: Option<Steps>,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            computation: Computation::default(),
            representation: Representation::default(),
            cache: true,
            query_steps: None,
        }
    }
}

/// The key of the abstraction cache: a block's formula, with the number and the instance of each
/// predicate.
pub(crate) type BlockKey = (TermId, Vec<(u32, TermId)>);

fn abstraction_solver(encoder: &Encoder) -> Z3Config {
    Z3Config { logic: encoder.logic(), eliminate_arrays: true, ..Z3Config::default() }
}

/// Opens a sink for the SMT-LIB script of a named kind of query.
pub type Scripts = Rc<dyn Fn(&str) -> Box<dyn FnMut(&str)>>;

/// The terms, predicates, BDDs, solvers and caches that the components of one predicate analysis
/// share.
pub struct Manager {
    /// All terms of the run.
    pub terms: Terms,
    /// Translates the operations of the program to SMT.
    pub encoder: Encoder,
    /// The predicates found so far.
    pub predicates: Predicates,
    /// Counters of the run.
    pub stats: Statistics,
    pub(crate) regions: Box<dyn Regions>,
    pub(crate) solver: Timed<Box<dyn Solver>>,
    scripts: Option<Scripts>,
    /// Cached abstractions; `None` for infeasible blocks.
    pub(crate) abstractions: FxHashMap<BlockKey, Option<RegionId>>,
    /// Models of blocks by path condition.
    pub(crate) models: FxHashMap<TermId, Vec<Valuation>>,
    pub(crate) feasible: FxHashMap<TermId, bool>,
    /// Blocks to targets whose feasibility the solver did not decide.
    pub(crate) undecided: FxHashSet<TermId>,
    /// The incremental solver for the branches of symbolic execution, created on first use.
    pub(crate) branches: Option<IncrementalSolver>,
    /// The number of unknown answers per predicate.
    pub(crate) hard: FxHashMap<u32, u32>,
    pub(crate) settings: Settings,
    pub(crate) implications: Implications,
    /// Predicates tracked in addition to each state's precision; see [`crate::Sharing`].
    pub(crate) shared: Precision,
    /// The pairs of a location and a call stack at which abstract paths have been cut. The index of
    /// a pair is its number.
    pub(crate) contexts: IndexSet<Context>,
    region_terms: FxHashMap<RegionId, TermId>,
    pub(crate) term_regions: FxHashMap<TermId, RegionId>,
}

impl Manager {
    /// Creates a manager for `program`.
    ///
    /// # Errors
    /// If `encoding` cannot represent the program exactly.
    pub fn new(
        program: &Arc<Program>,
        encoding: Encoding,
        library: Library,
    ) -> Result<Self, Inexact> {
        let mut terms = Terms::new();
        let mut encoder = Encoder::new(Arc::clone(program), encoding);
        encoder.check_program(&mut terms)?;
        let config = abstraction_solver(&encoder);
        Ok(Self {
            terms,
            encoder,
            predicates: Predicates::default(),
            stats: Statistics::default(),
            regions: region::new_manager(library),
            solver: Timed::new(Box::new(LayeredSolver::new(&config))),
            scripts: None,
            abstractions: FxHashMap::default(),
            models: FxHashMap::default(),
            feasible: FxHashMap::default(),
            undecided: FxHashSet::default(),
            branches: None,
            hard: FxHashMap::default(),
            settings: Settings::default(),
            implications: Implications::default(),
            shared: Precision::default(),
            contexts: IndexSet::new(),
            region_terms: FxHashMap::default(),
            term_regions: FxHashMap::default(),
        })
    }

    /// Logs queries as SMT-LIB. Must be called before the first query.
    pub fn record(&mut self, scripts: Scripts) {
        let solver = LayeredSolver::new(&abstraction_solver(&self.encoder));
        self.solver = Timed::new(Box::new(Recorded::new(solver, scripts("abstraction"))));
        self.scripts = Some(scripts);
    }

    /// An incremental solver for paths with common prefixes.
    pub(crate) fn branch_solver(&self) -> Box<dyn Solver> {
        self.recorded(LayeredSolver::new(&abstraction_solver(&self.encoder)))
    }

    /// A solver for a one-shot query about whole paths.
    pub fn path_solver(&self) -> Box<dyn Solver> {
        self.recorded(LayeredSolver::new(&self.encoder.whole_paths()))
    }

    /// A solver for a one-shot BMC query. It does not flatten sums, which grow long in unrollings.
    pub fn unrolling_solver(&self) -> Box<dyn Solver> {
        self.recorded(LayeredSolver::with_sums(&self.encoder.whole_paths(), Sums::AsWritten))
    }

    fn recorded(&self, solver: impl Solver + 'static) -> Box<dyn Solver> {
        match &self.scripts {
            Some(scripts) => Box::new(Recorded::new(solver, scripts("path"))),
            None => Box::new(solver),
        }
    }

    /// Sets the options. Must be called before the first abstraction.
    pub fn configure(&mut self, settings: Settings) {
        self.settings = settings;
    }

    /// The name of the BDD library in use.
    pub fn bdd_library(&self) -> &'static str {
        self.regions.library()
    }

    /// The time spent in the incremental solvers.
    pub fn solver_time(&self) -> Duration {
        let branches = self.branches.as_ref().map_or(Duration::ZERO, IncrementalSolver::time);
        self.solver.time() + branches
    }

    /// The strongest postcondition of `path` under `step`. `activation` is the recursion depth of a
    /// call or return.
    ///
    /// # Errors
    /// [`Stop::Internal`] if the step cannot be encoded, which [`Manager::new`] rules out.
    pub(crate) fn follow(
        &mut self,
        path: &PathFormula,
        step: Step,
        activation: u32,
    ) -> Result<PathFormula, Stop> {
        let statements =
            self.encoder.statements_of_activation(&mut self.terms, step, activation)?;
        let mut path = path.clone();
        for statement in &statements {
            path.apply(&mut self.terms, statement);
        }
        Ok(path)
    }

    /// Converts the BDD `region` to an SMT term over the program variables.
    pub(crate) fn region_term(&mut self, region: RegionId) -> TermId {
        if let Some(&known) = self.region_terms.get(&region) {
            return known;
        }
        let term = match self.regions.node(region) {
            RegionNode::Constant(value) => self.terms.bool(value),
            RegionNode::Decision { var, high, low } => {
                let (low, high) = (self.region_term(low), self.region_term(high));
                self.terms.ite(self.predicates.atom(PredId(var)), high, low)
            }
        };
        self.region_terms.insert(region, term);
        term
    }

    /// Decides satisfiability of `formulas` in a temporary solver scope and passes a model to
    /// `on_model`. Returns `None` if the solver answers unknown.
    pub(crate) fn check(
        &mut self,
        cx: &Cx,
        formulas: &[TermId],
        limits: &Limits,
        on_model: impl FnOnce(&Terms, &Model<'_>),
    ) -> Result<Option<bool>, Stop> {
        cx.check()?;
        self.stats.checks += 1;
        self.solver.push();
        formulas.iter().for_each(|&formula| self.solver.assert(&self.terms, formula));
        let result = self.solver.check(&mut self.terms, &[], limits);
        if let CheckResult::Sat(model) = &result {
            on_model(&self.terms, model);
        }
        let answer = result.truth();
        drop(result);
        self.solver.pop();
        self.count_unknown(cx, answer)
    }

    /// Returns the solver's `answer`, and counts it if it is unknown (`None`). If an interruption
    /// caused that, stops instead, so that a resumed run does not continue with a needlessly weak
    /// result.
    pub(crate) fn count_unknown(
        &mut self,
        cx: &Cx,
        answer: Option<bool>,
    ) -> Result<Option<bool>, Stop> {
        if answer.is_none() {
            cx.check()?;
            self.stats.unanswered += 1;
        }
        Ok(answer)
    }
}

/// The limits of one solver query that the budget and the cancellation of `cx` impose.
pub fn limits(cx: &Cx) -> Limits {
    Limits {
        steps: None,
        allowance: Some(Allowance::new(cx.allowance_probe())),
        interrupt: Some(cx.cancel_token().flag()),
    }
}

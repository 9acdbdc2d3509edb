// SPDX-License-Identifier: Apache-2.0
//! Passes of increasing precision, each of which only adds to the results of the earlier ones.

use std::collections::BTreeMap;
use std::sync::Arc;

use cfa::objects::Uninstrumented;
use cfa::{Fault, FuncId, NodeId, Program};
use cpa_core::{Cx, Invariants, Stop};
use fixedbitset::FixedBitSet;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::blocks::{Body, Functions};
use crate::bounds::{Bounds, Point};
use crate::context::{Context, Hints, Tables};
use crate::findings::{Alarm, Feasible, Findings, Log};
use crate::iterator::{Pass, Watched};

/// The effort of a pass.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Precision {
    /// Whether each function that is not inlined is analysed apart, for any memory. Such a pass
    /// takes about linear time, and keeps its results for each function that it completes.
    pub is_modular: bool,
    /// A function is inlined if it takes at most this many steps by a static estimate.
    pub inlined: u64,
    /// The most summaries of a function for different constant arguments.
    pub contexts: usize,
    /// Up to this many states at a location are never joined.
    pub paths: usize,
    /// The most states at a location that differ in flags, results of calls or null pointers.
    pub partitions: usize,
    /// Whether the states of state machines are kept apart.
    pub has_modes: bool,
    /// Whether states are kept apart by whether some cells are zero that the program tests.
    pub has_conditions: bool,
    /// The iterations of each loop that are analysed one by one.
    pub peeled: u32,
    /// The most such iterations of a loop that does not exit in them.
    pub unrolled: u32,
    /// The steps after which a loop is not unrolled further.
    pub unrolling_steps: u64,
    /// Whether an inner loop is analysed anew in each iteration of the outer one.
    pub nests_loops: bool,
    /// Whether convergence comes first: nothing is known about arrays and about the older objects of
    /// an allocation site, no relations are guessed, and widening has few thresholds.
    pub is_coarse: bool,
    /// Whether an outermost loop gets two invariants, for the cases of a condition on its entry state.
    pub unswitches: bool,
    /// The steps after which a pass over the whole program gives up.
    pub max_steps: u64,
    /// The joins before the first widening.
    pub delay: u32,
}

const MODULAR: Precision = Precision {
    is_modular: true,
    inlined: 100,
    contexts: 1,
    paths: 1,
    partitions: 2,
    has_modes: false,
    has_conditions: false,
    peeled: 0,
    unrolled: 0,
    unrolling_steps: 0,
    nests_loops: false,
    is_coarse: false,
    unswitches: false,
    max_steps: u64::MAX,
    delay: 1,
};
const COARSE: Precision =
    Precision { is_modular: false, is_coarse: true, inlined: 200, partitions: 3, ..MODULAR };
const WHOLE: Precision =
    Precision { is_modular: false, inlined: 400, contexts: 4, partitions: 4, ..MODULAR };
const MODES: Precision =
    Precision { inlined: 2_000, contexts: 8, partitions: 8, has_modes: true, ..WHOLE };
const CASES: Precision = Precision { nests_loops: true, unswitches: true, paths: 2, ..MODES };
const CONDITIONS: Precision = Precision { has_conditions: true, ..MODES };
const PEELED: Precision = Precision {
    max_steps: 20_000_000,
    nests_loops: true,
    peeled: 1,
    unrolled: 33,
    unrolling_steps: 20_000,
    inlined: 10_000,
    ..MODES
};
const PATHS: Precision = Precision {
    paths: 4,
    partitions: 16,
    peeled: 2,
    unrolled: 300,
    unrolling_steps: 200_000,
    inlined: 100_000,
    delay: 2,
    ..PEELED
};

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
        paths: 64,
        partitions: 64,
        peeled: 70,
        unrolling_steps: 2_000_000,
        inlined: u64::MAX,
        ..PATHS
    },
];

/// What a pass has found at the places that are watched.
struct Exports {
    invariants: Invariants,
    bounds: FxHashMap<Point, Bounds>,
}

/// The abstract interpretation of one program. At first nothing is proved.
pub struct Analyser {
    program: Arc<Program>,
    ir: Arc<Uninstrumented>,
    tables: Tables,
    functions: Functions,
    /// The blocks of the entry function, after those that initialise the program.
    start: Body,
    startup: FixedBitSet,
    hints: Hints,
    findings: Findings,
    steps: u64,
}

impl Analyser {
    /// `None` if the program is a transformed one, which has no object-level IR.
    pub fn new(program: &Arc<Program>) -> Option<Self> {
        let ir = Arc::clone(program.uninstrumented.as_ref()?);
        let (module, functions) = (&ir.module, Functions::new(&ir.module));
        Some(Self {
            program: Arc::clone(program),
            tables: Tables::new(module),
            start: functions.blocks_from(module, module.start),
            startup: module.startup_edges().into_iter().collect(),
            functions,
            hints: Hints::default(),
            findings: Findings::new(&ir),
            steps: 0,
            ir,
        })
    }

    /// What executions can do, by all passes so far.
    pub fn feasible(&self) -> Feasible {
        self.findings.feasible(&self.program, &self.ir, &self.functions)
    }

    /// The guards that are not proved, by their targets.
    pub fn alarms(&self) -> BTreeMap<NodeId, &Alarm> {
        self.findings.alarms(&self.ir).into_iter().collect()
    }

    /// The abstract steps of all passes so far.
    pub fn steps(&self) -> u64 {
        self.steps
    }

    /// Runs a pass.
    ///
    /// # Errors
    /// If the budget of `cx` or the steps are exhausted. The results of earlier passes remain.
    pub fn refine(&mut self, cx: &Cx, precision: Precision) -> Result<(), Stop> {
        self.pass(cx, precision, &Watched::default()).map(drop)
    }

    /// Runs a pass, and returns the bounds of variables that it finds at loop heads.
    ///
    /// # Errors
    /// As for [`Analyser::refine`].
    pub fn loop_invariants(&mut self, cx: &Cx) -> Result<Invariants, Stop> {
        let is_head = |node: &usize| {
            self.ir.nodes[*node].is_some_and(|image| self.program.loops.is_head(image))
        };
        let heads = (0..self.ir.nodes.len()).filter(is_head).map(NodeId::new).collect();
        let watched = Watched { nodes: heads, ..Watched::default() };
        Ok(self.pass(cx, Precision { nests_loops: true, ..WHOLE }, &watched)?.invariants)
    }

    /// What the passes so far have found out about the program's data structures.
    pub fn hints(&self) -> &Hints {
        &self.hints
    }

    /// Runs a pass with the `hints` of another analyser of the same program, and returns what it
    /// finds at the points of some functions.
    ///
    /// # Errors
    /// As for [`Analyser::refine`].
    pub fn bounds(
        &mut self,
        cx: &Cx,
        hints: Hints,
        functions: FxHashSet<FuncId>,
    ) -> Result<FxHashMap<Point, Bounds>, Stop> {
        self.hints = hints;
        Ok(self.pass(cx, WHOLE, &Watched { functions, ..Watched::default() })?.bounds)
    }

    fn pass(&mut self, cx: &Cx, precision: Precision, watched: &Watched) -> Result<Exports, Stop> {
        let mut hints = self.hints.clone();
        hints.closes_standard_stream |= precision.is_modular && self.functions.closes_streams;
        let assumes_open_streams = !hints.closes_standard_stream;
        let selectors = hints
            .selectors
            .iter()
            .copied()
            .filter(
                |it| if it.is_condition { precision.has_conditions } else { precision.has_modes },
            )
            .collect();
        let checks_accesses = self.program.options.faults.contains(&Fault::OutOfBoundsRead);
        let context = Context {
            is_coarse: precision.is_coarse,
            ..Context::new(&self.ir.module, &self.tables, hints, checks_accesses)
        };
        let mut pass = Pass {
            cx,
            context: &context,
            functions: &self.functions,
            findings: &self.findings,
            precision,
            startup: &self.startup,
            writes_constant: false,
            selectors,
            watched,
            log: Log::default(),
            calls: Vec::new(),
            owners: Vec::new(),
            summaries: Default::default(),
            next_poll: 0,
            last_step: precision.max_steps,
        };
        let result = if precision.is_modular {
            pass.each_function(&self.start)
        } else {
            pass.program(&self.start)
        };
        let mut findings = None;
        let (mut log, mut invariants) = (std::mem::take(&mut pass.log), Invariants::new());
        let mut bounds = FxHashMap::default();
        let closes_stream = assumes_open_streams && context.hints.borrow().closes_standard_stream;
        if (result.is_ok() || precision.is_modular) && !closes_stream && !pass.writes_constant {
            log.flatten();
            let unanalysed = Findings::unanalysed(&self.functions, &log);
            for (node, state) in &log.states {
                let (func, image) = (self.ir.module.graph.func(*node), self.ir.nodes[node.index()]);
                if let Some(head) = image.filter(|_| !unanalysed.contains(&func)) {
                    let facts = state.facts(func, &mut invariants.exprs);
                    invariants.add_case(head, facts);
                }
            }
            bounds = std::mem::take(&mut log.bounds);
            bounds.retain(|point, _| {
                !unanalysed.contains(&match *point {
                    Point::At(node) => self.ir.module.graph.func(node),
                    Point::After(edge) => self.ir.module.func_of(edge),
                })
            });
            let mut all = self.findings.clone();
            all.add(&self.program, &self.ir, &self.functions, &context.hints.borrow(), &log);
            findings = Some(all);
        }
        drop((pass, log));
        self.steps += context.steps.get();
        if !precision.is_modular {
            self.hints = context.hints.take();
        }
        if let Some(findings) = findings {
            self.findings = findings;
        }
        result?;
        if closes_stream {
            self.pass(cx, precision, watched)
        } else {
            Ok(Exports { invariants, bounds })
        }
    }
}

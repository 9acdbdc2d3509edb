// SPDX-License-Identifier: Apache-2.0
//! Passes of increasing precision, each of which only adds to the results of the earlier ones.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use cfa::objects::Uninstrumented;
use cfa::{Fault, NodeId, Program, Span};
use cpa_core::{Cx, Invariants, Stop};
use fixedbitset::FixedBitSet;
use itertools::Itertools;
use rustc_hash::FxHashSet;

use crate::blocks::{Body, Functions};
use crate::context::{Context, Hints, Tables};
use crate::findings::{Alarm, Feasible, Findings, Log};
use crate::iterator::{Pass, Watched};
use crate::self_check::{Claims, SelfCheck};
use crate::state::State;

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

/// The answer to a [`Request`].
#[derive(Default)]
struct Exports {
    invariants: Invariants,
    /// The states at the described nodes, each as its facts.
    described: Vec<Vec<String>>,
}

/// What is wanted of a pass besides its proofs.
#[derive(Clone, Default)]
struct Request {
    /// Whether invariants are exported for the loop heads.
    invariants: bool,
    /// Some nodes whose states are described, and their place in the source.
    described: Option<(FxHashSet<NodeId>, Span)>,
}

/// More states at a place are described by their join.
const MAX_CASES: usize = 4;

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
    self_check: Option<Arc<SelfCheck>>,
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
            self_check: None,
            ir,
        })
    }

    /// Has each pass tested before its results are used, if the self-check is one of this program.
    /// A pass that fails ends with [`Stop::Internal`].
    #[must_use]
    pub fn checked_by(mut self, self_check: Option<&Arc<SelfCheck>>) -> Self {
        self.self_check = self_check.filter(|check| check.is_for(&self.ir)).cloned();
        self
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
        // Invariants are tested even if nobody asks for them.
        let invariants = self.self_check.is_some() && precision == WHOLE;
        let request = Request { invariants, ..Request::default() };
        self.pass(cx, precision, &request).map(drop)
    }

    /// Runs a pass, and returns the bounds of variables that it finds at loop heads.
    ///
    /// # Errors
    /// As for [`Analyser::refine`].
    pub fn loop_invariants(&mut self, cx: &Cx) -> Result<Invariants, Stop> {
        let request = Request { invariants: true, ..Request::default() };
        Ok(self.pass(cx, Precision { nests_loops: true, ..WHOLE }, &request)?.invariants)
    }

    /// The states in which executions start a line of the user's source, or at the head of a loop
    /// on that line. Each is a list of facts in terms of the source; there is none in dead code.
    /// `file` is the end of a path. `None` if the line has no code that may run.
    ///
    /// # Errors
    /// If the budget of `cx` does not suffice for any pass over the whole program.
    pub fn states_at(
        &mut self,
        cx: &Cx,
        file: &Path,
        line: u32,
    ) -> Result<Option<Vec<Vec<String>>>, Stop> {
        let Some(described) = self.nodes_at(file, line) else { return Ok(None) };
        let request = Request { described: Some(described), ..Request::default() };
        let mut states = self.pass(cx, COARSE, &request)?.described;
        for precision in [WHOLE, MODES] {
            let Ok(exports) = self.pass(cx, precision, &request) else { break };
            states = exports.described;
        }
        Ok(Some(states))
    }

    /// The node for a line in each function that has it, and the place of one of them.
    fn nodes_at(&self, file: &Path, line: u32) -> Option<(FxHashSet<NodeId>, Span)> {
        let module = &self.ir.module;
        let mut edges = module.reachable_edges();
        edges.retain(|&at| {
            let span = module.graph.edges[at].span;
            let location = self.program.location(span);
            self.program.is_users(span)
                && !self.startup.contains(at)
                && location.line == line
                && Path::new(&location.file).ends_with(file)
        });
        edges.sort_by_key(|&at| !self.is_loop_head(module.graph.edges[at].src));
        let first = edges.iter().unique_by(|&&at| module.func_of(at));
        let nodes = first.map(|&at| module.graph.edges[at].src).collect();
        Some((nodes, module.graph.edges[*edges.first()?].span))
    }

    fn is_loop_head(&self, node: NodeId) -> bool {
        let image = self.ir.nodes[node.index()];
        self.functions.is_join(node) && image.is_some_and(|image| self.program.loops.is_head(image))
    }

    /// What a pass must record for a request and for the self-check.
    fn watched(&self, request: &Request) -> Watched {
        let mut nodes = FxHashSet::default();
        if request.invariants {
            nodes.extend(
                (0..self.ir.nodes.len()).map(NodeId::new).filter(|&node| self.is_loop_head(node)),
            );
        }
        nodes.extend(request.described.iter().flat_map(|(nodes, _)| nodes));
        nodes.extend(self.self_check.iter().flat_map(|check| &check.points));
        Watched { nodes, induction: self.self_check.is_some() }
    }

    /// The results so far with those of a completed pass, and its exports.
    fn conclude(
        &self,
        cx: &Cx,
        mut log: Log<'_>,
        hints: &Hints,
        request: &Request,
    ) -> Result<(Findings, Exports), Stop> {
        log.flatten();
        let (module, unanalysed) = (&self.ir.module, Findings::unanalysed(&self.functions, &log));
        let mut exports = Exports::default();
        for &(node, ref state) in &log.states {
            let func = module.graph.func(node);
            if let Some(head) = self.ir.nodes[node.index()]
                && request.invariants
                && self.is_loop_head(node)
                && !unanalysed.contains(&func)
            {
                let facts = state.facts(func, &mut exports.invariants.exprs);
                exports.invariants.add_case(head, facts);
            }
        }
        if let Some((nodes, place)) = &request.described {
            let mut states = Vec::new();
            for (_, state) in log.states.iter().filter(|(node, _)| nodes.contains(node)) {
                let scopes = vec![state.scopes[0].clone(), state.frame().clone()];
                states.push(State { scopes, ..state.clone() });
            }
            let states = State::at_most(states, MAX_CASES);
            exports
                .described
                .extend(states.iter().map(|state| state.describe(&self.program, *place)).unique());
            if nodes.iter().any(|&node| unanalysed.contains(&module.graph.func(node))) {
                exports.described = vec![Vec::new()];
            }
        }
        let mut findings = self.findings.clone();
        findings.add(&self.program, &self.ir, &self.functions, hints, &log);
        if let Some(check) = &self.self_check {
            let invariants = &exports.invariants;
            let (program, unanalysed) = (&*self.program, &unanalysed);
            check.test(
                cx,
                &Claims { program, log: &log, unanalysed, findings: &findings, invariants },
            )?;
        }
        Ok((findings, exports))
    }

    fn pass(&mut self, cx: &Cx, precision: Precision, request: &Request) -> Result<Exports, Stop> {
        let watched = &self.watched(request);
        let mut hints = self.hints.clone();
        hints.closes_standard_stream |= precision.is_modular && self.functions.closes_streams;
        let assumes_open_streams = !hints.closes_standard_stream;
        let checks_accesses = self.program.options.faults.contains(&Fault::OutOfBoundsRead);
        let context = Context {
            is_coarse: precision.is_coarse,
            ..Context::new(&self.ir.module, &self.tables, hints, checks_accesses)
        };
        let mut pass = Pass::new(
            cx,
            &context,
            &self.functions,
            &self.findings,
            precision,
            &self.startup,
            watched,
        );
        let result = if precision.is_modular {
            pass.each_function(&self.start)
        } else {
            pass.program(&self.start)
        };
        let (log, found) = (std::mem::take(&mut pass.log), context.hints.borrow().clone());
        let closes_stream = assumes_open_streams && found.closes_standard_stream;
        let is_valid =
            (result.is_ok() || precision.is_modular) && !closes_stream && !pass.writes_constant;
        drop(pass);
        let conclusion = is_valid.then(|| self.conclude(cx, log, &found, request));
        self.steps += context.steps.get();
        if !precision.is_modular {
            self.hints = found;
        }
        let mut exports = Exports { described: vec![Vec::new()], ..Exports::default() };
        if let Some(conclusion) = conclusion {
            (self.findings, exports) = conclusion?;
        }
        result?;
        if closes_stream { self.pass(cx, precision, request) } else { Ok(exports) }
    }
}

// SPDX-License-Identifier: Apache-2.0
//! A check of termination for each loop, cycle of jumps and recursion in the user's code.
//!
//! ```c
//! while (at < size) {   // remember `at`; in the iterations 0, 1, 2, 4, 8 and so on, also save the state
//!     at += data[at];
//! }                     // probe whether `at` has increased; fail if the state is the saved one
//! ```
//!
//! The guard of the check fails if the state repeats (`lassos`), or after 2^63 iterations. So any engine may refute
//! or prove it. Abstract interpretation proves it by the probes of a ranking function instead (`rankings`).

mod cycles;
mod lassos;
mod rankings;

use cfa::termination::{CycleId, Ranking};
use cfa::{ExprId, Exprs, FuncId, FunctionRole, Module, Op, Options, Scope, VarId};
use cfa_analysis::CallGraph;
use rustc_hash::{FxHashMap, FxHashSet};

use self::cycles::{Cycle, Shape};
use self::lassos::{Counters, Lasso, State};
use self::rankings::{Candidate, Probes};
use crate::Annotations;
use crate::builder::Builder;

/// What is assumed about the code whose cycles get no check.
pub(crate) const ASSUMPTION: &str =
    "the functions of the C library return, and so do those without a body";

/// The values of the parameters in the next iteration of a recursion. There are none for a loop.
type Arguments = FxHashMap<VarId, ExprId>;

/// What the analysis of all cycles needs to know about the module from before its instrumentation.
struct Overview {
    /// The reachable edges of each function, without those that initialise the program.
    edges: Vec<Vec<usize>>,
    calls: CallGraph,
    is_pointer: Vec<bool>,
    /// The functions that stand for code without a body.
    stubs: FxHashSet<FuncId>,
}

impl Overview {
    fn new(module: &Module, annotations: &Annotations) -> Self {
        let startup = FxHashSet::from_iter(module.startup_edges());
        let mut edges = vec![Vec::new(); module.funcs.len()];
        let reachable = module.reachable_edges();
        for &at in reachable.iter().filter(|at| !startup.contains(at)) {
            edges[module.func_of(at).index()].push(at);
        }
        let operations =
            reachable.iter().map(|&at| (module.func_of(at), &module.graph.edges[at].op));
        Self {
            edges,
            calls: CallGraph::from_operations(module.funcs.len(), operations),
            is_pointer: module.pointer_variables(),
            stubs: annotations.stubs.iter().map(|stub| stub.func).collect(),
        }
    }

    /// Whether the user has written a function.
    fn is_users(&self, module: &Module, func: FuncId) -> bool {
        !module.is_model(func)
            && module.funcs[func.index()].role != FunctionRole::Dispatcher
            && !self.stubs.contains(&func)
    }

    /// Whether the user's code may keep a loop of the library going, as an exit handler does that registers
    /// itself again. That is so if the loop calls it, and it calls a model that has some effect.
    fn is_kept_going(&self, module: &Module, edges: &[usize]) -> bool {
        let is_called = |func: &FuncId| module.funcs[func.index()].role != FunctionRole::Dispatcher;
        let callees = |func| self.calls.callees(func).iter().copied().filter(is_called);
        let called = cfa::reachable(callees_of(module, edges).filter(is_called), callees);
        let callbacks = called.into_iter().filter(|&func| self.is_users(module, func));
        let writes_state = |&at: &usize| match module.graph.edges[at].op {
            Op::Store { .. } => true,
            ref op => {
                op.written().is_some_and(|var| module.vars[var.index()].scope == Scope::Global)
            }
        };
        let models =
            cfa::reachable(callbacks, callees).into_iter().filter(|&it| module.is_model(it));
        models.flat_map(|func| &self.edges[func.index()]).any(writes_state)
    }
}

/// The functions that some edges call.
fn callees_of<'m>(module: &'m Module, edges: &'m [usize]) -> impl Iterator<Item = FuncId> + 'm {
    edges.iter().filter_map(|&at| match module.graph.edges[at].op {
        Op::Call { callee, .. } => Some(callee),
        _ => None,
    })
}

/// An expression with some variables replaced.
fn substituted(exprs: &mut Exprs, id: ExprId, arguments: &Arguments) -> ExprId {
    if let cfa::ExprKind::Var(var) = exprs.get(id).kind {
        return arguments.get(&var).copied().unwrap_or(id);
    }
    let operands = Vec::from_iter(exprs.operands(id));
    if operands.is_empty() || arguments.is_empty() {
        return id;
    }
    let operands = Vec::from_iter(operands.iter().map(|&it| substituted(exprs, it, arguments)));
    exprs.with_operands(id, &operands)
}

/// The arguments of the call on an edge, by the parameters of its callee.
fn arguments_of(module: &Module, call: usize) -> Arguments {
    let Op::Call { callee, args, .. } = &module.graph.edges[call].op else {
        return Arguments::default();
    };
    module.funcs[callee.index()].params.iter().copied().zip(args.iter().copied()).collect()
}

/// Adds the guards and probes of all cycles. Returns the candidates for their ranking functions, the
/// simplest first.
pub(crate) fn instrument(
    module: &mut Module,
    annotations: &mut Annotations,
    options: &Options,
) -> Vec<Ranking> {
    let overview = Overview::new(module, annotations);
    let cycles = cycles::find(module, &overview);
    let states = Vec::from_iter(cycles.iter().map(|cycle| State::of(module, &overview, cycle)));
    let mut candidates = Vec::new();
    for (cycle, state) in cycles.iter().zip(&states) {
        candidates.push(Candidate::all(module, annotations, &overview, cycle, state));
    }
    let counters = Counters::add(module, &overview, &cycles, options);
    let (first_generated, mut rankings) = (module.graph.edges.len(), Vec::new());
    let mut probe_count = 0;
    for (at, (cycle, candidates)) in cycles.iter().zip(candidates).enumerate() {
        let id = CycleId(at as u32);
        let lasso = Lasso::new(module, &overview, cycle, id, &states[at], &counters);
        let probes = Probes::new(module, cycle, candidates, &mut probe_count);
        rankings.extend(probes.rankings(id));
        emit(module, cycle, &lasso, &probes);
    }
    let is_load = |at: &usize| matches!(module.graph.edges[*at].op, Op::Load { .. });
    annotations.valid_loads.extend((first_generated..module.graph.edges.len()).filter(is_load));
    rankings
}

/// Inserts the code for one cycle.
fn emit(module: &mut Module, cycle: &Cycle, lasso: &Lasso, probes: &Probes) {
    let leaving = module.graph.leaving();
    Builder::at_node(module, cycle.head, leaving.of(cycle.head.index()), cycle.span, |code| {
        lasso.save(code);
        probes.remember(code);
    });
    match &cycle.shape {
        Shape::Loop { entries, back_edges, last_steps } => {
            for &at in entries {
                Builder::after(module, at, |code| {
                    lasso.reset(code);
                    probes.reset(code);
                });
            }
            for &at in back_edges {
                Builder::after(module, at, |code| lasso.check_iteration(code));
            }
            for &at in last_steps {
                Builder::after(module, at, |code| probes.test(code, &Arguments::default()));
            }
        }
        Shape::Recursion { calls, is_direct } => {
            for &at in calls {
                let arguments = is_direct.then(|| arguments_of(module, at));
                Builder::before(module, at, |code| {
                    arguments.iter().for_each(|arguments| probes.test(code, arguments));
                    lasso.check_call(code, arguments.as_ref());
                });
                Builder::after(module, at, |code| lasso.return_from_call(code));
            }
        }
    }
}

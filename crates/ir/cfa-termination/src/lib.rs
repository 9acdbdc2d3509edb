// SPDX-License-Identifier: Apache-2.0
//! Reduces termination to checks of reachability.
//!
//! Each loop, cycle of jumps and recursion in the user's code gets one.
//!
//! ```c
//! while (at < size) {   // remember `at`; in the iterations 0, 1, 2, 4, 8 and so on, also save the state
//!     at += data[at];
//! }                     // probe whether `at` has increased; fail if the state is the saved one
//! ```
//!
//! The guard of the check fails if the state repeats (`lassos`), or after 2^63 iterations. So any engine may refute
//! or prove it. Abstract interpretation proves it by the probes of a ranking function instead (`rankings`, `mutual`).
//! A clause `decreases` is one more guess (`stated`). A loop that merely counts needs no probe ([`crate::counters`]).
//!
//! ```
//! let text = "unsigned input(void); int main(void) { for (unsigned left = input(); left > 1;) left /= 2; }";
//! let mut options = cfa::Options::default();
//! options.faults.insert(cfa::Fault::NonTermination);
//! let program = cfa_c::load(&[cfa::Source { name: "a.c".into(), text: text.into() }], &options)?;
//! let mut guesses = program.checked.cycles.rankings.iter().map(|ranking| ranking.describe(&program.checked));
//! assert!(guesses.any(|guess| guess == "`left` decreases"));
//! # Ok::<(), cfa_c::LoadError>(())
//! ```

pub mod counters;
mod cycles;
mod lassos;
mod mutual;
mod rankings;
mod stated;
mod waits;

use std::collections::{BTreeMap, BTreeSet};

use crate::counters::{Loop, Place};
use cfa::termination::{CycleId, Cycles, Direction, POLL, Ranking};
use cfa::{ExprId, Exprs, FuncId, FunctionRole, Module, ObjectOp, Op, Options, Scope, VarId};
use cfa_analysis::{Bodies, CallGraph, direct_callees};
use rustc_hash::{FxHashMap, FxHashSet};

pub use crate::cycles::loops;
use crate::cycles::{Cycle, Shape};
use crate::lassos::{Counters, Lasso, State};
use crate::mutual::{Group, Member};
use crate::rankings::{Candidate, Probes};
pub use crate::stated::{Measure, Term};
use cfa::Builder;

/// What is assumed about the code whose cycles get no check.
const RETURNS: &str = "the functions of the C library return, and so do those without a body";
/// What is assumed about a loop that moves a pointer.
const ACCESSES: &str = "no loop goes on for ever with a pointer that has left its object";

/// What the pass must know about the source of a module.
pub struct Annotations<'a> {
    /// The source spans of lvalues, by which reports name a ranking function that is stored in
    /// memory.
    pub lvalues: &'a cfa::Lvalues,
    /// The functions that stand for code without a body.
    pub stubs: FxHashSet<FuncId>,
    /// The ranking functions that the user states in `decreases` clauses.
    pub measures: &'a [Measure],
    /// The calls in the source.
    pub sites: &'a cfa::Sites,
}

/// Whether `function` gives a harness its values. Unlike input, those never run out, so the same ones may come for
/// ever. A Boolean does not count: by such a choice a driver decides whether to go on, and that loop is no fault.
fn chooses_values(function: &str) -> bool {
    function.strip_prefix("__VERIFIER_nondet_").is_some_and(|ty| !["bool", "_Bool"].contains(&ty))
}

/// The first edges after the calls in the source that [choose values](chooses_values). A call of the library that
/// is expanded in place, such as `scanf`, has edges of the same kind, but no such site.
fn choices(module: &Module, sites: &cfa::Sites) -> FxHashSet<usize> {
    let (edges, leaving) = (&module.graph.edges, module.graph.leaving());
    let edges_from = |node: cfa::NodeId| leaving.of(node.index()).iter().map(|&at| at as usize);
    let calls = sites.calls.iter().filter(|(name, ..)| chooses_values(name));
    let nodes = cfa::reachable(calls.map(|&(_, node, _)| node), |node| {
        edges_from(node).filter(|&at| edges[at].op == Op::Skip).map(|at| edges[at].dst)
    });
    nodes.into_iter().flat_map(edges_from).collect()
}

/// What [`instrument`] has added.
pub struct Instrumentation {
    /// The guessed ranking functions of the cycles.
    pub cycles: Cycles,
    /// The edges of the added loads. Each follows a test of its address, and needs no check.
    pub loads: Vec<usize>,
    /// The assumptions of the termination proofs, as text for the report.
    pub assumptions: Vec<String>,
}

/// The values of the parameters in the next iteration of a recursion. There are none for a loop.
type Arguments = FxHashMap<VarId, ExprId>;

/// What the analysis of all cycles needs to know about the module from before its instrumentation.
struct Overview {
    /// The reachable edges of each function, without those that initialise the program.
    bodies: Bodies,
    /// The functions whose calls may change memory or a global variable, or may poll.
    harmful: BTreeSet<FuncId>,
    is_pointer: Vec<bool>,
    /// The functions that stand for code without a body.
    stubs: FxHashSet<FuncId>,
    /// The edges of the calls that [choose values](chooses_values).
    choices: FxHashSet<usize>,
    /// Whether a thread or foreign code may change memory at any time.
    has_interference: bool,
}

impl Overview {
    fn new(module: &Module, annotations: &Annotations<'_>) -> Self {
        let startup = FxHashSet::from_iter(module.startup_edges());
        let reachable = module.reachable_edges();
        let running = reachable.iter().copied().filter(|at| !startup.contains(at));
        let bodies = Bodies::new(module, &module.graph, running);
        let mut harmful =
            bodies.functions_with(|at| !is_harmless(module, &module.graph.edges[at].op));
        // A stub has no edges yet.
        harmful.extend(bodies.call_graph().reaching(annotations.stubs.iter().copied()));
        let interferes = |&at: &usize| matches!(&module.graph.edges[at].op, Op::Unsupported { construct } if construct.may_interfere());
        Self {
            choices: choices(module, annotations.sites),
            has_interference: module.has_threads() || reachable.iter().any(interferes),
            bodies,
            harmful,
            is_pointer: module.pointer_variables(),
            stubs: annotations.stubs.clone(),
        }
    }

    /// Whether the user has written a function.
    fn is_users(&self, module: &Module, func: FuncId) -> bool {
        !module.is_model(func)
            && module.funcs[func.index()].role != FunctionRole::Dispatcher
            && !self.stubs.contains(&func)
    }

    fn calls(&self) -> &CallGraph {
        self.bodies.call_graph()
    }

    /// The first of `candidates` that is a counter which proves that the loop `cycle` terminates,
    /// with the direction in which it moves.
    fn counter<'c>(
        &self,
        module: &Module,
        cycle: &Cycle,
        candidates: &'c [Candidate],
    ) -> Option<(&'c Candidate, Direction)> {
        let is_harmless = &|func| !self.harmful.contains(&func);
        let own = Loop { module, head: cycle.head, edges: &cycle.edges, is_harmless };
        candidates.iter().find_map(|candidate| {
            let counter = candidate.counter()?;
            let is_local = matches!(counter.place, Place::Variable(var) if module.vars[var.index()].scope != Scope::Global);
            // Device memory may fill the address space.
            let applies = matches!(cycle.shape, Shape::Loop { .. })
                && (is_local || !self.has_interference)
                && (!counter.is_pointer || module.device_memory.is_empty());
            Some((candidate, applies.then(|| own.direction(counter))??))
        })
    }

    /// Whether the user's code may keep a loop of the library going, as an exit handler does that
    /// registers itself again. That is so if the loop calls the user's code, and that code calls a
    /// model that has some effect, or if the loop goes on while a callback supplies input.
    fn is_kept_going(&self, module: &Module, edges: &[usize]) -> bool {
        if module.is_model_with(module.func_of(edges[0]), cfa::Behaviour::LoopsOnCallback) {
            return true;
        }
        let is_called = |func: FuncId| module.funcs[func.index()].role != FunctionRole::Dispatcher;
        let callees = direct_callees(&module.graph, edges).filter(|&func| is_called(func));
        let called = self.calls().reachable_through(callees, is_called);
        let callbacks = called.into_iter().filter(|&func| self.is_users(module, func));
        let writes_state = |&at: &usize| match module.graph.edges[at].op {
            Op::Store { .. } => true,
            ref op => {
                op.written().is_some_and(|var| module.vars[var.index()].scope == Scope::Global)
            }
        };
        let reached = self.calls().reachable_through(callbacks, is_called);
        let models = reached.into_iter().filter(|&func| module.is_model(func));
        models.flat_map(|func| self.bodies.of(func)).any(writes_state)
    }
}

/// Whether an operation changes neither memory nor a global variable, and polls nothing.
fn is_harmless(module: &Module, op: &Op) -> bool {
    match op {
        Op::Store { .. } | Op::Zero { .. } | Op::Unsupported { .. } => false,
        Op::Havoc { origin, .. } if origin.unmodelled() == Some(POLL) => false,
        Op::Object(op) => matches!(**op, ObjectOp::Check(_)),
        op => op.written().is_none_or(|var| module.vars[var.index()].scope != Scope::Global),
    }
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

/// Reduces termination to reachability. Adds to the loops and recursions of `module` guards that
/// fail if a state repeats, and probes that test guessed ranking functions.
pub fn instrument(
    module: &mut Module,
    annotations: &Annotations<'_>,
    options: &Options,
) -> Instrumentation {
    let stated = stated::extract(module, annotations.measures);
    let overview = Overview::new(module, annotations);
    let cycles = cycles::find(module, &overview);
    let waiting = cycles.iter().filter(|cycle| waits::waits_for_input(module, &overview, cycle));
    let waiting = waiting.map(|cycle| cycle.span).collect();
    let states = Vec::from_iter(cycles.iter().map(|cycle| State::of(module, &overview, cycle)));
    let component = |module: &Module, cycle: &Cycle| {
        let is_mutual = matches!(cycle.shape, Shape::Recursion { is_direct: false, .. });
        is_mutual.then(|| overview.calls().component(module.graph.func(cycle.head)))
    };
    let (mut probes, mut members) = (Vec::new(), BTreeMap::<_, Vec<_>>::new());
    let (mut rankings, mut probe_count, mut moves_pointer) = (Vec::new(), 0, false);
    for ((id, cycle), state) in (0..).map(CycleId).zip(&cycles).zip(&states) {
        let mut candidates = Candidate::all(module, annotations, &overview, cycle, state);
        if let Some(component) = component(module, cycle) {
            let candidates = std::mem::take(&mut candidates);
            members.entry(component).or_default().push(Member { id, cycle, candidates });
        }
        if let Some((candidate, direction)) = overview.counter(module, cycle, &candidates) {
            moves_pointer |= candidate.counter().is_some_and(|counter| counter.is_pointer);
            let components = vec![(candidate.quantity, direction)];
            rankings.push(Ranking { cycle: id, components, probes: Vec::new() });
            candidates.clear();
        }
        let terms = stated.of_loops.get(&cycle.head).cloned().unwrap_or_default();
        let own = Probes::new(module, cycle, terms, candidates, &mut probe_count);
        rankings.extend(own.rankings(id));
        probes.push(own);
    }
    let as_group =
        |(at, members): (_, Vec<_>)| (at, Group::new(module, &members, &mut probe_count));
    let groups = BTreeMap::from_iter(members.into_iter().map(as_group));
    rankings.extend(groups.values().flat_map(Group::rankings));
    let counters = Counters::add(module, &overview, &cycles, options);
    let first_generated = module.graph.edges.len();
    for (at, cycle) in cycles.iter().enumerate() {
        let lasso =
            Lasso::new(module, &overview, cycle, CycleId(at as u32), &states[at], &counters);
        let group = component(module, cycle).map(|component| &groups[&component]);
        emit(module, cycle, &lasso, &probes[at], group);
    }
    let is_load = |at: &usize| matches!(module.graph.edges[*at].op, Op::Load { .. });
    let loads = (first_generated..module.graph.edges.len()).filter(is_load).collect();
    let mut assumptions = vec![RETURNS.into()];
    if moves_pointer && !options.faults.contains(&cfa::Fault::OutOfBoundsRead) {
        assumptions.push(ACCESSES.into());
    }
    Instrumentation {
        cycles: Cycles { rankings, waiting, terms: stated.texts },
        loads,
        assumptions,
    }
}

/// Inserts the non-termination guard (`lasso`) and the ranking-function `probes` of one loop or
/// recursion. A mutually recursive function uses the probes of its `group`.
fn emit(module: &mut Module, cycle: &Cycle, lasso: &Lasso, probes: &Probes, group: Option<&Group>) {
    let (leaving, func) = (module.graph.leaving(), module.graph.func(cycle.head));
    Builder::at_node(module, cycle.head, leaving.of(cycle.head.index()), cycle.span, |code| {
        lasso.save(code);
        probes.remember(code);
        group.inspect(|group| group.remember(code, func));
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
                let Op::Call { callee, .. } = module.graph.edges[at].op else {
                    unreachable!("code before an edge leaves its operation in place");
                };
                let arguments = arguments_of(module, at);
                Builder::before(module, at, |code| {
                    match group {
                        Some(group) => group.test(code, (func, callee), &arguments),
                        None => probes.test(code, &arguments),
                    }
                    lasso.check_call(code, is_direct.then_some(&arguments));
                });
                Builder::after(module, at, |code| lasso.return_from_call(code));
            }
        }
    }
}

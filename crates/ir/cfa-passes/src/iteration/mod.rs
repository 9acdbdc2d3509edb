// SPDX-License-Identifier: Apache-2.0
//! Replaces each loop that has a contract by one arbitrary iteration (Barnett and Leino,
//! *Weakest-Precondition of Unstructured Programs*, 2005).
//!
//! The front end lowers the clauses, and marks the places in capitals, at which this pass adds code:
//!
//! ```text
//! ENTRY                             computes the targets
//! if (C) {
//!   assert(I); HAVOC; assume(I);    gives them, and the variables that the loop writes, any values
//! }
//! BEGIN                             makes them the current frame, until the loop is left
//! while (C) B                       its back edges are redirected to STEP
//!
//! STEP: assert(I); STOP             checks that the havoc covers the pointers and Booleans
//! ```
//!
//! If the first iteration is *peeled*, it runs from the real state: HAVOC does nothing the first time, and
//! STOP then leads back to it once. So what that iteration has found about unchanged data stays known.
//!
//! The loop is the natural loop of its head, so what precedes a `break` or `return` is no part of it.
//! For loop abstraction, `guessed` marks the same places, with guesses in place of clauses.

mod guessed;
mod lazy_havoc;
mod targets;
mod writes;

use std::ops::Range;

use cfa::{Adjacency, EdgeId, FuncId, Mark, Module, NodeId, Op, Role, Scope, VarId};
use indexmap::IndexSet;
use rustc_hash::{FxHashMap, FxHashSet};

pub(crate) use self::guessed::permits_guesses;
pub use self::guessed::{GuessedLoop, Places, Quantity, abstract_loops};
use self::targets::booleans_of;
use self::targets::havoc_target;
use self::targets::havoc_variable;
use self::targets::objects_of;
use self::targets::refuse_invalid_booleans;
use self::targets::refuse_moves;
use self::targets::target_of;
pub use self::targets::{Contents, Target};
use self::writes::Width;
pub use self::writes::{Access, Base, Hints, Pointer, Restricted, Write, Writes, Written};
use crate::Sites;
use crate::frames::{Frame, FrameKind, Frames, Slots};
use crate::long_jumps::LongJumps;
use cfa::Builder;

/// If a loop writes more elements of one array than this at constant indices, the whole array
/// becomes one target of the loop's frame.
const MAX_ELEMENTS: usize = 8;

const OUTSIDE_ENCLOSING_FRAME: &str = "write that needs an assigns clause in a loop contract";

/// The loops that have contracts, and what the source says about their writes.
#[derive(Clone, Default)]
pub struct LoopContracts {
    /// The loops. Each loop precedes the loops that are nested in it.
    pub loops: Vec<LoopContract>,
    /// The variables of type `_Bool` or of pointer type, which a havoc must not give arbitrary
    /// bits.
    pub variables: FxHashMap<VarId, Restricted>,
    /// Facts about the source that help to guess which memory a loop writes.
    pub hints: Hints,
}

/// A loop with a contract. The places at which the pass adds code (see the module documentation)
/// are given as skip edges.
#[derive(Clone, Default)]
pub struct LoopContract {
    /// The skip edge at which the targets, the ranges of memory that the loop may write, are
    /// computed.
    pub entry: EdgeId,
    /// The skip edge at which the memory and the variables that the loop may write are havocked.
    pub havoc: EdgeId,
    /// Where the checks after an iteration begin. No edge leads there yet.
    pub step: EdgeId,
    /// The skip edge at which the checks after an iteration end.
    pub stop: EdgeId,
    /// Where the frame of the loop begins.
    pub begin: EdgeId,
    /// The edge that enters the loop's head.
    pub first: EdgeId,
    /// The indices of the variables that are declared in the loop.
    pub own: Range<usize>,
    /// Whether the loop has no clause `assigns`, so that its targets are guessed.
    pub is_inferred: bool,
    /// Whether the whole contract is a guess, so that its frame may contain any object.
    pub is_guessed: bool,
    /// Whether the loop's first iteration is peeled.
    pub is_peeled: bool,
    /// The variables that the loop's clauses list.
    pub variables: Vec<VarId>,
    /// The memory that the loop's clauses list. The front end checks it against the enclosing
    /// frame.
    pub targets: Vec<Target>,
    /// The variables with the addresses of the locals in memory that the loop assigns by name.
    pub locals: FxHashSet<VarId>,
}

/// The edges of a natural loop, by their indices.
struct NaturalLoop {
    /// The edges of the loop that may lead to the head again.
    repeating: Vec<usize>,
    /// The back edges: the edges of `repeating` that end at the loop head.
    back: Vec<usize>,
    /// The edges that leave the loop for code that does anything.
    exits: Vec<usize>,
    /// Whether a path from the entry of the function gets into the loop without passing the head.
    has_other_entry: bool,
}

/// How a loop with a contract will be replaced by one iteration: its edges, the variables and
/// memory to havoc, and any obstacle.
struct Plan {
    graph: NaturalLoop,
    variables: IndexSet<VarId>,
    /// The memory that the loop is guessed to write and that no clause lists.
    guesses: IndexSet<Access>,
    /// Why one iteration cannot stand for the loop.
    obstacle: Option<&'static str>,
}

/// The plans for the loops of a module, in the order of their contracts.
pub(crate) struct Plans(Vec<Plan>);

impl Plans {
    /// For each loop in `contracts`, determines its edges, what it writes, and whether anything
    /// prevents replacing it by one iteration.
    pub(crate) fn new(module: &Module, contracts: &LoopContracts, jumps: &LongJumps) -> Self {
        if contracts.loops.is_empty() {
            return Self(Vec::new());
        }
        let mut writes = Writes::new(module, &module.graph, &contracts.hints);
        let (leaving, entering) = (module.graph.leaving(), entering(module));
        let plan = |contract: &LoopContract| {
            let graph = NaturalLoop::of(module, contract.first.index(), &leaving, &entering);
            let running =
                writes.callees(&graph.repeating).chain([module.func_of(contract.begin.index())]);
            let running = FxHashSet::<FuncId>::from_iter(running);
            let has_long_jump =
                jumps.targets.iter().any(|call| graph.repeating.contains(&call.edge.index()))
                    || jumps
                        .jumps
                        .iter()
                        .any(|call| running.contains(&module.func_of(call.edge.index())));
            let obstacle = if graph.has_other_entry {
                Some("jump into a loop with a contract")
            } else {
                has_long_jump.then_some("'setjmp' or 'longjmp' beside a loop with a contract")
            };
            let found = writes.of_loop(&graph.repeating, contract.own.clone());
            let (variables, guesses) = frame(module, contract, found);
            Plan { graph, variables, guesses, obstacle }
        };
        Self(contracts.loops.iter().map(plan).collect())
    }

    /// The greatest number of targets (ranges of writable memory) that any of the loops has.
    pub(crate) fn most_targets(&self, contracts: &LoopContracts) -> usize {
        let loops = self.0.iter().zip(&contracts.loops);
        loops.map(|(plan, contract)| plan.guesses.len() + contract.targets.len()).max().unwrap_or(0)
    }

    /// Replaces each loop by one arbitrary iteration, and adds their frames to `frames`.
    pub(crate) fn apply(
        self,
        module: &mut Module,
        contracts: &LoopContracts,
        slots: &Slots,
        frames: &mut Frames,
        sites: &mut Sites,
    ) {
        for (plan, contract) in self.0.into_iter().zip(&contracts.loops) {
            match plan.obstacle {
                Some(obstacle) => refuse(module, contract, obstacle),
                None => {
                    mark(module, contract, sites);
                    frames.frames.push(cut(module, contract, plan, &contracts.variables, slots))
                }
            }
        }
    }
}

/// The indices of the edges that enter each node.
fn entering(module: &Module) -> Vec<Vec<usize>> {
    let mut entering = vec![Vec::new(); module.graph.len()];
    for (at, edge) in module.graph.edges.iter().enumerate() {
        entering[edge.dst.index()].push(at);
    }
    entering
}

impl NaturalLoop {
    fn of(module: &Module, first: usize, leaving: &Adjacency, entering: &[Vec<usize>]) -> Self {
        let edges = &module.graph.edges;
        let head = edges[first].dst;
        let back = Vec::from_iter(entering[head.index()].iter().copied().filter(|&at| at != first));
        let (mut nodes, mut repeating) = (IndexSet::from([head]), Vec::new());
        let mut open = back.clone();
        while let Some(at) = open.pop() {
            repeating.push(at);
            if nodes.insert(edges[at].src) {
                open.extend(&entering[edges[at].src.index()]);
            }
        }
        repeating.sort_unstable();
        let body = module.funcs[module.graph.func(head).index()].body.expect("it has a loop");
        // A failed assertion or assumption, for instance.
        let is_dead_end = |mut node: NodeId| {
            let mut seen = FxHashSet::default();
            while let &[only] = leaving.of(node.index())
                && edges[only as usize].op == Op::Skip
                && seen.insert(node)
            {
                node = edges[only as usize].dst;
            }
            node != body.exit && leaving.of(node.index()).is_empty()
        };
        let leaves = |at: &u32| !nodes.contains(&edges[*at as usize].dst);
        let exits = if leaving.of(head.index()).iter().all(leaves) {
            // The loop never repeats.
            vec![first]
        } else {
            let all = nodes.iter().flat_map(|node| leaving.of(node.index())).copied();
            all.filter(leaves)
                .map(|at| at as usize)
                .filter(|&at| !is_dead_end(edges[at].dst))
                .collect()
        };
        Self { repeating, back, exits, has_other_entry: nodes.contains(&body.entry) }
    }
}

/// Whether a frame may contain a variable or an object with this role. The front end refuses a
/// write to a static local in a loop, and the variables with the other excluded roles change
/// without being listed.
fn may_be_target(role: Role) -> bool {
    !matches!(role, Role::StaticLocal | Role::Errno | Role::LeakRoot | Role::ContractState)
}

/// Derives a loop's frame from its `writes`. Returns all variables to havoc, and the memory to
/// havoc beyond what the `assigns` clauses list. If the loop has such clauses, that memory is only
/// the locals that the loop assigns by name.
fn frame(
    module: &Module,
    contract: &LoopContract,
    writes: Vec<Write>,
) -> (IndexSet<VarId>, IndexSet<Access>) {
    let mut variables = IndexSet::from_iter(contract.variables.iter().copied());
    let mut guesses = IndexSet::new();
    for Write { callee, written, .. } in writes {
        match written {
            Written::Variable(var) => {
                let cfa::Var { scope, role, .. } = module.vars[var.index()];
                if scope != Scope::Global || contract.is_inferred && may_be_target(role) {
                    variables.insert(var);
                }
            }
            Written::Memory(Some(access)) => {
                let is_wanted = match access.pointer.base {
                    Base::Object(object) => {
                        contract.is_guessed
                            || contract.is_inferred
                                && may_be_target(module.objects[object.index()].role)
                    }
                    _ if contract.is_inferred => true,
                    Base::Value(address) => {
                        let local = module.exprs.converted_var(address);
                        local.is_some_and(|local| contract.locals.contains(&local))
                            && callee.is_none()
                            && access.width != Width::Any
                    }
                    Base::Loaded(..) => false,
                };
                if is_wanted {
                    guesses.insert(access);
                }
            }
            Written::Memory(None) => {}
        }
    }
    (variables, merged(&guesses))
}

/// Replaces writes to single elements of an array by one write to the whole array, if there are
/// more than `MAX_ELEMENTS` of them or `accesses` includes the whole array anyway.
fn merged(accesses: &IndexSet<Access>) -> IndexSet<Access> {
    let widened = |access: &Access| Access::new(access.pointer.clone(), Width::Any);
    let mut elements = FxHashMap::<Access, usize>::default();
    for access in accesses.iter().filter(|access| access.pointer.array.is_some()) {
        *elements.entry(widened(access)).or_default() += 1;
    }
    let merge = |access: &Access| {
        let array = widened(access);
        let has_many = elements.get(&array).is_some_and(|&count| count > MAX_ELEMENTS);
        let is_scalar = matches!(access.width, Width::Scalar(..));
        if is_scalar && (has_many || accesses.contains(&array)) { array } else { access.clone() }
    };
    accesses.iter().map(merge).collect()
}

/// Inserts an unsupported edge, described by `obstacle`, at the entry of the function whose loop
/// contract cannot be applied.
fn refuse(module: &mut Module, contract: &LoopContract, obstacle: &str) {
    let body =
        module.funcs[module.func_of(contract.begin.index()).index()].body.expect("it has a loop");
    let (leaving, span) = (module.graph.leaving(), module.graph[contract.begin].span);
    Builder::at_node(module, body.entry, leaving.of(body.entry.index()), span, |code| {
        code.emit(Op::Unsupported { construct: obstacle.into() });
    });
}

/// Adds the marks `IterationStart` and `IterationEnd` around the one iteration that replaces a
/// loop. They stand for the two ends of the removed back edge.
fn mark(module: &mut Module, contract: &LoopContract, sites: &mut Sites) {
    let span = module.graph[contract.begin].span;
    for (mark, at) in [
        (Mark::IterationStart, contract.begin.index()),
        (Mark::IterationEnd, contract.stop.index()),
    ] {
        let node = module.graph.node(module.func_of(at), true);
        Builder::after(module, at, |code| code.flow_to(node));
        sites.marks.push((mark, node, span));
    }
}

/// Replaces a loop by one arbitrary iteration: havocs what the loop may write, and redirects the
/// back edges to the checks after an iteration. Returns the loop's frame condition.
fn cut(
    module: &mut Module,
    contract: &LoopContract,
    Plan { graph, variables, guesses, .. }: Plan,
    types: &FxHashMap<VarId, Restricted>,
    slots: &Slots,
) -> Frame {
    let step = module.graph[contract.step].src;
    for at in graph.back {
        module.graph.edges[at].dst = step;
    }
    let is_pointer = |var: &VarId| types.get(var) == Some(&Restricted::Pointer);
    let pointers = Vec::from_iter(variables.iter().copied().filter(is_pointer));
    let (mut guessed, mut targets, mut objects) = (Vec::new(), Vec::new(), Vec::new());
    // Whether the guessed frame is left out, because it exceeds the enclosing one.
    let mut is_omitted = None;
    // Whether the current iteration is the peeled one.
    let mut is_first = None;
    Builder::after(module, contract.entry.index(), |code| {
        is_first = contract.is_peeled.then(|| code.flag(true));
        guessed.extend(guesses.iter().map(|access| target_of(code, access)));
        targets.extend(contract.targets.iter().chain(&guessed).cloned());
        // Where targets overlap, the one that can hold more values comes later.
        targets.sort_by_key(|target| target.restriction().is_none());
        objects = objects_of(code, &pointers, &targets);
        if contract.is_inferred && !contract.is_guessed && !guessed.is_empty() {
            is_omitted = Some(code.flag(false));
        }
    });
    let has_globals = contract.is_inferred
        && variables.iter().any(|var| module.vars[var.index()].scope == Scope::Global);
    let (mut again, mut havoc) = (None, None);
    Builder::after(module, contract.havoc.index(), |code| {
        again = is_first.map(|var| (var, code.fresh()));
        again.iter().for_each(|&(_, node)| code.flow_to(node));
        havoc = Some(code.current);
        if has_globals {
            let is_outside = slots.forbids_variables(code);
            code.unsupported_if(is_outside, OUTSIDE_ENCLOSING_FRAME);
        }
        let mut exceeds = code.module.exprs.truth_const(false);
        for target in &guessed {
            let is_outside = slots.is_outside(code, target.permit());
            exceeds = code.module.exprs.or(exceeds, is_outside);
        }
        exceeds = code.hidden(exceeds);
        // No proof can rest on such a guess. The other branch goes on without the guess, in the
        // enclosing frame, and so finds a write that really lies outside of that.
        if let Some(var) = is_omitted {
            code.when(exceeds, |code| {
                let gives_up = code.havoc(targets::input(), cfa::IntTy::INT);
                code.unsupported_if(gives_up, OUTSIDE_ENCLOSING_FRAME);
            });
            code.emit(Op::Assign { var, value: exceeds });
        } else {
            code.unsupported_if(exceeds, OUTSIDE_ENCLOSING_FRAME);
        }
        let after = is_first.map(|var| {
            let (is_first, after) = (code.module.read(var), code.fresh());
            let is_later = code.module.exprs.not(is_first);
            code.branch(is_later, after);
            after
        });
        for &var in &variables {
            havoc_variable(code, var, types.get(&var).copied());
        }
        let is_kept = code.module.exprs.not(exceeds);
        code.when(is_kept, |code| {
            for target in &targets {
                code.when(target.start, |code| havoc_target(code, target));
            }
        });
        after.into_iter().for_each(|node| code.flow_to(node));
    });
    let mut ends = Vec::from_iter(graph.exits.into_iter().map(EdgeId::new));
    let mut booleans = Vec::new();
    Builder::after(module, contract.begin.index(), |code| booleans = booleans_of(code, &targets));
    Builder::after(module, contract.stop.index(), |code| {
        let now = booleans_of(code, &targets);
        refuse_invalid_booleans(code, &booleans, &now);
        let now = objects_of(code, &pointers, &targets);
        refuse_moves(code, &objects, &now);
        if let Some((var, havoc)) = again {
            let (is_first, value, stop) =
                (code.module.read(var), code.module.exprs.truth_const(false), code.fresh());
            code.branch(is_first, stop);
            code.emit(Op::Assign { var, value });
            ends.push(code.module.graph.last_edge());
            code.flow_to(havoc);
            code.current = stop;
        }
    });
    Frame {
        kind: if contract.is_inferred { FrameKind::InferredLoop } else { FrameKind::Loop },
        havoc,
        begin: contract.begin,
        ends,
        permits: targets.iter().map(Target::permit).collect(),
        unless: is_omitted.map(|var| module.read(var)),
    }
}

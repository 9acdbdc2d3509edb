// SPDX-License-Identifier: Apache-2.0
//! The guard that fails when the state of a cycle repeats (Biere, Artho and Schuppan, 2002).
//!
//! The state is saved whenever the number of iterations is a power of two (Brent, 1980), so no input decides
//! when. It consists of the variables on which the course of an iteration depends, and of a counter of
//! *effects*: changes of memory, and inputs. A state that repeats therefore does so for ever.

use std::collections::BTreeMap;

use cfa::termination::CycleId;
use cfa::{
    BinOp, Check, CmpOp, ExprId, Fault, HavocOrigin, IntTy, Module, ObjectOp, Op, Operands,
    Options, Scope, UndefinedFunctions, VarId,
};
use cfa_analysis::read_variables;
use itertools::Itertools;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::cycles::{Cycle, Shape};
use crate::{Arguments, Overview, substituted};
use cfa::Builder;

const COUNTER: IntTy = IntTy { bits: 64, signed: false };
/// The number of iterations, or the recursion depth, at which a termination check fails even though
/// no state has repeated. No real execution gets that far.
const TOO_MANY: i128 = 1 << 63;
/// The model that starts a timer.
const START_TIMER: &str = "__start_timer";

/// The variables that an iteration may change, and whose values at its start may affect its course.
pub(crate) struct State(pub(super) Vec<VarId>);

impl State {
    pub(crate) fn of(module: &Module, overview: &Overview, cycle: &Cycle) -> Self {
        let called = overview.bodies.called_edges(&module.graph, &cycle.edges);
        let edges = [&cycle.edges[..], &called].concat();
        let flows = Flows::new(module, &edges);
        let relevant = flows.sources(flows.used.clone());
        let is_global = |var: &VarId| module.vars[var.index()].scope == Scope::Global;
        let written = |at: &usize| module.graph.edges[*at].op.written();
        let mut variables = match cycle.shape {
            Shape::Loop { .. } => {
                let own = cycle.edges.iter().filter_map(written).filter(|var| !is_global(var));
                live_at_head(module, cycle, own.filter(|var| relevant.contains(var)).unique())
            }
            Shape::Recursion { .. } => {
                module.funcs[module.graph.func(cycle.head).index()].params.clone()
            }
        };
        variables.extend(edges.iter().filter_map(written).filter(is_global).unique());
        variables.retain(|var| relevant.contains(var));
        Self(variables)
    }
}

/// How values flow between variables on some edges.
pub(crate) struct Flows {
    /// For each variable, the variables that it is computed from.
    operands: FxHashMap<VarId, Vec<VarId>>,
    /// The variables that the branches, checks and accesses on the edges use.
    used: Vec<VarId>,
}

impl Flows {
    pub(crate) fn new(module: &Module, edges: &[usize]) -> Self {
        let (mut used, mut operands) = (Vec::new(), FxHashMap::<VarId, Vec<VarId>>::default());
        for &at in edges {
            match &module.graph.edges[at].op {
                &Op::Assign { var, value } => {
                    operands.entry(var).or_default().extend(module.exprs.vars(value));
                }
                Op::Call { callee, args, result } => {
                    let callee = &module.funcs[callee.index()];
                    for (&param, &arg) in callee.params.iter().zip(args) {
                        operands.entry(param).or_default().extend(module.exprs.vars(arg));
                    }
                    if let Some(result) = *result {
                        operands.entry(result).or_default().extend(callee.ret);
                    }
                }
                op => used.extend(read_variables(&module.exprs, op)),
            }
        }
        Self { operands, used }
    }

    /// Some variables, and those whose values may flow into them.
    pub(crate) fn sources(&self, vars: Vec<VarId>) -> FxHashSet<VarId> {
        cfa::reachable(vars, |var| self.operands.get(&var).into_iter().flatten().copied())
    }
}

/// The variables among `vars` that an iteration of a loop may read before it writes them.
fn live_at_head(module: &Module, cycle: &Cycle, vars: impl Iterator<Item = VarId>) -> Vec<VarId> {
    let edges = &module.graph.edges;
    let leaving = cycle.edges.iter().map(|&at| (edges[at].src, at)).into_group_map();
    let reads = |&at: &usize| {
        read_variables(&module.exprs, &edges[at].op).into_iter().map(move |var| (var, at))
    };
    let readers = cycle.edges.iter().flat_map(reads).into_group_map();
    let is_live = |var: &VarId| {
        let keeps = |at: &&usize| edges[**at].op.written() != Some(*var);
        let successors = |node| leaving[&node].iter().filter(keeps).map(|&at| edges[at].dst);
        let unwritten = cfa::reachable([cycle.head], successors);
        readers.get(var).into_iter().flatten().any(|&at| unwritten.contains(&edges[at].src))
    };
    vars.filter(is_live).collect()
}

/// The global ghost counters that all non-termination checks share: one of side effects, and one of
/// the depth of each recursion.
pub(crate) struct Counters {
    effects: VarId,
    /// For each recursive component of the call graph, the number of its calls that have not returned.
    depths: BTreeMap<u32, VarId>,
    /// Whether the program may start a timer, which ends it unless it has a handler.
    has_timer: bool,
}

impl Counters {
    /// Creates the ghost counters, and inserts code that counts side effects (changes of memory and
    /// inputs) in all user code that one of `cycles` may run. A state repeats only if this count is
    /// unchanged.
    pub(crate) fn add(
        module: &mut Module,
        overview: &Overview,
        cycles: &[Cycle],
        options: &Options,
    ) -> Self {
        let effects = module.ghost("(effects)", COUNTER, Scope::Global);
        let mut depths = BTreeMap::new();
        for cycle in cycles.iter().filter(|it| matches!(it.shape, Shape::Recursion { .. })) {
            let component = overview.calls().component(module.graph.func(cycle.head));
            depths
                .entry(component)
                .or_insert_with(|| module.ghost("(depth)", COUNTER, Scope::Global));
        }
        let own = Vec::from_iter(cycles.iter().flat_map(|cycle| &cycle.edges).copied());
        let functions = overview.bodies.callees(&module.graph, &own);
        let mut impure =
            overview.bodies.functions_with(|at| is_effect(&module.graph.edges[at].op, options));
        impure.extend(overview.calls().reaching(overview.stubs.iter().copied()));
        let is_counted = |at: &usize| match module.graph.edges[*at].op {
            // The effects within the library count at its call.
            Op::Call { callee, .. } => {
                !overview.is_users(module, callee) && impure.contains(&callee)
            }
            Op::Havoc { .. } if overview.choices.contains(at) => false,
            ref op => is_effect(op, options),
        };
        let users = functions.iter().filter(|&&func| overview.is_users(module, func));
        let edges = own.iter().chain(users.flat_map(|&func| overview.bodies.of(func)));
        let counted = Vec::from_iter(edges.copied().unique().filter(is_counted));
        let previous = previous_values(module, &counted);
        for at in counted {
            let stored = match module.graph.edges[at].op {
                Op::Store { value, .. } => previous.get(&at).map(|&old| (old, value)),
                _ => None,
            };
            Builder::before(module, at, |code| {
                let changes = match stored {
                    Some((old, new)) => {
                        let old = code.module.read(old);
                        code.module.exprs.cmp(CmpOp::Ne, old, new)
                    }
                    None => code.module.exprs.truth_const(true),
                };
                add_to(code, effects, BinOp::Add, changes);
            });
        }
        // They are set before the constructors run.
        Builder::at_startup(module, Vec::new());
        let value = module.exprs.constant(COUNTER, 0);
        let zeros = depths.values().chain([&effects]).map(|&var| Op::Assign { var, value });
        Builder::at_nodes(module, [(module.start, zeros.collect())].into());
        let mut reached = overview.bodies.all().map(|at| module.func_of(at)).dedup();
        let has_timer = reached.any(|func| module.model_name(func) == Some(START_TIMER));
        Self { effects, depths, has_timer }
    }
}

/// Whether an operation may change memory, or reads an input that need not be the same next time.
fn is_effect(op: &Op, options: &Options) -> bool {
    match op {
        Op::Skip | Op::Assume { .. } | Op::Assign { .. } | Op::Load { .. } | Op::Call { .. } => {
            false
        }
        Op::Havoc { origin: HavocOrigin::Uninitialised | HavocOrigin::Padding, .. } => false,
        // By the rules of the competition, a program must end for every sequence of inputs.
        Op::Havoc { origin: HavocOrigin::Nondet { .. }, .. } => {
            options.undefined_functions != UndefinedFunctions::Competition
        }
        _ => !matches!(op.as_object(), Some(ObjectOp::Check(_) | ObjectOp::Query { .. })),
    }
}

/// Maps each of `stores` that directly follows a load from the same address, as in
/// `*left -= count`, to the variable with the loaded value. Such a store has no effect if it writes
/// that value back.
fn previous_values(module: &Module, stores: &[usize]) -> FxHashMap<usize, VarId> {
    let edges = &module.graph.edges;
    let entering = edges.iter().enumerate().map(|(at, edge)| (edge.dst, at)).into_group_map();
    let predecessor =
        |at: &usize| entering.get(&edges[*at].src)?.iter().copied().exactly_one().ok();
    let previous = |&store: &usize| {
        let Op::Store { addr, value, .. } = edges[store].op else { return None };
        for at in std::iter::successors(predecessor(&store), predecessor) {
            match edges[at].op {
                Op::Load { var, addr: loaded, .. } if loaded == addr => {
                    let is_number = !module.pointers.contains(&value)
                        && module.vars[var.index()].ty == module.exprs.ty(value);
                    let keeps_address = !module.exprs.vars(addr).contains(&var);
                    return (is_number && keeps_address).then_some((store, var));
                }
                Op::Skip => {}
                ref op if matches!(op.as_object(), Some(ObjectOp::Check(_))) => {}
                _ => return None,
            }
        }
        None
    };
    stores.iter().filter_map(previous).collect()
}

/// Emits `counter += amount` or `counter -= amount`.
fn add_to(code: &mut Builder<'_>, counter: VarId, op: BinOp, amount: ExprId) {
    let (old, amount) = (code.module.read(counter), code.module.exprs.cast(amount, COUNTER));
    let value = code.module.exprs.binary(op, old, amount);
    code.emit(Op::Assign { var: counter, value });
}

/// The ghost variables that detect non-termination of one loop or recursion, by saving its state
/// and testing whether the state recurs.
pub(crate) struct Lasso {
    cycle: CycleId,
    span: cfa::Span,
    is_loop: bool,
    /// The visits of the head since the loop was entered, or the depth of the recursion.
    counter: VarId,
    /// Whether a state that repeats does so for ever.
    is_conclusive: bool,
    /// Each variable of the state, with its saved copy.
    saved: Vec<(VarId, VarId)>,
}

impl Lasso {
    pub(crate) fn new(
        module: &mut Module,
        overview: &Overview,
        cycle: &Cycle,
        id: CycleId,
        State(variables): &State,
        counters: &Counters,
    ) -> Self {
        let func = module.graph.func(cycle.head);
        let (scope, is_loop) = (Scope::Local(func), matches!(cycle.shape, Shape::Loop { .. }));
        let counter = if is_loop {
            module.ghost("visits", COUNTER, scope)
        } else {
            counters.depths[&overview.calls().component(func)]
        };
        let copy = |&var: &VarId| (var, module.ghost("saved", module.vars[var.index()].ty, scope));
        let saved = variables.iter().chain([&counters.effects]).map(copy).collect();
        let is_conclusive = !counters.has_timer;
        Self { cycle: id, span: cycle.span, is_loop, counter, is_conclusive, saved }
    }

    /// Emits the code that resets the search for a repeated state when the loop is entered.
    pub(crate) fn reset(&self, code: &mut Builder<'_>) {
        for var in self.saved.iter().map(|&(_, copy)| copy).chain([self.counter]) {
            let value = code.module.exprs.constant(code.module.vars[var.index()].ty, 0);
            code.emit(Op::Assign { var, value });
        }
    }

    /// Emits the code that saves the state at the head of the cycle. A loop saves it when the
    /// iteration count is 0 or a power of two, and increments the count; a recursion saves it on
    /// every entry.
    pub(crate) fn save(&self, code: &mut Builder<'_>) {
        let copy_all = |code: &mut Builder<'_>| {
            for &(var, copy) in &self.saved {
                let value = code.module.read(var);
                code.emit(Op::Assign { var: copy, value });
            }
        };
        if !self.is_loop {
            return copy_all(code);
        }
        let (visits, exprs) = (code.module.read(self.counter), &mut code.module.exprs);
        let one = exprs.constant(COUNTER, 1);
        let fewer = exprs.binary(BinOp::Sub, visits, one);
        let other_bits = exprs.binary(BinOp::BitAnd, visits, fewer);
        let is_power_of_two = exprs.not(other_bits);
        code.when(is_power_of_two, copy_all);
        add_to(code, self.counter, BinOp::Add, one);
    }

    /// Builds the condition that the next iteration starts in the saved state. For a recursion,
    /// `arguments` has the new values of the parameters. The condition is false if a repetition
    /// would not prove non-termination.
    fn repeats(&self, module: &mut Module, arguments: &Arguments) -> ExprId {
        let mut all = module.exprs.truth_const(self.is_conclusive);
        for &(var, copy) in &self.saved {
            let (value, saved) = (module.read(var), module.read(copy));
            let value = substituted(&mut module.exprs, value, arguments);
            let is_same = module.exprs.cmp(CmpOp::Eq, value, saved);
            all = module.exprs.and(all, is_same);
        }
        all
    }

    /// Emits the guard that fails if the state `repeats`, or after too many iterations.
    fn guard(&self, code: &mut Builder<'_>, repeats: ExprId) {
        let (counter, exprs) = (code.module.read(self.counter), &mut code.module.exprs);
        let is_too_many = exprs.outside(counter, 0, TOO_MANY - 1);
        let (cond, operands) = (exprs.or(repeats, is_too_many), Operands::Cycle(self.cycle));
        let (fault, span) = (Fault::NonTermination, self.span);
        code.emit(Check::Guard { fault, span, cond, operands, is_fatal: false }.into());
    }

    /// Emits the guard on a back edge that fails if the loop's state equals the saved one, or after
    /// too many iterations. After a jump into the body, no state has been saved yet, so none is
    /// compared.
    pub(crate) fn check_iteration(&self, code: &mut Builder<'_>) {
        let is_saved = code.module.read(self.counter);
        let is_same = self.repeats(code.module, &Arguments::default());
        let repeats = code.module.exprs.and(is_saved, is_same);
        self.guard(code, repeats);
    }

    /// Emits the non-termination guard before a recursive call, and increments the recursion depth.
    /// `arguments` is given only if the function calls itself directly; otherwise just the depth is
    /// checked.
    pub(crate) fn check_call(&self, code: &mut Builder<'_>, arguments: Option<&Arguments>) {
        let repeats = match arguments {
            Some(arguments) => self.repeats(code.module, arguments),
            None => code.module.exprs.truth_const(false),
        };
        self.guard(code, repeats);
        let one = code.module.exprs.truth_const(true);
        add_to(code, self.counter, BinOp::Add, one);
    }

    /// Emits the decrement of the recursion depth after a recursive call.
    pub(crate) fn return_from_call(&self, code: &mut Builder<'_>) {
        let one = code.module.exprs.truth_const(true);
        add_to(code, self.counter, BinOp::Sub, one);
    }
}

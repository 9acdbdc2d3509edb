// SPDX-License-Identifier: Apache-2.0
//! Makes the module of a program executable in the [modelled world](World::Modelled).
//!
//! The module has all that proofs have: the models of the library, the hardware of firmware, contracts,
//! and the sizes and the byte order of the target. Its edges keep their indices, so the values that a
//! run chooses can be replayed on the program.

use std::collections::{BTreeMap, BTreeSet};

use cfa::{
    Adjacency, Body, Builder, Check, Construct, Fault, Filling, FuncId, Function, Guard,
    HavocOrigin, Module, NodeId, ObjectId, ObjectOp, Op, Operands, Program, Scope, Span, VarId,
};
use cfa_passes::{Executable, LinkedSymbols, Observed, World};
use rustc_hash::{FxHashMap, FxHashSet};
use steps::Cost;

/// Copying and preparing an edge.
const EDGE_COST: Cost = Cost::new(400);
/// The most locations that are searched for a read of an uninitialised variable.
const MAX_SEARCHED: usize = 1 << 10;

/// The executable form of `program`, in which reaching one of `targets` is a failure, and the spans
/// of the operations that lead to these targets.
pub(crate) fn executable(
    program: &Program,
    targets: &BTreeSet<NodeId>,
) -> (Executable, FxHashSet<Span>) {
    let mut module = program.checked.module.clone();
    module.graph = program.checked.replay_graph.clone();
    steps::charge(EDGE_COST, module.graph.edges.len());
    let chooses_uninitialised = !program.options.faults.contains(&Fault::UninitializedRead);
    let has_threads = module.has_threads();
    for edge in &mut module.graph.edges {
        if has_threads && edge.op == (Op::Unsupported { construct: Construct::Spawn }) {
            edge.op = Op::Skip;
        }
    }
    remove_unused_functions(&mut module);
    resolve_unspecified(&mut module, chooses_uninitialised);
    let mut open = remove_needless_guards(&mut module, program, targets);
    let initialiser = split_off_initialisers(&mut module);
    open.extend(mark_targets(&mut module, program, targets));
    // A replay has to know where an idle thread gives way.
    if !has_threads {
        cut_idle_loops(&mut module);
    }

    let entry = entry_function(&mut module);
    if has_threads && let Some(body) = &mut module.funcs[entry.index()].body {
        // The return becomes a dead end, at which the other threads still run.
        body.exit = module.graph.node_like(body.exit);
    }
    module.main = initialiser;
    let is_open = |guard: &&Guard| guard.target.is_some_and(|target| targets.contains(&target));
    let faults = program.guards.iter().filter(is_open).map(|guard| guard.fault).collect();
    let observed = Observed { faults, ..Observed::default() };
    let executable = Executable {
        module,
        world: World::Modelled { chooses_uninitialised },
        observed,
        lvalues: Default::default(),
        keeps_invalid_operations: false,
        functions: BTreeMap::new(),
        symbols: LinkedSymbols { entry: Some(entry), ..LinkedSymbols::default() },
    };
    (executable, open)
}

fn remove_unused_functions(module: &mut Module) {
    let mut used = FxHashSet::from_iter([module.main]);
    for at in module.reachable_edges() {
        if let Op::Call { callee, .. } = module.graph.edges[at].op {
            used.insert(callee);
        }
    }
    for (index, function) in module.funcs.iter_mut().enumerate() {
        function.body.take_if(|_| !used.contains(&FuncId::new(index)));
    }
}

/// Decides which of the values that the module leaves open are choices of a run. The others are
/// 0, as in a replay.
fn resolve_unspecified(module: &mut Module, chooses_uninitialised: bool) {
    let (leaving, startup) = (module.graph.leaving(), FxHashSet::from_iter(module.startup_edges()));
    for at in module.reachable_edges() {
        let edge = &module.graph.edges[at];
        module.graph.edges[at].op = match (&edge.op, edge.op.as_object()) {
            (&Op::Havoc { var, origin: HavocOrigin::Uninitialised }, _)
                if startup.contains(&at)
                    || chooses_uninitialised && may_be_read(module, &leaving, edge.dst, var) =>
            {
                let function = module.vars[var.index()].name.clone();
                Op::Havoc { var, origin: HavocOrigin::Output { function } }
            }
            (_, Some(&ObjectOp::Fill { to, value: Filling::Unmodelled { .. }, size })) => {
                ObjectOp::Fill { to, value: Filling::Byte(module.word(0)), size }.into()
            }
            (_, Some(ObjectOp::When(..) | ObjectOp::UnlessSameObject(..))) => Op::Skip,
            _ => continue,
        };
    }
}

/// Whether a path from `start` may read a variable before it writes the variable.
fn may_be_read(module: &Module, leaving: &Adjacency, start: NodeId, var: VarId) -> bool {
    let Scope::Local(function) = module.vars[var.index()].scope else { return true };
    let (mut pending, mut seen) = (vec![start], FxHashSet::default());
    while let Some(node) = pending.pop() {
        for edge in leaving.of(node.index()).iter().map(|&at| &module.graph.edges[at as usize]) {
            let reads = |&operand: &_| module.exprs.vars(operand).contains(&var);
            if seen.len() > MAX_SEARCHED || edge.op.operands().iter().any(reads) {
                return true;
            }
            if edge.op.written() != Some(var) && seen.insert(edge.dst) {
                pending.push(edge.dst);
            }
        }
    }
    module.funcs[function.index()].ret == Some(var)
}

/// Removes the checks that neither lead to one of `targets` nor end an execution of `program`.
/// Returns the spans of the operations that lead to one.
fn remove_needless_guards(
    module: &mut Module,
    program: &Program,
    targets: &BTreeSet<NodeId>,
) -> FxHashSet<Span> {
    let (mut open, mut is_needed) = (FxHashSet::default(), FxHashMap::<usize, bool>::default());
    for &(ref guard, at) in &program.derivation.guards {
        let Some(edge) = module.graph.edges.get(at) else { continue };
        let is_target = guard.target.is_some_and(|target| targets.contains(&target));
        let ends_execution =
            guard.target.map(|target| program.node(target)).is_some_and(|target| {
                !target.entering.is_empty() && target.leaving.is_empty() && guard.fault.is_fatal()
            });
        *is_needed.entry(at).or_default() |= is_target || ends_execution;
        if is_target {
            open.extend([guard.span, edge.span]);
        }
    }
    for (at, edge) in module.graph.edges.iter_mut().enumerate() {
        let is_check = match edge.op.as_object() {
            // It is also a switch point.
            Some(ObjectOp::Check(Check::Guard { operands: Operands::Shared(_), .. })) => false,
            op => matches!(op, Some(ObjectOp::Check(_))),
        };
        if is_check && is_needed.get(&at) != Some(&true) {
            edge.op = Op::Skip;
        }
    }
    open
}

/// Puts a guard that always fails before each location among `targets`. Returns their spans.
fn mark_targets(module: &mut Module, program: &Program, targets: &BTreeSet<NodeId>) -> Vec<Span> {
    let locations = program.derivation.nodes.iter().take(module.graph.len()).enumerate();
    let mut markers = BTreeMap::new();
    for (index, location) in locations {
        if let Some(target) = location.filter(|location| targets.contains(location)) {
            let node = NodeId::new(index);
            markers.insert(node, (module.graph.node_like(node), target));
        }
    }
    let entries = module.funcs.iter_mut().filter_map(|it| Some(&mut it.body.as_mut()?.entry));
    let destinations = module.graph.edges.iter_mut().map(|edge| &mut edge.dst);
    for node in destinations.chain(entries).chain([&mut module.start]) {
        *node = markers.get(node).map_or(*node, |&(marker, _)| marker);
    }
    let (fault, cond) = (Fault::UnreachableReached, module.exprs.truth_const(true));
    let mut spans = Vec::new();
    for (node, (marker, target)) in markers {
        let cfa::Node { leaving, entering, .. } = program.node(target);
        let edge = leaving.first().or(entering.first());
        let span = edge.map(|&edge| program.edge(edge).span).unwrap_or_default();
        let guard = Check::Guard { fault, span, cond, operands: Operands::None, is_fatal: false };
        module.graph.edge(marker, node, guard.into(), span);
        spans.push(span);
    }
    spans
}

/// Turns each loop without effects and exits, such as `for (;;) {}`, into a dead end.
fn cut_idle_loops(module: &mut Module) {
    let leaving = module.graph.leaving();
    // The start of the walk that has visited each location.
    let mut visitors = vec![None; module.graph.len()];
    for start in 0..visitors.len() {
        let mut node = start;
        while visitors[node].is_none()
            && let &[at] = leaving.of(node)
            && module.graph.edges[at as usize].op == Op::Skip
        {
            visitors[node] = Some(start);
            let next = module.graph.edges[at as usize].dst;
            if visitors[next.index()] == Some(start) {
                module.graph.edges[at as usize].dst = module.graph.node_like(next);
            }
            node = next.index();
        }
    }
}

/// Moves the constant stores before the entry function into a function that runs only once, and
/// returns that function. The objects without an initialiser get contents in each run.
fn split_off_initialisers(module: &mut Module) -> FuncId {
    let startup = FxHashSet::from_iter(module.startup_edges());
    let (leaving, mut node) = (module.graph.leaving(), module.start);
    let (mut stores, mut initialised) = (Vec::new(), FxHashSet::default());
    let stored_object = |module: &Module, at: usize| match module.graph.edges[at].op {
        Op::Store { addr, .. } | Op::Zero { addr, .. } => Some(module.exprs.as_address(addr)?.0),
        _ => None,
    };
    initialised.extend(startup.iter().filter_map(|&at| stored_object(module, at)));
    while let &[at] = leaving.of(node.index())
        && startup.contains(&(at as usize))
    {
        let is_global = |object: ObjectId| module.objects[object.index()].scope == Scope::Global;
        let is_static = stored_object(module, at as usize).is_some_and(is_global);
        let edge = &mut module.graph.edges[at as usize];
        if is_static && edge.op.operands().iter().all(|&it| module.exprs.vars(it).is_empty()) {
            stores.push(std::mem::replace(&mut edge.op, Op::Skip));
        }
        node = edge.dst;
    }
    for &at in &startup {
        if let Some(object) = stored_object(module, at) {
            module.objects[object.index()].constant = false;
        }
    }
    let mut choices = Vec::new();
    for (id, object) in (0..).map(ObjectId::new).zip(&mut module.objects) {
        let is_declared = object.scope == Scope::Global && object.visible.is_some();
        if is_declared && object.table.is_none() && !initialised.contains(&id) {
            object.constant = false;
            choices.push(ObjectOp::StorageLive(id).into());
        }
    }
    Builder::at_startup(module, choices);
    let span = module.funcs[module.main.index()].span;
    let (function, body) = module.add_function("(start)", span);
    let end = module.graph.chain(body.entry, stores, span);
    module.graph.edge(end, body.exit, Op::Skip, span);
    function
}

/// The function that starts where the module starts, and goes on into its entry function.
fn entry_function(module: &mut Module) -> FuncId {
    let main = &module.funcs[module.main.index()];
    let body = main.body.map(|body| Body { entry: module.start, ..body });
    let whole = Function { body, ..main.clone() };
    let calls_main = |op: &Op| matches!(*op, Op::Call { callee, .. } if callee == module.main);
    if module.graph.edges.iter().any(|edge| calls_main(&edge.op)) {
        module.funcs.push(whole);
        FuncId::new(module.funcs.len() - 1)
    } else {
        module.funcs[module.main.index()] = whole;
        module.main
    }
}

// SPDX-License-Identifier: Apache-2.0
//! Static properties of a module.

use std::collections::BTreeMap;

use cfa::objects::Check;
use cfa::{
    AllocKind, Construct, EdgeId, ExprId, ExprKind, Fault, FuncId, Module, ObjectId, ObjectOp, Op,
    PointerExpr, Program, Scope, VarId, maps_memory, sends_bytes,
};
use cfa_analysis::{CallGraph, Interference};
use fixedbitset::FixedBitSet;
use rustc_hash::{FxHashMap, FxHashSet};

/// What a static initialiser stores.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Scalar {
    Number(i128),
    Address(ObjectId, i64),
}

/// The contents of a static object at the start of the program.
#[derive(Default, Debug)]
pub(crate) struct InitialContents {
    /// By offset, each with its size in bytes. They do not overlap.
    pub(crate) scalars: BTreeMap<i64, (i64, Scalar)>,
    /// Whether all other bytes are zero.
    pub(crate) is_zeroed: bool,
    /// Whether later initialisers write to it as well.
    pub(crate) is_continued: bool,
}

pub(crate) struct Tables {
    /// Whether each variable occurs with pointer type.
    pub(crate) is_pointer: Vec<bool>,
    /// The temporaries that are stored as they are. One that is uninitialised makes memory indeterminate.
    pub(crate) is_stored: FixedBitSet,
    /// Whether the user's code assigns to each variable after the start of the program.
    pub(crate) is_users: Vec<bool>,
    pub(crate) tree_sizes: Vec<u32>,
    /// The edges that execute before the entry function.
    pub(crate) startup: FixedBitSet,
    /// The objects that are initialised by constants alone.
    pub(crate) initial: FxHashMap<ObjectId, InitialContents>,
    /// The edges that need no transfer: those initialisers, and the repetitions of a fill.
    pub(crate) redundant: FixedBitSet,
    pub(crate) calls: CallGraph,
    /// The declared local objects of each function, and its edges that allocate on the stack.
    pub(crate) locals: Vec<Vec<ObjectId>>,
    pub(crate) stack_sites: Vec<Vec<EdgeId>>,
    /// The functions that may return an object that they have allocated.
    pub(crate) allocators: FxHashSet<FuncId>,
    /// The global temporaries that are tested right after calls, as that for a `longjmp` in progress is.
    pub(crate) statuses: Vec<VarId>,
    /// For the last case of each call through a pointer, that pointer.
    pub(crate) callees: FxHashMap<EdgeId, ExprId>,
    /// The edges at which a call through a pointer selects a function.
    pub(crate) selections: FxHashSet<EdgeId>,
    /// Whether the program may execute the contents of an object.
    pub(crate) may_execute_data: bool,
    /// The edges that check a buffer whose bytes leave the program.
    pub(crate) outputs: FxHashSet<EdgeId>,
    /// The number of edges of each function.
    pub(crate) sizes: Vec<usize>,
    pub(crate) interference: Interference,
}

impl Tables {
    pub(crate) fn new(program: &Program) -> Self {
        let module = &program.derivation.module;
        let edges = module.reachable_edges();
        let operations = edges.iter().map(|&at| (module.func_of(at), &module.graph.edges[at].op));
        let calls = CallGraph::from_operations(module.funcs.len(), operations);
        let mut locals = vec![Vec::new(); module.funcs.len()];
        for (index, object) in module.objects.iter().enumerate() {
            if let Scope::Local(func) = object.scope {
                locals[func.index()].push(ObjectId::new(index));
            }
        }
        let mut entering = vec![Vec::new(); module.graph.len()];
        let mut sizes = vec![0; module.funcs.len()];
        for &at in &edges {
            sizes[module.func_of(at).index()] += 1;
            entering[module.graph.edges[at].dst.index()].push(at);
        }
        let predecessor = |at: usize| match entering[module.graph.edges[at].src.index()][..] {
            [only] => Some(only),
            _ => None,
        };
        let mut redundant = FixedBitSet::with_capacity(module.graph.edges.len());
        let initial = initial_contents(module, &mut redundant);
        let mut stack_sites = vec![Vec::new(); module.funcs.len()];
        let (mut statuses, mut callees) = (Vec::new(), FxHashMap::default());
        let mut is_stored = FixedBitSet::with_capacity(module.vars.len());
        let (leaving, mut selections) = (module.graph.leaving(), FxHashSet::default());
        for &at in &edges {
            let mut earlier = std::iter::successors(predecessor(at), |&at| predecessor(at))
                .map(|at| &module.graph.edges[at].op)
                .filter(|op| **op != Op::Skip);
            match module.graph.edges[at].op {
                Op::Alloc { kind: AllocKind::Stack | AllocKind::VariableLength, .. } => {
                    stack_sites[module.func_of(at).index()].push(EdgeId::new(at));
                }
                Op::Store { value, .. } => {
                    // The null pointer at the end of `argv` is implied.
                    if matches!(earlier.next(), Some(Op::Alloc { kind: AllocKind::Arguments, .. }))
                        && module.exprs.as_const(value) == Some(0)
                    {
                        redundant.insert(at);
                    }
                    if let ExprKind::Var(var) = module.exprs.get(value).kind
                        && module.vars[var.index()].temporary
                    {
                        is_stored.insert(var.index());
                    }
                }
                Op::Zero { addr, size, .. } => {
                    if let Some(&Op::Zero { addr: other, size: bytes, .. }) = earlier.next()
                        && (addr, size) == (other, bytes)
                    {
                        redundant.insert(at);
                    }
                }
                Op::Assume { cond, .. } => {
                    if let ExprKind::Var(var) = module.exprs.get(cond).kind
                        && let data = &module.vars[var.index()]
                        && data.temporary
                        && data.scope == Scope::Global
                        && !statuses.contains(&var)
                        && matches!(earlier.next(), Some(Op::Call { result, .. }) if *result != Some(var))
                    {
                        statuses.push(var);
                    }
                }
                Op::Unsupported { construct: Construct::InvalidCallee } => {
                    let pointer = earlier.take(2).find_map(|op| tested_for_null(module, op));
                    callees.extend(pointer.map(|pointer| (EdgeId::new(at), pointer)));
                    // The tests that have failed lead here. Their other sides are the selections.
                    let path = std::iter::successors(predecessor(at), |&at| predecessor(at));
                    let tests =
                        path.filter(|&at| matches!(module.graph.edges[at].op, Op::Assume { .. }));
                    for test in tests
                        .take_while(|&test| pointer.is_some_and(|it| is_case(module, test, it)))
                    {
                        let sides = leaving.of(module.graph.edges[test].src.index());
                        let other = sides.iter().filter(|&&side| side as usize != test);
                        selections.extend(other.map(|&side| EdgeId::new(side as usize)));
                    }
                }
                _ => {}
            }
        }
        let startup = FixedBitSet::from_iter(module.startup_edges());
        let mut is_users = vec![false; module.vars.len()];
        for &at in edges
            .iter()
            .filter(|&&at| !startup.contains(at) && !module.is_model(module.func_of(at)))
        {
            if let Some(var) = module.graph.edges[at].op.written() {
                is_users[var.index()] = !module.vars[var.index()].temporary;
            }
        }
        Self {
            is_users,
            is_pointer: module.pointer_variables(),
            is_stored,
            tree_sizes: module.exprs.tree_sizes(),
            startup,
            initial,
            redundant,
            calls,
            locals,
            stack_sites,
            allocators: allocators(module, &edges),
            statuses,
            callees,
            selections,
            may_execute_data: program.calls.iter().any(|(name, ..)| maps_memory(name)),
            outputs: outputs(program, &edges),
            sizes,
            interference: Interference::new(program),
        }
    }
}

/// Those of some edges that check a buffer which a call of `fwrite` or the like reads.
fn outputs(program: &Program, edges: &[usize]) -> FxHashSet<EdgeId> {
    let calls = Vec::from_iter(program.calls.iter().filter(|(name, ..)| sends_bytes(name)));
    let all = &program.derivation.module.graph.edges;
    let stream_of = |edge: &cfa::Edge| match edge.op.as_object() {
        Some(&ObjectOp::Check(Check::Stream(stream))) => Some(stream),
        _ => None,
    };
    // The access check of a stream argument is not that of a buffer.
    let streams = FxHashSet::from_iter(all.iter().filter_map(stream_of));
    let is_output = |&at: &usize| {
        let cfa::Edge { op, span, .. } = &all[at];
        let Some(ObjectOp::Check(Check::Access { pointer, write: false, .. })) = op.as_object()
        else {
            return false;
        };
        !streams.contains(pointer)
            && calls.iter().any(|(_, _, call)| {
                call.file == span.file && call.start <= span.start && span.end <= call.end
            })
    };
    edges.iter().copied().filter(is_output).map(EdgeId::new).collect()
}

/// Whether an edge tests a pointer for being the address of a function.
fn is_case(module: &Module, edge: usize, pointer: ExprId) -> bool {
    let Op::Assume { cond, .. } = module.graph.edges[edge].op else { return false };
    let ExprKind::Cmp(_, left, right) = module.exprs.get(cond).kind else { return false };
    let is_function = |(object, _): (ObjectId, i64)| module.objects[object.index()].size == 0;
    left == pointer && module.exprs.as_address(right).is_some_and(is_function)
}

/// The pointer of the guard that precedes the last case of a call through it.
fn tested_for_null(module: &Module, op: &Op) -> Option<ExprId> {
    let &ObjectOp::Check(Check::Guard { fault: Fault::NullDereference, cond, .. }) =
        op.as_object()?
    else {
        return None;
    };
    match module.exprs.get(cond).kind {
        ExprKind::Not(pointer) => Some(pointer),
        _ => None,
    }
}

/// The contents of the objects whose initialisers are constants. Their edges are added to `redundant`.
fn initial_contents(
    module: &Module,
    redundant: &mut FixedBitSet,
) -> FxHashMap<ObjectId, InitialContents> {
    let (exprs, leaving) = (&module.exprs, module.graph.leaving());
    let entry = module.funcs[module.main.index()].body.map(|body| body.entry);
    let mut found = FxHashMap::<ObjectId, (InitialContents, Vec<usize>)>::default();
    let (mut node, mut irregular) = (module.start, FxHashSet::default());
    while let &[at] = leaving.of(node.index())
        && Some(node) != entry
    {
        let edge = &module.graph.edges[at as usize];
        node = edge.dst;
        let (addr, bytes, value) = match (&edge.op, edge.op.as_object()) {
            (&Op::Store { addr, value, .. }, _) => {
                let address = exprs.as_address(value).map(|(to, at)| Scalar::Address(to, at));
                let bytes = i128::from(exprs.ty(value).bits / 8);
                (addr, Some(bytes), exprs.as_const(value).map(Scalar::Number).or(address))
            }
            (&Op::Zero { addr, size, .. }, _) => (addr, exprs.as_const(size), None),
            (_, Some(&(ObjectOp::Copy { to, .. } | ObjectOp::Fill { to, .. }))) => (to, None, None),
            (Op::Skip | Op::Assign { .. } | Op::Havoc { .. } | Op::Alloc { .. }, _) => continue,
            (_, Some(ObjectOp::StorageLive(_) | ObjectOp::StorageDead(_))) => continue,
            // The library sets itself up.
            (Op::Call { callee, args, .. }, _) if args.is_empty() && module.is_model(*callee) => {
                continue;
            }
            _ => break,
        };
        let Some((object, offset)) = exprs.as_address(addr) else { break };
        let (contents, edges) = found.entry(object).or_default();
        edges.push(at as usize);
        let size = i128::from(module.objects[object.index()].size);
        match (bytes, value) {
            (Some(bytes), Some(value)) if is_vacant(contents, offset, bytes as i64) => {
                contents.scalars.insert(offset, (bytes as i64, value));
            }
            (Some(bytes), None)
                if matches!(edge.op, Op::Zero { .. })
                    && (offset, bytes) == (0, size)
                    && contents.scalars.is_empty() =>
            {
                contents.is_zeroed = true;
            }
            _ => _ = irregular.insert(object),
        }
    }
    found.retain(|object, _| {
        !irregular.contains(object) && module.objects[object.index()].scope == Scope::Global
    });
    let mut contents = FxHashMap::default();
    for (object, (initial, edges)) in found {
        redundant.extend(edges);
        contents.insert(object, initial);
    }
    for at in module.startup_edges().into_iter().filter(|&at| !redundant.contains(at)) {
        let op = &module.graph.edges[at].op;
        if let (&(Op::Store { addr, .. } | Op::Zero { addr, .. }), _)
        | (_, Some(&(ObjectOp::Copy { to: addr, .. } | ObjectOp::Fill { to: addr, .. }))) =
            (op, op.as_object())
            && let Some(initial) =
                exprs.as_address(addr).and_then(|(object, _)| contents.get_mut(&object))
        {
            initial.is_continued = true;
        }
    }
    contents
}

fn is_vacant(contents: &InitialContents, offset: i64, bytes: i64) -> bool {
    let last = contents.scalars.range(..offset + bytes).next_back();
    last.is_none_or(|(&start, &(length, _))| start + length <= offset)
}

/// The functions whose results may come from an allocation, by way of variables and calls.
fn allocators(module: &Module, edges: &[usize]) -> FxHashSet<FuncId> {
    let (mut fresh, mut flows) = (Vec::new(), FxHashMap::<VarId, Vec<VarId>>::default());
    for &at in edges {
        match module.graph.edges[at].op {
            Op::Alloc { var, kind: AllocKind::Heap, .. } => fresh.push(var),
            Op::Assign { var, mut value } if module.vars[var.index()].scope != Scope::Global => {
                while let ExprKind::Pointer(PointerExpr::Offset { base, .. }) =
                    module.exprs.get(value).kind
                {
                    value = base;
                }
                if let Some(source) = module.exprs.converted_var(value) {
                    flows.entry(source).or_default().push(var);
                }
            }
            Op::Call { callee, result: Some(result), .. } => {
                if let Some(ret) = module.funcs[callee.index()].ret {
                    flows.entry(ret).or_default().push(result);
                }
            }
            _ => {}
        }
    }
    let reached = cfa::reachable(fresh, |var| flows.get(&var).into_iter().flatten().copied());
    let returns_fresh =
        |func: &FuncId| module.funcs[func.index()].ret.is_some_and(|ret| reached.contains(&ret));
    (0..module.funcs.len()).map(FuncId::new).filter(returns_fresh).collect()
}

// SPDX-License-Identifier: Apache-2.0
//! Computes the static properties of a module that the memory domain consults.
//!
//! They are computed once, before its pass.
//!
//! ```
//! let text = "void *malloc(unsigned long);
//!     void *wrapper(unsigned long size) { return malloc(size); }
//!     int main(void) { return !wrapper(8); }";
//! let source = cfa::Source { name: "wrapper.c".into(), text: text.into() };
//! let program = cfa_c::load(&[source], &cfa::Options::default())?;
//!
//! let tables = mem_tables::Tables::new(&program.checked);
//! assert!(tables.allocators.iter().any(|&func| &*program.func(func).name == "wrapper"));
//! # Ok::<(), cfa_c::LoadError>(())
//! ```

mod arenas;
mod character_arrays;
mod effects;
mod frames;
mod guesses;
mod roles;
mod scans;
mod threads;

use std::collections::BTreeSet;
use std::ops::Range;

use cfa::{
    AllocKind, Behaviour, Check, CheckedModule, CmpOp, Construct, EdgeId, ExprId, ExprKind, Fault,
    FuncId, FunctionRole, HavocOrigin, Module, NodeId, ObjectId, ObjectOp, Op, PointerExpr, Scope,
    VarId,
};
use cfa_analysis::{Bodies, CallGraph, Interference, OpEffect, PendingValues, StackSlots};
use fixedbitset::FixedBitSet;
use itertools::Itertools;
use mem_values::{InitialContents, initial_contents};
use rustc_hash::{FxHashMap, FxHashSet};

pub use crate::arenas::BumpAllocators;
pub use crate::character_arrays::{CharacterArray, CharacterArrays};
pub use crate::effects::{Effect, Effects};
pub use crate::frames::FrameTables;
pub use crate::guesses::{Guesses, Storage, Traced, checked_subscript};
pub use crate::roles::Role;
pub use crate::scans::Scan;
pub use crate::threads::{ThreadTables, analyses_threads};

/// The most global variables whose values at the entry of a function are remembered.
const MAX_RESTORED: usize = 2;

/// A call of a dispatcher, the generated function that runs any number of signal or interrupt
/// handlers.
#[derive(Clone, Copy)]
pub struct Interrupt {
    /// The edge that calls the dispatcher.
    pub edge: EdgeId,
    /// The called function, which runs the handlers.
    pub dispatcher: FuncId,
}

impl Interrupt {
    fn at(module: &Module, edge: usize) -> Option<Self> {
        let Op::Call { callee, .. } = module.graph.edges[edge].op else { return None };
        let is_dispatcher = module.funcs[callee.index()].role == FunctionRole::Dispatcher;
        is_dispatcher.then_some(Self { edge: EdgeId::new(edge), dispatcher: callee })
    }
}

/// Syntactic facts about one module, precomputed for the passes. Vectors and bit sets are
/// indexed by its variables, expressions, edges or functions.
pub struct Tables {
    /// Whether each variable occurs with pointer type.
    pub is_pointer: Vec<bool>,
    /// The temporaries whose values are stored to memory unchanged. Storing an uninitialised
    /// temporary makes the memory indeterminate.
    pub is_stored: FixedBitSet,
    /// Whether the user's code assigns to each variable after the start of the program.
    pub is_users: Vec<bool>,
    /// How the program uses each variable.
    pub roles: Vec<Role>,
    /// The assignments that multiply by the step of a loop, each with the variable for that step.
    pub strides: FxHashMap<EdgeId, VarId>,
    /// The variables that move through an object, as by `p++`.
    pub cursors: FxHashSet<VarId>,
    /// Whether each expression is free of operators on pointers.
    pub is_arithmetic: Vec<bool>,
    /// For each expression, its smaller original from before the rewriting for all placements of
    /// objects ([`Module::unplaced`]), or the expression itself if it was not rewritten.
    pub unplaced: Vec<ExprId>,
    /// The number of nodes of each expression in `unplaced`, with shared parts counted each time.
    pub tree_sizes: Vec<u32>,
    /// The edges that execute before the entry function.
    pub startup: FixedBitSet,
    /// Whether the module creates the strings of `argv`. Otherwise the elements have any values.
    pub has_argument_strings: bool,
    /// The objects that are initialised by constants alone.
    pub initial: FxHashMap<ObjectId, InitialContents>,
    /// The edges that need no transfer: the constant initialisers that `initial` records, and the
    /// repetitions of a fill.
    pub redundant: FixedBitSet,
    /// The call graph of the reachable edges.
    pub calls: CallGraph,
    /// The functions of the user, and the library models that may call one, directly or not.
    pub calls_user: FixedBitSet,
    /// For each function that directly calls a dispatcher, one of these calls.
    pub interrupts: FxHashMap<FuncId, Interrupt>,
    /// For each dispatcher of several handlers, the global variables that it tests.
    pub masks: FxHashMap<FuncId, BTreeSet<VarId>>,
    /// The functions that may allocate or release an object on the heap, directly or not.
    pub manages_objects: FixedBitSet,
    /// The declared local objects of each function.
    pub locals: Vec<Vec<ObjectId>>,
    /// The edges that allocate on the stack, by the variable (slot) into which they allocate.
    pub slots: StackSlots,
    /// The functions that may return an object that they have allocated, or a block of an arena.
    pub allocators: FxHashSet<FuncId>,
    /// The `allocators` whose callers choose the size, and so the type, of the new object.
    pub allocation_wrappers: FxHashSet<FuncId>,
    /// The allocators of arenas.
    pub bump_allocators: BumpAllocators,
    /// The variables whose values may be freed or closed, by way of variables and calls.
    pub is_released: FxHashSet<VarId>,
    /// For each function, the global pointers that it or one of its callees saves and restores.
    pub restored: FxHashMap<FuncId, Vec<VarId>>,
    /// The global temporaries that are tested right after calls, such as the flag for a `longjmp`
    /// in progress.
    pub statuses: Vec<VarId>,
    /// The called pointer of each indirect call, keyed by the edge for the last of its possible
    /// callees.
    pub callees: FxHashMap<EdgeId, ExprId>,
    /// The edges at which a call through a pointer selects a function.
    pub selections: FxHashSet<EdgeId>,
    /// The local pointers that are set if they are found to be null, as the head of a list under
    /// construction is.
    pub list_heads: FxHashSet<VarId>,
    /// The loops that look for the end of a string, by their heads.
    pub scans: FxHashMap<NodeId, Scan>,
    /// The variables for the bits of an address that depend on where objects are placed.
    pub placements: FxHashSet<VarId>,
    /// Whether the program may execute the contents of an object.
    pub may_execute_data: bool,
    /// Whether a pointer without a known object may point to memory that other processes change.
    pub has_shared_memory: bool,
    /// Whether an execution ends at a copy between overlapping strings.
    pub checks_overlap: bool,
    /// Whether an execution ends at an access outside of its object.
    pub checks_bounds: bool,
    /// Whether the domain decides that values are initialised where they are used.
    pub checks_initialisation: bool,
    /// The loads whose results are checked for initialisation at once.
    pub checked_loads: FixedBitSet,
    /// `None` unless the domain tracks the frames of contracts.
    pub frames: Option<FrameTables>,
    /// Whether the domain decides the checks for leaks.
    pub checks_leaks: bool,
    /// The temporaries that are roots for those checks.
    pub pending_values: PendingValues,
    /// Whether bytes may leave the program at edges that are not among the `outputs`.
    pub has_unchecked_output: bool,
    /// The edges that check a buffer whose bytes leave the program.
    pub outputs: FxHashSet<EdgeId>,
    /// The number of edges of each function.
    pub sizes: Vec<usize>,
    /// What code that is not analysed may change.
    pub interference: Interference,
    /// What concerns threads, if the domain [analyses](analyses_threads) them.
    pub threads: Option<ThreadTables>,
    /// What each function may change.
    pub effects: Effects,
    /// The bytes of each object whose stores the passes have removed, since nothing loads them. States may
    /// have stale values for them.
    pub optimised_out: FxHashMap<ObjectId, Vec<Range<i64>>>,
    /// Where the types of the program have arrays of characters.
    pub character_arrays: CharacterArrays,
    /// What the uses of global variables and members suggest about their values.
    pub guesses: Guesses,
}

impl Tables {
    /// Computes the tables for `checked`, in time that is about linear in the size of the module.
    pub fn new(checked: &CheckedModule) -> Self {
        let module = &checked.module;
        let edges = module.reachable_edges();
        let bodies = Bodies::new(module, &module.graph, edges.iter().copied());
        let calls = bodies.call_graph().clone();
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
        let (mut statuses, mut callees) = (Vec::new(), FxHashMap::default());
        let (mut placements, mut list_heads) = (FxHashSet::default(), FxHashSet::default());
        let mut is_stored = FixedBitSet::with_capacity(module.vars.len());
        let (leaving, mut selections) = (module.graph.leaving(), FxHashSet::default());
        for &at in &edges {
            let mut earlier = std::iter::successors(predecessor(at), |&at| predecessor(at))
                .map(|at| &module.graph.edges[at].op)
                .filter(|op| **op != Op::Skip);
            match module.graph.edges[at].op {
                Op::Store { value, .. } => {
                    // The null pointer at the end of `argv` is implied.
                    if matches!(earlier.next(), Some(Op::Alloc { kind: AllocKind::Arguments, .. }))
                        && module.exprs.as_const(value) == Some(0)
                        && module.startup_edges().contains(&at)
                    {
                        redundant.insert(at);
                    }
                    if let ExprKind::Var(var) = module.exprs.get(value).kind
                        && module.vars[var.index()].temporary
                    {
                        is_stored.insert(var.index());
                    }
                }
                Op::Havoc { var, origin: HavocOrigin::Placement } => _ = placements.insert(var),
                Op::Assign { var, value } if module.exprs.converted_var(value).is_some() => {
                    let data = &module.vars[var.index()];
                    let test = earlier.find(|op| !matches!(op, Op::Assign { .. }));
                    if data.scope != Scope::Global
                        && !data.temporary
                        && test.and_then(|op| tested_variable(module, op)) == Some((var, false))
                    {
                        list_heads.insert(var);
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
                    // Without the guard, the last test that belongs to the same call names the pointer.
                    let same_call = std::iter::successors(predecessor(at), |&at| predecessor(at))
                        .map(|at| &module.graph.edges[at])
                        .take_while(|edge| edge.span == module.graph.edges[at].span);
                    let compared =
                        same_call.filter_map(|edge| tested_for_function(module, &edge.op));
                    let guarded = earlier.take(2).filter_map(|op| tested_for_null(module, op));
                    let pointer = guarded.chain(compared).next();
                    callees.extend(pointer.map(|pointer| (EdgeId::new(at), pointer)));
                    // The tests that have failed lead here. Their other sides are the selections.
                    let path = std::iter::successors(predecessor(at), |&at| predecessor(at));
                    let tests =
                        path.filter(|&at| matches!(module.graph.edges[at].op, Op::Assume { .. }));
                    let is_case = |&test: &usize| {
                        pointer.is_some()
                            && tested_for_function(module, &module.graph.edges[test].op) == pointer
                    };
                    for test in tests.take_while(is_case) {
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
        let unplaced =
            Vec::from_iter(module.exprs.ids().map(|id| *module.unplaced.get(&id).unwrap_or(&id)));
        let (mut roles, strides) = (roles::roles(module, &edges), roles::strides(module, &edges));
        strides.values().for_each(|stride| roles[stride.index()] = Role::Selector);
        let is_pointer = module.pointer_variables();
        list_heads.retain(|var| is_pointer[var.index()]);
        let checks_bounds = [Fault::OutOfBoundsRead, Fault::OutOfBoundsWrite]
            .iter()
            .all(|fault| checked.options.faults.contains(fault));
        let bump_allocators = BumpAllocators::new(module, &edges, &is_pointer);
        let allocators = allocators(module, &edges, &bump_allocators);
        Self {
            is_users,
            roles,
            strides,
            cursors: roles::cursors(module, &edges),
            is_arithmetic: arithmetic_expressions(module),
            is_pointer,
            is_stored,
            tree_sizes: tree_sizes(module, &unplaced),
            unplaced,
            startup,
            has_argument_strings: module.has_argument_strings,
            initial,
            redundant,
            threads: ThreadTables::new(checked, &calls),
            masks: masks(module, &edges, &calls),
            effects: Effects::new(module, &bodies),
            restored: restored_globals(module, &edges, &calls),
            // A ghost pointer must not count as a root for leaks.
            frames: (checked.options.has_frames && !module.has_threads() && !checks_leaks(checked))
                .then(|| FrameTables::new(module, &calls, &edges)),
            calls_user: bit_set(calls.reaching(
                (0..module.funcs.len()).map(FuncId::new).filter(|&it| !module.is_model(it)),
            )),
            manages_objects: bit_set(
                bodies.functions_with(|at| changes_lifetime(&module.graph.edges[at].op)),
            ),
            calls,
            locals,
            slots: StackSlots::new(module),
            allocation_wrappers: &allocators & &functions_with_size_parameter(module, &edges),
            allocators,
            bump_allocators,
            is_released: released_variables(module, &edges),
            statuses,
            callees,
            selections,
            scans: scans::scans(module, &edges),
            placements,
            list_heads,
            interrupts: edges
                .iter()
                .filter_map(|&at| Some((module.func_of(at), Interrupt::at(module, at)?)))
                .collect(),
            may_execute_data: module.maps_code,
            has_shared_memory: has_call_with(checked, Behaviour::SharesMemory),
            checks_overlap: checked.options.faults.contains(&Fault::OverlappingCopy),
            checks_initialisation: checked.options.faults.contains(&Fault::UninitializedRead)
                && !module.has_threads(),
            checked_loads: checked_loads(module, &edges),
            checks_leaks: checks_leaks(checked),
            pending_values: if checks_leaks(checked) {
                PendingValues::new(module)
            } else {
                PendingValues::default()
            },
            checks_bounds,
            has_unchecked_output: !checks_bounds && has_call_with(checked, Behaviour::SendsBytes),
            outputs: outputs(checked, &edges),
            sizes,
            interference: Interference::new(checked),
            optimised_out: removed_stores(checked),
            character_arrays: CharacterArrays::new(checked),
            guesses: Guesses::new(checked),
        }
    }

    /// Whether `object` is a global object of the C library, which the program can neither name nor point to.
    pub fn is_library_state(&self, module: &Module, object: ObjectId) -> bool {
        let data = &module.objects[object.index()];
        data.scope == Scope::Global
            && data.visible.is_none()
            && !self.interference.changes_object(cfa_analysis::Damage::Pointer, object)
    }
}

fn removed_stores(checked: &CheckedModule) -> FxHashMap<ObjectId, Vec<Range<i64>>> {
    let (exprs, mut removed) = (&checked.module.exprs, FxHashMap::<_, Vec<_>>::default());
    for (before, after) in checked.replay_graph.edges.iter().zip(&checked.module.graph.edges) {
        let (address, bytes) = match (&before.op, &after.op) {
            (&Op::Store { addr, value, .. }, Op::Skip) => (addr, exprs.ty(value).bits / 8),
            (&Op::Zero { addr, .. }, Op::Skip) => (addr, u32::MAX),
            _ => continue,
        };
        if let Some((object, offset)) = exprs.as_address(address) {
            removed.entry(object).or_default().push(offset..offset + i64::from(bytes));
        }
    }
    removed
}

fn checked_loads(module: &Module, edges: &[usize]) -> FixedBitSet {
    let leaving = module.graph.leaving();
    let is_checked = |&at: &usize| {
        let edge = &module.graph.edges[at];
        let (&Op::Load { var, .. }, &[next]) = (&edge.op, leaving.of(edge.dst.index())) else {
            return false;
        };
        match module.graph.edges[next as usize].op.as_object() {
            Some(&ObjectOp::Check(Check::Initialised(value))) => {
                module.exprs.get(value).kind == ExprKind::Var(var)
            }
            _ => false,
        }
    };
    edges.iter().copied().filter(is_checked).collect()
}

fn masks(
    module: &Module,
    edges: &[usize],
    calls: &CallGraph,
) -> FxHashMap<FuncId, BTreeSet<VarId>> {
    let mut found = FxHashMap::<_, BTreeSet<_>>::default();
    for &at in edges {
        let func = module.func_of(at);
        if let Op::Assume { cond, .. } = module.graph.edges[at].op
            && module.funcs[func.index()].role == FunctionRole::Dispatcher
            && calls.callees(func).len() > 1
        {
            let tested = module.exprs.vars(cond).into_iter();
            found
                .entry(func)
                .or_default()
                .extend(tested.filter(|var| module.vars[var.index()].scope == Scope::Global));
        }
    }
    found
}

/// For each expression of `module`, whether it is free of operators on pointers.
fn arithmetic_expressions(module: &Module) -> Vec<bool> {
    let exprs = &module.exprs;
    let mut is_arithmetic: Vec<bool> = Vec::with_capacity(exprs.len());
    for id in exprs.ids() {
        let is_own = !matches!(exprs.get(id).kind, ExprKind::Pointer(_));
        is_arithmetic.push(is_own && exprs.operands(id).all(|of| is_arithmetic[of.index()]));
    }
    is_arithmetic
}

fn tree_sizes(module: &Module, unplaced: &[ExprId]) -> Vec<u32> {
    let mut sizes = Vec::<u32>::new();
    // Operands and originals precede their expressions.
    for &id in unplaced {
        let operands = module.exprs.operands(id).map(|operand| sizes[operand.index()]);
        sizes.push(operands.fold(1, u32::saturating_add));
    }
    sizes
}

/// The indices of some functions.
fn bit_set(functions: BTreeSet<FuncId>) -> FixedBitSet {
    functions.into_iter().map(FuncId::index).collect()
}

fn changes_lifetime(op: &Op) -> bool {
    let effect = OpEffect::of(op);
    let outlives_call = |(kind, _)| !matches!(kind, AllocKind::Stack | AllocKind::VariableLength);
    effect.allocation.is_some_and(outlives_call) || effect.released().is_some()
}

/// Whether `checked` calls a library function with `behaviour`.
fn has_call_with(checked: &CheckedModule, behaviour: Behaviour) -> bool {
    checked.calls.iter().any(|(name, ..)| checked.module.has_behaviour(name, behaviour))
}

/// The edges among `edges` that check a buffer which an output function such as `fwrite` reads.
fn outputs(checked: &CheckedModule, edges: &[usize]) -> FxHashSet<EdgeId> {
    let sends_bytes = |name: &str| checked.module.has_behaviour(name, Behaviour::SendsBytes);
    let calls = Vec::from_iter(checked.calls.iter().filter(|(name, ..)| sends_bytes(name)));
    let all = &checked.module.graph.edges;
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

/// If `op` only compares a variable with zero: the variable, and whether it is nonzero after `op`.
fn tested_variable(module: &Module, op: &Op) -> Option<(VarId, bool)> {
    let &Op::Assume { cond, truth } = op else { return None };
    let (tested, is_nonzero) = match module.exprs.get(cond).kind {
        ExprKind::Not(operand) => (operand, !truth),
        ExprKind::Cmp(op @ (CmpOp::Eq | CmpOp::Ne), operand, zero)
            if module.exprs.as_const(zero) == Some(0) =>
        {
            (operand, truth == (op == CmpOp::Ne))
        }
        _ => (cond, truth),
    };
    let ExprKind::Var(var) = module.exprs.get(tested).kind else { return None };
    Some((var, is_nonzero))
}

/// The pointer that `op` compares with the address of a function, if it is such a test.
fn tested_for_function(module: &Module, op: &Op) -> Option<ExprId> {
    let &Op::Assume { cond, .. } = op else { return None };
    let ExprKind::Cmp(_, pointer, address) = module.exprs.get(cond).kind else { return None };
    let (object, _) = module.exprs.as_address(address)?;
    (module.objects[object.index()].size == 0).then_some(pointer)
}

/// The function pointer that `op` tests for null, as the guard before the last case of an indirect
/// call does.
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

/// The functions whose results may come from an allocation, by way of variables and calls.
fn allocators(module: &Module, edges: &[usize], arenas: &BumpAllocators) -> FxHashSet<FuncId> {
    let mut fresh = Vec::from_iter(arenas.results.iter().copied());
    let mut flows = FxHashMap::<VarId, Vec<VarId>>::default();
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
            Op::Call { callee, result: Some(result), ref args } => {
                // As in `return strcpy(xmalloc(size), text)`.
                if [Behaviour::WritesText, Behaviour::WritesBlock]
                    .into_iter()
                    .any(|it| module.is_model_with(callee, it))
                    && let Some(source) =
                        args.first().and_then(|&it| module.exprs.converted_var(it))
                {
                    flows.entry(source).or_default().push(result);
                }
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

/// The functions with a parameter from which the size of an allocation is computed, by way of local
/// variables and calls.
fn functions_with_size_parameter(module: &Module, edges: &[usize]) -> FxHashSet<FuncId> {
    let (mut sizes, mut values) = (Vec::new(), FxHashMap::<VarId, Vec<ExprId>>::default());
    for &at in edges {
        match &module.graph.edges[at].op {
            &Op::Alloc { size, kind: AllocKind::Heap, .. } => sizes.extend(module.exprs.vars(size)),
            &Op::Assign { var, value } if module.vars[var.index()].scope != Scope::Global => {
                values.entry(var).or_default().push(value);
            }
            Op::Call { callee, args, .. } => {
                for (&param, &arg) in module.funcs[callee.index()].params.iter().zip(args) {
                    values.entry(param).or_default().push(arg);
                }
            }
            _ => {}
        }
    }
    let sizes = cfa::reachable(sizes, |var| {
        values.get(&var).into_iter().flatten().flat_map(|&value| module.exprs.vars(value))
    });
    let has_size =
        |func: &FuncId| module.funcs[func.index()].params.iter().any(|it| sizes.contains(it));
    (0..module.funcs.len()).map(FuncId::new).filter(has_size).collect()
}

fn released_variables(module: &Module, edges: &[usize]) -> FxHashSet<VarId> {
    let (mut released, mut sources) = (Vec::new(), FxHashMap::<VarId, Vec<VarId>>::default());
    let variable = |value| module.exprs.converted_var(value);
    for &at in edges {
        let op = &module.graph.edges[at].op;
        match (op, op.as_object()) {
            (&Op::Free { addr }, _) | (_, Some(&ObjectOp::Close(addr))) => {
                released.extend(variable(addr))
            }
            (&Op::Assign { var, value }, _) => {
                sources.entry(var).or_default().extend(variable(value))
            }
            (Op::Call { callee, args, .. }, _) => {
                for (&param, &arg) in module.funcs[callee.index()].params.iter().zip(args) {
                    sources.entry(param).or_default().extend(variable(arg));
                }
            }
            _ => {}
        }
    }
    let is_local = |var: &VarId| module.vars[var.index()].scope != Scope::Global;
    let earlier = |var| sources.get(&var).into_iter().flatten().copied().filter(is_local);
    cfa::reachable(released.into_iter().filter(is_local), earlier).into_iter().collect()
}

fn restored_globals(
    module: &Module,
    edges: &[usize],
    calls: &CallGraph,
) -> FxHashMap<FuncId, Vec<VarId>> {
    let (mut copies, is_pointer) = (Vec::new(), module.pointer_variables());
    for &at in edges {
        if let Op::Assign { var, value } = module.graph.edges[at].op
            && let Some(source) = module.exprs.converted_var(value)
        {
            copies.push((var, source));
        }
    }
    let (all, mut found) = (FxHashSet::from_iter(copies.iter().copied()), Vec::new());
    for (global, local) in copies {
        if let [Scope::Global, Scope::Local(func)] =
            [global, local].map(|var| module.vars[var.index()].scope)
            && is_pointer[global.index()]
            && all.contains(&(local, global))
        {
            found.push((func, global));
        }
    }
    let mut restored = FxHashMap::default();
    for func in (0..module.funcs.len()).map(FuncId::new).filter(|_| !found.is_empty()) {
        let reached = calls.reachable([func]);
        let globals =
            found.iter().filter(|(saver, _)| reached.contains(saver)).map(|entry| entry.1);
        restored.insert(func, globals.unique().take(MAX_RESTORED).collect());
    }
    restored
}

/// Whether a program without threads and handlers is checked for leaks, and only by operations of
/// its module.
fn checks_leaks(checked: &CheckedModule) -> bool {
    let mut guards = checked.guards.iter().filter(|guard| guard.fault.is_leak()).peekable();
    let is_operation = |guard: &cfa::ListedGuard| {
        matches!(checked.edge(guard.edge).op.as_object(), Some(ObjectOp::Check(Check::NoLeaks(_))))
    };
    let has_handlers = checked.module.funcs.iter().any(|it| it.role == FunctionRole::Dispatcher);
    !checked.module.has_threads()
        && !has_handlers
        && guards.peek().is_some()
        && guards.all(is_operation)
}

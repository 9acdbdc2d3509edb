// SPDX-License-Identifier: Apache-2.0
//! The variables that the analysis treats specially, found from the text of the module.

use cfa::threads::Primitive;
use cfa::{
    Behaviour, CheckedModule, Construct, EdgeId, ExprId, Fault, FuncId, Module, NodeId, ObjectId,
    ObjectOp, Op, Scope, Span, VarId,
};
use fixedbitset::FixedBitSet;
use itertools::Itertools;
use mem_tables::Tables;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::state::Globals;

/// The most edges from the test for a trap to its access.
const MAX_TRAP_EDGES: usize = 8;

pub(crate) struct Syntax {
    /// The variable that is not 0 while a `longjmp` is in progress. Only constants are assigned to it.
    /// In a program without jumps it may be a mask of interrupts, so it must only partition states.
    pub(crate) jump: Option<VarId>,
    /// The numbers in [`Globals`] of some global pointers that start as null.
    pub(crate) null_pointers: FxHashMap<VarId, usize>,
    /// The local variables of each function.
    pub(crate) locals: Vec<Vec<VarId>>,
    /// The functions that handlers may run.
    pub(crate) in_handlers: FixedBitSet,
    /// Whether the library may keep memory of the program, and write it at any time.
    pub(crate) lends_memory: bool,
    /// The functions that may start a thread, directly or not.
    pub(crate) spawning: FixedBitSet,
    /// The unsupported calls that [keep to their arguments](cfa::Construct::keeps_to_arguments).
    pub(crate) confined_calls: FxHashSet<Span>,
    /// The calls that [yield memory of the library](Behaviour::YieldsOwnMemory).
    pub(crate) own_memory_calls: FxHashSet<Span>,
    /// The calls whose arguments may not be checked.
    pub(crate) unchecked_calls: FxHashSet<Span>,
    /// The temporaries whose computed values are replaced by unmodelled ones, as those are that depend on where objects lie.
    pub(crate) replaced: FxHashSet<VarId>,
    /// For each edge that leads to a [trap](Construct::Trap): the variable that has the inaccessible pointers, and
    /// the address of the access.
    pub(crate) traps: FxHashMap<EdgeId, (VarId, ExprId)>,
    /// The variables of the library that the program can name, other than pointers to the standard streams.
    pub(crate) library_variables: Vec<VarId>,
    /// Whether the program declares one of them itself, and so may define it.
    pub(crate) declares_library_variable: bool,
    /// Those that are in memory.
    pub(crate) library_objects: Vec<ObjectId>,
}

impl Syntax {
    pub(crate) fn new(checked: &CheckedModule, tables: &Tables) -> Self {
        let module = &checked.module;
        let constant = |op: &Op| match *op {
            Op::Assign { value, .. } => module.exprs.as_const(value),
            _ => None,
        };
        // The variables whose only write before the entry function assigns 0.
        let (mut zeroed, mut others) = (Vec::new(), FxHashSet::default());
        for op in tables.startup.ones().map(|at| &module.graph.edges[at].op) {
            if constant(op) == Some(0) {
                zeroed.extend(op.written());
            } else {
                others.extend(op.written());
            }
        }
        zeroed
            .retain(|var| module.vars[var.index()].scope == Scope::Global && !others.contains(var));
        let has_only_constants = |var| {
            let mut writes = module.graph.edges.iter().filter(|it| it.op.written() == Some(var));
            writes.all(|edge| constant(&edge.op).is_some())
        };
        let statuses = tables.statuses.iter().copied();
        let statuses = statuses.filter(|&var| zeroed.contains(&var) && has_only_constants(var));
        // The mask of signals is tested after calls too.
        let jump = statuses.min_by_key(|var| module.vars[var.index()].ghost);
        let pointers = zeroed.into_iter().filter(|var| tables.is_pointer[var.index()]);
        let mut locals = vec![Vec::new(); module.funcs.len()];
        for (index, var) in module.vars.iter().enumerate() {
            if let Scope::Local(func) = var.scope {
                locals[func.index()].push(VarId::new(index));
            }
        }
        let dispatchers = tables.interrupts.values().map(|it| it.dispatcher);
        let in_handlers = tables.calls.reachable(dispatchers).iter().map(|it| it.index()).collect();
        let lends_memory = module.graph.edges.iter().any(
            |edge| matches!(&edge.op, Op::Unsupported { construct } if construct.only_writes_later()),
        );
        let is_confined = |edge: &&cfa::Edge| matches!(&edge.op, Op::Unsupported { construct } if construct.keeps_to_arguments());
        let own_memory_calls = checked
            .calls
            .iter()
            .filter(|(name, ..)| module.has_behaviour(name, Behaviour::YieldsOwnMemory));
        let unchecked = checked.guards.iter().filter(|it| it.fault == Fault::UncheckedCall);
        let spawning = tables.calls.reaching(module.function_of(Primitive::Spawn));
        Self {
            spawning: spawning.into_iter().map(FuncId::index).collect(),
            confined_calls: module
                .graph
                .edges
                .iter()
                .filter(is_confined)
                .map(|it| it.span)
                .collect(),
            own_memory_calls: own_memory_calls.map(|&(.., span)| span).collect(),
            unchecked_calls: unchecked.map(|guard| guard.span).collect(),
            replaced: replaced(module),
            traps: traps(module),
            library_variables: library_variables(checked, tables),
            declares_library_variable: module
                .library_variables
                .iter()
                .any(|&it| checked.is_users(it)),
            library_objects: library_objects(module, tables),
            jump,
            lends_memory,
            in_handlers,
            null_pointers: pointers.zip(0..Globals::CAPACITY).collect(),
            locals,
        }
    }
}

fn is_stream(module: &Module, value: ExprId) -> bool {
    module.exprs.as_address(value).is_some_and(|(it, _)| module.standard_streams.contains(&it))
}

fn library_variables(checked: &CheckedModule, tables: &Tables) -> Vec<VarId> {
    let module = &checked.module;
    let is_programs = |span| checked.is_users(span) && !module.library_variables.contains(&span);
    let startup = tables.startup.ones().map(|at| &module.graph.edges[at]);
    let others = FxHashSet::from_iter(startup.filter_map(|edge| match edge.op {
        Op::Assign { var, value } if is_programs(edge.span) || is_stream(module, value) => {
            Some(var)
        }
        _ => None,
    }));
    let all = (0..module.vars.len()).map(VarId::new);
    all.filter(|var| module.vars[var.index()].is_external && !others.contains(var)).collect()
}

fn library_objects(module: &Module, tables: &Tables) -> Vec<ObjectId> {
    let initialised = |edge: &cfa::Edge| match (&edge.op, edge.op.as_object()) {
        (&Op::Store { value, .. }, _) if is_stream(module, value) => None,
        (&Op::Store { addr, .. } | &Op::Zero { addr, .. }, _)
        | (_, Some(&ObjectOp::Fill { to: addr, .. })) => Some(module.exprs.as_address(addr)?.0),
        _ => None,
    };
    let startup = tables.startup.ones().map(|at| &module.graph.edges[at]);
    let of_library = startup.filter(|edge| module.library_variables.contains(&edge.span));
    of_library.filter_map(initialised).unique().collect()
}

fn replaced(module: &Module) -> FxHashSet<VarId> {
    let ops = || module.graph.edges.iter().map(|edge| &edge.op);
    let unmodelled = ops().filter_map(|op| match (op, op.as_object()) {
        (Op::Havoc { var, origin }, _)
        | (_, Some(ObjectOp::UnlessSameObject(_, Op::Havoc { var, origin }))) => {
            origin.unmodelled().map(|_| *var)
        }
        _ => None,
    });
    let unmodelled = FxHashSet::from_iter(unmodelled);
    let assigned = ops().filter(|op| matches!(op, Op::Assign { .. })).filter_map(Op::written);
    assigned.filter(|var| unmodelled.contains(var) && module.vars[var.index()].temporary).collect()
}

fn traps(module: &Module) -> FxHashMap<EdgeId, (VarId, ExprId)> {
    let (edges, leaving) = (&module.graph.edges, module.graph.leaving());
    let next = |node: NodeId| match *leaving.of(node.index()) {
        [at] => Some(&edges[at as usize]),
        _ => None,
    };
    let trap = |(at, edge): (usize, &cfa::Edge)| {
        let Op::Assume { cond, truth: true } = edge.op else { return None };
        let mut later =
            std::iter::successors(next(edge.dst), |it| next(it.dst)).take(MAX_TRAP_EDGES);
        let is_trap = matches!(
            later.find(|it| it.op != Op::Skip)?.op,
            Op::Unsupported { construct: Construct::Trap(_) }
        );
        let address = later.find_map(|it| it.op.accessed_address()).filter(|_| is_trap)?;
        Some((EdgeId::new(at), (module.exprs.converted_var(cond)?, address)))
    };
    edges.iter().enumerate().filter_map(trap).collect()
}

// SPDX-License-Identifier: Apache-2.0
//! Where the program meets code that is not analysed, found from the text of the module.

use cfa::{
    Behaviour, CheckedModule, Construct, EdgeId, ExprId, Fault, Module, NodeId, ObjectId, ObjectOp,
    Op, Span, VarId,
};
use itertools::Itertools;
use mem_tables::Tables;
use rustc_hash::{FxHashMap, FxHashSet};

/// The most edges from the test for a trap to its access.
const MAX_TRAP_EDGES: usize = 8;

pub(crate) struct Externals {
    /// Whether a construct [may interfere](Construct::may_interfere).
    pub(crate) may_interfere: bool,
    /// The unsupported calls that [keep to their arguments](Construct::keeps_to_arguments).
    pub(crate) confined_calls: FxHashSet<Span>,
    /// The calls that [yield memory of the library](Behaviour::YieldsOwnMemory).
    pub(crate) own_memory_calls: FxHashSet<Span>,
    /// The calls that may also [yield memory of the program](Behaviour::YieldsLentMemory).
    pub(crate) lent_memory_calls: FxHashSet<Span>,
    /// The calls of [installed libraries](Behaviour::IsInstalled).
    pub(crate) installed_calls: FxHashSet<Span>,
    /// The calls that [keep addresses](Behaviour::KeepsAddresses).
    pub(crate) keeping_calls: FxHashSet<Span>,
    /// The calls whose arguments may not be checked.
    pub(crate) unchecked_calls: FxHashSet<Span>,
    /// For each edge that leads to the [trap](Construct::Trap) of an access: the variable that has the inaccessible
    /// pointers, and the address of the access.
    pub(crate) traps: FxHashMap<EdgeId, (VarId, ExprId)>,
    /// The variables of the library that the program can name, other than pointers to the standard streams.
    pub(crate) library_variables: Vec<VarId>,
    /// Whether the program declares one of them itself, and so may define it.
    pub(crate) declares_library_variable: bool,
    /// Those that are in memory.
    pub(crate) library_objects: Vec<ObjectId>,
}

impl Externals {
    pub(crate) fn new(checked: &CheckedModule, tables: &Tables) -> Self {
        let module = &checked.module;
        let constructs = |is_wanted: fn(&Construct) -> bool| {
            let is_listed = move |edge: &&cfa::Edge| matches!(&edge.op, Op::Unsupported { construct } if is_wanted(construct));
            module.graph.edges.iter().filter(is_listed).map(|edge| edge.span)
        };
        let calls = |behaviour| {
            let all = checked.calls.iter();
            all.filter(move |(name, ..)| module.has_behaviour(name, behaviour))
                .map(|&(.., span)| span)
        };
        let unchecked = checked.guards.iter().filter(|it| it.fault == Fault::UncheckedCall);
        Self {
            may_interfere: constructs(Construct::may_interfere).next().is_some(),
            confined_calls: with_assignments(module, constructs(Construct::keeps_to_arguments)),
            own_memory_calls: with_assignments(module, calls(Behaviour::YieldsOwnMemory)),
            lent_memory_calls: with_assignments(module, calls(Behaviour::YieldsLentMemory)),
            installed_calls: with_assignments(module, calls(Behaviour::IsInstalled)),
            keeping_calls: with_assignments(module, calls(Behaviour::KeepsAddresses)),
            unchecked_calls: unchecked.map(|guard| guard.span).collect(),
            traps: traps(module),
            library_variables: library_variables(checked, tables),
            declares_library_variable: module
                .library_variables
                .iter()
                .any(|&it| checked.is_users(it)),
            library_objects: library_objects(module, tables),
        }
    }
}

/// The spans of some `calls`, and those of the assignments of their results that are one edge with them.
fn with_assignments(module: &Module, calls: impl Iterator<Item = Span>) -> FxHashSet<Span> {
    let mut spans = FxHashSet::from_iter(calls);
    let ends = FxHashSet::from_iter(spans.iter().map(|span| (span.file, span.end)));
    let assigns_result = |edge: &&cfa::Edge| {
        matches!(edge.op, Op::Havoc { var, .. } | Op::Call { result: Some(var), .. } if !module.vars[var.index()].temporary)
            && ends.contains(&(edge.span.file, edge.span.end))
    };
    spans.extend(module.graph.edges.iter().filter(assigns_result).map(|edge| edge.span));
    spans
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

fn traps(module: &Module) -> FxHashMap<EdgeId, (VarId, ExprId)> {
    let (edges, leaving) = (&module.graph.edges, module.graph.leaving());
    let next = |node: NodeId| match *leaving.of(node.index()) {
        [at] => Some(&edges[at as usize]),
        _ => None,
    };
    let after = |edge: &cfa::Edge| {
        let line = std::iter::successors(next(edge.dst), move |it| next(it.dst));
        line.take(MAX_TRAP_EDGES).filter(|it| it.op != Op::Skip)
    };
    // The code is `if (variable) if (choice) trap;`.
    let trap = |test: &cfa::Edge| {
        let Op::Assume { cond, truth: true } = test.op else { return None };
        let choice = after(test).next().filter(|it| matches!(it.op, Op::Havoc { .. }))?;
        let mut sides = leaving.of(choice.dst.index()).iter().map(|&at| at as usize);
        let at = sides.find(|&at| matches!(edges[at].op, Op::Assume { truth: true, .. }))?;
        let mut later = after(&edges[at]);
        let is_trap = matches!(
            &later.next()?.op,
            Op::Unsupported { construct: Construct::Trap(what) } if &**what != cfa::PROTECTION
        );
        let address = later.find_map(|it| it.op.accessed_address()).filter(|_| is_trap)?;
        Some((EdgeId::new(at), (module.exprs.converted_var(cond)?, address)))
    };
    edges.iter().filter_map(trap).collect()
}

// SPDX-License-Identifier: Apache-2.0
//! The variables that the analysis treats specially, found from the text of the module.

use cfa::threads::Primitive;
use cfa::{CheckedModule, EdgeId, FuncId, Module, ObjectOp, Op, Scope, VarId};
use fixedbitset::FixedBitSet;
use mem_tables::Tables;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::dispatch::{FailedTest, failed_tests};
use crate::externals::Externals;
use crate::state::Globals;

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
    /// The functions that may start a thread, directly or not.
    pub(crate) spawning: FixedBitSet,
    /// The temporaries whose computed values are replaced by unmodelled ones, as those are that depend on where objects lie.
    pub(crate) replaced: FxHashSet<VarId>,
    pub(crate) externals: Externals,
    pub(crate) failed_tests: FxHashMap<EdgeId, FailedTest>,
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
        let spawning = tables.calls.reaching(module.function_of(Primitive::Spawn));
        Self {
            spawning: spawning.into_iter().map(FuncId::index).collect(),
            replaced: replaced(module),
            externals: Externals::new(checked, tables),
            failed_tests: failed_tests(module),
            jump,
            in_handlers,
            null_pointers: pointers.zip(0..Globals::CAPACITY).collect(),
            locals,
        }
    }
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

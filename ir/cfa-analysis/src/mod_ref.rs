// SPDX-License-Identifier: Apache-2.0
//! Flow- and context-insensitive mod/ref analysis (Banning, *An Efficient Way to Find the Side
//! Effects of Procedure Calls and the Aliases of Variables*, 1979).

use std::collections::BTreeSet;

use cfa::{Exprs, FuncId, NodeId, Op, Program, RegionId, VarId};

use crate::CallGraph;

/// What some operations may read and write. Local variables count, whichever activation they belong
/// to; the binding of parameters and the reading of a returned value do not.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct Effects {
    /// The variables that are read.
    pub reads: BTreeSet<VarId>,
    /// The variables that are written.
    pub writes: BTreeSet<VarId>,
    /// The regions that are read.
    pub loads: BTreeSet<RegionId>,
    /// The regions that are written.
    pub stores: BTreeSet<RegionId>,
    /// The regions in which objects are allocated.
    pub allocations: BTreeSet<RegionId>,
    /// The functions that are called.
    pub callees: BTreeSet<FuncId>,
    /// Whether an object is deallocated.
    pub frees: bool,
    /// Whether there is an unsupported construct, which may do anything.
    pub unsupported: bool,
}

impl Effects {
    /// The effects of the edges that leave some locations, without those of their callees.
    pub fn leaving(program: &Program, nodes: impl IntoIterator<Item = NodeId>) -> Self {
        let mut effects = Self::default();
        for &edge in nodes.into_iter().flat_map(|node| &program.node(node).leaving) {
            effects.add_operation(&program.exprs, &program.edge(edge).op);
        }
        effects
    }

    /// Adds the effects of an operation, without those of its callee.
    pub fn add_operation(&mut self, exprs: &Exprs, op: &Op) {
        self.reads.extend(op.operands().into_iter().flat_map(|operand| exprs.vars(operand)));
        self.writes.extend(op.written());
        self.add_except_variables(op);
    }

    /// Like [`Self::add_operation`], without `reads` and `writes`.
    pub fn add_except_variables(&mut self, op: &Op) {
        match *op {
            Op::Skip | Op::Assume { .. } | Op::Assign { .. } | Op::Havoc { .. } => {}
            // A pass expands the accesses of these.
            Op::Object(_) => {}
            Op::Call { callee, .. } => _ = self.callees.insert(callee),
            Op::Load { region, .. } => _ = self.loads.insert(region),
            Op::Store { region, .. } | Op::Zero { region, .. } => _ = self.stores.insert(region),
            Op::Alloc { region, .. } => _ = self.allocations.insert(region),
            Op::Free { .. } => self.frees = true,
            Op::Unsupported { .. } => self.unsupported = true,
        }
    }

    /// Adds the effects of other operations.
    pub fn add(&mut self, other: &Self) {
        if *self == Self::default() {
            // Cloning a set is much faster than inserting its elements.
            return self.clone_from(other);
        }
        self.reads.extend(&other.reads);
        self.writes.extend(&other.writes);
        self.loads.extend(&other.loads);
        self.stores.extend(&other.stores);
        self.allocations.extend(&other.allocations);
        self.callees.extend(&other.callees);
        self.frees |= other.frees;
        self.unsupported |= other.unsupported;
    }

    /// The variables that are read or written.
    pub fn vars(&self) -> impl Iterator<Item = VarId> {
        self.reads.union(&self.writes).copied()
    }

    /// The regions that are read, written or allocated in.
    pub fn regions(&self) -> BTreeSet<RegionId> {
        self.loads.iter().chain(&self.stores).chain(&self.allocations).copied().collect()
    }

    /// The parameters of the callees.
    pub fn parameters(&self, program: &Program) -> impl Iterator<Item = VarId> {
        self.callees.iter().flat_map(|&callee| program.func(callee).params.iter().copied())
    }
}

/// A mod/ref analysis: the variables and regions that each function may read and write, and the
/// call graph with which to include callees.
#[derive(Clone, Debug)]
pub struct ModRef {
    call_graph: CallGraph,
    direct: Vec<Effects>,
}

impl ModRef {
    /// Computes what each function of `program` may read and write.
    pub fn new(program: &Program) -> Self {
        Self::from_operations(program.funcs.len(), &program.exprs, program.operations())
    }

    /// Analyses a number of `functions`, given each operation with the function that it is in.
    pub fn from_operations<'a>(
        functions: usize,
        exprs: &Exprs,
        operations: impl IntoIterator<Item = (FuncId, &'a Op)>,
    ) -> Self {
        let mut direct = vec![Effects::default(); functions];
        for (func, op) in operations {
            direct[func.index()].add_operation(exprs, op);
        }
        Self::from_direct(direct)
    }

    /// Analyses functions, given the effects of each without those of its callees.
    pub fn from_direct(direct: Vec<Effects>) -> Self {
        let calls = direct.iter().enumerate().flat_map(|(caller, effects)| {
            effects.callees.iter().map(move |&callee| (FuncId::new(caller), callee))
        });
        Self { call_graph: CallGraph::from_calls(direct.len(), calls), direct }
    }

    /// The call graph.
    pub fn call_graph(&self) -> &CallGraph {
        &self.call_graph
    }

    /// The combined effects of the functions `callees` and all their transitive callees. The field
    /// `callees` of the result lists all these functions.
    pub fn of_calls(&self, callees: impl IntoIterator<Item = FuncId>) -> Effects {
        self.of_bodies(self.call_graph.reachable(callees))
    }

    /// The combined effects of the bodies of `funcs`, excluding the functions that they call. The
    /// field `callees` of the result lists exactly `funcs`.
    pub fn of_bodies(&self, funcs: impl IntoIterator<Item = FuncId>) -> Effects {
        let callees = BTreeSet::from_iter(funcs);
        let bodies = Vec::from_iter(callees.iter().map(|func| &self.direct[func.index()]));
        // Building a set at once is much faster than inserting its elements.
        Effects {
            reads: bodies.iter().flat_map(|it| &it.reads).copied().collect(),
            writes: bodies.iter().flat_map(|it| &it.writes).copied().collect(),
            loads: bodies.iter().flat_map(|it| &it.loads).copied().collect(),
            stores: bodies.iter().flat_map(|it| &it.stores).copied().collect(),
            allocations: bodies.iter().flat_map(|it| &it.allocations).copied().collect(),
            frees: bodies.iter().any(|it| it.frees),
            unsupported: bodies.iter().any(|it| it.unsupported),
            callees,
        }
    }

    /// Some effects together with those of their transitive callees.
    pub fn with_callees(&self, direct: &Effects) -> Effects {
        let mut effects = self.of_calls(direct.callees.iter().copied());
        effects.add(direct);
        effects
    }
}

// SPDX-License-Identifier: Apache-2.0
//! The effects of calls: the union of the effects of all functions that they may run.

use std::collections::BTreeSet;

use cfa::{Exprs, FuncId, Module, Op, Program, RawGraph};

use super::{Effects, TrackedVariables};
use crate::CallGraph;

/// The effects of the body of each function, and the call graph with which to include callees.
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

    /// Analyses some `edges` of a `graph` over the entities of `module`. Of the variables, only the
    /// `tracked` ones are listed.
    pub fn of_edges(
        module: &Module,
        graph: &RawGraph,
        edges: impl IntoIterator<Item = usize>,
        tracked: &TrackedVariables,
    ) -> Self {
        let mut direct = vec![Effects::default(); module.funcs.len()];
        for edge in edges.into_iter().map(|at| &graph.edges[at]).filter(|edge| edge.op != Op::Skip)
        {
            let effects = &mut direct[graph.func(edge.src).index()];
            effects.add_variables(&module.exprs, &edge.op, tracked);
            effects.add_except_variables(&module.exprs, &edge.op);
        }
        Self::from_direct(direct)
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
        let funcs = BTreeSet::from_iter(funcs);
        let bodies = Vec::from_iter(funcs.iter().map(|func| &self.direct[func.index()]));
        Effects::union(&bodies, funcs)
    }

    /// Some effects together with those of their transitive callees.
    pub fn with_callees(&self, direct: &Effects) -> Effects {
        let mut effects = self.of_calls(direct.callees.iter().copied());
        effects.add(direct);
        effects
    }
}

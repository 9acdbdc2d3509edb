// SPDX-License-Identifier: Apache-2.0
//! The call graph and its strongly connected components.

use std::collections::BTreeSet;

use cfa::{CheckedModule, FuncId, Module, Op, Program};

/// Which functions each function calls, whether or not the call site is reachable.
#[derive(Clone, Debug)]
pub struct CallGraph {
    /// The direct callees of each function, sorted and without duplicates.
    callees: Vec<Vec<FuncId>>,
    /// The direct callers of each function, sorted and without duplicates.
    callers: Vec<Vec<FuncId>>,
    components: Vec<u32>,
}

impl CallGraph {
    /// The call graph of a program.
    pub fn new(program: &Program) -> Self {
        Self::from_operations(program.funcs.len(), program.operations())
    }

    /// The call graph of a module.
    pub fn of_module(module: &Module) -> Self {
        Self::of_edges(module, 0..module.graph.edges.len())
    }

    /// The call graph of the edges of a module with the given indices.
    pub fn of_edges(module: &Module, edges: impl IntoIterator<Item = usize>) -> Self {
        let calls = edges.into_iter().filter_map(|at| match module.graph.edges[at].op {
            Op::Call { callee, .. } => Some((module.func_of(at), callee)),
            _ => None,
        });
        Self::from_calls(module.funcs.len(), calls)
    }

    /// The call graph of a checked module, without the calls to which no path leads in their functions.
    pub fn of_checked(checked: &CheckedModule) -> Self {
        let calls =
            checked.flow.calls().map(|(link, callee)| (checked.flow.func(link.src), callee));
        Self::from_calls(checked.module.funcs.len(), calls)
    }

    /// The call graph of a number of `functions`, from each operation with the function it is in.
    pub fn from_operations<'a>(
        functions: usize,
        operations: impl IntoIterator<Item = (FuncId, &'a Op)>,
    ) -> Self {
        let calls = operations.into_iter().filter_map(|(caller, op)| match *op {
            Op::Call { callee, .. } => Some((caller, callee)),
            _ => None,
        });
        Self::from_calls(functions, calls)
    }

    /// The call graph of a number of `functions`, from pairs of caller and callee.
    pub(crate) fn from_calls(
        functions: usize,
        calls: impl IntoIterator<Item = (FuncId, FuncId)>,
    ) -> Self {
        let mut callees = vec![Vec::new(); functions];
        for (caller, callee) in calls {
            callees[caller.index()].push(callee);
        }
        let mut callers = vec![Vec::new(); functions];
        for (caller, list) in callees.iter_mut().enumerate() {
            list.sort_unstable();
            list.dedup();
            for callee in list.iter() {
                callers[callee.index()].push(FuncId::new(caller));
            }
        }
        let successor = |func: usize, at: usize| callees[func].get(at).map(|callee| callee.index());
        Self { components: cfa::components(functions, successor), callees, callers }
    }

    /// The direct callees of a function, in ascending order.
    pub fn callees(&self, func: FuncId) -> &[FuncId] {
        &self.callees[func.index()]
    }

    /// The direct callers of a function, in ascending order.
    pub fn callers(&self, func: FuncId) -> &[FuncId] {
        &self.callers[func.index()]
    }

    /// The `roots` and their transitive callees.
    pub fn reachable(&self, roots: impl IntoIterator<Item = FuncId>) -> BTreeSet<FuncId> {
        self.reachable_through(roots, |_| true)
    }

    /// The `roots` and the functions that they reach by calls whose callees satisfy `is_followed`.
    pub fn reachable_through(
        &self,
        roots: impl IntoIterator<Item = FuncId>,
        is_followed: impl Fn(FuncId) -> bool,
    ) -> BTreeSet<FuncId> {
        let followed = |func| self.callees(func).iter().copied().filter(|&it| is_followed(it));
        cfa::reachable(roots, followed).into_iter().collect()
    }

    /// The `goals` and their transitive callers.
    pub fn reaching(&self, goals: impl IntoIterator<Item = FuncId>) -> BTreeSet<FuncId> {
        cfa::reachable(goals, |func| self.callers(func).iter().copied()).into_iter().collect()
    }

    /// The number of the strongly connected component of a function.
    pub fn component(&self, func: FuncId) -> u32 {
        self.components[func.index()]
    }

    /// Whether two functions are the same or call each other, also through other functions.
    pub fn same_component(&self, one: FuncId, other: FuncId) -> bool {
        self.component(one) == self.component(other)
    }

    /// Whether a function is directly or mutually recursive.
    pub fn is_recursive(&self, func: FuncId) -> bool {
        self.callees(func).iter().any(|&callee| self.same_component(func, callee))
    }

    /// The directly or mutually recursive functions.
    pub fn recursive(&self) -> BTreeSet<FuncId> {
        (0..self.callees.len()).map(FuncId::new).filter(|&func| self.is_recursive(func)).collect()
    }
}

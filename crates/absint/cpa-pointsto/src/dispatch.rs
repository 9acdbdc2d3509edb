// SPDX-License-Identifier: Apache-2.0
//! Chains of tests, by which a call through a pointer chooses its function.
//!
//! Each failed test removes one target from the pointer. A set for each of these steps would take quadratic time and memory,
//! so a large set stays as it is until the last test of the chain, which removes the targets of all.

use std::rc::Rc;

use cfa::{CmpOp, Edge, EdgeId, ExprId, ExprKind, Module, ObjectId, Op, Scope};
use itertools::Itertools;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::domain::Path;
use crate::transfer::{Infeasible, Transfer};
use crate::values::Value;

/// The most targets of a pointer, and tests of a chain, that are taken one by one.
const MAX_SINGLE_TESTS: usize = 32;

/// The edge of a long chain on which a `pointer` has failed a test.
pub(crate) struct FailedTest {
    pointer: ExprId,
    /// At the last test, the objects whose addresses the pointer has differed from; otherwise none.
    excluded: Vec<ObjectId>,
}

/// The failed tests of all long chains.
pub(crate) fn failed_tests(module: &Module) -> FxHashMap<EdgeId, FailedTest> {
    let (exprs, edges) = (&module.exprs, &module.graph.edges);
    let test = |edge: &Edge| {
        if let Op::Assume { cond, truth } = edge.op
            && let ExprKind::Cmp(op, pointer, address) = exprs.get(cond).kind
            && op == if truth { CmpOp::Ne } else { CmpOp::Eq }
            && let ExprKind::Var(var) = exprs.get(pointer).kind
            && module.vars[var.index()].scope != Scope::Global
            && let Some((object, 0)) = exprs.as_address(address)
        {
            return Some((pointer, object));
        }
        None
    };
    let tests =
        edges.iter().enumerate().filter_map(|(at, edge)| Some((edge.src, (at, test(edge)?))));
    let by_source = FxHashMap::from_iter(tests);
    let mut entering = vec![0usize; module.graph.len()];
    edges.iter().for_each(|edge| entering[edge.dst.index()] += 1);
    // The test to which only the given one leads.
    let next = |&(at, (pointer, _)): &(usize, (ExprId, ObjectId))| {
        let node = edges[at].dst;
        by_source.get(&node).copied().filter(|it| it.1.0 == pointer && entering[node.index()] == 1)
    };
    let followers = FxHashSet::from_iter(by_source.values().filter_map(next).map(|(at, _)| at));
    let mut found = FxHashMap::default();
    for &first in by_source.values().filter(|(at, _)| !followers.contains(at)) {
        let chain = std::iter::successors(Some(first), next).collect_vec();
        if let Some(&(last, (pointer, _))) = chain.last().filter(|_| chain.len() > MAX_SINGLE_TESTS)
        {
            let inner = |&(at, _): &(usize, _)| {
                (EdgeId::new(at), FailedTest { pointer, excluded: Vec::new() })
            };
            found.extend(chain.iter().map(inner));
            let excluded = chain.iter().map(|&(_, (_, object))| object).collect();
            found.insert(EdgeId::new(last), FailedTest { pointer, excluded });
        }
    }
    found
}

impl Transfer<'_> {
    /// Takes the `side` of a branch on which `cond` has the value `truth`.
    pub(crate) fn take_side(
        &mut self,
        path: &mut Path,
        side: EdgeId,
        cond: ExprId,
        truth: bool,
    ) -> Result<(), Infeasible> {
        let syntax = self.syntax;
        if let Some(FailedTest { pointer, excluded }) = syntax.failed_tests.get(&side) {
            let slot = self.evaluate(path, *pointer)?;
            let targets = Rc::clone(self.memory.sets.get(path.state[slot].targets));
            if excluded.is_empty() && targets.len() > MAX_SINGLE_TESTS {
                return Ok(());
            }
            if !excluded.is_empty() && !targets.is_empty() {
                let addresses =
                    excluded.iter().map(|&object| self.memory.address(object)).collect_vec();
                let removed =
                    FxHashSet::from_iter(addresses.iter().filter_map(|it| self.only_target(it)));
                let kept = targets.iter().copied().filter(|it| !removed.contains(it)).collect();
                let value = Value { targets: self.memory.sets.of(kept), ..path.state[slot] };
                self.refine(&mut path.state, slot, value)?;
            }
        }
        self.assume(path, cond, truth)
    }
}

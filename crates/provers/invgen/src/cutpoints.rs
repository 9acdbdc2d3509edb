// SPDX-License-Identifier: Apache-2.0
//! Cut points (Floyd, 1967): the loop heads of a program in all their calling contexts. They split
//! every execution of a non-recursive program into loop-free segments.

use std::collections::{BTreeSet, VecDeque};

use cfa::ir::{Edge, Op, Scope};
use cfa::{EdgeId, NodeId, Program, VarId};
use indexmap::IndexSet;
use itertools::Itertools;

/// The maximum number of calling contexts.
const MAX_CONTEXTS: usize = 5000;
/// The maximum number of cut points.
const MAX_CUTPOINTS: usize = 300;

/// A loop head in a calling context.
#[derive(Clone, PartialEq, Eq, Hash, PartialOrd, Ord, Debug)]
pub struct Cutpoint {
    /// The call stack, outermost first.
    pub calls: Vec<EdgeId>,
    /// The loop head.
    pub head: NodeId,
}

/// All cut points of a program.
#[derive(Clone, Debug, Default)]
pub struct Cutpoints(IndexSet<Cutpoint>);

impl Cutpoint {
    /// The location at which each active function continues.
    pub(crate) fn frames(&self, program: &Program) -> impl Iterator<Item = NodeId> {
        self.calls.iter().map(|&call| program.edge(call).dst).chain([self.head])
    }

    /// Whether `var` is global, or local to an active function whose location satisfies `test`.
    pub(crate) fn sees(
        &self,
        program: &Program,
        var: VarId,
        test: impl Fn(NodeId) -> bool,
    ) -> bool {
        let Scope::Local(func) = program.var(var).scope else { return true };
        self.frames(program).any(|node| program.node(node).func == func && test(node))
    }
}

impl Cutpoints {
    /// Finds the loop heads that can reach a target, in all calling contexts.
    pub(crate) fn find(program: &Program, targets: &BTreeSet<NodeId>) -> Result<Self, Unsupported> {
        let relevant = program.leading_to(targets);
        let owner = |edge: &EdgeId| program.node(program.edge(*edge).src).func;
        let is_call =
            |edge: &Edge| matches!(edge.op, Op::Call { .. }) && relevant.contains(&edge.src);
        let calls_of =
            program.edge_ids().filter(|&id| is_call(program.edge(id))).into_group_map_by(owner);
        let heads = program.loops.heads.iter().filter(|head| relevant.contains(head));
        let heads_of = heads.copied().into_group_map_by(|&head| program.node(head).func);
        let (mut points, mut contexts) = (IndexSet::new(), 1);
        let mut pending = VecDeque::from([(Vec::new(), program.node(program.entry).func)]);
        while let Some((calls, func)) = pending.pop_front() {
            for &head in heads_of.get(&func).into_iter().flatten() {
                points.insert(Cutpoint { calls: calls.clone(), head });
            }
            for &call in calls_of.get(&func).into_iter().flatten() {
                let Op::Call { callee, .. } = program.edge(call).op else { continue };
                let calls = [&calls[..], &[call]].concat();
                if calls.iter().any(|call| owner(call) == callee) {
                    return Err(Unsupported::Recursion(program.func(callee).name.to_string()));
                }
                contexts += 1;
                if contexts > MAX_CONTEXTS {
                    return Err(Unsupported::TooManyContexts);
                }
                pending.push_back((calls, callee));
            }
        }
        if points.len() > MAX_CUTPOINTS { Err(Unsupported::TooManyLoops) } else { Ok(Self(points)) }
    }

    /// The cut points in index order.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = &Cutpoint> {
        self.0.iter()
    }

    /// The index of a cut point.
    pub(crate) fn number(&self, calls: Vec<EdgeId>, head: NodeId) -> Option<usize> {
        self.0.get_index_of(&Cutpoint { calls, head })
    }
}

/// Why a program has no manageable set of cut points.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Unsupported {
    /// The named function is recursive.
    #[error("recursion of '{0}' has no step case")]
    Recursion(String),
    /// The call tree is too large.
    #[error("there are too many calling contexts for the step case")]
    TooManyContexts,
    /// There are too many cut points.
    #[error("there are too many loops for the step case")]
    TooManyLoops,
}

// SPDX-License-Identifier: Apache-2.0
//! The assertions with which a loop body begins: the way programmers state loop invariants.
//!
//! An assertion is a branch of which one side leads straight to a target, in the body itself or in
//! a called function. In a safe program its condition holds whenever an iteration begins, provided
//! that nothing but other assertions precedes it.

use std::collections::BTreeMap;
use std::iter::successors;

use cfa::{ExprId, ExprKind, Exprs, FuncId, NodeId, Op, VarId};

use crate::context::Site;

/// The maximum number of edges that the search for the assertions at the start of a loop body
/// follows.
const MAX_STEPS: usize = 500;

/// The values of the parameters of a called function.
type Arguments = BTreeMap<VarId, ExprId>;

/// The conditions of the assertions with which the loop body begins, in the order of evaluation,
/// and the expression store that holds them. For `while (c) { assert(x > 0); x--; }`, the result is
/// `x > 0`.
pub(crate) fn leading_assertions(site: &Site<'_>) -> (Exprs, Vec<ExprId>) {
    let mut walk = Walk { site, exprs: Exprs::new(), found: Vec::new(), steps: 0 };
    walk.follow(site.graph.body, None, &Arguments::new());
    (walk.exprs, walk.found)
}

struct Walk<'s> {
    site: &'s Site<'s>,
    exprs: Exprs,
    found: Vec<ExprId>,
    steps: usize,
}

impl<'s> Walk<'s> {
    /// Collects the asserted conditions on the path from `node` to `exit`, passing over skips and
    /// into calls. `args` gives the values of the current function's parameters. Returns `None` if
    /// any other operation comes first; the conditions found so far are kept.
    fn follow(&mut self, mut node: NodeId, exit: Option<NodeId>, args: &Arguments) -> Option<()> {
        while Some(node) != exit {
            self.steps += 1;
            if self.steps > MAX_STEPS || !self.is_in_body(node) {
                return None;
            }
            node = match self.leaving(node)[..] {
                [(Op::Skip, next)] => next,
                [(Op::Call { callee, args: values, result: None }, next)] => {
                    self.call(*callee, values, args)?;
                    next
                }
                [(&Op::Assume { cond, truth }, one), (Op::Assume { .. }, other)] => {
                    let (holds, next) = match (self.fails(one), self.fails(other)) {
                        (false, true) => (truth, one),
                        (true, false) => (!truth, other),
                        _ => return None,
                    };
                    let cond = self.substitute(cond, args);
                    self.found.push(if holds { cond } else { self.exprs.not(cond) });
                    next
                }
                _ => return None,
            };
        }
        Some(())
    }

    /// Collects the assertions in a call of `callee` with the arguments `values`. `outer` gives the
    /// values of the caller's parameters. Returns `None` unless the callee does nothing but assert.
    fn call(&mut self, callee: FuncId, values: &[ExprId], outer: &Arguments) -> Option<()> {
        let func = self.site.program.func(callee);
        if callee == self.site.statement.func {
            return None;
        }
        let body = func.body.as_ref()?;
        let values = values.iter().map(|value| self.substitute(*value, outer));
        let args = func.params.iter().copied().zip(values).collect();
        self.follow(body.entry, Some(body.exit), &args)
    }

    /// The operations that leave a location, with their destinations.
    fn leaving(&self, node: NodeId) -> Vec<(&'s Op, NodeId)> {
        let Site { program, facts, .. } = self.site;
        program.node(node).leaving.iter().map(|&id| (facts.op(id), program.edge(id).dst)).collect()
    }

    /// Whether a location belongs to the body of the loop or to another function.
    fn is_in_body(&self, node: NodeId) -> bool {
        let Site { program, statement, graph, .. } = self.site;
        program.node(node).func != statement.func
            || graph.nodes.contains(&node) && node != graph.test
    }

    /// Whether only skips lead from a location to a target in the body. Checks for run-time errors
    /// do not count: their conditions are not expressions of the program.
    fn fails(&self, node: NodeId) -> bool {
        let skip = |node: &NodeId| match self.leaving(*node)[..] {
            [(Op::Skip, next)] => Some(next),
            _ => None,
        };
        let is_check = |node| self.site.program.guards.iter().any(|g| g.target == Some(node));
        successors(Some(node), skip)
            .take(MAX_STEPS)
            .take_while(|node| self.is_in_body(*node))
            .any(|node| self.site.facts.targets.contains(&node) && !is_check(node))
    }

    /// Copies an expression of the program, with arguments in place of parameters.
    fn substitute(&mut self, id: ExprId, args: &Arguments) -> ExprId {
        let from = &self.site.program.exprs;
        let operands: Vec<ExprId> = from.operands(id).map(|id| self.substitute(id, args)).collect();
        match from.get(id).kind {
            ExprKind::Var(var) if args.contains_key(&var) => args[&var],
            _ => self.exprs.rebuild(from.get(id).clone(), &operands),
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
//! Checks that an open check in another operand of the same expression may hide.
//!
//! All analyses evaluate operands from left to right, and go on as if a check had held. So if `p` may
//! dangle in `f(p->a, p->b)`, they leave the first access open and prove the second. But the order is
//! unspecified (C11 6.5), and gcc starts with the second.

use std::collections::{BTreeMap, HashMap};

use cfa::{NodeId, Op, Program};
use cpa_core::{Check, CheckId};
use itertools::Itertools;

/// For each of the `proved` checks that has one, an `open` check in an operand to its left.
pub(crate) fn hiding_checks<'c>(
    program: &Program,
    proved: &[&'c Check],
    open: &[&'c Check],
) -> BTreeMap<CheckId, &'c Check> {
    let [proved, open] = [proved, open].map(|checks| fatal_checks_by_edge(program, checks));
    let mut found = BTreeMap::new();
    for operands in &program.derivation.unsequenced {
        let Some((_, earlier)) = open.range(operands.left.clone()).next() else { continue };
        let later = proved.range(operands.right.clone()).flat_map(|(_, checks)| checks);
        found.extend(later.map(|check| (check.id, earlier[0])));
    }
    found
}

/// Those of some checks that end an execution, by the edges of the module that they guard. The edge
/// for a check in a library model is the user's call.
fn fatal_checks_by_edge<'c>(
    program: &Program,
    checks: &[&'c Check],
) -> BTreeMap<usize, Vec<&'c Check>> {
    let ir = &program.derivation;
    let targets = checks.iter().flat_map(|&check| check.targets.iter().map(move |&it| (it, check)));
    let by_target: HashMap<NodeId, &Check> = targets.collect();
    let edges = ir.module.graph.edges.iter().enumerate();
    let calls = edges.filter(|(_, edge)| matches!(edge.op, Op::Call { .. }));
    let calls = calls.map(|(at, edge)| (edge.span, at)).into_group_map();
    let mut found = BTreeMap::<usize, Vec<&Check>>::new();
    for (guard, edge) in ir.guards.iter().filter(|(guard, _)| guard.is_fatal) {
        let Some(&check) = guard.target.and_then(|target| by_target.get(&target)) else { continue };
        let is_in_model =
            *edge < ir.module.graph.edges.len() && ir.module.is_model(ir.module.func_of(*edge));
        let own =
            if is_in_model { calls.get(&guard.span).map_or(&[][..], |it| it) } else { &[*edge] };
        for &at in own {
            found.entry(at).or_default().push(check);
        }
    }
    found
}

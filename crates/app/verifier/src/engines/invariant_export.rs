// SPDX-License-Identifier: Apache-2.0
//! Extracts loop-head invariants from a complete ARG.

use std::collections::{BTreeMap, BTreeSet};

use cfa::{CmpOp, ExprId, Exprs, NodeId, Program, VarId};
use cpa_core::{Arg, Invariants, State};

use crate::domains::{Exporter, Facts};

/// The maximum number of distinct variable valuations in an exported invariant at one location.
/// More are replaced by their Cartesian abstraction.
const MAX_VALUATIONS: usize = 12;
/// The maximum number of values of one variable that an exported invariant enumerates. More are
/// replaced by their interval hull.
const MAX_VALUES: usize = 6;

/// The uncovered states at each loop head.
pub(super) fn at_heads<'a>(program: &Program, arg: &'a Arg) -> BTreeMap<NodeId, Vec<&'a State>> {
    let mut states: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for id in arg.ids().filter(|&id| arg.covered_by(id).is_none()) {
        if program.loops.heads.contains(&arg.location(id)) {
            states.entry(arg.location(id)).or_default().push(arg.state(id));
        }
    }
    states
}

pub(super) fn export(program: &Program, arg: &Arg, exporters: &[Exporter]) -> Invariants {
    let mut invariants = Invariants::new();
    for (head, states) in at_heads(program, arg) {
        let facts = |state| {
            let mut facts = Facts::default();
            exporters.iter().for_each(|export| export(state, &mut invariants.exprs, &mut facts));
            facts
        };
        let cases: Vec<Facts> = states.into_iter().map(facts).collect();
        let join = cases.len() > MAX_VALUATIONS && cases.iter().any(|c| !c.values.is_empty());
        for group in cases.chunks(if join { cases.len() } else { 1 }) {
            let mut conjuncts = group[0].conjuncts.clone();
            conjuncts.retain(|expr| group.iter().all(|case| case.conjuncts.contains(expr)));
            conjuncts.extend(group[0].values.keys().filter_map(|var| {
                let values = group.iter().map(|case| case.values.get(var).copied());
                one_of(program, &mut invariants.exprs, *var, &values.collect::<Option<_>>()?)
            }));
            invariants.add_case(head, conjuncts);
        }
    }
    invariants
}

fn equal(program: &Program, exprs: &mut Exprs, var: VarId, value: i128) -> ExprId {
    let ty = program.var(var).ty;
    let (var, value) = (exprs.var(var, ty), exprs.constant(ty, value));
    exprs.cmp(CmpOp::Eq, var, value)
}

/// The condition `var == v1 || var == v2 || ...` for `values`, or the weaker
/// `min <= var && var <= max` if there are more than `MAX_VALUES`. `None` if `values` is empty.
fn one_of(
    program: &Program,
    exprs: &mut Exprs,
    var: VarId,
    values: &BTreeSet<i128>,
) -> Option<ExprId> {
    if values.len() <= MAX_VALUES {
        let cases: Vec<ExprId> =
            values.iter().map(|&value| equal(program, exprs, var, value)).collect();
        return cases.into_iter().reduce(|any, case| exprs.or(any, case));
    }
    let ty = program.var(var).ty;
    let (low, high) = (exprs.constant(ty, *values.first()?), exprs.constant(ty, *values.last()?));
    let var = exprs.var(var, ty);
    let (above, below) = (exprs.cmp(CmpOp::Le, low, var), exprs.cmp(CmpOp::Le, var, high));
    Some(exprs.and(above, below))
}

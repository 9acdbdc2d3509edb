// SPDX-License-Identifier: Apache-2.0
//! The states at loop heads, as invariants and as candidates for other engines.

use std::collections::{BTreeMap, BTreeSet};

use cfa::{CmpOp, ExprId, Exprs, NodeId, Program, Scope, VarId};
use cpa_core::{Bound, Invariants, LoopBounds};
use numeric::Interval;

use crate::reached::Reached;

/// Up to so many states at a loop head are the cases of its invariant, from which a reader may drop
/// single variables.
const MAX_CASES: usize = 64;
/// Up to so many states are listed in one condition. Of more, only the bounds of each variable are left.
const MAX_LISTED: usize = 1024;
/// The bounds of a variable with more values are unlikely to hold in the states that were not visited.
const FEW_VALUES: usize = 16;

/// The bounds of some variables.
type Case = BTreeMap<VarId, Interval>;

/// The states of a complete search, without the relations between terms.
pub(crate) fn invariants(program: &Program, reached: &Reached) -> Invariants {
    let mut invariants = Invariants::new();
    for (head, cases) in at_heads(program, reached) {
        if cases.len() <= MAX_CASES {
            for case in &cases {
                let conjuncts = conditions(program, &mut invariants.exprs, case);
                invariants.add_case(head, conjuncts);
            }
            continue;
        }
        let hull = Case::from_iter(values(&cases).into_iter().map(|(var, all)| (var, join(&all))));
        let exprs = &mut invariants.exprs;
        let mut conjuncts = conditions(program, exprs, &hull);
        if cases.len() <= MAX_LISTED {
            let mut differences = Vec::from_iter(cases);
            differences
                .iter_mut()
                .for_each(|case| case.retain(|var, it| hull.get(var) != Some(it)));
            conjuncts.push(any_of(program, exprs, &differences));
        }
        invariants.add_case(head, conjuncts);
    }
    invariants
}

/// The bounds of the variables that have had few values in an incomplete search.
pub(crate) fn candidates(program: &Program, reached: &Reached) -> LoopBounds {
    let bounds = |(var, all): (VarId, BTreeSet<Interval>)| {
        let Interval { low, high } = join(&all);
        [(true, -low), (false, high)]
            .map(|(negated, most)| Bound { terms: vec![(var, negated)], most })
    };
    let has_few = |(_, all): &(VarId, BTreeSet<Interval>)| {
        (2..=FEW_VALUES).contains(&all.len()) && all.iter().all(|it| it.low == it.high)
    };
    let of_cases = |cases| values(&cases).into_iter().filter(has_few).flat_map(bounds).collect();
    at_heads(program, reached).into_iter().map(|(head, cases)| (head, of_cases(cases))).collect()
}

/// The states at each loop head, restricted to the integer variables that can be named there.
fn at_heads(program: &Program, reached: &Reached) -> BTreeMap<NodeId, BTreeSet<Case>> {
    let mut cases = BTreeMap::<_, BTreeSet<_>>::new();
    for state in reached.uncovered().filter(|state| program.loops.is_head(state.location)) {
        let scopes = [Scope::Global, Scope::Local(program.node(state.location).func)];
        let bounds = state.values.iter().map(|&(var, value)| (var, value.bounds(&state.symbols)));
        let case = bounds.filter(|&(var, bounds)| {
            let cfa::Var { scope, temporary, float, ty, .. } = program.var(var);
            scopes.contains(scope)
                && !temporary
                && float.is_none()
                && bounds != Interval::of_type(*ty)
        });
        cases.entry(state.location).or_default().insert(case.collect());
    }
    cases
}

/// The distinct bounds of each variable that all cases restrict.
fn values(cases: &BTreeSet<Case>) -> BTreeMap<VarId, BTreeSet<Interval>> {
    let of =
        |var| Some((var, cases.iter().map(|case| case.get(&var).copied()).collect::<Option<_>>()?));
    cases.first().into_iter().flat_map(|case| case.keys().copied()).filter_map(of).collect()
}

fn join(all: &BTreeSet<Interval>) -> Interval {
    all.iter().copied().reduce(Interval::join).expect("there is a case")
}

fn conditions(program: &Program, exprs: &mut Exprs, case: &Case) -> Vec<ExprId> {
    let mut conditions = Vec::new();
    for (&var, bounds) in case {
        let ty = program.var(var).ty;
        let [low, high] = [bounds.low, bounds.high].map(|bound| exprs.constant(ty, bound));
        let var = exprs.var(var, ty);
        if low == high {
            conditions.push(exprs.cmp(CmpOp::Eq, var, low));
            continue;
        }
        conditions.extend((bounds.low > ty.min()).then(|| exprs.cmp(CmpOp::Le, low, var)));
        conditions.extend((bounds.high < ty.max()).then(|| exprs.cmp(CmpOp::Le, var, high)));
    }
    conditions
}

/// The disjunction of at least one case, as a balanced tree.
fn any_of(program: &Program, exprs: &mut Exprs, cases: &[Case]) -> ExprId {
    if let [case] = cases {
        let all = conditions(program, exprs, case).into_iter().reduce(|a, b| exprs.and(a, b));
        return all.unwrap_or_else(|| exprs.truth_const(true));
    }
    let (first, second) = cases.split_at(cases.len() / 2);
    let [first, second] = [first, second].map(|half| any_of(program, exprs, half));
    exprs.or(first, second)
}

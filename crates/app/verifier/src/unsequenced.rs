// SPDX-License-Identifier: Apache-2.0
//! Checks that an open check in another operand of the same expression may hide.
//!
//! All analyses evaluate operands from left to right, and go on as if a check had held. So if `p` may
//! dangle in `f(p->a, p->b)`, they leave the first access open and prove the second. But the order is
//! unspecified (C11 6.5), and gcc starts with the second. The same holds for the checks of `g` in
//! `f(p->a, g(p))`, and for `p->b` in `f(g(p), p->b)` if a check of `g` is open.
//!
//! Abstract interpretation also analyses most operands with calls first, so that an open check hides
//! none of its proofs in a whole tree of callees.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use cfa::{CheckedModule, FuncId, FunctionRole, Op, PointId, Span};
use cfa_analysis::CallGraph;
use cpa_core::{Check, CheckId};
use rustc_hash::FxHashMap;

/// The edges of a module that are calls, by their places in the source. The passes may have copied a
/// call, or have replaced one through a pointer by several.
type Calls = FxHashMap<Span, Vec<usize>>;

/// Maps each `proved` check to an `open` check that may hide its failure under another evaluation
/// order, if there is one: a check in an operand to its left, or to the left of a call that leads
/// to it. `is_covered` tells by their index the operands for whose other order the proofs hold too.
pub(crate) fn hiding_checks<'c>(
    checked: &CheckedModule,
    proved: &[&'c Check],
    open: &[&'c Check],
    is_covered: impl Fn(usize) -> bool,
) -> BTreeMap<CheckId, &'c Check> {
    if proved.is_empty() {
        return BTreeMap::new();
    }
    let module = &checked.module;
    let edges = &module.graph.edges;
    // A handler may as well run before all operands.
    let callee = |at: usize| match edges[at].op {
        Op::Call { callee, .. } => {
            Some(callee).filter(|it| module.funcs[it.index()].role != FunctionRole::Dispatcher)
        }
        _ => None,
    };
    let call_edges = (0..edges.len()).filter(|&at| callee(at).is_some());
    let mut calls = Calls::default();
    for at in call_edges.clone() {
        calls.entry(edges[at].span).or_default().push(at);
    }
    let [fatal, open] = [proved, open].map(|checks| fatal_checks_by_edge(checked, &calls, checks));
    let graph = CallGraph::of_edges(module, call_edges);
    let callees_of = |operand: &Range<usize>, other: &Range<usize>| {
        // Some edges of an argument have the place of the call that takes it, which follows all operands.
        let inner = edges[other.start].span;
        let is_nested = move |span: &Span| {
            span.file != inner.file || inner.start < span.start || span.end < inner.end
        };
        let spans = edges[operand.clone()].iter().map(|edge| edge.span).filter(is_nested);
        // An operation has many edges, and a call through a pointer many copies.
        let copies = spans
            .collect::<BTreeSet<Span>>()
            .into_iter()
            .filter_map(|span| calls.get(&span))
            .flatten()
            .copied();
        operand.clone().chain(copies).filter_map(callee)
    };
    let own = open.iter().map(|(&at, checks)| (module.func_of(at), checks[0]));
    let failing = spread(own.collect(), |func| graph.callers(func));
    let (mut found, mut called) = (BTreeMap::new(), Vec::new());
    for (_, operands) in checked.unsequenced.iter().enumerate().filter(|it| !is_covered(it.0)) {
        let direct = open.range(operands.left.clone()).map(|(_, checks)| checks[0]);
        let callees =
            callees_of(&operands.left, &operands.right).filter(|_| !operands.is_order_assumed);
        let within = callees.filter_map(|func| failing.get(&func).copied());
        let Some(earlier) = direct.chain(within).next() else { continue };
        let later = fatal.range(operands.right.clone()).flat_map(|(_, checks)| checks);
        found.extend(later.map(|check| (check.id, earlier)));
        // If the calls are assumed to run from left to right, the check precedes those on the right.
        if !operands.is_order_assumed {
            called.extend(callees_of(&operands.right, &operands.left).map(|func| (func, earlier)));
        }
    }
    let hidden = spread(called, |func| graph.callees(func));
    let guarded = fatal
        .iter()
        .flat_map(|(&at, checks)| checks.iter().map(move |&check| (module.func_of(at), check)));
    let tested = proved
        .iter()
        .flat_map(|&check| check.tests.iter().map(move |&test| (checked.flow.func(test), check)));
    for (func, check) in guarded.chain(tested).filter(|&(func, _)| !module.is_model(func)) {
        if let Some(&earlier) = hidden.get(&func) {
            found.entry(check.id).or_insert(earlier);
        }
    }
    found
}

/// The functions that are reachable by `successors` from those in `waiting`, each with the check
/// of a function from which it is reached.
fn spread<'c, 'g>(
    mut waiting: Vec<(FuncId, &'c Check)>,
    successors: impl Fn(FuncId) -> &'g [FuncId],
) -> BTreeMap<FuncId, &'c Check> {
    let mut reached = BTreeMap::new();
    while let Some((func, earlier)) = waiting.pop() {
        if let Entry::Vacant(entry) = reached.entry(func) {
            entry.insert(earlier);
            waiting.extend(successors(func).iter().map(|&next| (next, earlier)));
        }
    }
    reached
}

/// Groups the `checks` whose failure ends an execution by the edge of the module that they guard.
/// The edge for a check in a library model is the user's call.
fn fatal_checks_by_edge<'c>(
    checked: &CheckedModule,
    calls: &Calls,
    checks: &[&'c Check],
) -> BTreeMap<usize, Vec<&'c Check>> {
    let targets = checks.iter().flat_map(|&check| check.targets.iter().map(move |&it| (it, check)));
    let by_target: FxHashMap<PointId, &Check> = targets.collect();
    let mut found = BTreeMap::<usize, Vec<&Check>>::new();
    for guard in checked.guards.iter().filter(|guard| guard.is_fatal) {
        let Some(&check) = guard.target.and_then(|target| by_target.get(&target)) else { continue };
        let edge = guard.edge.index();
        let is_in_model = checked.module.is_model(checked.module.func_of(edge));
        let own =
            if is_in_model { calls.get(&guard.span).map_or(&[][..], |it| it) } else { &[edge] };
        for &at in own {
            found.entry(at).or_default().push(check);
        }
    }
    found
}

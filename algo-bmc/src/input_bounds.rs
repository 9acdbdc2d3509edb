// SPDX-License-Identifier: Apache-2.0
//! Input intervals by SMT-based bisection over the acyclic prefix of the program.
//!
//! Many programs read a few inputs, constrain them and then loop. An execution is *relevant* if it
//! reaches a loop, a recursive call, a target or an unsupported construct; all others terminate
//! safely within the prefix. An input edge that may execute again after the prefix gets no
//! interval.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

use cfa::Program;
use cfa::ids::{EdgeId, NodeId};
use cfa::ir::{CmpOp, HavocOrigin, IntTy, Op};
use cpa_core::{ArgId, Counting, Cx, Stop};
use cpa_predicate::Manager;
use smt::TermId;

use crate::query::{Answer, ask};
use crate::unrolling::{Start, Unrolling};

const QUERY_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(2);

/// Intervals that contain the inputs of all relevant executions.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct InputBounds {
    /// Inclusive bounds by input edge; inputs with too many values are omitted.
    pub of: BTreeMap<EdgeId, (i128, i128)>,
}

/// An unrolling of the acyclic prefix, for [`bound_inputs`].
pub fn acyclic_prefix(
    program: &Arc<Program>,
    targets: &BTreeSet<NodeId>,
    manager: &Rc<RefCell<Manager>>,
) -> Unrolling {
    // The prefix ends at the first loop head or recursive call.
    let counting =
        if program.recursive().is_empty() { Counting::Visits } else { Counting::Iterations };
    Unrolling::new(program, targets, manager, Start::Entry, counting)
}

/// Bounds the inputs with at most `max_values` values; `None` if the solver cannot decide whether a
/// relevant execution exists. `unrolling` must be fresh from [`acyclic_prefix`].
///
/// # Errors
/// If `cx` stops the run.
pub fn bound_inputs(
    cx: &mut Cx,
    unrolling: &mut Unrolling,
    max_values: i128,
) -> Result<Option<InputBounds>, Stop> {
    unrolling.extend(cx, 1)?;
    let mut ends: Vec<ArgId> = unrolling.frontier().to_vec();
    ends.extend(unrolling.violations());
    ends.extend(unrolling.unsupported());
    let conditions: Vec<TermId> = ends.iter().map(|&id| unrolling.condition(id)).collect();
    let inputs = input_values(unrolling, &ends)?;
    let manager = Rc::clone(unrolling.manager());
    let mut manager = manager.borrow_mut();
    let manager = &mut *manager;
    let relevant = manager.terms.or_all(&conditions);
    let mut bounds = InputBounds::default();
    let again = reachable(unrolling, &ends);
    for (edge, (ty, values)) in inputs {
        if again[unrolling.program().edge(edge).src.index()] {
            continue;
        }
        let mut hull: Option<(i128, i128)> = None;
        for value in values {
            let search = Bisection { cx, relevant, value, ty };
            match search.range(manager, max_values)? {
                Bounds::Range(low, high) => {
                    hull = Some(hull.map_or((low, high), |(a, b)| (a.min(low), b.max(high))));
                }
                Bounds::Infeasible => {}
                Bounds::TooWide => {
                    hull = None;
                    break;
                }
                Bounds::Unknown => return Ok(None),
            }
        }
        if let Some((low, high)) = hull
            && high - low < max_values
        {
            bounds.of.insert(edge, (low, high));
        }
    }
    Ok(Some(bounds))
}

/// The locations syntactically reachable from `ends`, context-insensitively.
fn reachable(unrolling: &Unrolling, ends: &[ArgId]) -> Vec<bool> {
    let program = unrolling.program();
    let mut after_exit: BTreeMap<NodeId, Vec<NodeId>> = BTreeMap::new();
    for edge in &program.edges {
        if let Op::Call { callee, .. } = edge.op
            && let Some(body) = program.func(callee).body
        {
            after_exit.entry(body.exit).or_default().push(edge.dst);
        }
    }
    let mut seen = vec![false; program.nodes.len()];
    let mut open: Vec<NodeId> = ends.iter().map(|&end| unrolling.arg().location(end)).collect();
    while let Some(node) = open.pop() {
        if std::mem::replace(&mut seen[node.index()], true) {
            continue;
        }
        for &edge in &program.node(node).leaving {
            let edge = program.edge(edge);
            open.push(edge.dst);
            if let Op::Call { callee, .. } = edge.op {
                open.extend(program.func(callee).body.map(|body| body.entry));
            }
        }
        open.extend(after_exit.get(&node).into_iter().flatten());
    }
    seen
}

/// The terms of the values that the input edges before `ends` take, by edge.
fn input_values(
    unrolling: &Unrolling,
    ends: &[ArgId],
) -> Result<BTreeMap<EdgeId, (IntTy, BTreeSet<TermId>)>, Stop> {
    let program = Arc::clone(unrolling.program());
    let mut manager = unrolling.manager().borrow_mut();
    let mut found: BTreeMap<EdgeId, (IntTy, BTreeSet<TermId>)> = BTreeMap::new();
    let before: BTreeSet<ArgId> =
        ends.iter().flat_map(|&end| unrolling.arg().ancestors(end)).collect();
    for id in before {
        for &(from, step) in unrolling.arg().parents(id) {
            let Op::Havoc { var, origin: HavocOrigin::Nondet { .. } } =
                &program.edge(step.edge()).op
            else {
                continue;
            };
            let path = unrolling.state(from).follow(&mut manager, step)?;
            let manager = &mut *manager;
            let symbol = manager.encoder.symbol(&mut manager.terms, *var);
            let value = path.value(&mut manager.terms, symbol);
            found
                .entry(step.edge())
                .or_insert_with(|| (program.var(*var).ty, BTreeSet::new()))
                .1
                .insert(value);
        }
    }
    Ok(found)
}

enum Bounds {
    Range(i128, i128),
    /// There is no relevant execution.
    Infeasible,
    TooWide,
    Unknown,
}

struct Bisection<'a> {
    cx: &'a Cx,
    relevant: TermId,
    value: TermId,
    ty: IntTy,
}

impl Bisection<'_> {
    fn range(&self, manager: &mut Manager, max_values: i128) -> Result<Bounds, Stop> {
        let sample = match self.model(manager, None)? {
            Answer::Sat(value) => value,
            Answer::Unsat => return Ok(Bounds::Infeasible),
            Answer::Unknown(_) => return Ok(Bounds::Unknown),
        };
        let Some(low) = self.extreme(manager, sample, sample - max_values, false)? else {
            return Ok(Bounds::TooWide);
        };
        let Some(high) = self.extreme(manager, sample, low + max_values, true)? else {
            return Ok(Bounds::TooWide);
        };
        Ok(Bounds::Range(low, high))
    }

    /// The maximum (`upwards`) or minimum, starting from `sample`; `None` if unknown or beyond
    /// `limit`.
    fn extreme(
        &self,
        manager: &mut Manager,
        sample: i128,
        limit: i128,
        upwards: bool,
    ) -> Result<Option<i128>, Stop> {
        // Values beyond `outer` do not occur; `inner` occurs.
        let (mut inner, mut outer) =
            (sample, if upwards { limit.min(self.ty.max()) } else { limit.max(self.ty.min()) });
        match self.model(manager, Some((outer, upwards)))? {
            Answer::Unsat => {}
            Answer::Sat(_) | Answer::Unknown(_) => return Ok(None),
        }
        while inner != outer {
            let middle = inner + (outer - inner) / 2;
            match self.model(manager, Some((middle, upwards)))? {
                Answer::Sat(value) => inner = value,
                Answer::Unsat => outer = middle,
                Answer::Unknown(_) => return Ok(None),
            }
        }
        Ok(Some(inner))
    }

    /// A value in a relevant execution, optionally strictly above (`true`) or below a bound.
    fn model(
        &self,
        manager: &mut Manager,
        beyond: Option<(i128, bool)>,
    ) -> Result<Answer<i128>, Stop> {
        let mut formulas = vec![self.relevant];
        if let Some((bound, upwards)) = beyond {
            let Manager { encoder, terms, .. } = manager;
            let bound = encoder.constant(terms, bound, self.ty);
            let (low, high) = if upwards { (bound, self.value) } else { (self.value, bound) };
            formulas.push(encoder.compare(terms, CmpOp::Lt, self.ty, low, high));
        }
        let read = |manager: &mut Manager, model: &smt::solver::Model<'_>| {
            Some(manager.encoder.integer(model.eval(&manager.terms, self.value)?, self.ty))
        };
        Ok(match ask(self.cx, manager, &formulas, Some(QUERY_TIMEOUT), read)? {
            Answer::Sat(Some(value)) => Answer::Sat(value),
            Answer::Sat(None) => Answer::Unknown("a value does not fit into 128 bits".to_owned()),
            Answer::Unsat => Answer::Unsat,
            Answer::Unknown(why) => Answer::Unknown(why),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use cfa::{Options, Property, Source};
    use cfa_smt::Encoding;
    use cpa_predicate::region::Library;

    fn bounds(text: &str) -> Vec<(i128, i128)> {
        let head = "void abort(void); void reach_error(void); int __VERIFIER_nondet_int(void);
            unsigned char __VERIFIER_nondet_uchar(void); void assume(int c) { if (!c) abort(); } ";
        let source = Source { name: "t.c".into(), text: format!("{head}{text}") };
        let program = Arc::new(cfa_c::load(&[source], &Options::default()).unwrap());
        let targets = program.targets(&Property::default_errors());
        let manager = Manager::new(&program, Encoding::Bitvector, Library::default()).unwrap();
        let manager = Rc::new(RefCell::new(manager));
        let mut unrolling = acyclic_prefix(&program, &targets, &manager);
        bound_inputs(&mut Cx::unlimited(), &mut unrolling, 1000)
            .unwrap()
            .unwrap()
            .of
            .into_values()
            .collect()
    }

    #[test]
    fn assumptions_before_the_loop_bound_the_inputs() {
        let text = "int main(void) { int x = __VERIFIER_nondet_int(), y = __VERIFIER_nondet_int();
            assume(x >= -3 && x <= 20); assume(y > x && y < 50);
            while (x < y) { x++; if (x == 77) reach_error(); } return 0; }";
        assert_eq!(bounds(text), [(-3, 20), (-2, 49)]);
    }

    #[test]
    fn assumptions_before_recursive_calls_bound_the_inputs() {
        let text = "int f(int n) { if (n <= 0) return __VERIFIER_nondet_int(); return f(n - 1) + f(n - 2); }
            int main(void) { int x = __VERIFIER_nondet_int(); if (x < 2 || x > 9) return 0;
            if (f(x) == 77) reach_error(); return 0; }";
        assert_eq!(bounds(text), [(2, 9)]);
    }

    #[test]
    fn repeated_input_edges_are_unbounded() {
        let text = "int get(void) { return __VERIFIER_nondet_int(); }
            int main(void) { int x = get(); assume(x == 3);
            while (x > 0) { x = get(); if (x == 77) reach_error(); } return 0; }";
        assert_eq!(bounds(text), []);
        let text = "int get(void) { return __VERIFIER_nondet_int(); }
            int main(void) { int x = get(), y = get(); assume(x >= 3 && x <= 5); assume(y == 9);
            while (x > 0) { x--; if (x == 77) reach_error(); } return 0; }";
        assert_eq!(bounds(text), [(3, 9)]);
    }

    #[test]
    fn irrelevant_and_unbounded_inputs_are_omitted() {
        let text = "int main(void) { int x = __VERIFIER_nondet_int(); if (x > 5) { int y = __VERIFIER_nondet_int(); return y; }
            unsigned char z = __VERIFIER_nondet_uchar(); while (z) { z--; if (z == x) reach_error(); } return 0; }";
        assert_eq!(bounds(text), [(0, 255)]);
    }
}

// SPDX-License-Identifier: Apache-2.0
//! Counterexample extraction from a model of an unrolling.
//!
//! Branching is deterministic, so a model selects exactly one path. It is found backwards from the
//! target by following the incoming step whose path condition holds.

use cfa::ir::IntTy;
use cpa_core::{ArgId, Counterexample, Step, Stop};
use cpa_predicate::Manager;
use rustc_hash::FxHashMap;
use smt::solver::Model;
use smt::{TermId, Terms, Value};

use crate::unrolling::Unrolling;

/// A step into a state on some path to the target.
struct IncomingStep {
    from: ArgId,
    step: Step,
    /// The index of the path condition among the evaluated terms.
    condition: usize,
    /// The index and type of the input that the step consumes.
    input: Option<(usize, IntTy)>,
}

/// The target that the model reaches, if any, and the counterexample leading to it.
pub(crate) fn extract(
    manager: &mut Manager,
    unrolling: &Unrolling,
    targets: &[ArgId],
    model: &Model<'_>,
) -> Result<Option<(ArgId, Counterexample)>, Stop> {
    let arg = unrolling.arg();
    let conditions: Vec<TermId> = targets.iter().map(|&id| unrolling.condition(id)).collect();
    let Some(values) = model.values(&manager.terms, &conditions) else { return Ok(None) };
    let Some(reached) = values.iter().position(|value| *value == Value::Bool(true)) else {
        return Ok(None);
    };
    let target = targets[reached];
    let ancestors = arg.ancestors(target);
    let mut roots: Vec<TermId> = Vec::new();
    let mut arrivals: FxHashMap<ArgId, Vec<IncomingStep>> = FxHashMap::default();
    for &id in &ancestors {
        let mut list = Vec::new();
        for &(from, step) in arg.parents(id) {
            let path = unrolling.state(from).follow(manager, step)?;
            let condition = roots.len();
            roots.push(path.pc);
            let input =
                manager.encoder.input(&mut manager.terms, &path, step).map(|(value, ty)| {
                    roots.push(value);
                    (roots.len() - 1, ty)
                });
            list.push(IncomingStep { from, step, condition, input });
        }
        arrivals.insert(id, list);
    }
    let Some(values) = model.values(&manager.terms, &roots) else { return Ok(None) };
    let mut backwards = Vec::new();
    let mut node = target;
    while Some(node) != arg.root() {
        let taken =
            arrivals[&node].iter().find(|arrival| values[arrival.condition] == Value::Bool(true));
        let Some(arrival) = taken else { return Ok(None) };
        backwards.push((arrival.step, arrival.input));
        node = arrival.from;
    }
    let (mut steps, mut inputs) = (Vec::new(), Vec::new());
    for (index, (step, input)) in backwards.into_iter().rev().enumerate() {
        steps.push(step);
        inputs
            .extend(input.map(|(at, ty)| (index, manager.encoder.integer(values[at].clone(), ty))));
    }
    let initial = |terms: &Terms, symbol| model.value(terms, symbol, 0);
    let run = manager.encoder.counterexample(&mut manager.terms, steps, &inputs, &initial);
    Ok(Some((target, run)))
}

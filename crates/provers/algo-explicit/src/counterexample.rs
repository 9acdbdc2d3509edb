// SPDX-License-Identifier: Apache-2.0
//! Chooses inputs for the path to a state.
//!
//! A later block may narrow the input of an earlier one, so the blocks are visited backwards. The
//! choice is only a guess if something was over-approximated; the replay decides.

use std::collections::BTreeMap;

use cfa::{EdgeId, HavocOrigin, NodeId, Op, Program, VarId};
use cpa_core::{Counterexample, Cx, Stop};
use steps::Stopwatch;

use crate::block::Paths;
use crate::reached::{Reached, Source};
use crate::valuation::{Origin, Valuation, Value};

/// The memory limit of the execution.
const MAX_BYTES: usize = 1 << 28;

/// A replayed execution along the path to a state at `target`, if the chosen inputs give one.
pub(crate) fn confirm(
    cx: &Cx,
    program: &Program,
    (reached, paths): (&Reached, &mut Paths),
    (state, target): (Option<usize>, NodeId),
) -> Result<Option<Counterexample>, Stop> {
    // The last input is for no edge, so an execution that leaves the path ends when it asks for more.
    let mut inputs = vec![(EdgeId::new(program.edges.len()), 0)];
    let (mut wanted, mut next, watch) = (Vec::new(), state, Stopwatch::start());
    while let Some(id) = next {
        cx.check()?;
        let Source { parent, path, .. } = reached.source(id);
        let start = reached.state(parent);
        paths.first(&start);
        (0..path).for_each(|_| _ = paths.next(&start));
        let numbers = choose(&paths.valuation, &wanted);
        for (symbol, &number) in paths.valuation.symbols.iter().zip(&numbers).rev() {
            if let Origin::Input(edge) = symbol.origin
                && is_asked_for(program, edge)
            {
                inputs.push((edge, number));
            }
        }
        wanted.clear();
        for &(var, value) in &start.values {
            if let Value::Term(term) = value {
                wanted.push((var, term.ty.wrap(numbers[term.symbol] + term.offset)));
            }
        }
        next = parent;
    }
    inputs.reverse();
    // Each edge of the path has been charged for.
    let (memory, max_edges) = (BTreeMap::new(), watch.elapsed().count());
    let run =
        program_interp::counterexample(cx, program, target, &inputs, memory, MAX_BYTES, max_edges)?;
    Ok(run.filter(|run| program_interp::replay(program, run, target).is_ok()))
}

/// A number for each symbol of a path, with which the variables have the `wanted` values if possible.
fn choose(valuation: &Valuation, wanted: &[(VarId, i128)]) -> Vec<i128> {
    let symbols = &valuation.symbols;
    let mut numbers = Vec::from_iter(symbols.iter().map(|it| 0.clamp(it.range.low, it.range.high)));
    for &(var, value) in wanted {
        if let Some(Value::Term(term)) = valuation.get(var) {
            let range = symbols[term.symbol].range;
            let distance = (value - term.offset - range.low).rem_euclid(1 << term.ty.bits);
            if range.contains(range.low + distance) {
                numbers[term.symbol] = range.low + distance;
            }
        }
    }
    // A mask, a remainder or a conversion gives its own result again.
    for (result, symbol) in symbols.iter().enumerate().rev() {
        if let Origin::Result(source) = symbol.origin
            && symbols[source].range.contains(numbers[result])
        {
            numbers[source] = numbers[result];
        }
    }
    numbers
}

/// Whether the interpreter takes the value of a havoc edge from its inputs.
fn is_asked_for(program: &Program, edge: EdgeId) -> bool {
    let is_input = |origin: &HavocOrigin| origin.unmodelled().is_none();
    matches!(&program.edge(edge).op, Op::Havoc { origin, .. } if is_input(origin))
        || program_interp::is_unmodelled(program, edge)
}

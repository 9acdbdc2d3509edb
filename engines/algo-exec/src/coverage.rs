// SPDX-License-Identifier: Apache-2.0
//! The source text that some runs execute.

use std::collections::BTreeSet;

use cfa::{Program, Span};
use cfa_replay::{Advance, Execution, RunInputs};
use cpa_core::Cx;

/// The number of edges after which a run is cut off.
const MAX_EDGES: usize = 1 << 18;

/// The spans of the operations that `runs` of `program` complete. Runs are left out once `cx` has
/// ended.
pub fn covered_spans(cx: &Cx, program: &Program, runs: &[RunInputs]) -> BTreeSet<Span> {
    let graph = &program.checked.module.graph;
    let (leaving, mut is_covered) = (graph.leaving(), vec![false; graph.edges.len()]);
    for inputs in runs.iter().take_while(|_| cx.check().is_ok()) {
        let mut execution = Execution::new(program, &leaving, inputs);
        for _ in 0..MAX_EDGES {
            match execution.step() {
                Advance::Completed(edge) => is_covered[edge] = true,
                Advance::Entered => {}
                Advance::Failed(..) | Advance::Ended => break,
            }
        }
    }
    let edges = graph.edges.iter().zip(is_covered);
    edges.filter(|&(_, is_covered)| is_covered).map(|(edge, _)| edge.span).collect()
}

// SPDX-License-Identifier: Apache-2.0
//! Periodically samples the interpreter's active loops and reports long-running ones.

use cfa::{NodeId, Program};
use cpa_core::{Cx, Progress};
use program_interp::Interpreter;

/// Back edges and calls per time slice. It is prime, so samples do not alias with a loop's period.
pub(crate) const SLICE: u64 = (1 << 12) - 3;
/// Slices between two samples.
const SLICES: u64 = 64;
/// A loop is reported once it spans this many consecutive samples and a tenth of the run.
const MIN_SAMPLES: u64 = 8;
/// The number of innermost stack frames searched for loops.
const MAX_CALLS: usize = 1000;

/// The sampling state of one run.
#[derive(Clone, Default, Debug)]
pub(crate) struct ProgressSampler {
    /// Slices started so far.
    slices: u64,
    /// The active loops, outermost first, with the slice in which each was first seen.
    loops: Vec<(NodeId, u64)>,
}

impl ProgressSampler {
    /// Starts a slice and returns its number, from 1.
    pub(crate) fn next_slice(&mut self) -> u64 {
        self.slices += 1;
        self.slices
    }

    /// Ends a slice and takes a sample if one is due.
    pub(crate) fn sample(&mut self, cx: &mut Cx, program: &Program, machine: &Interpreter) {
        if !self.slices.is_multiple_of(SLICES) || !cx.has_listener() {
            return;
        }
        let since = |head| {
            self.loops
                .iter()
                .find(|(known, _)| *known == head)
                .map_or(self.slices, |&(_, since)| since)
        };
        let active = active_loops(program, machine);
        self.loops = active.into_iter().map(|head| (head, since(head))).collect();
        let long = (MIN_SAMPLES * SLICES).max(self.slices / 10);
        let lasting = self.loops.iter().filter(|&&(_, since)| self.slices - since >= long);
        let loops = lasting.map(|&(head, since)| (head, (self.slices - since) * SLICE)).collect();
        cx.report(&Progress::Executed { runs: 0, jumps: self.slices * SLICE, loops });
    }
}

/// The heads of the active loops, the outermost first.
fn active_loops(program: &Program, machine: &Interpreter) -> Vec<NodeId> {
    let calls = machine.active_calls().iter().rev().take(MAX_CALLS).rev();
    let mut heads = Vec::new();
    for location in calls.map(|&call| program.edge(call).src).chain([machine.location()]) {
        let around = program.loops.around(location).map(|around| around.head);
        let inner: Vec<NodeId> = around.filter(|head| !heads.contains(head)).collect();
        heads.extend(inner.into_iter().rev());
    }
    heads
}

// SPDX-License-Identifier: Apache-2.0
//! Shortens a counterexample in which random inputs have let more signals arrive than it needs.

use std::collections::BTreeMap;

use cfa::firmware::External;
use cfa::{EdgeId, HavocOrigin, NodeId, Op};
use cfa_interp::{counterexample, replay};
use cpa_core::{Cx, Stop};

use crate::verdicts::Problem;

/// The maximum number of input prefixes that are tried in order to remove late signals from a
/// counterexample.
const MAX_ATTEMPTS: usize = 8;
const MAX_STEPS: u64 = 100_000;

impl Problem {
    /// The shortest prefix of `values` that ends before a signal arrives and still leads to `target`
    /// if all further inputs are 0. Without one, all `values`.
    pub(crate) fn without_late_signals<'v>(
        &self,
        cx: &Cx,
        target: NodeId,
        values: &'v [(EdgeId, i128)],
        memory: &BTreeMap<u64, u8>,
    ) -> Result<&'v [(EdgeId, i128)], Stop> {
        let Problem { program, max_bytes, .. } = self;
        let arrival = HavocOrigin::External(External::SignalArrives);
        let is_arrival = |&(edge, value): &(EdgeId, i128)| match &program.edge(edge).op {
            Op::Havoc { origin, .. } => *origin == arrival && value != 0,
            _ => false,
        };
        let arrivals = (0..values.len()).filter(|&at| is_arrival(&values[at]));
        for end in arrivals.take(MAX_ATTEMPTS) {
            let (prefix, memory) = (&values[..end], memory.clone());
            let run = counterexample(cx, program, target, prefix, memory, *max_bytes, MAX_STEPS)?;
            if run.is_some_and(|run| replay(program, &run, target).is_ok()) {
                return Ok(prefix);
            }
        }
        Ok(values)
    }
}

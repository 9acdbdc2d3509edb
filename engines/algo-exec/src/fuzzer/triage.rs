// SPDX-License-Identifier: Apache-2.0
//! Decides which of the runs that reach a target are worth a confirmation.
//!
//! A confirmation compiles the program several times, and so costs as much as many runs. The fuzzer
//! chooses unmodelled values like inputs, and a run that depends on them is only a possible violation.
//! One is enough for each target; later runs count only if they are independent.

use cfa::{EdgeId, NodeId};
use cfa_interp::{Dependence, Interpreter};
use cpa_core::{Cx, Stop, Verdict};
use rustc_hash::FxHashMap;

use super::generation::InputGenerator;
use crate::verdicts::Problem;

/// The base allowance of work for examining runs with unmodelled values. `1 / WORK_DIVISOR` of the
/// work of all runs is added.
const FREE_WORK: u64 = 1 << 21;
const WORK_DIVISOR: u64 = 2;
/// The instructions of a taint analysis that count as one unit of work.
const INSTRUCTIONS_PER_WORK: u64 = 4;
/// The work of a confirmation, for each edge of the program.
const WORK_PER_EDGE: u64 = 16;

pub(super) struct Triage {
    /// A separate interpreter for the taint analysis, which must not disturb the coverage of the
    /// fuzzer's own run.
    machine: Interpreter,
    /// How often runs have reached a target without a confirmed violation, keyed by the target and
    /// by whether the runs depended on unmodelled values.
    failures: FxHashMap<(NodeId, bool), u64>,
    /// The work spent on taint analyses.
    analysing: u64,
    confirming: u64,
}

impl Triage {
    pub(super) fn new(machine: &Interpreter) -> Self {
        let (machine, failures) = (machine.fresh(), FxHashMap::default());
        Self { machine, failures, analysing: 0, confirming: 0 }
    }

    /// Returns FALSE if the run that has reached `target` is selected for confirmation and is
    /// confirmed. `work` is the total work of all runs.
    pub(super) fn confirm(
        &mut self,
        cx: &Cx,
        problem: &Problem,
        inputs: &InputGenerator,
        target: NodeId,
        work: u64,
    ) -> Result<Option<Verdict>, Stop> {
        let allowance = FREE_WORK + work / WORK_DIVISOR;
        let mut has_needs = false;
        if inputs.unmodelled > 0 {
            // The first run that reaches a target is always examined.
            let is_known =
                [false, true].iter().any(|&it| self.failures.contains_key(&(target, it)));
            if is_known && self.analysing > allowance {
                return Ok(None);
            }
            let (dependence, instructions) =
                self.machine.dependence(&problem.program, &inputs.read(), Some(target));
            self.analysing += instructions / INSTRUCTIONS_PER_WORK;
            has_needs = matches!(dependence, Dependence::Needs(_));
        }
        let failures = self.failures.entry((target, has_needs)).or_default();
        if has_needs && (self.confirming > allowance || problem.has_possible_violation(target)) {
            return Ok(None);
        }
        if (*failures + 1).is_power_of_two() {
            if has_needs {
                self.confirming += WORK_PER_EDGE * problem.program.edges.len() as u64;
            }
            let memory = inputs.bytes.iter().copied().collect();
            let verdict = problem.confirm(cx, target, &inputs.values, memory)?;
            if let Verdict::False(_) = verdict {
                return Ok(Some(verdict));
            }
        }
        *failures += 1;
        Ok(None)
    }

    /// The edge of the first unmodelled value on which a run depends, if there is one.
    pub(super) fn first_need(
        &mut self,
        problem: &Problem,
        inputs: &InputGenerator,
    ) -> Option<EdgeId> {
        match self.machine.dependence(&problem.program, &inputs.read(), None).0 {
            Dependence::Needs(needs) => Some(needs.first()?.edge),
            Dependence::Independent | Dependence::Unknown => None,
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
//! Boundary values for the comparisons that a change affects.
//!
//! An edit of a bound shows only for the values next to it, and those take the same branches as many others. So no
//! coverage rewards them. Here an operand gets each value next to the other one: as a number in the input, and as the
//! length of a field.

use std::rc::Rc;

use cfa::Span;
use cfa_vm::{Instruction, Pc, Step};
use indexmap::IndexSet;
use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};
use test_case::{Part, TestCase};

use crate::comparisons::Replacement;
use crate::edits::Probe;
use crate::fields;

/// The most executions of one comparison that are recorded in a run.
const MAX_PER_SITE: u32 = 3;
/// The most probes for one run.
const MAX_PROBES: usize = 200;

/// The operands of the affected comparisons of one run, each with a value that it might have instead.
pub(crate) struct Boundaries {
    suspects: Rc<FxHashSet<Span>>,
    counts: FxHashMap<Pc, u32>,
    values: IndexSet<(u64, u64), FxBuildHasher>,
}

impl Boundaries {
    pub(crate) fn new(suspects: Rc<FxHashSet<Span>>) -> Self {
        Self { suspects, counts: FxHashMap::default(), values: IndexSet::default() }
    }

    pub(crate) fn observe(&mut self, step: &Step<'_>) {
        let pairs = match *step.instruction {
            _ if self.suspects.is_empty() => return,
            Instruction::Branch { left, right, .. } => {
                let (left, right) = (step.value(left), step.value(right));
                [(left, right), (right, left)]
            }
            Instruction::BranchIfIn { value, interval, .. } => {
                [interval.low, interval.high()].map(|bound| (step.value(value), bound))
            }
            _ => return,
        };
        if !self.suspects.contains(&step.code.span(step.pc)) {
            return;
        }
        let (count, known) = (self.counts.entry(step.pc).or_default(), self.values.len());
        for (found, bound) in pairs.into_iter().filter(|_| *count < MAX_PER_SITE) {
            let near = [bound, bound.wrapping_sub(1), bound.wrapping_add(1)];
            self.values.extend(near.into_iter().filter(|&it| it != found).map(|it| (found, it)));
        }
        *count += u32::from(self.values.len() > known);
    }

    /// The changes of some `parts` of the test case of the run.
    pub(crate) fn probes(&self, case: &TestCase, parts: &[Part]) -> Vec<Probe> {
        let of_value = |&(found, wanted): &(u64, u64)| {
            let numbers = Replacement::Number { found, wanted }.probes(case, parts);
            numbers.into_iter().chain(fields::resized(case, parts, found, wanted))
        };
        self.values.iter().flat_map(of_value).take(MAX_PROBES).collect()
    }
}

// SPDX-License-Identifier: Apache-2.0
//! How close a run comes to failing a check or to taking a new branch.
//!
//! In `if (sum > 11)`, a run with `sum == 9` has the *margin* 3, which is the branch distance of Korel
//! (1990). No new coverage rewards a run with `sum == 10`, but its smaller margin does.

use cfa::Span;
use cfa_vm::{Counter, Instruction, Interval, Observer, Pc, Step};
use rustc_hash::FxHashMap;

use crate::comparisons::other_block;

/// The least margin of a run at one instruction.
#[derive(Clone, Copy)]
pub(crate) struct Margin {
    pub(crate) distance: u64,
    /// The block that a branch has missed; `None` for a check.
    pub(crate) missed: Option<Counter>,
}

/// Measures the margins of a run.
pub(crate) struct Margins {
    pub(crate) is_open: Box<dyn Fn(Span) -> bool>,
    pub(crate) is_covered: Vec<bool>,
    /// The one instruction to watch, or `None` for all.
    pub(crate) only: Option<Pc>,
    pub(crate) least: FxHashMap<Pc, Margin>,
}

fn distance(left: u64, right: u64) -> u64 {
    (left.wrapping_sub(right) as i64).unsigned_abs()
}

/// The distance of a value from the nearer end of an interval.
fn distance_to_end(value: u64, interval: Interval) -> u64 {
    distance(value, interval.low).min(distance(value, interval.high()))
}

fn margin(step: &Step<'_>) -> Option<Margin> {
    let (distance, missed) = match *step.instruction {
        Instruction::Branch { left, right, relation, counter, .. } => {
            let (left, right) = (step.value(left), step.value(right));
            (distance(left, right), Some(other_block(counter, relation.holds(left, right))))
        }
        Instruction::BranchIfIn { value, interval, counter, .. } => {
            let value = step.value(value);
            (distance_to_end(value, interval), Some(other_block(counter, interval.contains(value))))
        }
        // Indices start at the lower end, so only the upper end tells of progress.
        Instruction::Require { value, interval } if interval.length > 0 => {
            (distance(step.value(value), interval.high()), None)
        }
        Instruction::Store8 { place, .. }
        | Instruction::Store16 { place, .. }
        | Instruction::Store32 { place, .. }
        | Instruction::Store64 { place, .. } => {
            let (start, size, _) = step.memory.extent(step.pointer(place))?;
            (distance(step.address(place), start + size), None)
        }
        _ => return None,
    };
    Some(Margin { distance, missed })
}

impl Observer for Margins {
    fn step(&mut self, step: &Step<'_>) {
        if self.only.is_some_and(|only| only != step.pc) {
            return;
        }
        let Some(margin) = margin(step) else { return };
        let is_goal = match margin.missed {
            Some(block) => !self.is_covered[block.index()],
            None => (self.is_open)(step.code.span(step.pc)),
        };
        if is_goal {
            let least = self.least.entry(step.pc).or_insert(margin);
            least.distance = least.distance.min(margin.distance);
        }
    }
}

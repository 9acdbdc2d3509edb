// SPDX-License-Identifier: Apache-2.0
//! Boundary values for the comparisons that a change affects.
//!
//! An edit of a bound shows only for the values next to it, and those take the same branches as many others. So no
//! coverage rewards them. Here an operand gets each value next to the other one: as a number in the input, as the
//! length of a field, and by repeating the bytes that a loop consumes in one iteration.

use std::rc::Rc;

use cfa::Span;
use cfa_vm::{Instruction, Pc, Step};
use indexmap::{IndexMap, IndexSet};
use rustc_hash::{FxBuildHasher, FxHashSet};
use test_case::{Part, TestCase};

use crate::comparisons::Replacement;
use crate::context::texts;
use crate::edits::Probe;
use crate::fields;
use crate::origins::Origin;

/// The most executions of one comparison that are recorded in a run.
const MAX_PER_SITE: u32 = 3;
/// The most probes for one run.
const MAX_PROBES: usize = 200;
/// The most bytes that a repetition adds.
const MAX_ADDED: usize = 1 << 16;

/// One execution of a comparison.
#[derive(Clone, Copy)]
struct Execution {
    /// The difference of its operands.
    gap: i64,
    /// The byte of an input that was loaded last before it.
    cursor: Origin,
}

/// What a run has done at one comparison.
#[derive(Default)]
struct Site {
    /// The number of the executions that have given new values.
    count: u32,
    last: Option<Execution>,
    /// The latest one before that with another cursor.
    previous: Option<Execution>,
}

/// The operands of the affected comparisons of one run, each with a value that it might have instead.
pub(crate) struct Boundaries {
    suspects: Rc<FxHashSet<Span>>,
    sites: IndexMap<Pc, Site, FxBuildHasher>,
    values: IndexSet<(u64, u64), FxBuildHasher>,
}

impl Boundaries {
    pub(crate) fn new(suspects: Rc<FxHashSet<Span>>) -> Self {
        Self { suspects, sites: IndexMap::default(), values: IndexSet::default() }
    }

    /// Looks at an instruction. The program has last loaded the byte at a `cursor`.
    pub(crate) fn observe(&mut self, step: &Step<'_>, cursor: Option<Origin>) {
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
        let (site, known) = (self.sites.entry(step.pc).or_default(), self.values.len());
        for (found, bound) in pairs.into_iter().filter(|_| site.count < MAX_PER_SITE) {
            let near = [bound, bound.wrapping_sub(1), bound.wrapping_add(1)];
            self.values.extend(near.into_iter().filter(|&it| it != found).map(|it| (found, it)));
        }
        site.count += u32::from(self.values.len() > known);
        // One end of an interval is mostly that of the type.
        let gaps = pairs.map(|(found, bound)| bound.wrapping_sub(found) as i64);
        let gap = match gaps.map(|it| (1..=MAX_ADDED as i64).contains(&it)) {
            [false, true] => gaps[1],
            _ => gaps[0],
        };
        if let Some(cursor) = cursor {
            site.previous = site.last.filter(|it| it.cursor != cursor).or(site.previous);
            site.last = Some(Execution { gap, cursor });
        }
    }

    /// The changes of the test case of the run, which has read some `parts`.
    pub(crate) fn probes(&self, case: &TestCase, parts: &[Part]) -> Vec<Probe> {
        let texts = texts(case, parts);
        let of_value = |&(found, wanted): &(u64, u64)| {
            let numbers = Replacement::Number { found, wanted }.probes(case, &texts);
            fields::resized(case, &texts, found, wanted).into_iter().chain(numbers)
        };
        let repetitions = self.sites.values().filter_map(|it| it.repetitions(case, parts));
        repetitions
            .flatten()
            .chain(self.values.iter().flat_map(of_value))
            .take(MAX_PROBES)
            .collect()
    }
}

impl Site {
    /// The changes that close the last gap, if the bytes since the previous execution have narrowed it. Otherwise
    /// each byte is taken to count as 1.
    fn repetitions(&self, case: &TestCase, parts: &[Part]) -> Option<Vec<Probe>> {
        let Execution { gap, cursor } = self.last.filter(|it| it.gap > 0)?;
        let (mut unit, mut progress) = (cursor.field(case, parts)?, 1);
        if let Some(previous) = self.previous
            && previous.gap > gap
            && previous.cursor.input() == cursor.input()
            && previous.cursor.range().end < unit.range.end
        {
            (unit.range.start, progress) = (previous.cursor.range().end, previous.gap - gap);
        }
        let (text, end) = (unit.text(case)?, unit.at(unit.range.end..unit.range.end));
        let needed = usize::try_from(gap / progress).ok()?;
        let counts = [needed, needed + 1, needed.saturating_sub(1), needed + 2].into_iter();
        let fitting = counts.filter(|&count| (1..=MAX_ADDED / text.len()).contains(&count));
        Some(fitting.map(|count| end.replaced_by(text.repeat(count)).into()).collect())
    }
}

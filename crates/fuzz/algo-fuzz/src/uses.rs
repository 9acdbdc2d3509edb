// SPDX-License-Identifier: Apache-2.0
//! What a run does with the bytes of its input: which function reads them, which checks depend on them, and
//! which of them are strings or lengths.

use std::ops::Range;

use cfa::{CmpOp, FuncId, Span};
use cfa_vm::{Address, Event, InputId, Instruction, Memory, MemoryEvent, Pc, Relation, Step};
use indexmap::{IndexMap, IndexSet};
use rustc_hash::{FxBuildHasher, FxHashMap};

use crate::comparisons::Replacement;
use crate::origins::{Origin, Origins};

/// The most items of each kind that are recorded in a run.
const MAX_ITEMS: usize = 512;
/// The most origins that are recorded in a run for the operands of one instruction.
const MAX_PER_SITE: u32 = 2;
/// The most bytes of one access of the library that count as read, and the longest string that is recorded.
const MAX_ACCESS: u64 = 4096;
const MAX_STRING: usize = 256;

type Set<T> = IndexSet<T, FxBuildHasher>;

/// An operand of an open check that comes from the input.
pub(crate) struct Operand {
    pub(crate) operation: Span,
    pub(crate) origin: Origin,
    /// The nearest values that fail the check, if it is one of an interval.
    pub(crate) failing: Vec<Replacement>,
}

/// A number in an input, and the bytes of that input whose count it seems to be.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct Count {
    pub(crate) number: Origin,
    pub(crate) bytes: Range<usize>,
}

/// Records the uses of the input in one run.
pub(crate) struct Uses {
    is_open: Box<dyn Fn(Span) -> bool>,
    /// The bytes on which the branches, the checks and the library calls of each function depend.
    reads: IndexMap<(FuncId, InputId), Vec<Range<usize>>, FxBuildHasher>,
    pub(crate) operands: Vec<Operand>,
    sites: FxHashMap<Pc, u32>,
    /// The ranges that the library has taken as whole strings.
    pub(crate) strings: Set<(InputId, Range<usize>)>,
    /// The numbers that have been the size of a copy or a read, or the distance to a further byte.
    pub(crate) sizes: Set<Count>,
    /// The numbers that have been compared with a variable, each with as many bytes after it.
    pub(crate) bounds: Set<Count>,
    /// The pairs of numbers that have been found equal.
    pub(crate) ties: Set<[Origin; 2]>,
    /// The function of the current copy or call of the library, and its operands that have origins.
    caller: Option<FuncId>,
    arguments: Vec<(u64, Origin)>,
}

impl Uses {
    pub(crate) fn new(is_open: Box<dyn Fn(Span) -> bool>) -> Self {
        let (reads, operands, sites, strings, sizes, bounds, ties, arguments) = Default::default();
        Self {
            is_open,
            reads,
            operands,
            sites,
            strings,
            sizes,
            bounds,
            ties,
            caller: None,
            arguments,
        }
    }

    /// For each function and input, the bytes that the function has read, in ascending order.
    pub(crate) fn reads(&mut self) -> impl Iterator<Item = (FuncId, InputId, &[Range<usize>])> {
        self.reads.values_mut().for_each(merge);
        self.reads.iter().map(|(&(function, input), ranges)| (function, input, &ranges[..]))
    }

    /// Looks at an instruction, before `origins` has.
    #[inline]
    pub(crate) fn step(&mut self, step: &Step<'_>, origins: &Origins) {
        let [first, second, _] = step.instruction.operands().map(|it| origins.of(step, it));
        match *step.instruction {
            Instruction::CallLibrary { .. } | Instruction::Copy { .. } => self.call(step, origins),
            Instruction::Fill { size, .. } => self.check(step, origins.of(step, size)),
            _ if first.is_none() && second.is_none() => {}
            Instruction::Branch { left, right, relation, .. } => self.compare(
                step,
                [(step.value(left), first), (step.value(right), second)],
                relation,
            ),
            Instruction::BranchIfIn { .. } | Instruction::Switch { .. } => self.read(step, first),
            Instruction::Offset { place, .. } => {
                self.skip(step, origins, step.pointer(place), step.address(place), second)
            }
            Instruction::Require { .. }
            | Instruction::RequireSum { .. }
            | Instruction::RequireAccess { .. }
            | Instruction::Allocate { .. } => {
                [first, second].into_iter().for_each(|origin| self.check(step, origin))
            }
            ref access if access.loaded().is_some() || access.stored().is_some() => {
                self.check(step, second.or(first))
            }
            _ => {}
        }
    }

    pub(crate) fn event(&mut self, event: Event<'_>) {
        if let Event::Read { input, offset, bytes, .. } = event {
            self.transfer(input, offset..offset + bytes.len());
        }
    }

    /// Looks at an operation on memory, before `origins` has.
    pub(crate) fn memory_event(&mut self, memory: &Memory, event: MemoryEvent, origins: &Origins) {
        match event {
            MemoryEvent::Copy { from, size, .. } if !self.arguments.is_empty() => {
                if let Some((input, range)) = origins.text_at(memory, from, size) {
                    self.transfer(input, range);
                }
            }
            MemoryEvent::Read { address, size } | MemoryEvent::Scan { address, size } => {
                let text = origins.text_at(memory, address, size.min(MAX_ACCESS));
                let (Some(function), Some((input, range))) = (self.caller, text) else { return };
                let mut bytes = memory.stored(address).iter().take(size.min(MAX_ACCESS) as usize);
                if let Some(length @ 2..=MAX_STRING) = bytes.position(|&byte| byte == 0)
                    && length <= range.len()
                {
                    add(&mut self.strings, (input, range.start..range.start + length));
                }
                self.note_read(function, input, range);
            }
            _ => {}
        }
    }

    fn call(&mut self, step: &Step<'_>, origins: &Origins) {
        self.caller = Some(step.function());
        self.arguments.clear();
        for register in step.reads() {
            let origin = origins.of(step, register);
            self.arguments.extend(origin.map(|origin| (step.value(register), origin)));
            self.check(step, origin);
        }
    }

    /// Notes that the current call reads or copies a `range` of an `input`.
    fn transfer(&mut self, input: InputId, range: Range<usize>) {
        for &(value, number) in &self.arguments {
            if value == range.len() as u64 && number.input() == input {
                add(&mut self.sizes, Count { number, bytes: range.clone() });
            }
        }
    }

    /// Notes that a pointer is moved by a `number`, which is a size if it points into the input.
    fn skip(
        &mut self,
        step: &Step<'_>,
        origins: &Origins,
        from: Address,
        to: Address,
        number: Option<Origin>,
    ) {
        if let Some(number) = number
            && let Some((input, range)) = origins.text_at(step.memory, from, 1)
            && let Some(distance @ 2..=0xffff_ffff) = to.checked_sub(from)
            && number.input() == input
        {
            add(
                &mut self.sizes,
                Count { number, bytes: range.start..range.start + distance as usize },
            );
        }
    }

    fn compare(
        &mut self,
        step: &Step<'_>,
        operands: [(u64, Option<Origin>); 2],
        relation: Relation,
    ) {
        for (value, origin) in operands {
            self.read(step, origin);
            if let (Some(number), CmpOp::Lt | CmpOp::Le, 2..=0xffff) = (origin, relation.op, value)
            {
                let start = number.range().end;
                add(&mut self.bounds, Count { number, bytes: start..start + value as usize });
            }
        }
        if let [(left, Some(one)), (right, Some(other))] = operands
            && left == right
            && one != other
        {
            add(&mut self.ties, [one, other]);
        }
    }

    /// Notes that an operation which may have a check has an operand with this `origin`.
    fn check(&mut self, step: &Step<'_>, origin: Option<Origin>) {
        self.read(step, origin);
        let Some(origin) = origin else { return };
        let (count, operation) = (self.sites.entry(step.pc).or_default(), step.code.span(step.pc));
        if *count < MAX_PER_SITE && self.operands.len() < MAX_ITEMS {
            *count += 1;
            let failing = match *step.instruction {
                Instruction::Require { value, interval } => {
                    let outside = [interval.high().wrapping_add(1), interval.low.wrapping_sub(1)];
                    outside
                        .map(|wanted| Replacement::Number { found: step.value(value), wanted })
                        .into()
                }
                _ => Vec::new(),
            };
            self.operands.extend((self.is_open)(operation).then_some(Operand {
                operation,
                origin,
                failing,
            }));
        }
    }

    fn read(&mut self, step: &Step<'_>, origin: Option<Origin>) {
        if let Some(origin) = origin {
            self.note_read(step.function(), origin.input(), origin.range());
        }
    }

    fn note_read(&mut self, function: FuncId, input: InputId, range: Range<usize>) {
        let ranges = self.reads.entry((function, input)).or_default();
        match ranges.last_mut() {
            Some(last) if last.start <= range.end && range.start <= last.end => {
                *last = last.start.min(range.start)..last.end.max(range.end)
            }
            _ => ranges.push(range),
        }
        if ranges.len() == 2 * MAX_ITEMS {
            merge(ranges);
            if ranges.len() > MAX_ITEMS {
                // The function reads all over the input.
                let all = ranges[0].start..ranges[ranges.len() - 1].end;
                ranges.splice(.., [all]);
            }
        }
    }
}

fn add<T: std::hash::Hash + Eq>(set: &mut Set<T>, item: T) {
    if set.len() < MAX_ITEMS {
        set.insert(item);
    }
}

/// Sorts `ranges`, and joins those that touch.
pub(crate) fn merge(ranges: &mut Vec<Range<usize>>) {
    ranges.sort_unstable_by_key(|range| range.start);
    ranges.dedup_by(|next, last| {
        let touches = next.start <= last.end;
        if touches {
            last.end = last.end.max(next.end);
        }
        touches
    });
}

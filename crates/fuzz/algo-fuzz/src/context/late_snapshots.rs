// SPDX-License-Identifier: Apache-2.0
//! Takes a snapshot of the run of a seed just before it first uses some of its bytes.
//!
//! The library may have read and copied the bytes by then, so a mutant replaces each copy.

use std::cell::RefCell;
use std::ops::Range;
use std::rc::Rc;

use algo_concolic::INSTRUCTION_COST;
use cfa_vm::{Address, Event, InputId, Memory, MemoryEvent, Observer, Step, ThreadEvent};
use concrete_libc::UnusedBytes;

use super::Context;
use crate::aims::Aim;
use crate::executor::TRACING_SLOWDOWN;
use crate::origins::Origins;

/// A snapshot must spare one in so many instructions of a run.
const LEAST_GAIN: u64 = 4;

impl Context {
    /// Takes a snapshot for the mutants of a seed that change only the bytes of an `aim`, if that spares much work.
    pub(crate) fn take_late_snapshot(&mut self, aim: &Aim) {
        let (seed, process) = (&self.corpus[aim.id], &mut self.executor.focused);
        // What waits in a socket cannot be replaced.
        if seed.requests.sockets > 0 {
            return;
        }
        let mut run_until = |is_there: Box<dyn Fn(&Watch) -> bool>| {
            let watch = Rc::new(RefCell::new(Watch::new(aim)));
            let watched = Rc::clone(&watch);
            let breakpoint = move |_: &Step<'_>| is_there(&watched.borrow());
            let has_paused = process.run_until(watch.clone(), &seed.case, seed.work, breakpoint);
            steps::charge(INSTRUCTION_COST, (TRACING_SLOWDOWN * process.work()) as usize);
            (has_paused, process.work(), watch)
        };
        // That a call of the library uses the bytes shows only afterwards, so the first run finds the place.
        let (_, spared, watch) = run_until(Box::new(|watch| watch.first_use.is_some()));
        let Some(first_use) = watch.borrow().first_use else { return };
        if LEAST_GAIN * spared >= seed.work
            && let (true, _, watch) = run_until(Box::new(move |watch| watch.steps + 1 == first_use))
        {
            process.keep_late_snapshot(watch.borrow().unused_bytes(aim));
        }
    }
}

/// Watches a run for the first use of some bytes of an input.
struct Watch {
    origins: Origins,
    input: InputId,
    ranges: Rc<[Range<usize>]>,
    /// The number of instructions so far, and that number at the first use.
    steps: u64,
    first_use: Option<u64>,
}

impl Watch {
    fn new(aim: &Aim) -> Self {
        let (origins, ranges) = (Origins::default(), Rc::clone(&aim.ranges));
        Self { origins, input: aim.input, ranges, steps: 0, first_use: None }
    }

    fn is_watched(&self, input: InputId, position: usize) -> bool {
        let next = self.ranges.get(self.ranges.partition_point(|range| range.end <= position));
        input == self.input && next.is_some_and(|range| range.contains(&position))
    }

    fn note_read(&mut self, memory: &Memory, address: Address, size: u64) {
        let mut origins = self.origins.at(memory, address, size).iter().flatten();
        if origins.any(|origin| self.is_watched(origin.input(), origin.range().start)) {
            self.first_use.get_or_insert(self.steps);
        }
    }

    fn unused_bytes(&self, aim: &Aim) -> UnusedBytes {
        let bytes = self.origins.all().map(|(address, it)| (address, it.input(), it.range().start));
        let watched = bytes.filter(|&(_, input, position)| self.is_watched(input, position));
        let copies = watched.map(|(address, _, position)| (address, position)).collect();
        UnusedBytes {
            part: aim.part.clone(),
            input: self.input,
            ranges: self.ranges.to_vec(),
            copies,
        }
    }
}

impl Observer for Watch {
    fn enter(&mut self, registers: Range<usize>) {
        self.origins.enter(registers);
    }

    fn step(&mut self, step: &Step<'_>) {
        self.steps += 1;
        if let Some((place, size)) = step.instruction.loaded() {
            self.note_read(step.memory, step.address(place), size);
        }
        self.origins.step(step);
    }

    fn event(&mut self, event: Event<'_>) {
        if let Event::Returns { input, offset, .. } = event
            && self.is_watched(input, offset)
        {
            self.first_use.get_or_insert(self.steps);
        }
        self.origins.event(event);
    }

    fn memory_event(&mut self, memory: &Memory, event: MemoryEvent) {
        if let MemoryEvent::Read { address, size } | MemoryEvent::Scan { address, size } = event {
            self.note_read(memory, address, size);
        }
        self.origins.memory_event(memory, event);
    }

    fn thread_event(&mut self, event: ThreadEvent) {
        self.origins.thread_event(event);
    }
}

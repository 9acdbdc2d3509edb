// SPDX-License-Identifier: Apache-2.0
//! Learns from one observed run of a seed: probes, tokens, sizes of buffers, checksums, and what its bytes are for.

use std::cell::RefCell;
use std::ops::Range;
use std::rc::Rc;

use algo_concolic::INSTRUCTION_COST;
use cfa_vm::{Event, Memory, MemoryEvent, Observer, Step, ThreadEvent};
use itertools::Itertools;
use rand::prelude::*;
use test_case::Part;

use super::{Context, texts};
use crate::boundaries::Boundaries;
use crate::comparisons::{Recorder, Replacement};
use crate::corpus::SeedId;
use crate::edits::Probe;
use crate::executor::{RUN_WORK, TRACED_WORK, TRACING_SLOWDOWN};
use crate::fields::{self, Layout};
use crate::origins::Origins;
use crate::uses::Uses;

/// The most changes that the comparisons of one seed suggest, and the most of them at places that are guessed,
/// once the origins of some operands are known.
const MAX_PROBES: usize = 400;
const MAX_GUESSES: usize = 100;
/// The maximum number of seeds that are grown to a buffer size of the program as soon as that size
/// is discovered.
const MAX_GROWTHS: u32 = 32;
/// The most fields that get extreme values for the checks of one operation, over all seeds.
const MAX_FIELDS_PER_CHECK: u32 = 4;
/// The run of a sample is observed for so many times the instructions of another.
const SAMPLE_FACTOR: u64 = 5;
/// Following the origins makes an observed run so many times slower.
const ORIGINS_SLOWDOWN: u64 = 2;

/// The observers of the run.
struct Trace {
    comparisons: Recorder,
    origins: Origins,
    /// `None` in the modelled world, where no origins are followed.
    uses: Option<Uses>,
}

impl Context {
    /// Trims the seed `id`, observes its run, and queues the changes that the run suggests. Does nothing if that
    /// has been done.
    pub(crate) fn trace(&mut self, id: SeedId) {
        let has_bytes = self.executor.takes_input || !self.corpus[id].requests.contents.is_empty();
        if self.corpus[id].replacements.is_some() || !has_bytes {
            return;
        }
        self.trim(id);
        let trace = self.observe(id);
        let Trace { comparisons, uses, .. } = &mut *trace.borrow_mut();
        let parts = self.executor.focused.observations().inputs.clone();
        let mut probes = self.growths(id, comparisons, &parts);
        if let Some(uses) = uses {
            let seed = &mut self.corpus[id];
            seed.layout = Layout::of(&seed.case, &parts, uses, seed.is_sample).into();
            self.aims.note(id, seed, &parts, uses);
            if !seed.is_adopted {
                probes.splice(0..0, self.probes_of_operands(id, uses, &parts));
            }
        }
        probes.extend(self.probes_of_comparisons(id, comparisons, &parts));

        let seed = &mut self.corpus[id];
        if !seed.is_adopted {
            seed.probes.extend(probes);
            let at_boundaries = comparisons.boundaries.probes(&seed.case, &parts);
            self.boundary_probes.extend(at_boundaries.into_iter().map(|probe| (id, probe)));
        }
        for &checksum in &comparisons.checksums {
            if !checksum.has_failed(self.executor.focused.machine().counts())
                && checksum.is_stored_in(&seed.case, &seed.requests.contents)
            {
                seed.checksums.push(checksum);
            }
        }
        let all = comparisons.replacements.keys().map(|(replacement, _)| replacement.clone());
        seed.replacements = Some(all.sample(&mut self.random, MAX_PROBES));
    }

    /// Runs the start of the seed `id` under the observers.
    fn observe(&mut self, id: SeedId) -> Rc<RefCell<Trace>> {
        let max_work = TRACED_WORK * if self.corpus[id].is_sample { SAMPLE_FACTOR } else { 1 };
        if self.corpus[id].work > max_work / 2 {
            self.take_snapshot(id);
        }
        let boundaries = Boundaries::new(Rc::clone(&self.guidance.suspects));
        let uses = (!self.executor.is_modelled).then(|| Uses::new(self.guidance.is_open()));
        let slowdown = TRACING_SLOWDOWN * if uses.is_some() { ORIGINS_SLOWDOWN } else { 1 };
        let comparisons = Recorder::new(self.guidance.is_covered.clone(), boundaries);
        let trace = Rc::new(RefCell::new(Trace { comparisons, origins: Origins::default(), uses }));
        let (seed, process) = (&self.corpus[id], &mut self.executor.focused);
        process.run_with(trace.clone(), &seed.case, max_work.min(seed.known_work()));
        steps::charge(INSTRUCTION_COST, (RUN_WORK + slowdown * process.work()) as usize);
        trace
    }

    /// The changes that make a part of the seed `id` as long as a buffer or a read of its run.
    fn growths(&mut self, id: SeedId, comparisons: &Recorder, parts: &[Part]) -> Vec<Probe> {
        let (seed, mut probes) = (&self.corpus[id], Vec::new());
        // Random changes seldom make an input that fills a large buffer.
        let capacity = comparisons.sizes.iter().filter(|&&it| self.dictionary.add_size(it)).max();
        if let (Some(capacity), Some(part)) = (capacity, seed.requests.contents.first())
            && self.growths < MAX_GROWTHS
        {
            self.growths += 1;
            probes.extend(Probe::growth(&seed.case, part, capacity + capacity / 8));
        }
        for &(input, end) in &comparisons.requests {
            self.dictionary.add_size(end);
            probes.extend(Probe::padding(&seed.case, &parts[input.index()], end));
        }
        probes
    }

    /// The changes that give the operands of open checks values that fail them, or extreme ones.
    fn probes_of_operands(&mut self, id: SeedId, uses: &Uses, parts: &[Part]) -> Vec<Probe> {
        let (case, mut varied) = (&self.corpus[id].case, Vec::new());
        let (mut failing, mut extreme) = (Vec::new(), Vec::new());
        for operand in &uses.operands {
            let tried = self.varied_operands.entry(operand.operation).or_default();
            let field = operand.origin.field(case, parts).filter(|_| *tried < MAX_FIELDS_PER_CHECK);
            let Some(field) = field.filter(|_| failing.len() + extreme.len() < MAX_PROBES) else {
                continue;
            };
            *tried += 1;
            failing.extend(operand.failing.iter().flat_map(|it| it.probes_at(case, &field)));
            if !varied.contains(&operand.origin) {
                varied.push(operand.origin);
                extreme.extend(fields::extremes(case, &field));
            }
        }
        failing.into_iter().interleave(extreme).collect()
    }

    /// The changes that put one operand of a comparison in the place of the other, if that may lead to new code.
    fn probes_of_comparisons(
        &mut self,
        id: SeedId,
        comparisons: &Recorder,
        parts: &[Part],
    ) -> Vec<Probe> {
        let (case, mut probes, mut unplaced) = (&self.corpus[id].case, Vec::new(), Vec::new());
        let mut add = |probes: &mut Vec<Probe>, replacement: &Replacement, found: Vec<Probe>| {
            if let (Replacement::Text { wanted, .. }, false) = (replacement, found.is_empty()) {
                self.dictionary.add_token(wanted);
            }
            probes.extend(found);
        };
        // The latest comparisons are those that have ended the run.
        for ((replacement, is_promising), origins) in comparisons.replacements.iter().rev() {
            if *is_promising && probes.len() <= MAX_PROBES {
                let fields =
                    origins.iter().flatten().dedup().filter_map(|&it| it.field(case, parts));
                let found = Vec::from_iter(fields.flat_map(|it| replacement.probes_at(case, &it)));
                unplaced.extend(found.is_empty().then_some(replacement));
                add(&mut probes, replacement, found);
            }
        }
        let most = if probes.is_empty() { MAX_PROBES } else { probes.len() + MAX_GUESSES };
        let texts = texts(case, parts);
        for replacement in unplaced {
            if probes.len() > most {
                break;
            }
            steps::charge(INSTRUCTION_COST, 200 + case.size().min(1 << 14) / 2);
            add(&mut probes, replacement, replacement.probes(case, &texts));
        }
        probes
    }
}

impl Observer for Trace {
    fn traces_input(&self) -> bool {
        true
    }

    fn enter(&mut self, registers: Range<usize>) {
        self.origins.enter(registers);
    }

    fn step(&mut self, step: &Step<'_>) {
        self.comparisons.step(step, &self.origins);
        if let Some(uses) = &mut self.uses {
            uses.step(step, &self.origins);
            self.origins.step(step);
        }
    }

    fn event(&mut self, event: Event<'_>) {
        self.comparisons.event(event);
        if let Some(uses) = &mut self.uses {
            uses.event(event);
            self.origins.event(event);
        }
    }

    fn memory_event(&mut self, memory: &Memory, event: MemoryEvent) {
        if let Some(uses) = &mut self.uses {
            uses.memory_event(memory, event, &self.origins);
            self.origins.memory_event(memory, event);
        }
    }

    fn thread_event(&mut self, event: ThreadEvent) {
        self.origins.thread_event(event);
    }
}

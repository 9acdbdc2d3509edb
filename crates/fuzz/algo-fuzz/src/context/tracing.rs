// SPDX-License-Identifier: Apache-2.0
//! Learns from the comparisons of a seed's run: probes, tokens, sizes of buffers and checksums.

use std::cell::RefCell;
use std::rc::Rc;

use algo_concolic::INSTRUCTION_COST;
use rand::prelude::*;

use super::{Context, is_text};
use crate::boundaries::Boundaries;
use crate::comparisons::{Recorder, Replacement};
use crate::corpus::{Probe, SeedId};
use crate::executor::{TRACED_WORK, run_traced};
use crate::fields;

/// The most changes that the comparisons of one seed suggest.
const MAX_PROBES: usize = 400;
/// The maximum number of seeds that are grown to a buffer size of the program as soon as that size
/// is discovered.
const MAX_GROWTHS: u32 = 32;

impl Context {
    /// Runs the seed `id` while recording its comparisons, and queues the changes that the
    /// comparisons suggest. Does nothing if they are already recorded.
    pub(crate) fn record_comparisons(&mut self, id: SeedId) {
        let has_bytes = self.executor.takes_input || !self.corpus[id].requests.contents.is_empty();
        if self.corpus[id].replacements.is_some() || !has_bytes {
            return;
        }
        if self.corpus[id].work > TRACED_WORK / 2 {
            self.take_snapshot(id);
        }
        let seed = &mut self.corpus[id];
        let boundaries = Boundaries::new(Rc::clone(&self.guidance.suspects));
        let recorder =
            Rc::new(RefCell::new(Recorder::new(self.guidance.is_covered.clone(), boundaries)));
        run_traced(&mut self.executor.focused, &seed.case, recorder.clone(), seed.known_work());

        let (recorder, parts) = (recorder.borrow(), &self.executor.focused.observations().inputs);
        let texts = Vec::from_iter(parts.iter().filter(|it| is_text(&seed.case, it)).cloned());
        let mut probes = Vec::new();
        if seed.is_sample && !seed.is_adopted {
            seed.probes.extend(fields::probes(&seed.case, &seed.requests.contents));
        }
        // Random changes seldom make an input that fills a large buffer.
        let capacity = recorder.sizes.iter().filter(|&&size| self.dictionary.add_size(size)).max();
        if let (Some(capacity), Some(part)) = (capacity, seed.requests.contents.first())
            && self.growths < MAX_GROWTHS
        {
            self.growths += 1;
            probes.extend(Probe::growth(&seed.case, part, capacity + capacity / 8));
        }
        for &(input, end) in &recorder.requests {
            self.dictionary.add_size(end);
            probes.extend(Probe::padding(&seed.case, &parts[input.index()], end));
        }
        // The latest comparisons are those that have ended the run.
        let promising =
            recorder.replacements.iter().rev().filter(|(_, is_promising)| *is_promising);
        for (replacement, _) in promising {
            if probes.len() > MAX_PROBES {
                break;
            }
            steps::charge(INSTRUCTION_COST, 200 + seed.case.size().min(1 << 14) / 2);
            let found = replacement.probes(&seed.case, &texts);
            if let (Replacement::Text { wanted, .. }, false) = (replacement, found.is_empty()) {
                self.dictionary.add_token(wanted);
            }
            probes.extend(found);
        }
        if !seed.is_adopted {
            seed.probes.extend(probes);
            let at_boundaries = recorder.boundaries.probes(&seed.case, &texts);
            at_boundaries.into_iter().rev().for_each(|probe| seed.probes.push_front(probe));
        }
        for &checksum in &recorder.checksums {
            if !checksum.has_failed(self.executor.focused.machine().counts())
                && checksum.is_stored_in(&seed.case, &seed.requests.contents)
            {
                seed.checksums.push(checksum);
            }
        }
        let all = recorder.replacements.iter().map(|(replacement, _)| replacement.clone());
        seed.replacements = Some(all.sample(&mut self.random, MAX_PROBES));
    }
}

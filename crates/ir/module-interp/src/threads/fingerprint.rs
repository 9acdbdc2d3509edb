// SPDX-License-Identifier: Apache-2.0
//! A hash of all that decides how an execution can go on.
//!
//! It leaves out dead variables and objects, and it names open inputs by their first occurrence. Of the vector
//! clocks it has only which earlier accesses each one follows, so a loop that spins comes back to one state.

use std::hash::{Hash, Hasher};

use cpa_core::interleaving::ThreadId;
use steps::Cost;
use twox_hash::XxHash3_128;

use super::races::Record;
use super::robustness::LatestAccess;
use super::world::{Status, Thread, Wait};
use super::{Runner, World};
use crate::objects::{Kind, Object, Provenance, Value};
use crate::open_inputs::InputId;

/// Hashing a value of a state with threads.
const FINGERPRINT_COST: Cost = Cost::new(72);

/// A hash of the state of a paused world, by which a search recognises states that it has visited.
/// It has 128 bits, so that two of 10^9 states are confused with a probability below 10^-20.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Fingerprint(u128);

/// The bytes that are to be hashed.
struct Text(Vec<u8>);

impl Default for Text {
    fn default() -> Self {
        Self(Vec::with_capacity(1000))
    }
}

impl Hasher for Text {
    fn write(&mut self, bytes: &[u8]) {
        self.0.extend_from_slice(bytes);
    }

    fn finish(&self) -> u64 {
        self.digest() as u64
    }
}

impl Text {
    fn digest(&self) -> u128 {
        XxHash3_128::oneshot(&self.0)
    }
}

struct Writer<'w, 'p> {
    world: &'w World<'p>,
    /// The open inputs that have occurred.
    inputs: Vec<InputId>,
}

impl Writer<'_, '_> {
    fn provenance(&mut self, provenance: Provenance, text: &mut Text) {
        steps::charge(FINGERPRINT_COST, 1);
        match provenance {
            Provenance::None => text.write_u8(0),
            Provenance::ByAddress => text.write_u8(1),
            Provenance::Unmodelled => text.write_u8(2),
            Provenance::Thread => text.write_u8(5),
            Provenance::Object(object) => (3u8, self.identity(object as usize)).hash(text),
            Provenance::Input(input) => {
                let number = self.inputs.iter().position(|&it| it == input).unwrap_or_else(|| {
                    self.inputs.push(input);
                    self.inputs.len() - 1
                });
                let input = self.world.inputs.get(input);
                (4u8, number, input.values, input.source).hash(text);
            }
        }
    }

    /// Identifies an object by its address and by whether it is a dead local. The instances of a
    /// local share an address, and at most one of them is live.
    fn identity(&self, object: usize) -> (u64, bool) {
        let object = &self.world.objects.all[object];
        (object.address, object.kind == Kind::Stack && !object.is_live)
    }

    fn value(&mut self, value: Value, text: &mut Text) {
        text.write_u64(value.number as u64);
        self.provenance(value.provenance, text);
    }

    fn object(&mut self, object: &Object) -> u128 {
        if let Some(&Some(digest)) = object.digest.get() {
            return digest;
        }
        let (mut text, mut may_change, mut next) = (Text::default(), false, 0);
        (object.address, object.size, object.is_zeroed, object.unwritten).hash(&mut text);
        for (offset, byte) in object.written_bytes() {
            if object.is_zeroed && byte.number == 0 && byte.provenance == Provenance::None {
                continue;
            }
            if offset != next {
                (u8::MAX, offset).hash(&mut text);
            }
            next = offset + 1;
            may_change |= match byte.provenance {
                Provenance::Object(to) => self.world.objects.all[to as usize].kind == Kind::Stack,
                provenance => matches!(provenance, Provenance::Input(_)),
            };
            self.provenance(byte.provenance, &mut text);
            text.write_u8(byte.number);
        }
        let digest = text.digest();
        object.digest.get_or_init(|| (!may_change).then_some(digest));
        digest
    }

    fn thread(&mut self, runner: &Runner<'_>, thread: &Thread, text: &mut Text) {
        thread.claim.hash(text);
        match thread.status {
            // With its steps, no cycle of states avoids all switches.
            Status::Running => (5u8, thread.steps).hash(text),
            Status::Ready { .. } => text.write_u8(0),
            Status::Waiting(Wait::Word { object, offset, mask, .. }, _) => {
                (1u8, self.identity(object), offset, mask).hash(text);
            }
            Status::Waiting(wait, _) => (2u8, wait).hash(text),
            Status::Halted => return text.write_u8(3),
            Status::Ended(result) => {
                text.write_u8(4);
                return self.value(result, text);
            }
        }
        (thread.creation, thread.sections, thread.enters_section, thread.atomic).hash(text);
        (thread.passes_fence, thread.steps == 0, thread.held.len(), thread.stack.frames.len())
            .hash(text);
        thread.held.iter().for_each(|lock| (lock.address, lock.is_shared).hash(text));
        thread.stack.globals.iter().for_each(|&value| self.value(value, text));
        for (node, frame) in thread.stack.frames_at(runner.module, thread.node) {
            (node, frame.call).hash(text);
            runner.live_values(node, frame).for_each(|value| self.value(value, text));
        }
    }

    /// Hashes a recorded access to `object`, together with which threads and synchronisation
    /// channels are ordered after it. Absolute clock values are left out.
    fn record(&self, object: usize, record: &Record) -> u128 {
        let (mut text, detector) = (Text::default(), &self.world.detector);
        (self.identity(object), &record.access).hash(&mut text);
        for (clocks, thread) in detector.threads.iter().zip(&self.world.threads) {
            if thread.status != Status::Halted {
                let all = [&clocks.now, &clocks.at_fence, &clocks.unfenced];
                all.map(|clock| clock.follows(record)).hash(&mut text);
            }
        }
        let following = detector.channels.iter().filter(|(_, clock)| clock.follows(record));
        following.for_each(|(channel, _)| channel.hash(&mut text));
        text.digest()
    }

    /// The same for an atomic access that weak orders may still hide.
    fn latest_access(&self, access: &LatestAccess) -> u128 {
        let (mut text, detector) = (Text::default(), &self.world.detector);
        steps::charge(FINGERPRINT_COST, 1);
        access.state.hash(&mut text);
        for clocks in &detector.threads {
            let all = [&clocks.now, &clocks.at_fence, &clocks.unfenced];
            all.map(|clock| access.is_known_to(clock)).hash(&mut text);
        }
        let knowing = detector.channels.iter().filter(|(_, clock)| access.is_known_to(clock));
        knowing.for_each(|(channel, _)| channel.hash(&mut text));
        text.digest()
    }
}

impl<'p> Runner<'p> {
    /// Hashes all state of a paused `world` that determines how it can continue. First removes from
    /// the world the recorded accesses that can no longer race.
    pub fn fingerprint(&self, world: &mut World<'p>) -> Fingerprint {
        let is_active = |id: &ThreadId| !world.threads[id.index()].is_over();
        let active = Vec::from_iter(world.ids().filter(is_active));
        world.detector.forget_ordered(&active);

        let (mut writer, mut text) = (Writer { world, inputs: Vec::new() }, Text::default());
        (world.inputs.doubt.is_some() || world.has_ignored_priorities, world.threads.len())
            .hash(&mut text);
        world.threads.iter().for_each(|thread| writer.thread(self, thread, &mut text));
        // A sum does not depend on the order in which the objects have been created.
        let mut sum = 0u128;
        for object in world.objects.all.iter().filter(|object| object.is_live) {
            sum = sum.wrapping_add(writer.object(object));
        }
        let mut accesses = Vec::new();
        for (&object, records) in &world.detector.records {
            let address = world.objects.all[object].address;
            let exposed =
                records.iter().filter(|it| self.locksets.is_exposed(address, &it.access.bytes));
            accesses.extend(exposed.map(|record| writer.record(object, record)));
        }
        accesses.extend(world.detector.latest.iter().map(|access| writer.latest_access(access)));
        accesses.sort_unstable();
        accesses.dedup();
        (sum, accesses).hash(&mut text);
        Fingerprint(text.digest())
    }
}

// SPDX-License-Identifier: Apache-2.0
//! Which objects on the heap an execution with threads has lost.
//!
//! A check for leaks is violated if no variable or object of any thread may lead to some live object. A proof needs more,
//! since a fingerprint omits dead variables, and other threads may lose an object after the check. So wherever leaks are checked and
//! wherever a thread gives way, whole pointers must lead to each live object from what can still be read. An object that is lost stays
//! lost until then, so the checks hold under any schedule.

use cfa::{Fault, Roots};
use cpa_core::interleaving::ThreadId;
use steps::Cost;

use super::world::{Claim, Status, Thread};
use super::{Runner, World};
use crate::machine::Stop;
use crate::objects::{Provenance, Value};
use crate::open_inputs::Source;
use crate::stack::Stack;

/// Searching an object for pointers.
const SEARCHED_OBJECT_COST: Cost = Cost::new(300);

/// The values and the objects from which a search for pointers starts.
#[derive(Default)]
struct Origins {
    values: Vec<Value>,
    /// The local objects that are no longer origins, although they are live.
    excluded: Vec<usize>,
}

impl<'p> Runner<'p> {
    /// Takes note of the leaks that `world` may have, whose current thread has given way or has ended the process.
    pub fn note_leaks(&mut self, world: &mut World<'p>) {
        if self.program.options.faults.contains(&Fault::MemoryLeak) {
            self.exchange(world);
            self.may_leak = self.may_leak || self.may_have_leak(world, Roots::StaticAndStack);
            self.exchange(world);
        }
    }

    /// Decides the check for leaks on the edge `at`, where the current thread has these `roots`.
    pub(super) fn check_leaks(
        &mut self,
        world: &World<'p>,
        at: usize,
        roots: Roots,
    ) -> Result<(), Stop> {
        let guard = self.targets.guard(self.module, self.site(world, at), Fault::MemoryLeak);
        if guard.is_none() || !self.may_have_leak(world, roots) {
            return Ok(());
        }
        self.may_leak = true;
        let mut origins = Origins::default();
        for (id, thread, stack) in self.stacks(world) {
            origins.values.extend(&stack.globals);
            match thread.status {
                Status::Ended(result) => origins.values.extend(unclaimed(thread, result)),
                _ if id == world.current && roots == Roots::Static => {
                    origins.excluded.extend(&stack.objects);
                }
                _ => origins.values.extend(stack.frames.iter().flat_map(|it| &it.locals)),
            }
        }
        let is_lost = !self.may_hide_pointer(&origins)
            && self.loses_object(origins, |object| self.machine.pointees(object));
        if is_lost { Err(Stop::Fault(Fault::MemoryLeak)) } else { Ok(()) }
    }

    /// Whether one of the `origins` or a live object has a value that is not modelled, such as an address that has been rounded.
    fn may_hide_pointer(&self, origins: &Origins) -> bool {
        let is_unmodelled = |provenance: Provenance| match (provenance, &self.machine.open_inputs) {
            (Provenance::Input(id), Some(inputs)) => inputs.get(id).source == Source::Unmodelled,
            _ => provenance == Provenance::Unmodelled,
        };
        let mut live = self.machine.objects.all.iter().filter(|object| object.is_live);
        origins.values.iter().any(|value| is_unmodelled(value.provenance))
            || live.any(|object| {
                object.unwritten == Source::Unmodelled
                    || object.written_bytes().any(|(_, byte)| is_unmodelled(byte.provenance))
            })
    }

    /// Whether some object is not reachable from what is live, given the `roots` of the current thread.
    fn may_have_leak(&self, world: &World<'p>, roots: Roots) -> bool {
        let mut origins = Origins::default();
        for (id, thread, stack) in self.stacks(world) {
            if let Status::Ended(result) = thread.status {
                origins.values.extend(unclaimed(thread, result));
            }
            if thread.is_over() || id == world.current && roots == Roots::Static {
                origins.excluded.extend(&stack.objects);
                continue;
            }
            for (node, frame) in stack.frames_at(self.module, thread.node) {
                origins.values.extend(self.live_values(node, frame));
            }
        }
        self.loses_object(origins, |object| self.machine.whole_pointees(object))
    }

    /// Each thread with its stack. That of the current thread is in the machine.
    fn stacks<'a>(
        &'a self,
        world: &'a World<'p>,
    ) -> impl Iterator<Item = (ThreadId, &'a Thread, &'a Stack)> {
        world.ids().zip(&world.threads).map(|(id, thread)| {
            (id, &**thread, if id == world.current { &self.machine.stack } else { &thread.stack })
        })
    }

    /// Whether a live object on the heap cannot be reached from the `origins` through the `pointees` of live objects.
    fn loses_object(&self, origins: Origins, pointees: impl Fn(usize) -> Vec<usize>) -> bool {
        let (machine, all) = (&self.machine, &self.machine.objects.all);
        if machine.allocated().next().is_none() {
            return false;
        }
        steps::charge(SEARCHED_OBJECT_COST, all.len());
        let others =
            (0..all.len()).filter(|it| !machine.is_on_heap(*it) && !origins.excluded.contains(it));
        let held = origins.values.iter().filter_map(|&value| machine.pointee(value));
        let reachable = cfa::reachable(others.chain(held), |object| {
            let is_followed = all[object].is_live && !origins.excluded.contains(&object);
            if is_followed { pointees(object) } else { Vec::new() }
        });
        machine.allocated().any(|object| !reachable.contains(&object))
    }
}

/// The `result` of a `thread` that has ended, if a join may still fetch it.
fn unclaimed(thread: &Thread, result: Value) -> Option<Value> {
    matches!(thread.claim, Claim::Joinable | Claim::Awaited).then_some(result)
}

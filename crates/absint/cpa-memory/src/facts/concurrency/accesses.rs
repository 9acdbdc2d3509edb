// SPDX-License-Identifier: Apache-2.0
//! What the accesses of one thread tell the others, and the check for data races.

use cfa::threads::{AccessKind, SharedAccess};
use cfa::{ExprId, ExprKind, Fault, PointerExpr};
use cpa_core::domain::{Alarms, Cause, Known};
use mem_invariants::Heap;
use mem_invariants::threads::{Access, Hazard, Slot};
use mem_numbers::{Form, Infeasible};
use mem_values::{Class, END, Flags, Place};
use numeric::Interval;

use super::Ghost;
use crate::cells::{Block, Places};
use crate::facts::Written;
use crate::state::{ObjectIndex, State, Value};

/// The greatest size in bytes of the element that one thread has in an array.
const MAX_SLOT: i128 = 1 << 24;

/// The sizes of the array elements that `address` selects by a variable index, and 1.
fn scales(heap: &Heap, mut address: ExprId) -> Vec<i128> {
    let (exprs, mut scales) = (&heap.module().exprs, vec![1]);
    while let ExprKind::Pointer(PointerExpr::Offset { base, index, scale }) =
        exprs.get(address).kind
    {
        if scale > 1 && exprs.as_const(index).is_none() {
            scales.push(scale.into());
        }
        address = base;
    }
    scales
}

impl State {
    /// Tells other threads that this one accesses `object`.
    pub(crate) fn announce_access(&self, heap: &mut Heap, object: ObjectIndex) {
        let data = self.object(object);
        if !self.is_concurrent(heap) || data.is_private() {
            return;
        }
        if data.flags.intersects(Flags::WILD) {
            heap.threads.note_wild_step(self.actor);
        }
        for target in heap.sets.get(data.targets).iter() {
            heap.threads.note_access(self.actor, target.class);
        }
    }

    /// Tells other threads that this one is about to write to `places`, and checks what the write
    /// does to locks, latches and identifiers of threads. `block` has the bytes, if they are known.
    pub(super) fn announce_write(
        &mut self,
        heap: &mut Heap,
        block: Option<Block>,
        places: &[Place],
        written: Written,
    ) {
        if !heap.threads.are_analysed {
            return;
        }
        for &place in places {
            if block.is_none_or(|block| !self.object(block.object).is_private()) {
                heap.note_writer(self.actor, place.class);
            }
            self.overwrite_locks(heap, block, place, written);
            self.overwrite_latches(heap, place, written);
            self.overwrite_identifiers(heap, block, place);
        }
    }

    /// Announces a write to any bytes of an object of `class`.
    pub(super) fn announce_class_write(&mut self, heap: &mut Heap, class: Class, written: Written) {
        self.announce_write(heap, None, &[Place::whole(class)], written);
    }

    /// Tells other threads that this one runs code that is not analysed.
    pub(crate) fn announce_unknown_code(&self, heap: &mut Heap) {
        if heap.threads.are_analysed {
            heap.threads.note_wild_step(self.actor);
            heap.log_access(Access::anywhere(self.actor, AccessKind::Write));
            heap.note_hazard(Hazard::Blocking);
            heap.note_hazard(Hazard::UnknownJoin);
        }
    }

    /// Logs the access that a guard describes, and raises an alarm if it may race.
    pub(super) fn check_race(
        &mut self,
        heap: &mut Heap,
        SharedAccess { address, bytes, kind }: SharedAccess,
        alarms: &mut dyn Alarms,
    ) -> Result<(), Infeasible> {
        if !self.is_concurrent(heap) || !heap.thread_tables().checks_races {
            return Ok(());
        }
        let (pointer, length) = (self.evaluate(heap, address)?, self.exact_value(heap, bytes)?);
        let (object, pointer) = self.as_pointer(heap, pointer);
        let block = Block { object, offset: pointer.form, length };
        let mut access = Access::anywhere(self.actor, kind);
        if let Some(orders) = self.atomic_orders(heap, address) {
            access.is_atomic = true;
            access.is_relaxed = if kind == AccessKind::Read {
                !orders.iter().all(|it| it.acquires())
            } else {
                !orders[0].releases()
            };
        }
        if kind != AccessKind::Deallocation {
            access.element = self.locked_element(heap, block);
            access.slots = scales(heap, address)
                .into_iter()
                .flat_map(|it| self.slots(heap, block, it))
                .collect();
        }
        if let Some(known) = self.log_access(heap, block, &access) {
            alarms.raise(Fault::DataRace, Cause::Reachable, known);
        }
        Ok(())
    }

    /// Logs `access` at each place of `block`. Returns the explanation of a race, if it may have one.
    pub(super) fn log_access(
        &self,
        heap: &mut Heap,
        block: Block,
        access: &Access,
    ) -> Option<Known> {
        let (data, mut race) = (*self.object(block.object), None);
        self.announce_access(heap, block.object);
        if data.flags.intersects(Flags::WILD) {
            race = heap.log_access(Access::anywhere(access.actor, access.kind));
        }
        for place in self.accessed_places(heap, block, access.kind) {
            if !heap.class(place.class).is_fixed {
                let own =
                    Access { place: Some(place), is_private: data.is_private(), ..access.clone() };
                race = race.or(heap.log_access(own));
            }
        }
        race
    }

    fn accessed_places(&self, heap: &mut Heap, block: Block, kind: AccessKind) -> Places {
        let most = self.numbers.bounds(&block.length).high.clamp(0, (END - 1).into()) as i64;
        if kind != AccessKind::Deallocation && block.length.as_constant().is_some() {
            return self.places(heap, block.object, &block.offset, most);
        }
        let starts = self.targets_at(heap, block.object, &block.offset);
        let starts = heap.sets.get(starts).iter();
        if kind == AccessKind::Deallocation {
            return starts.map(|start| Place::whole(start.class)).collect();
        }
        starts.filter_map(|start| Place::at(start.class, start.offsets, most)).collect()
    }

    /// Where `block` lies relative to the arguments of threads, each multiplied by `scale`.
    fn slots(&self, heap: &Heap, block: Block, scale: i128) -> Vec<Slot> {
        let relative_to = |argument: &Form| {
            let start =
                self.object(block.object).before.plus(1, &block.offset)?.plus(-scale, argument)?;
            let end = start.plus(1, &block.length)?;
            Some(Interval::new(self.numbers.bounds(&start).low, self.numbers.bounds(&end).high - 1))
        };
        let slot = |(ghost, argument): &(Ghost, Value)| {
            let family = match *ghost {
                Ghost::Argument => self.actor(heap).thread,
                Ghost::LatestArgument(family) => family,
                _ => return None,
            };
            let bytes = relative_to(&argument.form).filter(|it| it.abs().high < MAX_SLOT)?;
            Some(Slot { family, scale, bytes })
        };
        self.facts.concurrency.ghosts.iter().filter_map(slot).collect()
    }
}

// SPDX-License-Identifier: Apache-2.0
//! Which of its threads a creator has joined.
//!
//! ```c
//! for (int i = 0; i < n; i++) pthread_create(&ids[i], 0, work, 0);  // last == 8 * i
//! for (int i = 0; i < n; i++) pthread_join(ids[i], 0);              // first == 8 * i
//! ```
//!
//! The identifiers that have yet to be joined form a queue in memory. Its two ends are ghosts, so no
//! loop is recognised by its form. A family has ended once its queue is empty.

use mem_invariants::Heap;
use mem_invariants::threads::{Family, Hazard, Identifiers, ThreadId};
use mem_numbers::Form;
use mem_values::{Class, Flags, Offsets, Place};
use numeric::Interval;

use super::Ghost;
use crate::cells::Block;
use crate::state::{ObjectIndex, State, Value};

/// The identifiers of one family that have yet to be joined.
#[derive(Clone, Copy)]
struct Queue {
    thread: ThreadId,
    identifiers: Identifiers,
    /// The offsets of the first and the last identifier in their object.
    first: Form,
    last: Form,
}

impl State {
    fn queue(&self, heap: &Heap, thread: ThreadId) -> Option<Queue> {
        Some(Queue {
            thread,
            identifiers: self.actor(heap).families.get(&thread)?.joinable?,
            first: self.ghost_number(Ghost::FirstJoinable(thread))?,
            last: self.ghost_number(Ghost::LastJoinable(thread))?,
        })
    }

    /// Replaces the queue of a family. `loses_threads` says that one which may run is left out.
    fn set_queue(
        &mut self,
        heap: &mut Heap,
        thread: ThreadId,
        queue: Option<Queue>,
        loses_threads: bool,
    ) {
        self.set_ghost_number(heap, Ghost::FirstJoinable(thread), queue.map(|it| it.first));
        self.set_ghost_number(heap, Ghost::LastJoinable(thread), queue.map(|it| it.last));
        self.change_actor(heap, |actor| {
            let family = actor.families.entry(thread).or_default();
            *family = Family {
                joinable: queue.map(|it| it.identifiers),
                has_others: family.has_others || loses_threads,
            };
        });
    }

    /// The class of `object`, if that is certainly its only live object.
    pub(super) fn unique_class(&self, heap: &mut Heap, object: ObjectIndex) -> Option<Class> {
        let class = heap.sets.only_class(self.object(object).targets)?;
        (self.is_certain(heap, object) && !heap.class(class).is_renewed).then_some(class)
    }

    /// The queue of just the identifier that the current creation has stored.
    fn new_queue(&mut self, heap: &mut Heap, thread: ThreadId) -> Option<Queue> {
        let follows_joins = heap.thread_tables().has_joins && !heap.is_coarse();
        let destination = self.ghost(Ghost::Destination).filter(|_| follows_joins)?;
        let object = destination.object?;
        self.publish(heap, object);
        let identifiers = Identifiers { class: self.unique_class(heap, object)?, stride: None };
        let offset = self.object(object).before.plus(1, &destination.form)?;
        Some(Queue { thread, identifiers, first: offset, last: offset })
    }

    /// The queue `old` followed by the one identifier of `new`, if they are evenly spaced.
    fn appended(&self, old: Queue, new: Queue) -> Option<Queue> {
        let distance = self.numbers.bounds(&new.last.minus(&old.last)?).as_constant()?;
        let identifiers =
            Identifiers { stride: Some(distance.try_into().ok()?), ..new.identifiers };
        let fits = distance > 0 && [identifiers, new.identifiers].contains(&old.identifiers);
        fits.then_some(Queue { identifiers, first: old.first, ..new })
    }

    /// Adds a thread that has just been started to its family.
    pub(super) fn add_to_family(&mut self, heap: &mut Heap, thread: ThreadId) {
        let new = self.new_queue(heap, thread);
        self.set_ghost(Ghost::Destination, None);
        let had_queue =
            self.actor(heap).families.get(&thread).is_some_and(|it| it.joinable.is_some());
        let longer =
            self.queue(heap, thread).zip(new).and_then(|(old, new)| self.appended(old, new));
        self.set_queue(
            heap,
            thread,
            longer.or(new),
            new.is_none() || had_queue && longer.is_none(),
        );
    }

    /// A place that includes the identifiers of `queue`.
    fn place_of_queue(&self, heap: &Heap, queue: Queue) -> Option<Place> {
        let mut offsets = self.offsets(&queue.first);
        if let Some(stride) = queue.identifiers.stride {
            offsets = offsets.plus(Offsets::new(Interval::NATURAL, stride.into(), 0)?);
        }
        let offsets = offsets.within(Interval::at_most(self.numbers.bounds(&queue.last).high))?;
        Place::at(queue.identifiers.class, offsets, (heap.word.bits / 8).into())
    }

    /// Whether a write of `block`, within `place`, leaves the identifiers of `queue` alone.
    fn spares_queue(&self, heap: &Heap, queue: Queue, block: Option<Block>, place: Place) -> bool {
        let is_outside = |block: Block| {
            let start = self.object(block.object).before.plus(1, &block.offset)?;
            let end_of_queue = queue.last.shifted((heap.word.bits / 8).into());
            Some(
                self.numbers.is_at_most(&end_of_queue, &start)
                    || self.numbers.is_at_most(&start.plus(1, &block.length)?, &queue.first),
            )
        };
        self.place_of_queue(heap, queue).is_some_and(|it| !it.overlaps(place))
            || block.and_then(is_outside) == Some(true)
    }

    /// Forgets the queues that a write of `block`, within `place`, may change.
    pub(super) fn overwrite_identifiers(
        &mut self,
        heap: &mut Heap,
        block: Option<Block>,
        place: Place,
    ) {
        let families = self.actor(heap).families.iter();
        let affected =
            families.filter(|(_, it)| it.joinable.is_some_and(|it| it.class == place.class));
        for thread in Vec::from_iter(affected.map(|(&thread, _)| thread)) {
            if !self.queue(heap, thread).is_some_and(|it| self.spares_queue(heap, it, block, place))
            {
                self.set_queue(heap, thread, None, true);
            }
        }
    }

    /// Whether `identifier` has been read from the front of `queue`, which no other thread writes.
    fn is_front(&self, heap: &mut Heap, queue: Queue, identifier: Value) -> bool {
        let is_in_cell = self.cells.iter().any(|cell| {
            let offset = self.object(cell.object).before.plus(1, &cell.offset);
            let distance = offset.and_then(|offset| offset.minus(&queue.first));
            cell.value == identifier
                && distance.is_some_and(|it| self.numbers.bounds(&it) == Interval::constant(0))
                && self.unique_class(heap, cell.object) == Some(queue.identifiers.class)
        });
        let (true, Some(place)) = (is_in_cell, self.place_of_queue(heap, queue)) else {
            return false;
        };
        let others = heap.interference_at_any_time(self.actor(heap).thread);
        heap.fields_over(place)
            .into_iter()
            .all(|it| !others.writes.get(it).intersects(Flags::WRITTEN))
    }

    /// Joins or detaches the thread `identifier`, and appends the resulting states to `next`.
    pub(super) fn claim_thread(
        mut self,
        heap: &mut Heap,
        identifier: Value,
        is_join: bool,
        next: &mut Vec<Self>,
    ) {
        let actor = self.actor(heap).clone();
        let queues = Vec::from_iter(actor.families.keys().filter_map(|&it| self.queue(heap, it)));
        let queue = queues.into_iter().find(|&queue| self.is_front(heap, queue, identifier));
        if is_join && (queue.is_none() || actor.may_block_others()) {
            heap.note_hazard(Hazard::Blocking);
        }
        let is_own = self.ghost(Ghost::OwnIdentifier) == Some(identifier);
        let [own, rival] = match queue {
            Some(Queue { thread, .. }) => {
                [Hazard::ClaimedByCreator(thread), Hazard::DetachedByItself(thread)]
            }
            None if is_own && !is_join && !actor.may_be_detached => {
                self.change_actor(heap, |actor| actor.may_be_detached = true);
                [Hazard::DetachedByItself(actor.thread), Hazard::ClaimedByCreator(actor.thread)]
            }
            None => [Hazard::UnknownJoin; 2],
        };
        heap.note_hazard(own);
        self.facts.concurrency.is_claim_valid =
            !heap.has_hazard(rival) && !heap.has_hazard(Hazard::UnknownJoin);
        match queue {
            Some(queue) => self.remove_front(heap, queue, !is_join, next),
            None => next.push(self),
        }
    }

    /// Removes the first thread of `queue`, which has ended unless it `keeps_running`. Appends one
    /// state to `next` in which that was the last thread, and one in which it was not.
    fn remove_front(
        mut self,
        heap: &mut Heap,
        queue: Queue,
        keeps_running: bool,
        next: &mut Vec<Self>,
    ) {
        if let Some(stride) = queue.identifiers.stride {
            let (mut longer, first) = (self.clone(), queue.first.shifted(stride.into()));
            if longer.numbers.assume_at_most(&first, &queue.last).is_ok() {
                longer.set_queue(heap, queue.thread, Some(Queue { first, ..queue }), keeps_running);
                next.push(longer);
            }
        }
        if self.numbers.assume_at_most(&queue.last, &queue.first).is_ok() {
            self.set_queue(heap, queue.thread, None, keeps_running);
            next.push(self);
        }
    }
}

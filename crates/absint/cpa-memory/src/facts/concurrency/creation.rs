// SPDX-License-Identifier: Apache-2.0
//! The start and the end of a thread.
//!
//! The model of a creation calls the routine on a path of its own, from which it never returns. So
//! a new thread starts with what its creator knows about shared memory.

use std::sync::Arc;

use cfa::threads::Primitive;
use cfa::{EdgeId, IntTy, ObjectId};
use mem_invariants::threads::{Actor, Hazard, ThreadId};
use mem_invariants::{Heap, Kind};
use mem_numbers::Form;
use mem_values::{Class, Flags, Initialisers};

use super::{Concurrency, Ghost};
use crate::facts::{Fact, Facts, Written};
use crate::state::{Cell, ObjectIndex, Sharing, State, Value};

impl State {
    /// Makes memory ready for a thread that is started with `argument` within the active `calls`.
    pub(super) fn prepare_start(&mut self, heap: &mut Heap, calls: &[EdgeId], argument: Value) {
        let thread = heap.thread_at(self.actor(heap).thread, calls);
        if let Some(object) = argument.object {
            self.hand_to_thread(heap, object, thread);
        }
        self.commit_shared(heap);
        let number = self.argument_as_number(heap, argument);
        let earlier = self.ghost_number(Ghost::LatestArgument(thread));
        let distance = number.zip(earlier).and_then(|(number, earlier)| number.minus(&earlier));
        heap.note_start(self.actor, thread, distance.map_or(-1, |it| self.numbers.bounds(&it).low));
        self.set_ghost_number(heap, Ghost::LatestArgument(thread), number);
        self.change_actor(heap, |actor| actor.starting = Some(thread));
    }

    /// The number by which `argument` may select the element of its thread, if that is of use.
    fn argument_as_number(&mut self, heap: &Heap, argument: Value) -> Option<Form> {
        if !heap.thread_tables().checks_races || heap.module().has_kernel {
            return None;
        }
        match argument.object.map(|object| *self.object(object)) {
            Some(object) if object.flags.intersects(Flags::NO_OBJECT) => None,
            Some(object) => object.before.plus(1, &argument.form),
            None => Some(self.exact(argument.form, heap.signed_word())),
        }
    }

    /// Lets a new `thread` reach `object`. A new object whose contents are all in cells only
    /// changes its thread; any other becomes shared.
    fn hand_to_thread(&mut self, heap: &mut Heap, object: ObjectIndex, thread: ThreadId) {
        let data = *self.object(object);
        self.publish(heap, object);
        let is_on_heap = !self.has_class(heap, object, |class| class.kind != Kind::Heap);
        if !is_on_heap || data.pending.is_none_or(|pending| pending.has_spilled) {
            heap.share(data.targets);
            return;
        }
        let creator = self.actor(heap).thread;
        for target in heap.sets.get(data.targets).iter() {
            heap.threads.note_handover(target.class, creator, thread);
        }
        let cells = self.cells.iter().filter(|cell| cell.object == object);
        for pointee in Vec::from_iter(cells.filter_map(|cell| cell.value.object)) {
            self.hand_to_thread(heap, pointee, thread);
        }
    }

    /// Notes in the state of the creator that the new thread now runs.
    pub(super) fn complete_start(&mut self, heap: &mut Heap) {
        let thread = self.actor(heap).starting.expect("the start has been prepared");
        self.change_actor(heap, |actor| actor.starting = None);
        self.add_to_family(heap, thread);
    }

    /// Turns the state of a creator into the first state of the new thread.
    pub(super) fn become_new_thread(&mut self, heap: &mut Heap) {
        let thread = self.actor(heap).starting.expect("the start has been prepared");
        let argument = self.ghost(Ghost::LatestArgument(thread));
        let actor = heap.threads.id_of(Actor { thread, ..Actor::default() });
        (self.actor, self.facts.concurrency) = (actor, Concurrency::default());
        self.set_ghost(Ghost::Argument, argument);
        self.frames.iter_mut().rev().skip(1).for_each(Vec::clear);
        let mut cells = std::mem::take(&mut self.cells);
        cells.retain(|cell| self.is_inherited(heap, cell));
        self.cells = cells;
        Facts::on_new_thread(self, heap);

        for object in &mut self.objects {
            if object.sharing == Sharing::Young {
                object.sharing = Sharing::Shared;
            }
        }
        self.initialise_thread_locals(heap);
    }

    /// Whether `cell` of a creator also holds for the new thread.
    fn is_inherited(&self, heap: &mut Heap, cell: &Cell) -> bool {
        !cell.is_dirty
            && self.places_of(heap, cell).into_iter().all(|place| {
                !heap.is_always_confined(place.class) && !heap.is_per_thread_variable(place)
            })
    }

    /// Gives the counters of a kernel their values at the start of the program.
    pub(crate) fn initialise_kernel(&mut self, heap: &mut Heap) {
        if heap.threads.are_analysed && heap.module().has_kernel {
            for object in (0..heap.module().objects.len()).map(ObjectId::new) {
                self.add_initial_cell(heap, object);
            }
        }
    }

    /// Adds a cell with the initial value of the static `object`, if that is a number which
    /// [identifies the thread](Self::identifies_thread).
    fn add_initial_cell(&mut self, heap: &mut Heap, object: ObjectId) {
        let initialisers = Initialisers { module: heap.module(), contents: &heap.tables.initial };
        let &cfa::Object { size, align, constant, .. } = &heap.module().objects[object.index()];
        let is_known = heap.tables.initial.get(&object).is_some_and(|it| it.is_complete());
        if constant || !is_known || size != align || size > 8 {
            return;
        }
        let Some(number @ 1..) = initialisers.number(object, 0, size as i64) else { return };
        let cell = Cell {
            object: self.declared(heap, Class::declared(object)),
            offset: Form::ZERO,
            value: Value::constant(number, IntTy { bits: 8 * size as u32, signed: false }),
            is_dirty: false,
            is_plain_data: false,
            provenance: Default::default(),
        };
        if self.identifies_thread(heap, &cell) {
            self.cells.push(cell);
        }
    }

    fn initialise_thread_locals(&mut self, heap: &mut Heap) {
        for &object in Arc::clone(&heap.tables).threads.iter().flat_map(|it| &it.thread_locals) {
            let class = Class::declared(object);
            let is_known = heap.tables.initial.get(&object).is_some_and(|it| it.is_complete());
            for field in heap.fields_with_extents(class) {
                let flags = heap.fixed_values(heap.field(field).place).flags;
                self.changes.assign(field, if is_known { flags } else { flags | Flags::WILD });
            }
            let status = heap.status(class);
            self.changes.add(status, Flags::NO_TERMINATOR);
            heap.member_texts(class)
                .iter()
                .for_each(|text| self.changes.add(text.status, Flags::NO_TERMINATOR));
            self.add_initial_cell(heap, object);
        }
        for field in heap.fields_of(Class::GLOBALS) {
            if heap.is_per_thread_variable(heap.field(field).place) {
                self.changes.add(field, Flags::ZERO);
            }
        }
    }

    /// Ends this thread, and with it the objects on its stack.
    pub(super) fn end_thread(&mut self, heap: &mut Heap) {
        if self.actor(heap).may_block_others() {
            heap.note_hazard(Hazard::Blocking);
        }
        // The result, which is stored later, may lead to any of them.
        self.indices().for_each(|index| self.publish(heap, index));
        self.commit_shared(heap);
        // An atomic section does not outlast its thread.
        self.change_actor(heap, |actor| actor.locks.clear());
        self.let_threads_run(heap);
        for class in heap.stack_classes_of(self.actor(heap).thread) {
            let status = heap.status(class);
            if self.flags_of(heap, status).contains(Flags::ALLOCATED) {
                self.mark_dangling(heap, class, Sharing::Shared, None);
            }
        }
    }

    /// Commits the store on the current edge if it is that of the result of a thread that has ended.
    pub(super) fn commit_after_end(&mut self, heap: &mut Heap) {
        if heap.threads.are_analysed
            && heap.module().primitive(heap.module().func_of(heap.edge.index()))
                == Some(Primitive::EndThread)
        {
            self.commit_shared(heap);
        }
    }

    /// Tells other threads that this one ends the lifetime of an object of `class`.
    pub(super) fn announce_release(&mut self, heap: &mut Heap, class: Class) {
        if heap.threads.are_analysed {
            let status = heap.status(class);
            heap.note_cause(status, Flags::RELEASED, None);
            heap.threads.note_flags(self.actor, status, Flags::RELEASED);
            self.announce_class_write(heap, class, Written::Nothing);
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
//! The threads that one call creates, as a *family* that is counted.
//!
//! ```c
//! for (int i = 0; i < n; i++) pthread_create(&ids[i], 0, work, &slots[i]);  // started == i
//! for (int i = 0; i < n; i++) pthread_join(ids[i], 0);                      // claimed == i, started == n
//! ```
//!
//! The counters are terms of the relations, so no loop is recognised by its form. They show that each join
//! is the first one of its thread, that all threads have ended after the second loop, and that each thread
//! keeps to its own slot. Holter, Saan, Lam and Vojdani, *Sound Static Data Race Verification for C: Is the Race
//! Lost?*, 2025, find these idioms in most real programs.

use numeric::{Congruence, Interval};

use crate::relations::{Linear, Meaning, Relations, Term};
use crate::transfer::Transfer;
use crate::unknowns::Flag;
use crate::value::{ObjectName, Offsets, ThreadName, Value, spread_of};

/// What the main thread knows about a family, from the creation of its first member until all
/// members have been joined.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub(crate) struct Family {
    pub(crate) identifiers: Option<Identifiers>,
    /// Whether a thread of the family that counts as claimed may have been detached instead of
    /// joined.
    has_detached: bool,
}

impl Family {
    pub(crate) fn join(self, other: Self) -> Self {
        Self {
            identifiers: self.identifiers.filter(|_| self.identifiers == other.identifiers),
            has_detached: self.has_detached || other.has_detached,
        }
    }

    fn counters(thread: ThreadName) -> [Term; 3] {
        [Term::Started(thread), Term::Claimed(thread), Term::Recorded(thread)]
    }

    /// Sets the counters of a family that has no threads yet.
    pub(crate) fn add_counters(thread: ThreadName, relations: &mut Relations) {
        for counter in Self::counters(thread) {
            relations.note(counter, Interval::constant(0));
        }
    }
}

/// An array of thread identifiers, as filled by `pthread_create(&ids[k], ...)`. It holds the
/// identifier of thread `k` of a family at offset `base + k * stride`, for each `k` from the number
/// of claimed (joined or detached) threads up to the number of stored identifiers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Identifiers {
    pub(crate) object: ObjectName,
    base: i128,
    stride: i128,
    width: i128,
}

impl Identifiers {
    /// The byte offset of the element with index `counter`, that is, `base + counter * stride`.
    fn element(self, counter: Term) -> Linear {
        Linear { scale: self.stride, rest: Interval::constant(self.base), ..Linear::of(counter) }
    }

    fn offsets(self) -> Offsets {
        let class = Congruence::new(self.stride, self.base);
        Offsets { range: Interval::at_least(self.base), class, window: None }
    }
}

/// How a thread comes to be joined or detached.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Claim {
    /// The main thread joins or detaches the threads in the order of their creation.
    InOrder,
    /// The thread joins or detaches itself, once.
    Own,
    /// The thread is joined or detached in a way that the analysis does not track.
    Unknown,
}

/// Where an access lies in an array of which each thread of a family has an element.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Slot {
    family: ThreadName,
    stride: i128,
    place: Place,
}

/// The byte offsets of an access to a per-thread array, relative to the element that a counter of
/// the family selects.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Place {
    /// An access by a thread of the family. The offsets are relative to the element for the
    /// thread's own instance number.
    Own(Interval),
    /// An access by the main thread. `first` is its first byte, relative to the element indexed by
    /// the number of started threads.
    Unstarted { first: i128 },
    /// An access by the main thread. `last` is its last byte, relative to the element indexed by
    /// the number of joined threads.
    Joined { last: i128 },
}

impl Slot {
    /// Whether the accesses of two threads that run at the same time have no byte in common.
    pub(crate) fn is_apart_from(self, other: Self) -> bool {
        if (self.family, self.stride) != (other.family, other.stride) {
            return false;
        }
        match (self.place.min(other.place), self.place.max(other.place)) {
            (Place::Own(one), Place::Own(other)) => {
                let both = one.join(other);
                both.high - both.low < self.stride
            }
            (Place::Own(own), Place::Unstarted { first }) => own.high - self.stride < first,
            (Place::Own(own), Place::Joined { last }) => last < own.low,
            _ => false,
        }
    }
}

impl Transfer<'_, '_> {
    fn increment(&mut self, counter: Term) {
        self.state.relations.assign(counter, Linear::of(counter).plus(Interval::constant(1)));
    }

    /// The identifier of `thread`, which is either the current thread or one that the current
    /// thread is about to create.
    pub(crate) fn identifier(&mut self, thread: ThreadName) -> Linear {
        let mut counter = Term::Instance;
        if thread != self.state.thread {
            counter = Term::Started(thread);
            if self.state.has_no_threads_of(thread) {
                Family::add_counters(thread, &mut self.state.relations);
            }
            self.state.families.entry(thread).or_default();
        }
        Linear { meaning: Meaning::Instance(thread), ..Linear::of(counter) }
    }

    /// Counts a thread that the main thread has just created.
    pub(crate) fn count_start(&mut self, thread: ThreadName) {
        if !self.state.started.insert(thread) {
            self.set(Flag::IsRepeated(thread));
        }
        self.state.running.insert(thread);
        self.state.families.entry(thread).or_default();
        self.state.change_quiet(|quiet| quiet.ended.remove(&thread));
        self.increment(Term::Started(thread));
    }

    /// Makes the current thread the next instance of its family, and drops the counters of other
    /// threads.
    pub(crate) fn join_family(&mut self) {
        let state = &mut self.state;
        state.relations.assign(Term::Instance, Linear::of(Term::Started(state.thread)));
        for thread in std::mem::take(&mut state.families).into_keys() {
            Family::counters(thread).into_iter().for_each(|it| state.relations.forget(it));
        }
    }

    /// Whether `identifier` certainly identifies thread number `counter` of its family, counted in
    /// the order of creation.
    fn is_instance(&self, identifier: &Value, counter: Term) -> bool {
        let instance = identifier.thread.and_then(|it| identifier.linear_as(Meaning::Instance(it)));
        instance.is_some_and(|instance| {
            self.state.relations.distance(instance, Linear::of(counter)) == Interval::constant(0)
        })
    }

    fn kind_of_claim(&self, identifier: &Value, is_join: bool) -> Claim {
        let Some(thread) = identifier.thread else { return Claim::Unknown };
        let (state, claimed) = (&self.state, Term::Claimed(thread));
        if state.families.contains_key(&thread)
            && self.is_instance(identifier, claimed)
            && state.relations.difference(claimed, Term::Started(thread)).high < 0
        {
            return Claim::InOrder;
        }
        let is_own = thread == state.thread
            && (thread == ThreadName::MAIN || self.is_instance(identifier, Term::Instance));
        if is_own && !is_join && !state.may_be_detached { Claim::Own } else { Claim::Unknown }
    }

    /// Joins the thread `identifier` if `is_join` is set, and otherwise detaches it. Returns true
    /// if no other operation can have joined or detached that thread.
    pub(crate) fn claim(&mut self, identifier: &Value, is_join: bool) -> bool {
        let (claim, thread) = (self.kind_of_claim(identifier, is_join), identifier.thread);
        self.set(Flag::IsClaimed(thread, claim));
        self.state.may_be_detached |= claim == Claim::Own;
        if is_join && (claim != Claim::InOrder || self.state.locks.may_hold_any()) {
            self.set(Flag::MayBlock);
        }
        if let (Claim::InOrder, Some(thread)) = (claim, thread) {
            self.increment(Term::Claimed(thread));
            self.state.families.entry(thread).or_default().has_detached |= !is_join;
            self.end_joined_families();
        }
        let rival = if claim == Claim::Own { Claim::InOrder } else { Claim::Own };
        let others = [(thread, rival), (thread, Claim::Unknown), (None, Claim::Unknown)];
        others.into_iter().all(|(thread, claim)| !self.get(Flag::IsClaimed(thread, claim)))
    }

    /// Notes the families whose threads have all been joined. A later creation counts from 0 again.
    pub(crate) fn end_joined_families(&mut self) {
        let state = &mut self.state;
        for thread in state.running.clone() {
            let is_joined = state.families.get(&thread).is_some_and(|it| !it.has_detached)
                && state.relations.difference(Term::Claimed(thread), Term::Started(thread)).low
                    >= 0;
            if is_joined {
                state.families.remove(&thread);
                state.running.remove(&thread);
                state.has_invariants &= !state.running.is_empty();
                state.relations.forget_if(|value| {
                    value.meaning == Meaning::Instance(thread)
                        || Family::counters(thread).contains(&value.term)
                });
                self.has_new_orders = true;
            }
        }
    }

    /// Keeps the arrays of identifiers up to date with a store.
    pub(crate) fn record_identifier(&mut self, pointer: &Value, width: i128, value: &Value) {
        for (thread, family) in self.state.families.clone() {
            let mut identifiers = family.identifiers;
            if let Some(array) = self.extended_array(thread, pointer, width, value) {
                identifiers = Some(array);
                self.increment(Term::Recorded(thread));
            } else if identifiers.is_some_and(|it| self.may_overwrite(thread, it, pointer, width)) {
                identifiers = None;
            }
            self.state.families.insert(thread, Family { identifiers, ..family });
        }
    }

    /// If the store of `value` at `pointer` appends the next thread identifier of the family
    /// `thread` to an array, returns that array.
    fn extended_array(
        &mut self,
        thread: ThreadName,
        pointer: &Value,
        width: i128,
        value: &Value,
    ) -> Option<Identifiers> {
        let recorded = Term::Recorded(thread);
        if value.thread != Some(thread) || !self.is_instance(value, recorded) {
            return None;
        }
        let (object, offset) = (pointer.only_target()?.0, pointer.linear_as(Meaning::Offset)?);
        let (relations, stride) = (&self.state.relations, offset.scale);
        let base = relations.distance(offset, Linear::of(recorded).times(stride)?).as_constant()?;
        let array = Identifiers { object, base, stride, width };
        let continues = relations.range(recorded) == Interval::constant(0)
            || self.state.families[&thread].identifiers == Some(array);
        (continues && stride >= width && !self.is_summary(object)).then_some(array)
    }

    /// Whether a store of `width` bytes at `pointer` may overwrite in `array` the identifier of a
    /// thread that is not yet joined or detached.
    fn may_overwrite(
        &self,
        thread: ThreadName,
        array: Identifiers,
        pointer: &Value,
        width: i128,
    ) -> bool {
        let Some(offsets) = pointer.targets.get(&array.object) else { return false };
        let is_outside = pointer.linear_as(Meaning::Offset).is_some_and(|offset| {
            let from = |counter| self.state.relations.distance(offset, array.element(counter));
            from(Term::Recorded(thread)).low >= array.width - array.stride
                || from(Term::Claimed(thread)).high <= -width
        });
        !is_outside && offsets.overlap(width, array.offsets(), array.width).is_some()
    }

    /// If a load at `pointer` reads a recorded element of an array of thread identifiers, the
    /// family and the instance number of that thread. The caller must ensure that no other thread
    /// writes there.
    pub(crate) fn recorded_identifier(
        &self,
        pointer: &Value,
        width: i128,
    ) -> Option<(ThreadName, Linear)> {
        let (object, offset) = (pointer.only_target()?.0, pointer.linear_as(Meaning::Offset)?);
        self.state.families.iter().find_map(|(&thread, family)| {
            let array = family.identifiers?;
            let shift = offset.rest.as_constant()? - array.base;
            let index = Linear::of(offset.term).plus(Interval::constant(shift / array.stride));
            let from = |counter| self.state.relations.distance(index, Linear::of(counter));
            let is_element = (array.object, array.stride, array.width)
                == (object, offset.scale, width)
                && shift % array.stride == 0
                && from(Term::Claimed(thread)).low >= 0
                && from(Term::Recorded(thread)).high < 0;
            is_element.then_some((thread, Linear { meaning: Meaning::Instance(thread), ..index }))
        })
    }

    /// What is known about the elements of per-thread arrays in which an access of at most `bytes`
    /// bytes at `pointer` lies.
    pub(crate) fn slots(&self, pointer: &Value, bytes: i128) -> Vec<Slot> {
        let Some(offset) = pointer.linear_as(Meaning::Offset) else { return Vec::new() };
        let (state, stride) = (&self.state, offset.scale);
        let from = |counter| {
            let element = Linear { scale: stride, ..Linear::of(counter) };
            state.relations.distance(offset.plus(Interval::new(0, bytes - 1)), element)
        };
        let mut places = Vec::new();
        if state.thread != ThreadName::MAIN {
            let own = from(Term::Instance);
            if spread_of(own) < stride {
                places.push((state.thread, Place::Own(own)));
            }
        }
        for (&thread, family) in &state.families {
            let first = from(Term::Started(thread)).lower();
            let last = from(Term::Claimed(thread)).upper().filter(|_| !family.has_detached);
            places.extend(first.map(|first| (thread, Place::Unstarted { first })));
            places.extend(last.map(|last| (thread, Place::Joined { last })));
        }
        places.into_iter().map(|(family, place)| Slot { family, stride, place }).collect()
    }
}

// SPDX-License-Identifier: Apache-2.0
//! The log of accesses to shared objects, and the pairs in it that may race.

use std::sync::Arc;

use cfa::Fault;
use cfa::threads::AccessKind;
use cpa_core::domain::{Cause, Known};
use numeric::Interval;

use crate::sharing::Discipline;
use crate::transfer::Transfer;
use crate::unknowns::{Access, AccessLog, Accesses, Flag};
use crate::value::{Offsets, Value};

impl Transfer<'_, '_> {
    /// Logs an access that may race, and raises an alarm if it conflicts with one of another thread.
    pub(crate) fn log_access(
        &mut self,
        pointer: &Value,
        bytes: Interval,
        kind: AccessKind,
        is_atomic: bool,
    ) -> Option<()> {
        self.require_known(pointer)?;
        if !self.domain.checks_races || !self.state.is_concurrent() {
            return Some(());
        }
        for (&object, &offsets) in &pointer.targets {
            if !self.domain.is_shared(object) {
                continue;
            }
            let (offsets, bytes, width, slots) = match kind {
                AccessKind::Deallocation => {
                    (Offsets::exactly(0), self.size(object), Interval::NATURAL.high, Vec::new())
                }
                _ => (offsets, bytes, bytes.high, self.slots(pointer, bytes.high)),
            };
            let (moment, locks) = (self.state.moment(), &self.state.locks);
            let protection = locks.protection(|_| true, (pointer, width), object);
            let (edge, lock) = (self.users_edge(), locks.any_call());
            let access = Access { moment, kind, is_atomic, protection, slots, edge, lock };
            let entry = Accesses(Arc::new([(access.clone(), (offsets, bytes))].into()));
            self.env.globals.extend(AccessLog(object), &entry);
            for (other, &(other_offsets, other_bytes)) in self.get(AccessLog(object)).0.iter() {
                if offsets.overlap(bytes.high, other_offsets, other_bytes.high).is_none() {
                    continue;
                }
                let Some(discipline) = self.discipline(&access, other) else { continue };
                if discipline == Discipline::Unknown {
                    let known = Known::Race { other: other.edge, locks: [lock, other.lock] };
                    self.env.alarms.raise(Fault::DataRace, Cause::Reachable, known);
                }
                if !self.is_synchronising() {
                    self.domain.disciplines.entry(object).or_default().insert(discipline);
                }
            }
        }
        Some(())
    }

    /// What keeps two accesses to the same byte from racing; `None` if one thread makes both.
    fn discipline(&mut self, one: &Access, other: &Access) -> Option<Discipline> {
        let thread = one.moment.thread;
        if thread == other.moment.thread && !self.get(Flag::IsRepeated(thread)) {
            return None;
        }
        let is_apart =
            one.slots.iter().any(|own| other.slots.iter().any(|&slot| own.is_apart_from(slot)));
        Some(if !one.kind.conflicts_with(other.kind) {
            Discipline::ReadOnly
        } else if one.is_atomic && other.is_atomic {
            Discipline::Atomic
        } else if let Some(guardian) = one.protection.in_common(&other.protection) {
            Discipline::Lock(guardian)
        } else if is_apart {
            Discipline::Slots
        } else if !one.moment.is_parallel_to(&other.moment) {
            Discipline::StartOrJoin
        } else {
            one.moment.latch_between(&other.moment).map_or(Discipline::Unknown, Discipline::Latch)
        })
    }
}

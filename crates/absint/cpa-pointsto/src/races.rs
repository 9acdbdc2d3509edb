// SPDX-License-Identifier: Apache-2.0
//! Data races. No lock or order is trusted, so an access is proved only if no other thread makes a conflicting one
//! once threads run.

use cfa::Fault;
use cfa::threads::{AccessKind, SharedAccess};
use cpa_core::domain::{Cause, Use};

use crate::blocks::elements;
use crate::domain::Path;
use crate::effects::{Effect, Question, Scope};
use crate::memory::{AccessId, Place};
use crate::offsets::Offsets;
use crate::state::Slot;
use crate::transfer::{Infeasible, Transfer};
use crate::values::Value;

bitflags::bitflags! {
    /// The threads that may be in a state while others run. It is empty until a thread is started.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Debug)]
    pub(crate) struct Actors: u8 {
        /// The thread with which the program has started.
        const FIRST = 1;
        /// Any number of other threads.
        const SPAWNED = 1 << 1;
    }
}

impl Transfer<'_> {
    /// Raises an alarm if the `access` at a guard may race.
    pub(crate) fn check_for_race(
        &mut self,
        path: &mut Path,
        access: SharedAccess,
    ) -> Result<(), Infeasible> {
        let (start, length) =
            (self.evaluate(path, access.address)?, self.number(path, access.bytes)?);
        self.check_block_for_race(path, start, length, access.kind);
        Ok(())
    }

    /// Notes an `access` through `pointer` for the guards of other threads. One that has no guard itself, such as that of
    /// a mutex, still races with a plain one.
    pub(crate) fn note_concurrent_access(
        &mut self,
        path: &Path,
        pointer: &Value,
        access: AccessId,
        is_write: bool,
    ) {
        for actor in path.state.actors {
            let scope = Scope::Concurrent { actor, is_write };
            self.effects.add_anywhere(scope, Effect::Write(access, pointer.targets), self.memory);
            if pointer.is_wild() {
                self.memory.escape_reach(pointer, Use::Exposure);
                self.effects.add_anywhere(scope, Effect::WildWrite, self.memory);
            }
        }
    }

    /// Raises an alarm if an access of some `kind` to `length` bytes at `start` may race.
    pub(crate) fn check_block_for_race(
        &mut self,
        path: &Path,
        start: Slot,
        length: Slot,
        kind: AccessKind,
    ) {
        let (pointer, actors) = (self.pointer(path, start), path.state.actors);
        let place = match kind {
            AccessKind::Deallocation => {
                elements(0, 1, 1, 1).map(|it| Place { offsets: Offsets::ALL, ..it })
            }
            _ => elements(0, 1, 1, path.state[length].numbers.high),
        };
        let Some(place) = place.filter(|_| !actors.is_empty()) else { return };
        let (is_write, targets) = (kind != AccessKind::Read, pointer.targets);
        let access = self.memory.access(targets, place);
        self.note_concurrent_access(path, &pointer, access, is_write);
        let others = if actors == Actors::FIRST { Actors::SPAWNED } else { Actors::all() };
        let conflicting =
            [true, false].into_iter().filter(|&other_writes| is_write || other_writes);
        let mut scopes = conflicting.flat_map(|is_write| {
            others.iter().map(move |actor| Scope::Concurrent { actor, is_write })
        });
        let may_race = pointer.is_wild()
            || self.ask(Question::IsShared(targets))
                && scopes.any(|scope| self.ask(Question::Writes(scope, targets, place)));
        if may_race {
            self.raise(&[Fault::DataRace], Cause::NotAnalysed);
        }
    }
}

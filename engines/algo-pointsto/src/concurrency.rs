// SPDX-License-Identifier: Apache-2.0
//! Threads and handlers.
//!
//! A field has all values that any code stores at any time, so memory needs no care. Other threads only
//! invalidate what a state adds to that: its facts about loads, and which objects are live. Handlers
//! are calls, except during a block operation whose fields they do not use.

use cfa::{FuncId, VarId};
use cpa_core::Stop;

use crate::classes::Traits;
use crate::effects::{Effect, Exit, Question};
use crate::memory::{AccessId, Place};
use crate::solver::{Path, Solver};
use crate::state::Slot;
use crate::targets::TargetSet;
use crate::values::{Flags, Value};

impl Solver<'_> {
    pub(crate) fn has_threads(&self) -> bool {
        self.tables.threads.is_some()
    }

    /// Whether another thread may change the global variable `var` at any time.
    pub(crate) fn is_contended(&self, var: VarId) -> bool {
        self.has_threads() && !self.checked.module.is_per_thread(var)
    }

    /// Whether another thread may end the lifetime of one of the `targets` at any time. The stack of a
    /// thread ends with it, without any operation.
    pub(crate) fn may_be_released_by_thread(&mut self, path: &Path, targets: TargetSet) -> bool {
        let traits = self.memory.sets.digest(targets).traits;
        self.has_threads()
            && traits.intersects(Traits::MORTAL)
            && (traits.contains(Traits::STACK)
                || self.ask(path, Question::Releases(Exit::THREADS, targets)))
    }

    /// Marks the pointers whose objects other threads may have released by now.
    pub(crate) fn let_threads_run(&mut self, path: &mut Path) {
        for slot in (0..path.state.values.len()).map(Slot::new) {
            let Value { flags, targets, .. } = path.state[slot];
            if flags.intersects(Flags::WILD)
                || flags.contains(Flags::SHARED)
                    && !flags.contains(Flags::DANGLING)
                    && self.may_be_released_by_thread(path, targets)
            {
                path.state[slot].flags |= Flags::DANGLING;
            }
        }
    }

    /// Notes that another thread may get `value`. The class of a thread-local object stands for the
    /// copy of the current thread alone, so the analysis cannot follow its address there.
    pub(crate) fn publish(&mut self, value: &Value) {
        if self.memory.sets.digest(value.targets).traits.contains(Traits::THREAD_LOCAL) {
            self.stop = Some(Stop::GaveUp("a thread-local object may be shared".into()));
        }
    }

    /// Notes a load or a store, if a handler may make it.
    pub(crate) fn note_use(&mut self, path: &Path, access: AccessId, targets: TargetSet) {
        if self.syntax.in_handlers.contains(self.units[path.unit].body.func.index()) {
            self.effects.add_anywhere(Exit::HANDLERS, Effect::Write(access, targets), &self.memory);
        }
    }

    /// Whether the handlers that may interrupt the library model `func` could as well run before it,
    /// if it only accesses `block` through the pointer `slot`.
    pub(crate) fn is_undisturbed(
        &mut self,
        path: &Path,
        func: FuncId,
        slot: Slot,
        block: Place,
    ) -> bool {
        let Some(interrupt) = self.tables.interrupts.get(&func) else { return false };
        let pointer = path.state[slot].as_pointer(self.memory.word);
        if !pointer.flags.contains(Flags::SHARED) {
            return true;
        }
        let unit = self.units.callee(path.unit, interrupt.edge, interrupt.dispatcher, false);
        self.callers.entry(unit).or_default().add(path.root);
        let [exit, jump] = [false, true].map(|is_jump| Exit { unit, is_jump });
        let may_release = self.ask(path, Question::Releases(exit, pointer.targets))
            || pointer.is_wild() && self.ask(path, Question::ReleasesAny(exit));
        !may_release
            && self.exit_state(jump).is_none()
            && !self.ask(path, Question::Writes(Exit::HANDLERS, pointer.targets, block))
    }
}

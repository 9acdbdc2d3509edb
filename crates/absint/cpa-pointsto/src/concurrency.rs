// SPDX-License-Identifier: Apache-2.0
//! Threads and handlers.
//!
//! A field has all values that any code stores at any time, so memory needs no care. Other threads only
//! invalidate what a state adds to that: its facts about loads, and which objects are live. Handlers
//! are calls, except during a block operation whose fields they do not use. Code that is not analysed and may run at any
//! time invalidates the same, for the escaped objects.

use cfa::{FuncId, VarId};
use cpa_core::domain::Use;

use crate::classes::Traits;
use crate::domain::Path;
use crate::effects::{Effect, Later, Question, Scope};
use crate::memory::{AccessId, Place};
use crate::state::Slot;
use crate::targets::TargetSet;
use crate::transfer::Transfer;
use crate::values::{Flags, Value};

impl Transfer<'_> {
    pub(crate) fn has_threads(&self) -> bool {
        self.tables.threads.is_some()
    }

    /// Whether an execution reaches a construct after which code that is not analysed has such an `effect` at any time.
    pub(crate) fn has_later(&mut self, effect: Later) -> bool {
        self.syntax.externals.may_interfere && self.ask(Question::Later(effect))
    }

    /// Whether such code may release any allocated object.
    pub(crate) fn may_be_freed_later(&mut self) -> bool {
        self.tables.interference.may_free() && self.has_later(Later::Calls)
    }

    /// Whether another thread may change the global variable `var` at any time.
    pub(crate) fn is_contended(&self, var: VarId) -> bool {
        self.has_threads() && !self.checked.module.is_per_thread(var)
    }

    /// Whether another thread may end the lifetime of one of the `targets` at any time. The stack of a
    /// thread ends with it, without any operation.
    pub(crate) fn may_be_released_by_thread(&mut self, targets: TargetSet) -> bool {
        let traits = self.memory.sets.digest(targets).traits;
        traits.intersects(Traits::ALLOCATED) && self.may_be_freed_later()
            || self.has_threads()
                && traits.intersects(Traits::MORTAL)
                && (traits.contains(Traits::STACK)
                    || self.ask(Question::Releases(Scope::Threads, targets)))
    }

    /// Marks the pointers whose objects other threads may have released by now.
    pub(crate) fn let_threads_run(&mut self, path: &mut Path) {
        // Code without a body may have got any pointer.
        let is_any_known = self.may_be_freed_later();
        for slot in (0..path.state.values.len()).map(Slot::new) {
            let Value { flags, targets, .. } = path.state[slot];
            if flags.intersects(Flags::WILD)
                || (flags.contains(Flags::SHARED) || is_any_known)
                    && !flags.contains(Flags::DANGLING)
                    && self.may_be_released_by_thread(targets)
            {
                path.state[slot].flags |= Flags::DANGLING;
            }
        }
    }

    /// `value` as another thread may get it. The class of a thread-local object stands for the copy of the current
    /// thread alone, so its address becomes a wild pointer.
    pub(crate) fn published(&mut self, value: Value) -> Value {
        if !self.memory.sets.digest(value.targets).traits.contains(Traits::THREAD_LOCAL) {
            return value;
        }
        self.memory.blame(Use::Exposure);
        self.memory.escape(value.targets);
        Value { targets: TargetSet::EMPTY, ..value }.or_wild(Flags::ESCAPED)
    }

    /// Notes a load or a store, if a handler may make it.
    pub(crate) fn note_use(&mut self, access: AccessId, targets: TargetSet) {
        if self.syntax.in_handlers.contains(self.contexts[self.unit].func.index()) {
            self.effects.add_anywhere(
                Scope::HandlerAccesses,
                Effect::Write(access, targets),
                self.memory,
            );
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
        if !self.tables.interrupts.contains_key(&func) {
            return false;
        }
        let pointer = path.state[slot].as_pointer(self.memory.word);
        if !pointer.flags.contains(Flags::SHARED) {
            return true;
        }
        let may_release = self.ask(Question::Releases(Scope::Handlers, pointer.targets))
            || pointer.is_wild() && self.ask(Question::ReleasesAny(Scope::Handlers));
        !may_release
            && !self.ask(Question::HandlerJumps)
            && !self.ask(Question::Writes(Scope::HandlerAccesses, pointer.targets, block))
    }
}

// SPDX-License-Identifier: Apache-2.0
//! The effects of code that is not analysed: at once, and at any later time.
//!
//! Once an execution may have started a thread, each step first forgets what that thread can change.
//! What is proved from the rest holds in every interleaving.

use cfa::{Construct, ObjectId};
use cfa_analysis::{Damage, Interference};

use crate::context::Context;
use crate::state::State;
use crate::value::{Flags, Targets};

impl State {
    /// Forgets the memory and the global variables that unanalysed code of the level `damage` may
    /// change, and exposes all objects. Does nothing for `Damage::None`.
    pub(crate) fn clobber(&mut self, context: &Context, damage: Damage) {
        let known = &context.tables.interference;
        if damage == Damage::None {
            return;
        }
        self.scopes[0].retain(|var, _| !known.changes_variable(damage, var));
        self.memory.retain(|object, _| {
            context.declared(object).is_some()
                && !known.changes_object(damage, ObjectId::new(object.index()))
        });
        (self.views, self.is_open, self.exposed) = (Default::default(), true, Targets::ALL);
        self.effects.damage = self.effects.damage.max(damage);
    }

    /// Over-approximates an unsupported `construct`: forgets what it may write, treats allocated
    /// objects as possibly freed, and notes if it may start a thread.
    pub(crate) fn pass_construct(&mut self, context: &Context, construct: &Construct) {
        self.clobber(context, Damage::of(construct));
        if !construct.is_call() {
            // No code of the program can write a slot.
            self.frame_mut().retain(|var, _| !context.tables.slots.allocations(var).is_empty());
        }
        self.end_lifetimes(context, &Targets::ALL, Flags::FREED);
        if Interference::is_start(construct) {
            self.concurrent = self.concurrent.max(Damage::Call);
        }
    }

    /// Applies the effects of code that may run at any time, in another thread or as a handler.
    pub(crate) fn interleave(&mut self, context: &Context) {
        self.clobber(context, self.concurrent);
        let may_free = match self.concurrent {
            Damage::None | Damage::Pointer => false,
            Damage::Call => context.tables.interference.may_free(),
            Damage::Foreign | Damage::Thread | Damage::All => true,
        };
        if may_free {
            self.end_lifetimes(context, &Targets::ALL, Flags::FREED);
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
//! The effects of unsupported constructs.
//!
//! A call that [keeps to its arguments](Construct::keeps_to_arguments) is followed by a fill or a query of the
//! object of each argument, and by a havoc of its result. Those objects escape, and the result points into an escaped one.

use cfa::{Construct, ExprId, HavocOrigin, IntTy, Op, VarId};
use cfa_analysis::Damage;
use cpa_core::domain::Use;
use numeric::Interval;

use crate::classes::{Size, Traits};
use crate::domain::Path;
use crate::effects::{Effect, Later, Question, Scope};
use crate::memory::Site;
use crate::state::Slot;
use crate::transfer::{Infeasible, Transfer};
use crate::values::{Flags, Value};

/// Code outside the program to which a function pointer may lead.
#[derive(Clone, Copy, PartialEq)]
enum Callee {
    /// A function that the C library has supplied, such as an earlier handler.
    Library,
    Foreign,
}

impl Transfer<'_> {
    /// Whether the current edge belongs to a call that keeps to its arguments.
    pub(crate) fn is_in_confined_call(&self) -> bool {
        self.syntax.externals.confined_calls.contains(&self.checked.edge(self.edge).span)
    }

    /// Whether the current edge belongs to a call of an installed library that has no specification.
    pub(crate) fn is_in_installed_call(&self) -> bool {
        !self.is_in_model()
            && self.syntax.externals.installed_calls.contains(&self.checked.edge(self.edge).span)
    }

    /// Any number of type `ty`, or any pointer that the current edge may get from outside the program.
    pub(crate) fn supplied(&mut self, ty: IntTy) -> Value {
        let wild = self.supplied_pointers();
        if wild != Flags::UNMODELLED {
            return Value::unknown(wild, ty);
        }
        let pointer = self.memory.unmodelled_memory(Site { edge: self.edge, unit: self.unit });
        let (number, sets) = (Value::any_number(ty), &mut self.memory.sets);
        if ty.bits == self.memory.word.bits {
            number.join(&pointer, sets)
        } else {
            number.computed_from(&pointer, sets)
        }
    }

    /// The kind of those pointers. The C library knows its own memory and the escaped objects, and any other installed
    /// library knows the exposed objects too.
    pub(crate) fn supplied_pointers(&self) -> Flags {
        if self.is_in_installed_call() {
            return Flags::FORGED;
        }
        let (module, span) = (&self.checked.module, self.memory.spills.span);
        let is_of_library = if self.tables.startup.contains(self.edge.index()) {
            module.library_variables.contains(&span) || self.is_environment()
        } else if self.is_in_confined_call() {
            true
        } else if self.syntax.externals.own_memory_calls.contains(&span) {
            return Flags::UNMODELLED;
        } else {
            self.syntax.externals.lent_memory_calls.contains(&span)
        };
        if is_of_library { Flags::ESCAPED } else { Flags::FOREIGN }
    }

    /// Whether the current edge chooses the third parameter of `main`.
    fn is_environment(&self) -> bool {
        matches!(self.checked.edge(self.edge).op, Op::Havoc { var, origin: HavocOrigin::Unmodelled { .. } }
            if self.checked.func(self.checked.module.main).params.get(2) == Some(&var))
    }

    /// Whether the access at `address` may be to pages at one of the pointers that the variable `var` ever has.
    /// Variables may share pages, and so may the objects on the stack.
    pub(crate) fn may_trap(
        &mut self,
        path: &mut Path,
        var: VarId,
        address: ExprId,
    ) -> Result<bool, Infeasible> {
        let (targets, place) = self.memory.variable(var);
        let pages = self
            .fetch(path, &Value::pointer(targets, 0), place)
            .as_pointer(self.memory.word)
            .for_use();
        let slot = self.evaluate(path, address)?;
        let pointer = self.pointer(path, slot);
        let [theirs, own] = [pages, pointer].map(|it| self.memory.sets.digest(it.targets).traits);
        let variables = Traits::DECLARED | Traits::LITERAL | Traits::STACK;
        Ok(pointer.may_reach_escaped() && pages.may_have_object()
            || pointer.is_wild() && pages.is_wild()
            || pages.flags.intersects(Flags::FOREIGN | Flags::OF_FOREIGN)
            || !pages.sources.is_empty()
            || theirs.intersects(variables) && own.intersects(variables)
            || self.memory.sets.intersect(pages.targets, pointer.targets)
            || pages.may_reach_escaped() && self.ask(Question::HasEscaped(pointer.targets)))
    }

    /// Lets a call that keeps to its arguments write to all that the pointer or number `slot` may reach.
    pub(crate) fn give_to_library(&mut self, path: &mut Path, slot: Slot) {
        self.share(&mut path.state, slot);
        // A pointer may have come back from the output.
        let pointer = if path.state[slot].flags.contains(Flags::NUMERIC) {
            self.used_pointer(path, slot)
        } else {
            path.state[slot].as_pointer(self.memory.word)
        };
        self.memory.note_unsupported_argument(&pointer);
        self.memory.escape_reach(&pointer, Use::Unsupported);
        self.memory.escape(pointer.targets);
        self.write_to_escaped(path);
    }

    fn write_to_escaped(&mut self, path: &mut Path) {
        self.forget_loads(path, |_, _| true);
        path.effects.push(Effect::WildWrite);
        for actor in path.state.actors {
            let scope = Scope::Concurrent { actor, is_write: true };
            self.effects.add_anywhere(scope, Effect::WildWrite, self.memory);
        }
    }

    /// Applies the effects that an unsupported `construct` may have.
    pub(crate) fn pass_construct(
        &mut self,
        path: &mut Path,
        construct: &Construct,
    ) -> Result<(), Infeasible> {
        let callee =
            self.tables.callees.get(&self.edge).map(|&it| self.callee(path, it)).transpose()?;
        if let Construct::Trap(_) = construct {
            return Ok(());
        }
        if construct.may_interfere() {
            let effect = if construct.calls_later() { Later::Calls } else { Later::Writes };
            self.effects.later = self.effects.later.max(effect);
        }
        let mut released = Traits::ALLOCATED;
        if construct.keeps_to_arguments() {
            released = if construct.releases_no_block() { Traits::LIBRARY } else { Traits::HEAP };
            if !has_entry(construct) || self.syntax.externals.declares_library_variable {
                self.change_library_variables(path);
            }
        } else if callee == Some(Callee::Library) && !construct.calls_later() {
            released = Traits::HEAP;
        } else {
            self.memory.suffer(Damage::of(construct), Use::Unsupported);
        }
        self.write_to_escaped(path);
        self.release(path, Value::unknown(Flags::ESCAPED, self.memory.word), released);
        if !construct.is_call() {
            for &var in &self.syntax.locals[self.contexts[self.unit].func.index()] {
                let unknown = Value::unknown(Flags::ESCAPED, self.checked.var(var).ty);
                let slot = path.state.add(self.memory.uninitialised(unknown));
                self.assign(path, var, slot);
            }
        }
        Ok(())
    }

    /// At a call of `setjmp`, allows for a `longjmp` by code that may run at any time. Anything may have changed by then.
    pub(crate) fn allow_for_later_jumps(&mut self, path: &mut Path) -> Result<(), Infeasible> {
        if self.tables.interference.may_jump()
            && self.checked.module.jump_targets.contains(&self.checked.edge(self.edge).span)
            && self.has_later(Later::Calls)
        {
            self.pass_construct(path, &"a jump at any time".into())?;
        }
        Ok(())
    }

    fn change_library_variables(&mut self, path: &mut Path) {
        self.memory.blame(Use::Unsupported);
        for &object in &self.syntax.externals.library_objects {
            let targets = self.memory.address(object).targets;
            self.memory.escape(targets);
        }
        for &var in &self.syntax.externals.library_variables {
            let slot = path.state.add(Value::unknown(Flags::ESCAPED, self.checked.var(var).ty));
            self.assign(path, var, slot);
        }
    }

    /// What a call through the pointer `id` may reach, if that equals no suitable function of the program. Without
    /// such code, the call is undefined.
    fn callee(&mut self, path: &mut Path, id: ExprId) -> Result<Callee, Infeasible> {
        let slot = self.evaluate(path, id)?;
        let pointer = self.pointer(path, slot);
        let is_data = |class| self.memory.sets.class(class).size != Size::of(Interval::constant(0));
        let may_be_data =
            pointer.is_wild() || self.memory.sets.classes(pointer.targets).any(is_data);
        // An indeterminate pointer has no target, here as in an access.
        let may_be_rom = pointer.flags.intersects(Flags::NUMERIC | Flags::DISPLACED | Flags::WILD)
            && !self.checked.module.device_memory.is_empty();
        if pointer.flags.intersects(Flags::FOREIGN | Flags::OF_FOREIGN)
            || may_be_rom
            || may_be_data && self.tables.may_execute_data
            || pointer.is_wild() && !self.syntax.externals.installed_calls.is_empty()
            || pointer.is_wild() && self.ask(Question::HasForeignPointers)
        {
            return Ok(Callee::Foreign);
        }
        if pointer.is_wild() { Ok(Callee::Library) } else { Err(Infeasible) }
    }
}

/// Whether the function of an unsupported call has a specification, which sets those variables that no file defines.
fn has_entry(call: &Construct) -> bool {
    match call {
        Construct::Interfering(inner) => has_entry(inner),
        _ => matches!(call, Construct::Explained(..)),
    }
}

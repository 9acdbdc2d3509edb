// SPDX-License-Identifier: Apache-2.0
//! Calls. A call extends the entry state of its unit, and then learns from the exit states what has
//! become of its arguments.

use cfa::threads::Primitive;
use cfa::{ExprId, FuncId, FunctionRole, Op, VarId};
use smallvec::{SmallVec, smallvec};

use crate::blocks::elements;
use crate::classes::Traits;
use crate::effects::{Effect, Exit, Question};
use crate::solver::{Infeasible, Path, PointId, Solver};
use crate::state::{Frame, Operator, Slot, State, Term};
use crate::units::UnitId;
use crate::values::{Flags, Value};

/// The most units that are analysed within each other.
const MAX_NESTING: usize = 60;

impl<'m> Solver<'m> {
    /// The paths after the call at the current edge of `path`.
    pub(crate) fn call(&mut self, mut path: Path) -> SmallVec<[Path; 1]> {
        let Op::Call { callee, ref args, result } = self.checked.edge(path.edge).op else {
            unreachable!("the edge is a call")
        };
        let Ok(mut frame) = self.frame(&mut path, callee, args) else { return smallvec![] };
        if let Some(outcome) = self.block_operation(&mut path, callee, &frame.arguments) {
            self.survey.replace(callee);
            let outcome =
                outcome.and_then(|()| self.set_result(&mut path, result, frame.arguments[0]));
            return outcome.ok().map(|()| path).into_iter().collect();
        }
        frame.arguments.iter().for_each(|&argument| self.share(&mut path.state, argument));
        if self.checked.module.primitive(callee) == Some(Primitive::ThreadBody) {
            // The new thread has its own copies of thread-local variables.
            (path.state.facts, path.state.assigned) = Default::default();
        }
        let unit = self.units.callee(path.unit, path.edge, callee, path.state.is_jumping);
        // Handlers run at so many points that no fact holds at all of them.
        let is_dispatcher = self.checked.func(callee).role == FunctionRole::Dispatcher;
        let facts = is_dispatcher.then(|| std::mem::take(&mut path.state.facts));
        std::mem::swap(&mut path.state.frame, &mut frame);
        self.enter(unit, &mut path);
        std::mem::swap(&mut path.state.frame, &mut frame);
        if let Some(facts) = facts {
            path.state.facts = facts;
        }
        self.update(unit, path.root);
        self.callers.entry(unit).or_default().add(path.root);

        let exits = [false, true].map(|is_jump| Exit { unit, is_jump }).into_iter();
        let exits: SmallVec<[Exit; 2]> =
            exits.filter(|&it| self.exit_state(it).is_some()).collect();
        let mut paths = SmallVec::new();
        for (mut path, exit) in std::iter::repeat_n(path, exits.len()).zip(exits) {
            self.suffer(&mut path, exit);
            let state = self.exit_state(exit).expect("it was there before");
            if let Ok(value) = self.import(&mut path.state, &frame.arguments, state)
                && self.set_result(&mut path, result, value).is_ok()
            {
                paths.push(path);
            }
        }
        paths
    }

    fn frame(
        &mut self,
        path: &mut Path,
        callee: FuncId,
        args: &[ExprId],
    ) -> Result<Frame, Infeasible> {
        let mut frame = Frame::default();
        for (&param, &arg) in self.checked.func(callee).params.iter().zip(args) {
            let slot = self.copy_of(path, arg, self.checked.var(param).ty)?;
            frame.arguments.push(slot);
            frame.variables.push((param, slot));
        }
        frame.variables.sort_unstable();
        Ok(frame)
    }

    fn set_result(
        &mut self,
        path: &mut Path,
        result: Option<VarId>,
        slot: Slot,
    ) -> Result<(), Infeasible> {
        let (Some(result), &Op::Call { callee, .. }) = (result, &self.checked.edge(path.edge).op)
        else {
            return Ok(());
        };
        self.note_result(path, slot);
        let [from, to] = [self.checked.func(callee).ret.unwrap_or(result), result]
            .map(|var| self.checked.var(var).ty);
        let is_uninitialised = path.state[slot].flags.contains(Flags::UNINITIALISED);
        let slot = self.convert(path, slot, from, to)?;
        let slot = self.mark(path, slot, is_uninitialised);
        self.assign(path, result, slot);
        Ok(())
    }

    /// Analyses a callee that has pending points at once. One with several callers waits for the next
    /// round if it has had its turn, and then takes in the growth from all of them.
    fn update(&mut self, unit: UnitId, caller: PointId) {
        let data = &self.units[unit];
        if !data.pending.is_empty()
            && !data.is_active
            && (data.call.is_some() || data.round < self.round)
            && self.depth < MAX_NESTING
        {
            if data.has_one_call
                && let Some(callers) = self.callers.get_mut(&unit)
            {
                // That call is about to read the new exit states.
                callers.remove(caller);
            }
            self.analyse_unit(unit);
        }
    }

    /// Applies `memcpy`, `memmove` or `memset`, whose call has checked its `arguments`, in the state
    /// of the caller. `None` if the body of `callee` must be analysed: for any other function, and if a
    /// handler or a thread may see the operation half done.
    fn block_operation(
        &mut self,
        path: &mut Path,
        callee: FuncId,
        arguments: &[Slot],
    ) -> Option<Result<(), Infeasible>> {
        let (function, &[to, source, length]) = (self.checked.func(callee), arguments) else {
            return None;
        };
        if !self.checked.module.is_model(callee) || function.meets_devices {
            return None;
        }
        let name = cfa::plain_name(&function.name);
        let pointers: &[Slot] = match name {
            "memset" => &[to],
            "memcpy" => &[to, source],
            "memmove" if !self.has_threads() => &[to, source],
            _ => return None,
        };
        if self.tables.calls_user.contains(callee.index()) {
            let length = self.bits(&mut path.state, length, self.memory.word).ok()?;
            if let Some(block) = elements(0, 1, 1, path.state[length].numbers.high)
                && !pointers.iter().all(|&it| self.is_undisturbed(path, callee, it, block))
            {
                return None;
            }
        }
        Some(if name == "memset" {
            self.fill_with_byte(path, to, path.state[source], length)
        } else {
            self.copy(path, [to, source], length, 1)
        })
    }

    /// Removes the facts and lifetimes that a call which ends by `exit` may have changed.
    fn suffer(&mut self, path: &mut Path, exit: Exit) {
        path.effects.push(Effect::Call(exit));
        self.forget_loads(path, |this, path, cell| {
            exit.is_jump
                || cell.is_wild && this.ask(path, Question::WritesAny(exit))
                || !cell.targets.is_empty()
                    && this.ask(path, Question::Writes(exit, cell.targets, cell.place))
        });
        if !self.ask(path, Question::ReleasesAny(exit)) {
            return;
        }
        for slot in (0..path.state.values.len()).map(Slot::new) {
            let value = &path.state[slot];
            let is_allocated =
                self.memory.sets.digest(value.targets).traits.intersects(Traits::ALLOCATED);
            if value.is_wild()
                || is_allocated
                    && !value.flags.contains(Flags::DANGLING)
                    && self.ask(path, Question::Releases(exit, value.targets))
            {
                path.state[slot].flags |= Flags::DANGLING;
            }
        }
    }

    /// Adds what the state at the `exit` of a call says to that of the `caller`, who has passed the
    /// `arguments`. Returns the result.
    fn import(
        &self,
        caller: &mut State,
        arguments: &[Slot],
        exit: &State,
    ) -> Result<Slot, Infeasible> {
        caller.is_jumping = exit.is_jumping;
        caller.assigned = caller.assigned.union(exit.assigned);
        let mut images: SmallVec<[Option<Slot>; 32]> = smallvec![None; exit.values.len()];
        let learn = |caller: &mut State, own: Slot, theirs: Slot| {
            if (caller[own].flags - exit[theirs].flags).contains(Flags::UNINITIALISED) {
                self.assume_initialised(caller, own);
            }
            let mut value = caller[own];
            value.meet(&exit[theirs], self.memory.word);
            if value == caller[own] { Ok(()) } else { self.refine(caller, own, value) }
        };
        for (&own, &theirs) in arguments.iter().zip(&exit.frame.arguments) {
            images[theirs.index()] = Some(own);
            learn(caller, own, theirs)?;
        }
        let result = match exit.frame.variables.first() {
            Some(&(_, slot)) => *images[slot.index()].get_or_insert_with(|| caller.add(exit[slot])),
            None => caller.add(Value::INDETERMINATE),
        };
        for fact in &exit.facts {
            let Some(term) = fact.term.renamed(|slot| images[slot.index()]) else { continue };
            let image = &mut images[fact.slot.index()];
            if let Some(own) = caller.find(term) {
                image.get_or_insert(own);
                learn(caller, own, fact.slot)?;
            } else if !self.is_private(term) {
                let own = *image.get_or_insert_with(|| caller.add(exit[fact.slot]));
                caller.equate(term, own);
            }
        }
        Ok(result)
    }

    /// Whether `term` is about a local object or a variable of the library. Such a fact of a callee
    /// would only crowd out those of its caller.
    fn is_private(&self, term: Term) -> bool {
        match term.operator {
            Operator::Address(object) => {
                let object = &self.checked.module.objects[object.index()];
                object.scope != cfa::Scope::Global || object.visible.is_none()
            }
            Operator::Global(var) => !self.tables.is_users[var.index()],
            _ => false,
        }
    }
}

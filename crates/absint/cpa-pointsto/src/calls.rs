// SPDX-License-Identifier: Apache-2.0
//! Calls. A call extends the entry state of its unit, and then learns from the exit states what has
//! become of its arguments.

use cfa::threads::{AccessKind, Primitive};
use cfa::{EdgeId, FuncId, FunctionRole, Op};
use cpa_core::domain::{Alarms, Call, Calls, Domain, Unit};
use smallvec::SmallVec;

use crate::blocks::elements;
use crate::classes::Traits;
use crate::contexts::{CallSite, Context};
use crate::domain::{Path, PointsTo};
use crate::effects::{Effect, Later, Position, Question, Scope};
use crate::races::Actors;
use crate::state::{Frame, Jump, Operator, Slot, State, Term};
use crate::transfer::{Infeasible, Transfer};
use crate::values::{Flags, Value, Widening};

/// About the most facts in a state that is passed to or from a function.
const MAX_PASSED_FACTS: usize = 6;

/// How often the entry or exit state of a recursive function grows before computed values are widened.
const RECURSION_DELAY: u32 = 4;

/// How often the entry or exit state of any function grows before all values are widened.
const MAX_GROWTHS: u32 = 30;

/// A call between its entry and its return.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct ActiveCall {
    edge: EdgeId,
    /// The parameters of the callee, in terms of the caller's slots.
    frame: Frame,
    /// The value that the callee returns, once it has ended.
    result: Option<Slot>,
}

/// The states in which a unit is left.
#[derive(Clone, Default)]
pub struct Summary {
    /// The states after a return, and after a `longjmp`.
    exits: [Option<State>; 2],
    /// How often the states have grown.
    growths: u32,
}

impl Path {
    fn active_call(&self) -> &ActiveCall {
        self.call.as_ref().expect("a call has been entered")
    }

    fn set_result(&mut self, result: Slot) {
        self.call.as_mut().expect("a call has been entered").result = Some(result);
    }
}

impl PointsTo {
    fn site_of(&self, caller: &Path) -> CallSite {
        CallSite { unit: self.memory.schedule.current, edge: caller.active_call().edge }
    }

    /// How to extend a state at the entry or exit of `func` after so many `growths`.
    fn widening(&self, func: FuncId, growths: u32) -> Widening {
        if growths >= MAX_GROWTHS {
            Widening::All
        } else if growths >= RECURSION_DELAY && self.tables.calls.is_recursive(func) {
            Widening::Computed
        } else {
            Widening::None
        }
    }

    /// Adds the effects of the handlers that a dispatcher runs in `unit` to those of all handlers.
    fn note_handlers(&mut self, unit: Unit, summary: &Summary) {
        let returns = Effect::Call(Scope::Call { unit, is_jump: false });
        self.effects.add_anywhere(Scope::Handlers, returns, &self.memory);
        self.effects.handler_jumps |= summary.exits[1].is_some();
    }
}

impl Calls for PointsTo {
    type Context = Context;
    type Summary = Summary;

    fn context(&mut self, func: FuncId, caller: &Path) -> Context {
        let site = self.site_of(caller);
        let clone_for = self.contexts.has_clone(site, func).then_some(site);
        Context { clone_for, jump: caller.state.jump }
    }

    fn reduce(&mut self, call: Call, caller: &mut Path, _: Option<&Summary>) -> Path {
        let (site, frame) = (self.site_of(caller), caller.active_call().frame.clone());
        self.contexts.note_call(site, call.func, call.unit);
        for &argument in &frame.arguments {
            self.at(site.edge, &mut ()).share(&mut caller.state, argument);
        }
        let primitive = self.checked.module.primitive(call.func);
        if primitive == Some(Primitive::ThreadBody) {
            // The new thread has its own copies of thread-local variables.
            (caller.state.facts, caller.state.assigned) = Default::default();
            caller.state.actors = Actors::SPAWNED;
            for &argument in &frame.arguments {
                caller.state[argument] =
                    self.at(site.edge, &mut ()).published(caller.state[argument]);
                self.memory.share_with_threads(&caller.state[argument]);
            }
        }
        // A library model has no use for facts, and handlers run at so many points that none holds at all.
        let has_facts = !self.checked.module.is_model(call.func)
            && self.checked.func(call.func).role != FunctionRole::Dispatcher;
        let entry = caller.state.with_frame(frame, has_facts);
        let point = self.effects.point(call.unit, Position::Entry, entry.jump);
        self.effects.add_entry(caller.point, &caller.effects, point);
        Path::at(point, entry)
    }

    fn join_entry(
        &mut self,
        entry: Option<&Path>,
        mut new: Path,
        widenings: Option<u32>,
    ) -> Option<Path> {
        let callee = self.contexts[self.effects.unit_of(new.point)];
        let Some(entry) = entry else {
            return Some(Path::at(new.point, new.state.compacted(MAX_PASSED_FACTS)));
        };
        if entry.state.includes(&new.state, &mut self.memory) {
            return None;
        }
        let mut grown = entry.clone();
        let growths = widenings.map_or(0, |earlier| earlier + 1);
        grown.state.share_variables(&mut new.state);
        grown.state.absorb(&new.state, self.widening(callee.func, growths), &mut self.memory);
        (grown != *entry).then_some(grown)
    }

    fn any_entry(&mut self, _: FuncId) -> Path {
        self.top()
    }

    fn begin_unit(&mut self, _: Unit, entry: Option<&Path>) -> Path {
        entry.cloned().unwrap_or_else(|| self.initial())
    }

    fn summarise(
        &mut self,
        unit: Unit,
        func: FuncId,
        exits: Vec<Path>,
        earlier: Option<&Summary>,
    ) -> Option<Summary> {
        let mut summary = earlier.cloned().unwrap_or_default();
        let (widening, mut has_grown) = (self.widening(func, summary.growths), false);
        for mut exit in exits {
            self.move_to(&mut exit, Position::Exit);
            for (is_jump, jump) in [(false, Jump::Absent), (true, Jump::InProgress)] {
                if !exit.state.jump.includes(jump) {
                    continue;
                }
                self.effects.add_exit(exit.point, is_jump, &self.memory);
                let state = State { jump, ..exit.state.clone() };
                match &mut summary.exits[usize::from(is_jump)] {
                    Some(known) => has_grown |= known.absorb(&state, widening, &mut self.memory),
                    unknown => {
                        (*unknown, has_grown) = (Some(state.compacted(MAX_PASSED_FACTS)), true)
                    }
                }
            }
        }
        if self.checked.func(func).role == FunctionRole::Dispatcher {
            self.note_handlers(unit, &summary);
        }
        summary.growths += 1;
        has_grown.then_some(summary)
    }

    fn expand(&mut self, call: Call, caller: Path, _: &Path, summary: &Summary) -> Vec<Path> {
        let (arguments, alarms) = (caller.active_call().frame.arguments.clone(), &mut ());
        let mut transfer = self.at(caller.active_call().edge, alarms);
        let exits = summary.exits.iter().flatten();
        let mut paths = Vec::new();
        for (mut path, exit) in std::iter::repeat_n(caller, exits.clone().count()).zip(exits) {
            let is_jump = exit.jump == Jump::InProgress;
            transfer.suffer(&mut path, call.unit, is_jump);
            // The state also stands for the first thread before it has started another.
            if transfer.syntax.spawning.contains(call.func.index()) {
                path.state.actors |= Actors::FIRST;
            }
            if let Ok(result) = transfer.import(&mut path.state, &arguments, exit) {
                path.set_result(result);
                paths.push(path);
            }
        }
        paths
    }

    /// A call that is not followed may store anything, so the pass proves nothing after this.
    fn skip(&mut self, _: FuncId, caller: &mut Path) {
        self.has_given_up = true;
        let result = caller.state.add(Value::INDETERMINATE);
        caller.set_result(result);
    }

    fn entered_from_outside(&self) -> Vec<FuncId> {
        let is_reached = self.effects.later == Later::Calls;
        self.tables.interference.concurrent().filter(|_| is_reached).collect()
    }

    fn apply_model(
        &mut self,
        func: FuncId,
        caller: &Path,
        alarms: &mut dyn Alarms,
    ) -> Option<Vec<Path>> {
        let ActiveCall { edge, frame, .. } = caller.active_call();
        self.at(*edge, alarms).block_operation(caller, func, &frame.arguments)
    }
}

impl Transfer<'_> {
    /// Evaluates the arguments of the call at the current edge.
    pub(crate) fn enter(&mut self, path: &mut Path) -> Result<(), Infeasible> {
        let Op::Call { callee, ref args, .. } = self.checked.edge(self.edge).op else {
            unreachable!("the edge is a call")
        };
        path.state.collect_garbage();
        let mut frame = Frame::default();
        for (&param, &arg) in self.checked.func(callee).params.iter().zip(args) {
            let slot = self.copy_of(path, arg, self.checked.var(param).ty)?;
            let slot = self.for_callee(path, callee, (arg, args), slot);
            frame.arguments.push(slot);
            frame.variables.push((param, slot));
        }
        frame.variables.sort_unstable();
        path.call = Some(Box::new(ActiveCall { edge: self.edge, frame, result: None }));
        Ok(())
    }

    /// Assigns the result of the call at the current edge.
    pub(crate) fn leave(&mut self, path: &mut Path) -> Result<(), Infeasible> {
        let mut slot = path.call.take().and_then(|call| call.result).expect("the callee has ended");
        if self.is_in_installed_call() {
            // The library gets the result of a callback.
            self.memory.expose(&path.state[slot]);
        }
        let Op::Call { callee, result: Some(result), .. } = self.checked.edge(self.edge).op else {
            return Ok(());
        };
        if !self.is_in_model()
            || !self.checked.module.is_model(callee)
            || self.checked.var(result).scope == cfa::Scope::Global
        {
            slot = self.unbounded(path, slot);
        }
        self.note_result(path, slot);
        let [from, to] = [self.checked.func(callee).ret.unwrap_or(result), result]
            .map(|var| self.checked.var(var).ty);
        let is_uninitialised = path.state[slot].flags.contains(Flags::UNINITIALISED);
        let slot = self.convert(path, slot, from, to)?;
        let slot = self.mark(path, slot, is_uninitialised);
        self.assign(path, result, slot);
        Ok(())
    }

    /// Applies `memcpy`, `memmove` or `memset`, whose call has checked its `arguments`, in the state
    /// of the caller. `None` if the body of `callee` must be analysed: for any other function, and if a
    /// handler or a thread may see the operation half done.
    fn block_operation(
        &mut self,
        caller: &Path,
        callee: FuncId,
        arguments: &[Slot],
    ) -> Option<Vec<Path>> {
        let (function, &[to, source, length]) = (self.checked.func(callee), arguments) else {
            return None;
        };
        if function.meets_devices {
            return None;
        }
        let model = cfa::plain_name(self.checked.module.model_name(callee)?);
        let pointers: &[Slot] = match model {
            "memset" => &[to],
            "memcpy" => &[to, source],
            "memmove" if !self.has_threads() => &[to, source],
            _ => return None,
        };
        let mut path = caller.clone();
        if self.tables.calls_user.contains(callee.index()) {
            let length = self.bits(&mut path.state, length, self.memory.word).ok()?;
            if let Some(block) = elements(0, 1, 1, path.state[length].numbers.high)
                && !pointers.iter().all(|&it| self.is_undisturbed(&path, callee, it, block))
            {
                return None;
            }
        }
        if self.has_threads() {
            let length = self.bits(&mut path.state, length, self.memory.word).ok()?;
            for (&pointer, kind) in pointers.iter().zip([AccessKind::Write, AccessKind::Read]) {
                self.check_block_for_race(&path, pointer, length, kind);
            }
        }
        let outcome = if model == "memset" {
            let byte = path.state[source];
            self.fill_with_byte(&mut path, to, byte, length)
        } else {
            self.copy(&mut path, [to, source], length, 1)
        };
        path.set_result(to);
        Some(if outcome.is_ok() { vec![path] } else { Vec::new() })
    }

    /// Removes the facts and lifetimes that a call of `unit` may have changed, which ends by `longjmp`
    /// if it `is_jump`.
    fn suffer(&mut self, path: &mut Path, unit: Unit, is_jump: bool) {
        let exit = Scope::Call { unit, is_jump };
        path.effects.push(Effect::Call(exit));
        self.forget_loads(path, |this, cell| {
            is_jump
                || cell.is_wild && this.ask(Question::WritesAny(exit))
                || !cell.targets.is_empty()
                    && this.ask(Question::Writes(exit, cell.targets, cell.place))
        });
        if !self.ask(Question::ReleasesAny(exit)) {
            return;
        }
        for slot in (0..path.state.values.len()).map(Slot::new) {
            let value = &path.state[slot];
            let is_allocated =
                self.memory.sets.digest(value.targets).traits.intersects(Traits::ALLOCATED);
            if value.is_wild()
                || is_allocated
                    && !value.flags.contains(Flags::DANGLING)
                    && self.ask(Question::Releases(exit, value.targets))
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
        caller.jump = exit.jump;
        caller.assigned = caller.assigned.union(exit.assigned);
        let mut images: SmallVec<Option<Slot>, 32> =
            SmallVec::from_iter(std::iter::repeat_n(None, exit.values.len()));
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

// SPDX-License-Identifier: Apache-2.0
//! Functions as units of the fixpoint: their entry states, their exit states, and calls.

use std::collections::BTreeMap;

use cfa::{FuncId, FunctionRole, Scope, VarId};
use cpa_core::domain::{Alarms, Call, Calls, Domain, Unit};
use mem_invariants::threads::ActorId;
use mem_invariants::{Heap, Kind};
use mem_numbers::{Form, Infeasible, Purpose, Symbol};
use mem_values::{Changes, Class, FlagVector, Flags};
use numeric::Interval;
use serde::{Deserialize, Serialize};

use crate::MemoryDomain;
use crate::facts::{
    Fact, Facts, Initialisation, Ownership, Segments, SideEffect, StateFacts, Strings,
};
use crate::keys::{Context, Passed, needs_inlining, starts_thread};
use crate::state::{Cell, Frame, Object, ObjectIndex, Sharing, State, Value};

/// How often the exit states of a recursive function may grow before they lose thresholds.
const WIDENING_DELAY: u32 = 2;
/// The maximum number of clean cells in the entry state or an exit state of a unit.
const MAX_PASSED_CELLS: usize = 16;
/// The maximum number of cells that are passed to a function, and back, in a coarse pass.
const FEW_PASSED_CELLS: usize = 2;
/// The same for the return from a library model. `getopt` has results in several variables.
const CELLS_FROM_MODEL: usize = 8;

/// What a function does for all calls of its unit.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Summary {
    /// The exit states, keyed by how the function ends. Their frames hold the arguments and the result.
    pub(crate) exits: BTreeMap<u64, State>,
    /// The fields that the function and its callees use.
    pub(crate) uses: FlagVector,
    /// How often the exit states have been widened. That is no part of the meaning.
    #[serde(skip)]
    growths: u32,
}

impl PartialEq for Summary {
    fn eq(&self, other: &Self) -> bool {
        self.exits == other.exits && self.uses == other.uses
    }
}

impl State {
    /// Whether the state says nothing about any variable or object.
    fn is_vacuous(&self) -> bool {
        self.frames.iter().all(Vec::is_empty)
            && self.objects.is_empty()
            && self.cells.is_empty()
            && self.facts == StateFacts::default()
    }

    /// Whether `cell` may overlap a field that has one of `flags` in the vector `fields`.
    pub(crate) fn is_among(
        &self,
        heap: &mut Heap,
        cell: &Cell,
        fields: &FlagVector,
        flags: Flags,
    ) -> bool {
        self.places_of(heap, cell).into_iter().any(|place| {
            !heap.class(place.class).is_fixed
                && heap
                    .fields_over(place)
                    .into_iter()
                    .any(|field| fields.get(field).intersects(flags))
        })
    }

    /// Whether a cell is that of a global variable whose value at the entry is remembered.
    pub(crate) fn is_remembered(&self, cell: &Cell) -> bool {
        let is_its_own = |var| cell.offset == Form::constant(Heap::offset_of_variable(var).into());
        self.object(cell.object).declared == Some(Class::GLOBALS)
            && self.frames[0].iter().any(|entry| is_its_own(entry.0))
    }

    /// Removes the clean cells at variable offsets, and the oldest clean cells beyond the number
    /// that is passed across a call, which is `few` in a coarse pass. Dirty cells stay.
    fn keep_latest_cells(&mut self, heap: &Heap, few: usize) {
        let mut cells = std::mem::take(&mut self.cells);
        cells.sort_by_key(|cell| self.is_remembered(cell) || self.identifies_thread(heap, cell));
        self.cells = cells;
        self.cells.retain(|cell| cell.is_dirty || cell.offset.as_constant().is_some());
        let most = if heap.is_coarse() { few } else { MAX_PASSED_CELLS };
        let clean = self
            .cells
            .iter()
            .filter(|cell| !cell.is_dirty && !self.identifies_thread(heap, cell))
            .count();
        let mut surplus = clean.saturating_sub(most);
        self.cells.retain(|cell| {
            let is_removed = surplus > 0 && !cell.is_dirty;
            surplus -= usize::from(is_removed);
            !is_removed
        });
    }

    /// Adds the global variables that a function may restore to its arguments, so that its exit states
    /// can say that they have their earlier values.
    fn remember_saved_globals(&mut self, heap: &mut Heap, func: FuncId) {
        for var in heap.tables.restored.get(&func).cloned().unwrap_or_default() {
            if let Ok(value) = self.read(heap, var) {
                self.set_local(var, value);
            }
        }
    }

    /// Makes everything in this entry state that the callee may access visible to the callee.
    /// Returns the cells that can be passed to the callee.
    fn export(&mut self, heap: &mut Heap, uses: Option<&FlagVector>) -> Vec<Cell> {
        for (object, offset) in self.pointers_in_frame() {
            self.publish(heap, object);
            self.is_terminated(heap, object, &offset);
        }
        for (param, value) in self.frame().clone() {
            if let Some(object) = value.object.filter(|_| heap.tables.is_released.contains(&param))
            {
                self.acquire(heap, object);
            }
        }
        if !heap.has_fields() {
            return Vec::new();
        }
        self.evict_library_cells(heap);
        Facts::promote(self, heap);
        let mut is_used = vec![None; self.cells.len()];
        let mut hidden = self.out_of_reach(heap);
        while let Some(at) = (0..self.cells.len())
            .find(|&at| is_used[at].is_none() && !hidden.contains(&self.cells[at].object))
        {
            let cell = self.cells[at];
            let is_unowned =
                cell.value.object.is_some_and(|it| Ownership::is_unowned(self.object(it)));
            // After the first analysis of the callee, this call is analysed again. Until then, a cell
            // need not be committed that is about to be freed, or whose relations are broken for a moment.
            let used = match uses {
                // It would be neither committed nor passed.
                _ if !cell.is_dirty && cell.offset.as_constant().is_none() => false,
                Some(uses) => self.is_among(heap, &cell, uses, Flags::all()),
                None => {
                    !is_unowned
                        || self.frame().iter().all(|entry| entry.1.object != cell.value.object)
                }
            };
            is_used[at] = Some(used);
            if used && (uses.is_some() || !self.may_have_relations(heap, cell.object)) {
                self.write_back(heap, at);
                if cell.is_dirty && !hidden.is_empty() {
                    hidden = self.out_of_reach(heap);
                }
            }
        }
        let mut cells = Vec::new();
        for (cell, _) in self.cells.iter().zip(is_used).filter(|(_, used)| *used == Some(true)) {
            let mut objects = [cell.object].into_iter().chain(cell.value.object);
            let hides_nothing =
                objects.all(|object| hidden.iter().all(|&it| self.is_apart_from(heap, object, it)));
            // The callee would not know of a dirty cell that stays here.
            if hides_nothing
                && (cell.is_dirty
                    || cell.value.object.is_none()
                    || !self.may_be_covered(heap, cell))
            {
                cells.push(Cell { is_dirty: false, ..*cell });
            }
        }
        cells
    }

    /// The part of this entry state that a function gets: its arguments and some `cells`.
    fn exported(&self, heap: &Heap, cells: Vec<Cell>) -> Self {
        let mut entry = Self {
            frames: vec![self.frame().clone()],
            objects: self.objects.clone(),
            cells,
            numbers: self.numbers.clone(),
            actor: self.actor,
            ..Self::empty(0)
        };
        entry.keep_latest_cells(heap, FEW_PASSED_CELLS);
        for object in &mut entry.objects {
            (object.sharing, object.pending) = (Sharing::Shared, None);
        }
        entry
    }

    /// Reduces a state at the end of a function to what its callers get.
    fn prepare_exit(&mut self, heap: &mut Heap, func: FuncId) {
        let ret = heap.module().funcs[func.index()].ret;
        self.frame_mut().retain(|entry| Some(entry.0) == ret);
        let mut is_done = vec![false; self.cells.len()];
        while let Some(at) = (0..self.cells.len())
            .find(|&at| !is_done[at] && !self.object(self.cells[at].object).is_private())
        {
            is_done[at] = true;
            self.write_back(heap, at);
        }
        Facts::promote(self, heap);
        Segments::on_exit(self);
        self.evict_library_cells(heap);
        self.keep_latest_cells(
            heap,
            if heap.module().is_model(func) { CELLS_FROM_MODEL } else { FEW_PASSED_CELLS },
        );
    }

    /// Applies the `changes` of a callee to the flags of this state, and to all objects and cells
    /// except for the objects `hidden` from the callee.
    pub(crate) fn suffer(&mut self, heap: &mut Heap, changes: &Changes, hidden: &[ObjectIndex]) {
        self.changes = self.changes.then(changes);
        if changes.set.is_empty() {
            return;
        }
        self.suffer_foreign_accesses(heap, changes, hidden);
        Facts::on_side_effect(self, heap, SideEffect::Flags(&changes.set));
        let mut at = 0;
        while let Some(cell) = self.cells.get(at) {
            if !hidden.contains(&cell.object)
                && self.is_among(heap, cell, &changes.set, Flags::WRITTEN)
            {
                self.cells.remove(at);
            } else {
                at += 1;
            }
        }
        for index in self.indices() {
            let (object, mut all) = (self.object_mut(index), Flags::empty());
            for target in heap.sets.get(object.targets).iter() {
                let Some(status) = heap.known_status(target.class) else { continue };
                let flags = changes.set.get(status);
                if flags.contains(Flags::RENEWED) && object.pending.is_none() {
                    object.flags |= Flags::SUPERSEDED;
                }
                // A block ends with its arena, even if the callee cannot reach it.
                let is_block = heap.class(target.class).kind == Kind::Block;
                if flags.contains(Flags::RELEASED) && (is_block || !hidden.contains(&index)) {
                    object.taint(Flags::DANGLING, heap.cause(status, Flags::RELEASED));
                }
                if !hidden.contains(&index) {
                    all |= flags;
                }
            }
            Facts::on_disturbance(self, index, all);
        }
    }

    /// The objects that a callee cannot reach, given its arguments in the last frame.
    fn out_of_reach(&self, heap: &mut Heap) -> Vec<ObjectIndex> {
        self.indices()
            .filter(|&it| {
                self.object(it).is_private() || Ownership::is_out_of_reach(self, heap, it)
            })
            .collect()
    }

    /// Whether `object` certainly differs from the object `unowned`, which no field owns.
    pub(crate) fn is_apart_from(
        &self,
        heap: &mut Heap,
        object: ObjectIndex,
        unowned: ObjectIndex,
    ) -> bool {
        object != unowned
            && (!self.may_alias(heap, object, unowned)
                || Ownership::is_accounted_for(self, heap, object))
    }
}

/// The instantiation of an exit state in the state of a caller.
pub(crate) struct Import<'a> {
    pub(crate) heap: &'a mut Heap,
    pub(crate) caller: &'a mut State,
    pub(crate) exit: &'a State,
    symbols: Vec<Option<Form>>,
    /// For each object of the exit state, the corresponding object of the caller and the distance
    /// from the caller's anchor to the anchor in the exit state.
    pub(crate) objects: Vec<Option<(ObjectIndex, Form)>>,
}

impl Import<'_> {
    pub(crate) fn form(&mut self, form: &Form) -> Form {
        for &(symbol, _) in form.terms() {
            if self.symbols[symbol.index()].is_none() {
                let range = self.exit.numbers.ranges[symbol.index()];
                self.symbols[symbol.index()] = Some(self.caller.numbers.any(range));
            }
        }
        let known = form.substituted(|symbol| self.symbols[symbol.index()]);
        known.unwrap_or_else(|| self.caller.numbers.any_in(self.exit.numbers.interval(form)))
    }

    /// Equates the form `own` of the exit state with the caller's form `theirs`, by binding a
    /// symbol of `own` or else by constraining the caller.
    pub(crate) fn equate(&mut self, own: &Form, theirs: &Form) -> Result<(), Infeasible> {
        if let Some((symbol, coefficient)) = own.as_term()
            && self.symbols[symbol.index()].is_none()
            && let Some(value) = theirs.shifted(-own.constant).divided(coefficient.into())
        {
            self.symbols[symbol.index()] = Some(value);
            return self.restrict(symbol, &value);
        }
        let difference = self.form(own).minus(theirs);
        difference
            .map_or(Ok(()), |it| self.caller.numbers.assume_within(&it, Interval::constant(0)))
    }

    /// Constrains the caller's form `value` to the range that `symbol` has in the exit state.
    fn restrict(&mut self, symbol: Symbol, value: &Form) -> Result<(), Infeasible> {
        let (range, numbers) = (self.exit.numbers.ranges[symbol.index()], &mut self.caller.numbers);
        let known = numbers.interval(value);
        if known.low < range.interval.low {
            numbers.assume(&value.negated().shifted(range.interval.low))?;
        }
        if known.high > range.interval.high {
            numbers.assume(&value.shifted(-range.interval.high))?;
        }
        if range.excludes_zero && !numbers.excludes_zero(value) {
            numbers.assume_nonzero(value)?;
        }
        Ok(())
    }

    /// Equates `own`, the entry value of a parameter as the exit state records it, with the
    /// caller's `argument`. Fails if the exit state is infeasible for that argument.
    fn bind(&mut self, own: Value, argument: Value) -> Result<(), Infeasible> {
        let argument = self.caller.resolved(argument);
        let (Some(index), Some(theirs)) = (own.object, argument.object) else {
            return match (own.object, argument.object) {
                (None, None) => {
                    let value = self.caller.exact(argument.form, own.ty);
                    self.equate(&own.form, &value)
                }
                (None, Some(_)) if own.as_constant() == Some(0) => {
                    self.caller.assume_null(argument)
                }
                (Some(_), None) if argument.as_constant() == Some(0) => {
                    let may_be_null = self.exit.pointer_flags(&own).intersects(Flags::NO_OBJECT);
                    if may_be_null { Ok(()) } else { Err(Infeasible) }
                }
                _ => Ok(()),
            };
        };
        let data = *self.exit.object(index);
        let is_plain =
            !own.is_displaced && !argument.is_displaced || !data.flags.intersects(Flags::NO_OBJECT);
        if self.objects[index.index()].is_some() || !is_plain || data.flags.intersects(Flags::WILD)
        {
            return Ok(());
        }
        let object = self.caller.object_mut(theirs);
        if object.flags.intersects(Flags::WILD) {
            return Ok(());
        }
        if !data.flags.contains(Flags::UNDEFINED) {
            object.flags &= data.flags;
        }
        let object = *object;
        if object.targets.is_empty() || data.targets.is_empty() {
            return if object.flags.is_empty() && object.targets.is_empty() {
                Err(Infeasible)
            } else {
                Ok(())
            };
        }
        let Some(shift) = argument.form.minus(&self.form(&own.form)) else { return Ok(()) };
        self.objects[index.index()] = Some((theirs, shift));
        if data.flags.intersects(Flags::NO_OBJECT) {
            return Ok(());
        }
        if let (Some(before), Some(room)) =
            (object.before.plus(1, &shift), object.room.minus(&shift))
        {
            self.equate(&data.before, &before)?;
            self.equate(&data.room, &room)?;
        }
        Ok(())
    }

    pub(crate) fn object(&mut self, index: ObjectIndex) -> (ObjectIndex, Form) {
        if let Some(known) = self.objects[index.index()] {
            return known;
        }
        let data = *self.exit.object(index);
        let new = match data.declared {
            Some(class) => self.caller.declared(self.heap, class),
            None => {
                let (before, room) = (self.form(&data.before), self.form(&data.room));
                let mut object = Object { before, room, ..data };
                Strings::import_object(self, &mut object);
                self.caller.add_object(object)
            }
        };
        self.objects[index.index()] = Some((new, Form::ZERO));
        (new, Form::ZERO)
    }

    pub(crate) fn value(&mut self, value: Value) -> Value {
        let form = self.form(&value.form);
        let Some(index) = value.object else { return Value { form, ..value } };
        let (object, shift) = self.object(index);
        Value {
            is_displaced: value.is_displaced,
            is_initialised: value.is_initialised,
            ..self.caller.displaced(Value::pointer(object, shift, value.ty), form)
        }
    }

    /// Adds the facts of the exit state to the caller's state. The last frame of the caller's state
    /// holds the arguments before, and the result afterwards.
    fn run(mut self, func: FuncId) -> Result<(), Infeasible> {
        let exit = self.exit;
        for &(var, own) in &exit.frames[0] {
            if let Some(argument) = self.caller.local(var) {
                self.bind(own, argument)?;
            }
        }
        Facts::import_arguments(&mut self)?;
        let result: Frame =
            exit.frames[1].iter().map(|&(var, value)| (var, self.value(value))).collect();
        *self.caller.frame_mut() = result;
        for cell in &exit.cells {
            let (object, shift) = self.object(cell.object);
            let Some(offset) = self.form(&cell.offset).plus(1, &shift) else { continue };
            let value = self.value(cell.value);
            let data = self.caller.object(object);
            let exists =
                !data.flags.intersects(Flags::NO_OBJECT | Flags::DANGLING) && !data.is_conditional;
            match self
                .caller
                .find_cell(object, &offset, value.bytes())
                .map(|at| self.caller.cells[at].value)
            {
                None => self.caller.cells.push(Cell { object, offset, value, ..*cell }),
                Some(known) if exists && known.object.is_none() && value.object.is_none() => {
                    let (known, value) = (
                        self.caller.exact(known.form, value.ty),
                        self.caller.exact(value.form, value.ty),
                    );
                    let range = self.caller.numbers.interval(&value);
                    self.caller.numbers.assume_within(&known, range)?;
                }
                Some(_) => {}
            }
        }
        Facts::import_rest(&mut self, func);
        for relation in &exit.numbers.relations {
            if let Some(relation) = relation.substituted(|symbol| self.symbols[symbol.index()]) {
                self.caller.numbers.assume(&relation)?;
            }
        }
        Initialisation::after_import(&mut self);
        Ok(())
    }
}

impl Summary {
    /// Makes the exit states include those of an `earlier` summary, by widening.
    fn widen(&mut self, heap: &mut Heap, earlier: &Self) {
        self.growths = earlier.growths;
        let purpose = Purpose::Widen(earlier.growths.saturating_sub(WIDENING_DELAY));
        for (&key, old) in &earlier.exits {
            let mut grown = old.clone();
            if let Some(new) = self.exits.get_mut(&key)
                && !old.includes(heap, new, false)
            {
                grown = State::join(heap, [&mut grown, new], purpose);
            }
            self.growths += u32::from(grown.numbers != old.numbers && grown.changes == old.changes);
            self.exits.insert(key, grown);
        }
    }
}

impl Calls for MemoryDomain {
    type Context = Context;
    type Summary = Summary;

    fn context(&mut self, _: FuncId, caller: &State) -> Context {
        let actor = caller.calling_actor(&mut self.heap);
        (actor != ActorId::START).then_some(Passed::Actor(actor)).into_iter().collect()
    }

    fn finer_context(&mut self, func: FuncId, caller: &State) -> Option<(Context, usize)> {
        let (mut context, most) = self.context_of(func, caller);
        context.extend(self.context(func, caller));
        Some((context, most))
    }

    fn reduce(&mut self, call: Call, caller: &mut State, summary: Option<&Summary>) -> State {
        let heap = &mut self.heap;
        heap.edge = call.edge;
        // A summary says nothing about folded objects.
        heap.has_given_up |= heap.tracks_shapes();
        if starts_thread(heap, call.func) {
            heap.threads.note_first_call(call.unit, call.edge);
        }
        if self.cfg.func(call.func).role == FunctionRole::Dispatcher && heap.has_fields() {
            caller.prepare_call_in_thread(heap, call.func);
            let entry = caller.admit_handlers(heap, summary);
            heap.note_call(call.unit, &caller.changes);
            return entry;
        }
        if heap.has_fields() {
            caller.remember_saved_globals(heap, call.func);
        }
        let cells = caller.export(heap, summary.map(|summary| &summary.uses));
        caller.prepare_call_in_thread(heap, call.func);
        let (mut entry, mut changes) = (caller.exported(heap, cells), caller.changes.clone());
        Facts::export(caller, heap, &mut entry, &mut changes);
        heap.note_call(call.unit, &changes);
        entry
    }

    fn join_entry(
        &mut self,
        entry: Option<&State>,
        mut new: State,
        widenings: Option<u32>,
    ) -> Option<State> {
        let heap = &mut self.heap;
        let Some(entry) = entry else { return Some(new.collected(heap, Purpose::Interface(None))) };
        let is_plainly_included =
            entry.is_vacuous() && new.frame().is_empty() && entry.actor == new.actor;
        if is_plainly_included || entry.includes(heap, &mut new, true) {
            return None;
        }
        let joined =
            State::join(heap, [&mut entry.clone(), &mut new], Purpose::Interface(widenings));
        (joined != *entry).then_some(joined)
    }

    fn any_entry(&mut self, func: FuncId) -> State {
        let mut entry = self.top();
        entry.frames.truncate(1);
        for &param in &self.cfg.func(func).params {
            let value = entry.foreign_value(&self.heap, param);
            entry.set_local(param, value);
        }
        entry
    }

    fn begin_unit(&mut self, unit: Unit, entry: Option<&State>) -> State {
        let heap = &mut self.heap;
        heap.flags[unit.index()].calls.clear();
        heap.flags[unit.index()].read = FlagVector::default();
        heap.flags[unit.index()].first_new_relation = heap.next_relation();
        let Some(mut state) = entry.cloned() else { return self.initial() };
        heap.has_given_up |= heap.tracks_shapes();
        state.unit = unit;
        let is_parameter =
            |entry: &(VarId, Value)| heap.module().vars[entry.0.index()].scope != Scope::Global;
        state.frames.push(state.frames[0].iter().copied().filter(is_parameter).collect());
        if !heap.has_fields() {
            // Only a summary needs the arguments, and it would say little about them.
            state.frames[0].clear();
        }
        state
    }

    fn leave_body(&mut self, func: FuncId, exit: &mut State) {
        exit.forget_locals(&mut self.heap, func);
        if self.cfg.func(func).role == FunctionRole::Dispatcher {
            exit.leave_dispatcher(&mut self.heap, func);
        }
    }

    fn summarise(
        &mut self,
        unit: Unit,
        func: FuncId,
        exits: Vec<State>,
        earlier: Option<&Summary>,
    ) -> Option<Summary> {
        let mut joined = BTreeMap::<u64, State>::new();
        for mut exit in exits {
            exit.prepare_exit(&mut self.heap, func);
            let mut key = self.outcome(&exit, self.cfg.func(func).ret.is_none());
            let is_jump = self.heap.statuses_among(&exit.changes.set) != 0;
            if !(is_jump && self.heap.is_coarse()) {
                key ^= exit.hash_of_locks(&self.heap);
            }
            if let Some(mut known) = joined.remove(&key) {
                exit = State::join(&mut self.heap, [&mut known, &mut exit], Purpose::Merge);
            }
            joined.insert(key, exit);
        }
        let heap = &mut self.heap;
        let exits =
            joined.into_iter().map(|(key, exit)| (key, exit.collected(heap, Purpose::Merge)));
        let mut summary = Summary { exits: exits.collect(), ..Summary::default() };
        if let Some(earlier) = earlier
            && heap.tables.calls.is_recursive(func)
        {
            // These states depend on themselves, so they must only grow.
            summary.widen(heap, earlier);
        }
        summary.uses = heap.flags[unit.index()].used.clone();
        if self.cfg.func(func).role == FunctionRole::Dispatcher {
            heap.extend_handlers(func, &summary.interference());
        }
        (Some(&summary) != earlier).then_some(summary)
    }

    fn expand(
        &mut self,
        call: Call,
        mut caller: State,
        entry: &State,
        summary: &Summary,
    ) -> Vec<State> {
        let heap = &mut self.heap;
        let own = heap.schedule.current.index();
        heap.flags[own].used = heap.flags[own].used.union(&heap.flags[call.unit.index()].used);
        let (mut states, hidden) = (Vec::new(), caller.out_of_reach(heap));
        Facts::on_call(&mut caller, heap, call.func, Some(entry));
        let callers = std::iter::repeat_n(caller, summary.exits.len());
        for (exit, mut caller) in summary.exits.values().zip(callers) {
            if heap.has_fields() {
                caller.suffer(heap, &exit.changes, &hidden);
            } else {
                caller.forget_call(heap, call.func);
            }
            let symbols = vec![None; exit.numbers.ranges.len()];
            let objects = vec![None; exit.objects.len()];
            if (Import { heap, caller: &mut caller, exit, symbols, objects }).run(call.func).is_ok()
            {
                caller.let_threads_run(heap);
                states.push(caller);
            }
        }
        states
    }

    fn skip(&mut self, func: FuncId, caller: &mut State) {
        Facts::on_call(caller, &self.heap, func, None);
        caller.skip_call(&mut self.heap, func);
    }

    fn apply_model(
        &mut self,
        func: FuncId,
        caller: &State,
        alarms: &mut dyn Alarms,
    ) -> Option<Vec<State>> {
        let mut exits = self.exits_of_model(func, caller, alarms)?;
        exits.iter_mut().for_each(|exit| exit.let_threads_run(&mut self.heap));
        Some(exits)
    }

    fn is_allocator(&self, func: FuncId) -> bool {
        needs_inlining(&self.heap, func) || self.heap.tables.allocators.contains(&func)
    }

    fn entered_from_outside(&self) -> Vec<FuncId> {
        let functions = self.heap.tables.interference.concurrent();
        functions.filter(|&func| !self.cfg.is_model(func)).collect()
    }
}

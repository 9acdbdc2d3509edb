// SPDX-License-Identifier: Apache-2.0
//! The values that the analysis hands on to the passes of the memory domain.

use cfa::{EdgeId, FuncId, ObjectId, Op, VarId};
use cpa_core::domain::{Estimate, Estimates, LeastExtent};
use numeric::Interval;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::domain::{Path, PointsTo};
use crate::effects::{Effect, Scope};
use crate::memory::Memory;
use crate::offsets::Bytes;
use crate::state::Slot;
use crate::transfer::Transfer;
use crate::values::Value;

/// What an operation yields: a join of values, without their targets.
#[derive(Clone, Copy)]
pub(crate) struct Yield {
    /// `None` if a value may be no number.
    numbers: Option<Interval>,
    /// As in [`Value`]: the greatest number if no value has an object, and the least if one is wild.
    before: Bytes,
    room: Bytes,
}

impl Yield {
    fn of(value: Value, memory: &Memory) -> Self {
        let mut pointer = value.as_pointer(memory.word);
        pointer.tighten(&memory.sets);
        let (before, room) = if pointer.is_wild() {
            (Bytes::MIN, Bytes::MIN)
        } else {
            (pointer.before, pointer.room)
        };
        Self { numbers: value.numbers.non_empty().filter(|_| value.is_number()), before, room }
    }

    fn join(self, other: Self) -> Self {
        Self {
            numbers: self.numbers.zip(other.numbers).map(|(own, others)| own.join(others)),
            before: self.before.min(other.before),
            room: self.room.min(other.room),
        }
    }

    /// `None` if that excludes nothing.
    fn estimate(self) -> Option<Estimate> {
        let known = |bound| Some(bound).filter(|&it| it != Bytes::MIN && it != Bytes::MAX);
        let (before, room) = (known(self.before), known(self.room));
        let extent = before.or(room).map(|_| LeastExtent { before, room });
        (self.numbers.is_some() || extent.is_some())
            .then_some(Estimate { numbers: self.numbers, extent })
    }
}

impl Transfer<'_> {
    /// Notes that the load or the call at the current edge yields `slot`. Library models are
    /// left out, since some of their calls are not followed.
    pub(crate) fn note_result(&mut self, path: &Path, slot: Slot) {
        if !self.is_in_model() {
            let new = Yield::of(path.state[slot], self.memory);
            let known = &mut self.results[self.edge.index()];
            *known = Some(known.map_or(new, |known| known.join(new)));
        }
    }
}

impl PointsTo {
    /// All values of the user's global variable `var`. The fixpoint must have been reached.
    fn values_of_global(&mut self, var: VarId) -> Value {
        let (targets, place) = self.memory.variable(var);
        let access = self.memory.access(targets, place);
        let loaded = self.memory.load(access);
        let values = loaded.stored.join(&loaded.initial, &mut self.memory.sets);
        if self.syntax.null_pointers.contains_key(&var) {
            values.join(&Value::NULL, &mut self.memory.sets)
        } else {
            values
        }
    }

    /// The estimates of the fixpoint, which must have been reached.
    pub(crate) fn estimates_of_fixpoint(&mut self) -> Estimates {
        let mut estimates = Estimates::default();
        for (at, values) in self.results.iter().enumerate() {
            if let Some(estimate) = values.and_then(Yield::estimate) {
                estimates.results.insert(EdgeId::new(at), estimate);
            }
        }
        let is_users_global = |var: &VarId| {
            self.checked.var(*var).scope == cfa::Scope::Global && self.tables.is_users[var.index()]
        };
        let all = (0..self.checked.module.vars.len()).map(VarId::new);
        let globals = Vec::from_iter(all.filter(is_users_global));
        for &var in &globals {
            let values = self.values_of_global(var);
            if let Some(estimate) = Yield::of(values, &self.memory).estimate() {
                estimates.globals.insert(var, estimate);
            }
        }
        estimates.written = self.written_globals(&globals);
        self.add_storage_beyond_library(&mut estimates);
        estimates
    }

    /// Adds the program's own storage whose address the library cannot know, if only the C library is not analysed.
    fn add_storage_beyond_library(&self, estimates: &mut Estimates) {
        let module = &self.checked.module;
        if self.syntax.externals.confined_calls.is_empty()
            || self.memory.is_lost()
            || module.has_threads()
            || self.tables.interference.calls_later()
        {
            return;
        }
        let is_users = |object: &ObjectId| {
            module.objects[object.index()].visible.is_some()
                && !self.syntax.externals.library_objects.contains(object)
        };
        let objects = &mut estimates.objects_beyond_library;
        objects.extend((0..module.objects.len()).map(ObjectId::new).filter(is_users));
        self.memory.objects_known_outside().for_each(|object| _ = objects.remove(&object));
        // The library may change its own storage without being given it. Its variables may lead to the strings of `argv`.
        let has_library_pointer = self.tables.startup.ones().any(|at| {
            let edge = &module.graph.edges[at];
            matches!(edge.op, Op::Havoc { var, .. } if self.checked.var(var).ty.bits == self.memory.word.bits)
                && module.library_variables.contains(&edge.span)
        });
        let is_programs = |edge: &EdgeId| match module.graph[*edge].op {
            Op::Alloc { kind, .. } if kind.is_supplied() => {
                self.tables.startup.contains(edge.index()) && !has_library_pointer
            }
            Op::Alloc { .. } => Some(module.func_of(edge.index())) != module.stream_allocator,
            _ => false,
        };
        let private = self.memory.private_allocations();
        estimates.allocations_beyond_library.extend(private.filter(is_programs));
    }

    /// Those of the `globals` that each function of the user may have written when it is left.
    fn written_globals(&mut self, globals: &[VarId]) -> FxHashMap<FuncId, FxHashSet<VarId>> {
        let mut funcs = FxHashSet::default();
        for (unit, func) in self.contexts.units().skip(1) {
            if !self.checked.module.is_model(func) {
                funcs.insert(func);
                for is_jump in [false, true] {
                    let call = Effect::Call(Scope::Call { unit, is_jump });
                    self.effects.add_anywhere(Scope::Function(func), call, &self.memory);
                }
            }
        }
        let writes = self.effects.writes_among(globals, &mut self.memory);
        let jump = self.syntax.jump.filter(|var| globals.contains(var));
        let written_by = |func| {
            let mut written = writes(Scope::Function(func));
            written.extend(jump);
            (func, written)
        };
        funcs.into_iter().map(written_by).collect()
    }
}

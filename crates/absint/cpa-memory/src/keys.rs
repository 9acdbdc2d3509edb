// SPDX-License-Identifier: Apache-2.0
//! Which calls of a function share a unit.

use std::sync::Arc;

use cfa::Behaviour;
use cfa::{EdgeId, FuncId, Scope, VarId};
use mem_invariants::Heap;
use mem_invariants::threads::ActorId;
use mem_values::{Class, Flags, Place};
use serde::{Deserialize, Serialize};

use crate::MemoryDomain;
use crate::state::{State, Value};

/// The maximum total number of edges in the context-specific units of a function. One further unit
/// serves all remaining calls.
const MAX_CLONED_EDGES: usize = 600;
/// The maximum total number of edges in the context-specific units of a function, for calls that
/// pass a temporary object, as variadic calls do. Joining such calls would lose the types of the
/// arguments.
const MAX_VARIADIC_EDGES: usize = 40_000;
/// The maximum number of edges of a function that gets separate units depending on which of its
/// arguments may be null.
const MAX_NULL_CONTEXT_EDGES: usize = 100;
/// The maximum total number of edges in the units of a function that has one for each call, or for
/// each constant.
const MAX_SPECIALISED_EDGES: usize = 20_000;
/// The same for a function that has a unit for each size of the member arrays that it gets, or for each table of pointers.
const MAX_MEMBER_EDGES: usize = 4000;
/// The most combinations of masks for which a dispatcher has a unit.
const MAX_MASK_CONTEXTS: usize = 16;

/// The property of one argument by which calling contexts are distinguished.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Passed {
    /// A pointer to a writable declared object, or to an allocated structure of one class. A
    /// pointer to a member also has the member's offset.
    Object(Class, Option<i128>),
    /// A pointer that may be null, for this parameter.
    Null(VarId),
    /// A number that is known, for this parameter.
    Constant(VarId, i128),
    /// The edge of the call, for a function that creates an object or a thread for its caller.
    Site(EdgeId),
    /// For a dispatcher, a bit for each of its [masks](mem_tables::Tables::masks) that is certainly set. So
    /// a handler does not see the state from before it is enabled.
    Masks(u64),
    /// The calling thread, with its locks and the threads that it has started.
    Actor(ActorId),
}

pub(crate) type Context = smallvec::SmallVec<Passed, 4>;

/// Whether `func` is a model that must be inlined, since threads and locks are named by the calls
/// and the states of the user's code. The other functions of a kernel are too large for that.
/// An invariant of the library, too, is of use only in the state of its caller.
pub(crate) fn needs_inlining(heap: &Heap, func: FuncId) -> bool {
    if heap.module().is_model_with(func, Behaviour::StatesInvariant) {
        return true;
    }
    if !heap.threads.are_analysed || !heap.module().is_model(func) {
        return false;
    }
    let tables = heap.thread_tables();
    let selected =
        if heap.module().is_kernel(func) { &tables.manages_threads } else { &tables.synchronises };
    selected.contains(func.index())
}

/// Whether the user's function `func` calls the library to start a thread. Each call of such a
/// function has a unit, and threads of its own.
pub(crate) fn starts_thread(heap: &Heap, func: FuncId) -> bool {
    heap.threads.are_analysed && heap.thread_tables().starts_thread.contains(func.index())
}

/// The member array of characters at whose start `pointer` is. A function that copies a string to several such
/// members would seem to leave each of them unterminated.
fn passed_text(heap: &Heap, entry: &State, pointer: Value) -> Option<Passed> {
    let object = entry.object(pointer.object?);
    let class = heap.sets.only_class(object.targets)?;
    let offset = object.before.plus(1, &pointer.form)?.as_constant()?;
    let is_start =
        heap.class(class).known_texts().iter().any(|text| offset == text.place.first.into());
    is_start.then_some(Passed::Object(class, Some(offset)))
}

impl MemoryDomain {
    /// The context of the current call of `func`, if joining it with other calls would mix objects,
    /// threads or handlers that have nothing to do with each other.
    fn specialised_context(&self, func: FuncId, entry: &State) -> Option<Context> {
        let heap = &self.heap;
        let is_wrapper = heap.tables.allocation_wrappers.contains(&func);
        let is_sorting = heap.module().is_model_with(func, Behaviour::Sorts);
        if is_wrapper || is_sorting || starts_thread(heap, func) {
            return Some(smallvec::SmallVec::from([Passed::Site(entry.call?)]));
        }
        // `NVIC_EnableIRQ(5)` starts the thread of one handler, and its wrappers pass the number on.
        let may_select_handler = heap.module().has_kernel
            && heap.threads.are_analysed
            && heap.thread_tables().configures_handlers.contains(func.index());
        let constant =
            |&(param, value): &(VarId, Value)| Some(Passed::Constant(param, value.as_constant()?));
        let has_only_numbers = entry.frame().iter().all(|(_, value)| value.object.is_none());
        (may_select_handler && has_only_numbers)
            .then(|| entry.frame().iter().filter_map(constant).collect())
    }

    /// The context of a call of `func` in the state `entry`, and how many units the function may have.
    /// Each combination of passed objects is a context, so `grow(&line, &line_size)` and
    /// `grow(&name, &name_size)` stay apart.
    pub(crate) fn context_of(&mut self, func: FuncId, entry: &State) -> (Context, usize) {
        if let Some(masks) = Arc::clone(&self.heap.tables).masks.get(&func) {
            let mut bits = 0_u64;
            for &var in masks {
                let field = self.heap.field_of_variable(var);
                let is_set = field
                    .is_some_and(|it| !entry.flags_of(&mut self.heap, it).contains(Flags::ZERO));
                bits = bits.rotate_left(1) | u64::from(is_set);
            }
            return (smallvec::SmallVec::from([Passed::Masks(bits)]), MAX_MASK_CONTEXTS);
        }
        let (heap, size) = (&self.heap, self.heap.tables.sizes[func.index()]);
        if let Some(context) = self.specialised_context(func, entry) {
            return (context, MAX_SPECIALISED_EDGES / size.max(1));
        }
        let has_member_size = entry
            .frame()
            .iter()
            .any(|(param, _)| heap.module().vars[param.index()].role == cfa::Role::MemberSize);
        let passed = |&(param, value): &(VarId, Value)| {
            if heap.module().vars[param.index()].role == cfa::Role::MemberSize {
                return Some(Passed::Constant(
                    param,
                    value.as_constant().filter(|&size| size != 0)?,
                ));
            }
            if has_member_size && let Some(text) = passed_text(heap, entry, value) {
                return Some(text);
            }
            if !heap.tables.manages_objects.contains(func.index()) {
                let class = entry.object(value.object?).declared?;
                return (!heap.class(class).is_fixed).then_some(Passed::Object(class, None));
            }
            if size <= MAX_NULL_CONTEXT_EDGES
                && heap.tables.is_pointer[param.index()]
                && entry.pointer_flags(&value).contains(Flags::ZERO)
            {
                return Some(Passed::Null(param));
            }
            let object = entry.object(value.object?);
            let is_structure =
                |&class: &Class| object.room.as_constant().is_some() && heap.is_ownable(class);
            let class =
                object.declared.or(heap.sets.only_class(object.targets).filter(is_structure))?;
            let offset = object.before.plus(1, &value.form).and_then(|offset| offset.as_constant());
            // One that breaks a relation would otherwise break those of the others too.
            let is_member = |&offset: &i128| {
                let place = Place::scalar(class, offset as i64, (heap.word.bits / 8).into());
                heap.known_field(place).is_some_and(|field| !heap.field(field).relations.is_empty())
            };
            (!heap.class(class).is_fixed).then_some(Passed::Object(class, offset.filter(is_member)))
        };
        let is_parameter =
            |entry: &&(VarId, Value)| heap.module().vars[entry.0.index()].scope != Scope::Global;
        let context =
            Context::from_iter(entry.frame().iter().filter(is_parameter).filter_map(passed));
        let is_temporary = |&passed: &Passed| {
            let Passed::Object(class, _) = passed else { return false };
            let object = self.heap.class(class).declared();
            let object = object.map(|object| &self.heap.module().objects[object.index()]);
            object.is_some_and(|object| object.scope != Scope::Global && object.visible.is_none())
        };
        let has_temporary = context.iter().any(is_temporary);
        let has_member_or_table = context.iter().any(|&passed| match passed {
            Passed::Constant(..) => true,
            Passed::Object(class, _) => heap
                .class(class)
                .declared()
                .and_then(|it| heap.tables.initial.get(&it))
                .is_some_and(|it| it.has_addresses()),
            _ => false,
        });
        let most = if has_temporary {
            MAX_VARIADIC_EDGES
        } else if has_member_or_table {
            MAX_MEMBER_EDGES
        } else {
            MAX_CLONED_EDGES
        };
        (context, most / size.max(1))
    }
}

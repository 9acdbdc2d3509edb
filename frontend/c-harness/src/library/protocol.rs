// SPDX-License-Identifier: Apache-2.0
//! Guesses the order in which the functions of a library may be called.

use std::collections::{BTreeMap, BTreeSet};

use super::arguments::Context;
use super::calls::{Call, Outcome};
use super::effects::{Origin, Use};
use super::handles::{Creation, Handle, Memory};
use super::interface::{Function, Interface};
use super::{LeftOut, words};
use crate::types::Type;

/// The life of an object: one constructor, any sequence of operations, and one destructor.
pub(super) struct Lifecycle<'a> {
    /// The type of a pointer to the object.
    pub(super) ty: Type<'a>,
    /// The type as users call it.
    pub(super) name: String,
    /// A name for the object.
    pub(super) variable: &'a str,
    pub(super) memory: Memory,
    /// Empty if the object starts zeroed.
    pub(super) constructors: Vec<Call<'a>>,
    pub(super) operations: Vec<Call<'a>>,
    pub(super) destructors: Vec<Call<'a>>,
    /// Whether the library allocates the object, and leaves it to the caller to `free` it.
    pub(super) needs_free: bool,
}

impl<'a> Lifecycle<'a> {
    /// Whether the object is zeroed first, because no constructor sets all that it reads.
    pub(super) fn starts_zeroed(&self) -> bool {
        let reads_object = |call: &Call<'_>| match call.outcome {
            Outcome::Creates(Creation::Initialises(at)) => {
                call.function.needed_members(at).next().is_some()
            }
            _ => false,
        };
        self.constructors.is_empty() || self.constructors.iter().any(reads_object)
    }

    pub(super) fn has_second_object(&self) -> bool {
        self.operations.iter().any(Call::has_second_object)
    }

    fn calls(&self) -> impl Iterator<Item = &Call<'a>> {
        self.constructors.iter().chain(&self.operations).chain(&self.destructors)
    }
}

#[derive(Default)]
pub(super) struct Protocol<'a> {
    /// The calls that prepare the library's global state, before all others.
    pub(super) setup: Vec<Call<'a>>,
    pub(super) lifecycles: Vec<Lifecycle<'a>>,
    /// The calls that need no object.
    pub(super) independent: Vec<Call<'a>>,
    /// The call that releases the global state, after all others.
    pub(super) teardown: Option<Call<'a>>,
    pub(super) left_out: Vec<LeftOut>,
    /// The first reason that was found against each function. It may still be called in another role.
    objections: BTreeMap<&'a str, String>,
}

impl<'a> Protocol<'a> {
    pub(super) fn guess(interface: &'a Interface<'a>) -> Self {
        let handles = Handle::all(&interface.functions);
        let mut protocol = Self::default();
        let mut assigned = BTreeSet::new();
        for handle in &handles {
            for memory in [Memory::Library, Memory::Caller] {
                if let Some(lifecycle) = protocol.lifecycle(handle, &handles, memory) {
                    let users = handle.family.iter().filter(|it| handle.position(it).is_some());
                    assigned.extend(users.map(|it| it.name));
                    assigned.extend(handle.constructors().iter().map(|(it, _)| it.name));
                    protocol.lifecycles.push(lifecycle);
                }
            }
        }
        let others = interface.functions.iter().filter(|it| !assigned.contains(it.name));
        protocol.add_independent(&Vec::from_iter(others), &handles);

        let called = BTreeSet::from_iter(protocol.calls().map(|call| call.function.name));
        for function in interface.functions.iter().filter(|it| !called.contains(it.name)) {
            let reason = protocol.objections.remove(function.name);
            let reason =
                reason.unwrap_or_else(|| "its place in the life of an object is unclear".into());
            protocol.left_out.push(LeftOut { function: function.name.into(), reason });
        }
        protocol
    }

    pub(super) fn calls(&self) -> impl Iterator<Item = &Call<'a>> {
        let on_objects = self.lifecycles.iter().flat_map(Lifecycle::calls);
        self.setup.iter().chain(on_objects).chain(&self.independent).chain(&self.teardown)
    }

    fn object_to(&mut self, function: &Function<'a>, reason: impl Into<String>) {
        self.objections.entry(function.name).or_insert(reason.into());
    }

    /// Plans a call, or records why there is none.
    fn plan(
        &mut self,
        context: &Context<'_, 'a>,
        function: &'a Function<'a>,
        creation: Option<Creation>,
    ) -> Option<Call<'a>> {
        context.call(function, creation).map_err(|reason| self.object_to(function, reason)).ok()
    }

    /// The life of the objects of one type in one kind of memory, if they can be created.
    fn lifecycle(
        &mut self,
        handle: &Handle<'a>,
        all: &[Handle<'a>],
        memory: Memory,
    ) -> Option<Lifecycle<'a>> {
        let context = Context::new(Some(handle), all, &handle.family);
        let (creating, destroying) = (handle.constructors(), handle.destructors(memory));
        let own = creating.iter().filter(|(_, creation)| creation.memory() == memory);
        let constructors =
            Vec::from_iter(own.filter_map(|&(it, how)| self.plan(&context, it, Some(how))));
        let starts_zeroed = memory == Memory::Caller
            && creating.is_empty()
            && handle.can_be_declared()
            && destroying.iter().any(|it| it.effects.freed_cells() > 0);
        if constructors.is_empty() && !starts_zeroed {
            return None;
        }
        let mut destructors =
            Vec::from_iter(destroying.iter().filter_map(|it| self.plan(&context, it, None)));
        destructors.retain(|call| !call.has_second_object());
        let mut operations = Vec::new();
        for &function in &handle.family {
            let Some(at) = handle.position(function) else { continue };
            if creating.iter().any(|(it, _)| it.name == function.name) {
                continue;
            }
            let may_move = !handle.is(&function.params[at].ty)
                || function.effects.frees(Origin::Parameter(at));
            if handle.is_freed_by(function) || handle.is_finalised_by(function) {
                self.object_to(
                    function,
                    "it may end the life of the object, but is not its destructor",
                );
            } else if function.is_named(words::RETAINING) && function.uses(at, Use::Written) {
                self.object_to(function, "it seems to count references");
            } else if memory == Memory::Caller
                && let Some(member) = handle.unset_member(function)
            {
                self.object_to(
                    function,
                    format!("it needs the member '{member}', which no function sets"),
                );
            } else if memory == Memory::Library || !may_move {
                operations.extend(self.plan(&context, function, None));
            }
        }
        let needs_free = memory == Memory::Library
            && !destructors.iter().any(|call| handle.is_freed_by(call.function))
            && constructors.iter().all(|call| {
                let effects = &call.function.effects;
                effects.returns_ownership()
                    || call.outcome != Outcome::Creates(Creation::ReturnsPointer)
            });
        Some(Lifecycle {
            ty: handle.ty.clone(),
            name: handle.name(),
            variable: handle.variable(),
            memory,
            constructors,
            operations,
            destructors,
            needs_free,
        })
    }

    fn add_independent(&mut self, functions: &[&'a Function<'a>], handles: &[Handle<'a>]) {
        let context = Context::new(None, handles, functions);
        let sets_up = |it: &Function<'_>| {
            it.writes_globals() && it.is_named(words::CREATING) && it.result.target().is_none()
        };
        let is_unprepared =
            functions.iter().find(|it| sets_up(it) && context.call(it, None).is_err());
        for &function in functions {
            let Some(call) = self.plan(&context, function, None) else { continue };
            let tears_down = function.writes_globals()
                && function.is_named(words::DESTROYING)
                && function.params.is_empty();
            if let Some(setup) = is_unprepared
                && function.effects.uses(Origin::Global).next().is_some()
            {
                self.object_to(function, format!("it may need '{}'", setup.name));
            } else if sets_up(function) {
                self.setup.push(call);
            } else if tears_down {
                self.teardown.get_or_insert(call);
            } else {
                self.independent.push(call);
            }
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
//! The order in which the functions of a library are called, as stated or as guessed.

use std::collections::{BTreeMap, BTreeSet};

use cfa::types::Type;
use itertools::Itertools;

use super::LeftOut;
use super::arguments::Context;
use super::calls::{Call, Outcome};
use super::conditions::{Condition, REPEATED};
use super::effects::{Origin, Use};
use super::handles::{Creation, Handle, Memory};
use super::interface::{Function, Interface};
use super::knowledge::{Basis, Knowledge, Order, Step};
use super::records::CallerMembers;
use super::status::Failure;
use crate::words;

/// One of the reasons why a function is left out.
pub(super) const MAY_END_LIFE: &str =
    "it may end the life of the object, but is not its destructor";
/// Another of these reasons.
pub(super) const UNLISTED: &str = "cpa_protocol does not list it";

/// The most calls with which a driver mixes the lives of different objects. It makes each of them eight times.
const MAX_MIXED_CALLS: usize = 32;

/// All from which a protocol is planned.
pub(super) struct Library<'a> {
    pub(super) interface: &'a Interface<'a>,
    pub(super) knowledge: &'a Knowledge,
    pub(super) handles: Vec<Handle<'a>>,
    /// The user's bound on lengths and sizes.
    pub(super) max_length: Option<u32>,
    /// Whether the protocol is for trials, and so keeps all candidates.
    pub(super) is_trial: bool,
}

/// The calls in the life of an object, or of the global state.
#[derive(Default)]
pub(super) struct Phases<'a> {
    /// One of these comes first. Without any, an object starts zeroed.
    pub(super) constructors: Vec<Call<'a>>,
    /// Each of these follows once.
    pub(super) preparations: Vec<Call<'a>>,
    /// These follow in any order.
    pub(super) operations: Vec<Call<'a>>,
    /// One of these comes last.
    pub(super) destructors: Vec<Call<'a>>,
    /// Whether the user has stated the order.
    pub(super) is_stated: bool,
}

impl<'a> Phases<'a> {
    pub(super) fn calls(&self) -> impl Iterator<Item = &Call<'a>> {
        [&self.constructors, &self.preparations, &self.operations, &self.destructors]
            .into_iter()
            .flatten()
    }

    pub(super) fn order(&self) -> Order {
        let steps = |calls: &[Call<'_>]| calls.iter().map(Call::step).collect();
        Order {
            constructors: steps(&self.constructors),
            preparations: steps(&self.preparations),
            operations: steps(&self.operations),
            destructors: steps(&self.destructors),
        }
    }
}

/// The life of an object.
pub(super) struct Lifecycle<'a> {
    /// The type of a pointer to the object.
    pub(super) ty: Type,
    /// The type as users call it.
    pub(super) name: String,
    /// A name for the object.
    pub(super) variable: &'a str,
    pub(super) memory: Memory,
    /// Whether the unit of the driver defines the structure.
    pub(super) has_known_members: bool,
    pub(super) members: Option<CallerMembers<'a>>,
    pub(super) phases: Phases<'a>,
    /// Whether the library allocates the object, and leaves it to the caller to `free` it.
    pub(super) needs_free: bool,
}

impl Lifecycle<'_> {
    /// Whether two objects that live at the same time may influence each other, and no answer forbids them.
    pub(super) fn may_overlap(&self) -> bool {
        (self.shares_globals() || self.phases.calls().any(Call::has_second_object))
            && !self.phases.calls().any(|call| call.facts.has_single_object)
    }

    /// The name of the first function of a life.
    pub(super) fn first_function(&self) -> &str {
        self.phases.calls().next().expect("a life has a call").function.name
    }

    /// Whether the global state may tell how many objects exist.
    pub(super) fn is_registered(&self) -> bool {
        let mut first = self.phases.constructors.iter().chain(&self.phases.preparations);
        first.any(|call| call.function.may_write_globals())
    }

    /// The type of the variable that holds the object, or the pointer to it.
    pub(super) fn stored_type(&self) -> &Type {
        self.ty.target().filter(|_| self.memory == Memory::Caller).unwrap_or(&self.ty)
    }

    pub(super) fn shares_globals(&self) -> bool {
        self.phases.calls().any(|call| call.function.may_write_globals())
    }

    /// Whether the object is zeroed first, because no constructor sets all that is read.
    pub(super) fn starts_zeroed(&self) -> bool {
        let reads_object = |call: &Call<'_>| match call.outcome {
            Outcome::Creates(Creation::Initialises(at)) => {
                let is_variant = self
                    .phases
                    .constructors
                    .iter()
                    .any(|it| call.function.effects.callees.contains(it.function.name));
                call.function.needed_members(at).next().is_some() && !is_variant
                    || self.members.is_some()
            }
            _ => false,
        };
        self.phases.constructors.is_empty() || self.phases.constructors.iter().any(reads_object)
    }
}

#[derive(Default)]
pub(super) struct Protocol<'a> {
    /// The calls that need no object. The lives of objects lie among its operations.
    pub(super) global: Phases<'a>,
    pub(super) lifecycles: Vec<Lifecycle<'a>>,
    pub(super) left_out: Vec<LeftOut>,
    /// A function on objects that a stated order has among the calls without an object.
    pub(super) misplaced: Option<String>,
    /// The first reason that was found against each function. It may still be called in another role.
    objections: BTreeMap<&'a str, String>,
}

impl<'a> Protocol<'a> {
    pub(super) fn plan(library: &Library<'a>) -> Self {
        let (functions, mut protocol) = (&library.interface.functions, Self::default());
        let (mut assigned, mut orders) =
            (BTreeSet::new(), Vec::from_iter(&library.knowledge.orders));
        for handle in &library.handles {
            let before = protocol.lifecycles.len();
            let stated =
                Vec::from_iter(orders.extract_if(.., |order| is_about(library, order, handle)));
            for order in &stated {
                let context = Context::new(library, Some(handle), &handle.family);
                let phases = protocol.stated_phases(library, &context, Some(handle), order);
                protocol.add_lifecycle(library, handle, phases);
                protocol.object_to_unlisted(&handle.family);
            }
            if stated.is_empty() {
                protocol.guess_lifecycles(library, handle, Memory::Library);
                protocol.guess_lifecycles(library, handle, Memory::Caller);
            }
            if protocol.lifecycles.len() > before || !stated.is_empty() {
                let users = handle.family.iter().filter(|it| handle.position(it).is_some());
                assigned.extend(users.map(|it| it.name));
                assigned.extend(handle.constructors().iter().map(|(it, _)| it.name));
            }
        }
        assigned.extend(protocol.calls().map(|call| call.function.name));
        let others = Vec::from_iter(functions.iter().filter(|it| !assigned.contains(it.name)));
        let context = Context::new(library, None, &others);
        let mut listed = orders.iter().flat_map(|order| order.steps()).map(|step| &step.function);
        let has_object = |name: &&String| {
            library.handles.iter().flat_map(|it| &it.family).any(|it| it.name == **name)
        };
        protocol.misplaced =
            listed.find(|name| assigned.contains(name.as_str()) && has_object(name)).cloned();
        for order in &orders {
            let phases = protocol.stated_phases(library, &context, None, order);
            protocol
                .global
                .preparations
                .extend(phases.constructors.into_iter().chain(phases.preparations));
            protocol.global.operations.extend(phases.operations);
            protocol.global.destructors.extend(phases.destructors);
            protocol.global.is_stated = true;
            protocol.object_to_unlisted(&others);
        }
        if orders.is_empty() {
            protocol.guess_global(&context, &others, library.is_trial);
        }

        let called = BTreeSet::from_iter(protocol.calls().map(|call| call.function.name));
        for function in functions.iter().filter(|it| !called.contains(it.name)) {
            let reason = protocol.objections.remove(function.name);
            let reason =
                reason.unwrap_or_else(|| "its place in the life of an object is unclear".into());
            protocol.left_out.push(LeftOut { function: function.name.into(), reason });
        }
        protocol
    }

    pub(super) fn phases(&self) -> impl Iterator<Item = &Phases<'a>> {
        self.lifecycles.iter().map(|lifecycle| &lifecycle.phases).chain([&self.global])
    }

    pub(super) fn calls(&self) -> impl Iterator<Item = &Call<'a>> {
        self.phases().flat_map(Phases::calls)
    }

    /// The orders that the user has not stated.
    pub(super) fn guessed_orders(&self) -> Vec<Order> {
        let guessed = self.phases().filter(|it| !it.is_stated && it.calls().next().is_some());
        guessed.map(Phases::order).collect()
    }

    /// Whether one life of an object may influence the next. Otherwise one life stands for all.
    pub(super) fn has_several_lives(&self) -> bool {
        let on_objects = self.lifecycles.iter().flat_map(|lifecycle| lifecycle.phases.calls());
        !self.lifecycles.is_empty()
            && on_objects
                .chain(&self.global.operations)
                .any(|call| call.function.may_write_globals())
    }

    /// The different lives that may influence each other if they overlap, unless answers forbid that.
    pub(super) fn mixed_lives(&self) -> Vec<&Lifecycle<'a>> {
        let may_mix =
            |it: &&Lifecycle<'_>| !it.phases.calls().any(|call| call.facts.has_single_type);
        let lives = Vec::from_iter(self.lifecycles.iter().filter(may_mix));
        let is_mixed = lives.len() > 1 && lives.iter().any(|it| it.shares_globals());
        if is_mixed { lives } else { Vec::new() }
    }

    /// Whether the driver has scenarios for [those lives](Self::mixed_lives). If they are too large, it asks instead.
    pub(super) fn mixes_lives(&self) -> bool {
        let lives = self.mixed_lives();
        let calls = lives.iter().flat_map(|it| it.phases.calls());
        !lives.is_empty() && calls.count() <= MAX_MIXED_CALLS
    }

    /// Whether only a guess says that no call follows the release of the global state.
    pub(super) fn may_restart(&self) -> bool {
        !self.global.is_stated && !self.global.destructors.is_empty()
    }

    fn object_to(&mut self, function: &Function<'a>, reason: impl Into<String>) {
        self.objections.entry(function.name).or_insert(reason.into());
    }

    fn object_to_unlisted(&mut self, functions: &[&'a Function<'a>]) {
        for function in functions {
            self.object_to(function, UNLISTED);
        }
    }

    /// Plans a call, or records why there is none.
    fn call(
        &mut self,
        context: &Context<'_, 'a>,
        function: &'a Function<'a>,
        creation: Option<Creation>,
    ) -> Option<Call<'a>> {
        context.call(function, creation).map_err(|reason| self.object_to(function, reason)).ok()
    }

    fn stated_phases(
        &mut self,
        library: &Library<'a>,
        context: &Context<'_, 'a>,
        handle: Option<&Handle<'a>>,
        order: &Order,
    ) -> Phases<'a> {
        let mut calls = |steps: &[Step], creates: bool, must_succeed: bool| {
            Vec::from_iter(steps.iter().filter_map(|step| {
                let function = library.interface.function(&step.function)?;
                let creation = handle.filter(|_| creates).map(|handle| handle.delivery(function));
                let must_succeed = must_succeed || step.failure.is_some();
                Some(Call { must_succeed, ..self.call(context, function, creation)? })
            }))
        };
        let phases = Phases {
            constructors: calls(&order.constructors, true, true),
            preparations: calls(&order.preparations, false, true),
            operations: calls(&order.operations, false, false),
            destructors: calls(&order.destructors, false, false),
            is_stated: true,
        };
        if phases.constructors.is_empty() == order.constructors.is_empty()
            && phases.preparations.len() == order.preparations.len()
        {
            return phases;
        }
        for call in phases.calls() {
            self.object_to(call.function, "a function that must precede it is not called");
        }
        Phases::default()
    }

    /// Adds the lives of the objects of one type in one kind of memory, if they can be created. Constructors
    /// share a life if the same functions can use their objects.
    fn guess_lifecycles(&mut self, library: &Library<'a>, handle: &Handle<'a>, memory: Memory) {
        let (context, creating) =
            (Context::new(library, Some(handle), &handle.family), handle.constructors());
        let mut users = handle.family.clone();
        users.retain(|it| {
            handle.position(it).is_some() && creating.iter().all(|(own, _)| own.name != it.name)
        });
        let mut groups = BTreeMap::<Vec<usize>, Vec<Call<'a>>>::new();
        for &(constructor, creation) in creating.iter().filter(|(_, it)| it.memory() == memory) {
            let Some(call) = self.call(&context, constructor, Some(creation)) else { continue };
            let fits = |user: &&Function<'a>| {
                // An encoder and a decoder may share a type, and hang different states from it.
                let is_rival = |(other, how): &(&Function<'a>, Creation)| {
                    matches!(how, Creation::Initialises(_))
                        && other.effects.allocates
                        && std::ptr::eq(other.unit, user.unit)
                };
                let is_foreign = memory == Memory::Caller
                    && !std::ptr::eq(constructor.unit, user.unit)
                    && creating.iter().any(is_rival);
                !is_foreign
                    && !library.knowledge.of(user.name).incompatible.contains(constructor.name)
            };
            groups.entry(users.iter().positions(fits).collect()).or_default().push(call);
        }
        if memory == Memory::Caller
            && creating.is_empty()
            && handle.can_be_declared()
            && handle
                .destructors(memory, &users)
                .iter()
                .any(|it| it.effects.freed_cells() > 0 && handle.takes_only_object(it))
        {
            groups.insert((0..users.len()).collect(), Vec::new());
        }
        for (fitting, constructors) in groups {
            let users = Vec::from_iter(fitting.into_iter().map(|at| users[at]));
            let phases = self.guess_phases(&context, handle, memory, &users);
            self.add_lifecycle(library, handle, Phases { constructors, ..phases });
        }
    }

    /// Divides the `users` of an object into operations and destructors.
    fn guess_phases(
        &mut self,
        context: &Context<'_, 'a>,
        handle: &Handle<'a>,
        memory: Memory,
        users: &[&'a Function<'a>],
    ) -> Phases<'a> {
        let mut calls = Vec::from_iter(users.iter().filter_map(|it| self.call(context, it, None)));
        let single = calls.iter().filter(|it| !it.has_second_object()).map(|it| it.function);
        let destroying = handle.destructors(memory, &Vec::from_iter(single));
        let is_destructor =
            |call: &&Call<'a>| destroying.iter().any(|it| it.name == call.function.name);
        let destructors = calls.iter().filter(is_destructor).cloned().collect();
        calls.retain(|&Call { function, facts, .. }| {
            let at = handle.position(function).expect("a user takes the object");
            let may_move = handle.is_target_of(&function.params[at].ty)
                || function.effects.frees(Origin::Parameter(at));
            if handle.is_freed_by(function)
                || handle.is_finalised_by(function)
                    && !(facts.answered.is_complete
                        && destroying.iter().all(|it| it.name != function.name))
                || facts.spoils_object
            {
                self.object_to(function, MAY_END_LIFE);
                false
            } else if function.is_named(words::RETAINING) && function.uses(at, Use::Written) {
                self.object_to(function, "it seems to count references");
                false
            } else {
                memory == Memory::Library || !may_move
            }
        });
        let preparations = calls
            .extract_if(.., |call| call.facts.is_preparation)
            .map(|call| Call { must_succeed: true, ..call })
            .collect();
        Phases { preparations, operations: calls, destructors, ..Phases::default() }
    }

    fn add_lifecycle(
        &mut self,
        library: &Library<'a>,
        handle: &Handle<'a>,
        mut phases: Phases<'a>,
    ) {
        if phases.calls().next().is_none() {
            return;
        }
        let constructors = Vec::from_iter(phases.constructors.iter().map(|call| call.function));
        let memory = constructors.first().map_or(Memory::Caller, |it| handle.delivery(it).memory());
        for call in
            phases.constructors.extract_if(.., |it| handle.delivery(it.function).memory() != memory)
        {
            self.object_to(
                call.function,
                "its object lies in other memory, so it needs a protocol of its own",
            );
        }
        let members = CallerMembers::of(library.interface, handle, &constructors, memory);
        if !phases.is_stated && members.as_ref().is_some_and(|it| !it.buffers.is_empty()) {
            // A stream is of no use after an error.
            for call in &mut phases.operations {
                call.must_succeed = call.failure == Failure::Negative;
            }
        }
        let needs_free = memory == Memory::Library
            && !phases.destructors.iter().any(|call| handle.is_freed_by(call.function))
            && phases.constructors.iter().all(|call| {
                call.facts.gives_result_away != Some(false)
                    && (call.function.effects.returns_ownership()
                        || call.outcome != Outcome::Creates(Creation::ReturnsPointer))
            });
        let (ty, name, variable) = (handle.ty.clone(), handle.name(), handle.variable());
        let (interface, unit) = (library.interface, handle.family[0].unit);
        let has_known_members = ty.target().and_then(Type::record).is_some_and(|record| {
            std::ptr::eq(unit, &interface.units[interface.host])
                || interface.is_visible(unit, record)
        });
        self.lifecycles.push(Lifecycle {
            ty,
            name,
            variable,
            memory,
            has_known_members,
            members,
            phases,
            needs_free,
        });
    }

    fn guess_global(
        &mut self,
        context: &Context<'_, 'a>,
        functions: &[&'a Function<'a>],
        is_trial: bool,
    ) {
        let sets_up = |it: &Function<'_>| {
            it.writes_globals() && it.is_named(words::CREATING) && it.result.target().is_none()
        };
        let is_unprepared =
            functions.iter().find(|it| sets_up(it) && context.call(it, None).is_err());
        for &function in functions {
            let Some(call) = self.call(context, function, None) else { continue };
            let releases = function.effects.releases(Origin::Global) || call.facts.frees_parts;
            let tears_down = call.is_named_like_end && releases;
            if let Some(setup) = is_unprepared
                && function.effects.uses(Origin::Global).next().is_some()
            {
                self.object_to(function, format!("it may need '{}'", setup.name));
            } else if sets_up(function) {
                // A function such as `timer_create` may be meant to be called again.
                if !function.is_named(words::INITIALISING) && !is_trial {
                    let mut again = call.clone();
                    again.conditions.push(Condition { text: REPEATED.into(), basis: Basis::Guess });
                    self.global.operations.push(again);
                }
                self.global.preparations.push(Call { must_succeed: true, ..call });
            } else if tears_down {
                self.global.destructors.push(call);
            } else {
                self.global.operations.push(call);
            }
        }
    }
}

/// Whether a stated `order` is the life of an object with this `handle`.
fn is_about<'a>(library: &Library<'a>, order: &Order, handle: &Handle<'a>) -> bool {
    let function =
        |step: &Step| library.interface.function(&step.function).expect("it has been checked");
    let belongs = |step: &Step| handle.family.iter().any(|it| it.name == step.function);
    let takes_object = |step: &Step| handle.position(function(step)).is_some();
    let creates = |step: &Step| {
        belongs(step) && handle.position(function(step)).is_none_or(|at| function(step).changes(at))
    };
    let mut later = order.steps().skip(order.constructors.len()).peekable();
    let has_life = !order.constructors.is_empty() || !order.destructors.is_empty();
    has_life
        && order.constructors.iter().all(creates)
        && (later.peek().is_none() || later.any(takes_object))
}

// SPDX-License-Identifier: Apache-2.0
//! Decides what a driver passes to a function, and what it does with the result.
//!
//! [`roles`] pairs arrays with their lengths. The effects of the bodies say which pointers are
//! outputs, how long an argument must live, and who frees it. Answers and runs take precedence.

mod numbers;
mod sizes;

use std::collections::BTreeSet;

use cfa::types::{Kind, Type};

use super::calls::{Argument, Built, Call, Lifetime, Outcome};
use super::effects::{Origin, Use};
use super::handles::{Creation, Handle, Memory};
use super::interface::{Function, Parameter};
use super::knowledge::Facts;
use super::protocol::Library;
use super::records;
use super::status::Failure;
use crate::builder::can_stub;
use crate::code::mentions;
use crate::names::{HeapFunction, Name};
use crate::roles::Role;
use crate::{declared, words};

const TOO_MANY_OBJECTS: &str = "it takes more than two objects";

/// What the calls on one type of objects, or those without an object, have in common.
pub(super) struct Context<'c, 'a> {
    library: &'c Library<'a>,
    handle: Option<&'c Handle<'a>>,
    family: &'c [&'a Function<'a>],
    /// Whether the callbacks that are named like `free` do free. They do not if the library may
    /// also be used without them, since the driver could then not tell who owns an item.
    callbacks_free: bool,
}

impl<'c, 'a> Context<'c, 'a> {
    pub(super) fn new(
        library: &'c Library<'a>,
        handle: Option<&'c Handle<'a>>,
        family: &'c [&'a Function<'a>],
    ) -> Self {
        let constructors = handle.map(Handle::constructors).unwrap_or_default();
        let takes_free = |it: &Function<'_>| takes_callback(it, HeapFunction::Free);
        let is_always_given = handle.is_some() && constructors.iter().all(|(it, _)| takes_free(it));
        let callbacks_free = is_always_given || !family.iter().any(|it| takes_free(it));
        Self { library, handle, family, callbacks_free }
    }

    /// Plans a call, which is that of a constructor if there is a `creation`. Fails with the reason
    /// why the function is left out.
    pub(super) fn call(
        &self,
        function: &'a Function<'a>,
        creation: Option<Creation>,
    ) -> Result<Call<'a>, String> {
        let facts = self.library.knowledge.of(function.name);
        if let Some(reason) = &facts.objection {
            return Err(reason.clone());
        }
        let object = self.handle.and_then(|handle| handle.position(function));
        let mut conditions = function.preconditions.clone();
        if let (Some(object), None) = (object, creation) {
            conditions.retain(|it| it.binds_caller(function, object, self.family));
        }
        conditions.extend(facts.conditions.iter().cloned());
        let positions = 0..function.params.len();
        let mut planner = Planner {
            context: self,
            function,
            facts,
            object,
            copies: self.handle.map(|handle| handle.copies(function)).unwrap_or_default(),
            is_constructor: creation.is_some()
                || self.handle.is_none() && function.is_named(words::CREATING),
            uses: positions.clone().map(|at| self.uses(function, at)).collect(),
            roles: Vec::new(),
            guessed_sizes: BTreeSet::new(),
            unterminated: BTreeSet::new(),
        };
        planner.decide_roles()?;
        let arguments =
            positions.clone().map(|at| planner.argument(at)).collect::<Result<_, _>>()?;
        let outcome = match creation {
            Some(creation) => Outcome::Creates(creation),
            None => planner.outcome()?,
        };
        let ranges = planner.ranges(&conditions);
        let is_allocator = takes_callback(function, HeapFunction::Allocate)
            || takes_callback(function, HeapFunction::Reallocate);
        let call = Call {
            function,
            facts,
            arguments,
            conditions: [ranges, conditions].concat(),
            optional: positions.clone().filter(|&at| planner.is_optional(at)).collect(),
            element_sizes: positions.filter(|&at| planner.is_element_size(at)).collect(),
            outcome,
            failure: facts.failure.unwrap_or(function.effects.failure),
            must_succeed: creation.is_some(),
            is_named_like_end: match self.handle {
                Some(handle) => handle.is_named_like_end(function),
                None => function.is_named(words::DESTROYING) && function.params.is_empty(),
            },
            callbacks_free: self.callbacks_free || is_allocator,
        };
        if call.failure == Failure::Unknown
            && !self.library.is_trial
            && (creation.is_some() || call.transfers_ownership())
        {
            return Err("it is unclear which of its results mean failure".into());
        }
        Ok(call)
    }

    /// The uses of a parameter. Those of a pointer include what the family does with it later.
    fn uses(&self, function: &Function<'a>, at: usize) -> BTreeSet<Use<'a>> {
        let own = || function.effects.uses(Origin::Parameter(at));
        let mut uses = BTreeSet::from_iter(own());
        if function.params[at].ty.target().is_none() {
            return uses;
        }
        for usage in own() {
            if let Use::StoredIn(cell) = usage {
                uses.extend(self.family.iter().flat_map(|it| it.effects.uses(Origin::Cell(cell))));
            }
        }
        // A local structure that holds the pointer may be returned.
        if matches!(function.result.kind, Kind::Record(_)) && uses.contains(&Use::Escapes) {
            uses.insert(Use::Kept);
        }
        uses
    }

    fn is_release(&self, usage: Use<'_>) -> bool {
        usage == Use::Freed || usage == Use::FreedByCallback && self.callbacks_free
    }
}

fn takes_callback(function: &Function<'_>, wanted: HeapFunction) -> bool {
    let mut pointers = function.params.iter().filter(|it| it.ty.signature().is_some());
    pointers.any(|it| HeapFunction::named(it.name) == Some(wanted))
}

/// Plans one call. Parameters are identified by their positions.
struct Planner<'p, 'a> {
    context: &'p Context<'p, 'a>,
    function: &'a Function<'a>,
    facts: &'a Facts,
    object: Option<usize>,
    /// The parameters that take an object by value.
    copies: Vec<usize>,
    is_constructor: bool,
    uses: Vec<BTreeSet<Use<'a>>>,
    roles: Vec<Role>,
    /// The pointers that might need more memory than their roles give them.
    guessed_sizes: BTreeSet<usize>,
    /// The arrays that have a length, and might need a terminator too.
    unterminated: BTreeSet<usize>,
}

impl<'a> Planner<'_, 'a> {
    /// Whether a parameter has one of the `uses`.
    fn has(&self, at: usize, uses: &[Use<'a>]) -> bool {
        uses.iter().any(|usage| self.uses[at].contains(usage))
    }

    fn is_handle(&self, ty: &Type) -> bool {
        self.context.handle.is_some_and(|handle| handle.is(ty))
    }

    /// Whether a parameter is a pointer that may be null.
    fn is_optional(&self, at: usize) -> bool {
        let (function, facts) = (self.function, self.facts);
        let Parameter { name, ty, .. } = &function.params[at];
        if !ty.is_pointer() || facts.nullable.contains(*name) {
            return ty.is_pointer();
        }
        let promises = function.unit.promises(function.name);
        let is_declared = promises.is_some_and(|it| it.nullable.contains(&c_spec::Parameter(at)));
        let is_forbidden = promises.is_some_and(|it| declared::forbids_null(it, at))
            || facts.speaks_of(name)
            || facts.postconditions.iter().any(|it| mentions(it, name));
        // What happens to a stored object or the end of an array says nothing about the argument.
        let is_tested = match self.roles[at] {
            Role::Given | Role::End(_) => function.uses(at, Use::NullTested),
            _ => self.has(at, &[Use::NullTested]),
        };
        let is_asserted = function.preconditions.iter().any(|it| it.mentions(name));
        let is_documented =
            self.context.library.interface.documentation.permits_null(function.name, at);
        (is_declared || is_documented || is_tested && !is_asserted)
            && !is_forbidden
            && !self.context.library.is_trial
    }

    fn argument(&self, at: usize) -> Result<Argument<'a>, String> {
        let Parameter { name, ty, .. } = &self.function.params[at];
        if let Some(rank) = self.copies.iter().position(|&it| it == at) {
            return match rank {
                0 => Ok(Argument::Object),
                1 => Ok(Argument::SecondObject),
                _ => Err(TOO_MANY_OBJECTS.into()),
            };
        }
        if self.object == Some(at) || self.is_handle(ty) {
            return self.object_argument(at);
        }
        let is_kept = self.has(at, &[Use::Kept]);
        let is_stated = self.facts.lifetimes.contains_key(*name);
        if self.function.effects.frees(Origin::Parameter(at)) && !is_kept && !is_stated {
            return Err(format!("it frees '{name}', whose origin is unknown"));
        }
        let target = ty.target().unwrap_or(ty);
        let is_named_handle = ty.name.is_some() && self.is_made_by_library(target, ty);
        let is_valid = match &self.roles[at] {
            _ if ty.target().is_some() && self.facts.values.contains_key(*name) => true,
            Role::Value if self.is_release_flag(at) && self.context.library.is_trial => {
                return Ok(Argument::Constant(1));
            }
            Role::Object if let Some(output) = self.output(at) => return Ok(output),
            Role::Value | Role::Object if let Some(producer) = self.producer(target) => {
                if is_kept && ty.target().is_some() {
                    return Err(self.cannot_build(at));
                }
                return Ok(Argument::ProducedBy(producer));
            }
            _ if is_named_handle => false,
            Role::Value => self.can_fill(ty),
            Role::Object => target.target().is_none() && self.can_fill(target),
            Role::Array(_) if self.is_output(at) => target
                .record()
                .is_none_or(|it| self.context.library.interface.is_visible(self.function.unit, it)),
            Role::Array(_) => target.is_byte() || self.can_fill(target),
            Role::Opaque => ty.is_void_pointer() && !self.has(at, &[Use::Structure]),
            Role::Callback if !ty.signature().is_some_and(|it| can_stub(name, it)) => {
                return Err(format!("it is unclear what '{name}' must do when it is called"));
            }
            Role::Length | Role::Cursor(_) | Role::End(_) | Role::Callback | Role::Stream => true,
            Role::Within(_) | Role::AtMost(_) | Role::Dimension | Role::Given => false,
        };
        if !is_valid {
            return Err(self.cannot_build(at));
        }
        Ok(Argument::Built(Built {
            role: self.roles[at].clone(),
            lifetime: self.lifetime(at),
            is_output: self.is_output(at),
            is_size_guessed: self.guessed_sizes.contains(&at),
            may_need_terminator: self.unterminated.contains(&at),
        }))
    }

    /// Whether the function writes an array, and does not look at what it held before.
    fn is_output(&self, at: usize) -> bool {
        let function = self.function;
        let is_storage = self.is_constructor && self.has(at, &[Use::Kept]);
        let has_structures =
            function.params[at].ty.target().is_some_and(|it| !it.is_byte() && !it.is_number());
        let is_read = if has_structures {
            function.needed_members(at).next().is_some() && !is_storage
        } else {
            self.has(at, &[Use::Read, Use::Escapes])
        };
        self.has(at, &[Use::Written]) && !is_read
    }

    /// Whether valid values of the type `target`, to which `pointer` points, come from the library.
    fn is_made_by_library(&self, target: &Type, pointer: &Type) -> bool {
        let mut handles = self.context.library.handles.iter();
        handles.any(|handle| {
            // Any bytes are a valid union or array of numbers, whoever else may set them.
            let is_plain = target.record().is_some_and(|record| record.is_union);
            let is_returned = handle.family.iter().any(|it| handle.is(&it.result));
            handle.is(pointer) && (is_returned || !is_plain && !handle.constructors().is_empty())
        })
    }

    fn can_fill(&self, ty: &Type) -> bool {
        records::can_fill(self.context.library.interface, self.function.unit, ty)
            && !self.is_made_by_library(ty, &ty.pointer())
    }

    /// A function that needs at most the object to make a structure, as for default settings.
    fn producer(&self, structure: &Type) -> Option<&'a Function<'a>> {
        let handle = self.context.library.handles.iter().find(|it| it.is(&structure.pointer()))?;
        let has_object = self.object.is_some() && !self.is_constructor;
        let is_simple = |(function, creation): &(&Function<'a>, Creation)| match (
            creation,
            &function.params[..],
        ) {
            _ if function.effects.allocates || function.name == self.function.name => false,
            (Creation::ReturnsValue, []) | (Creation::Initialises(_), [_]) => true,
            (Creation::ReturnsValue, [only]) => has_object && self.is_handle(&only.ty),
            _ => false,
        };
        handle.constructors().into_iter().find(is_simple).map(|(function, _)| function)
    }

    fn cannot_build(&self, at: usize) -> String {
        let ty = &self.function.params[at].ty;
        let is_managed = ty.record().is_some() && self.is_made_by_library(ty, &ty.pointer());
        let ty = ty.declare("").unwrap_or_default();
        if is_managed {
            return format!(
                "it takes a '{ty}' by value, and it is unclear who owns its members afterwards"
            );
        }
        format!("it is unclear how to get a valid '{ty}' for it")
    }

    fn object_argument(&self, at: usize) -> Result<Argument<'a>, String> {
        let (function, params) = (self.function, &self.function.params);
        let objects = params.iter().filter(|it| self.is_handle(&it.ty)).count();
        let is_first = self.object == Some(at);
        if !self.is_handle(&params[at].ty) && (function.uses(at, Use::Array) || objects > 0) {
            Err(self.cannot_build(at))
        } else if function.uses(at, Use::Array)
            && params[at].ty.target().is_some_and(|it| it.record().is_some())
            && !function.changes(at)
            && params.get(at + 1).is_some_and(|next| Name::new(next.name).is_length())
        {
            Err("it takes an array of objects".into())
        } else if objects > 2 {
            Err(TOO_MANY_OBJECTS.into())
        } else if objects > 1 && function.uses(at, Use::Kept) {
            Err("it links one object to another".into())
        } else if is_first {
            Ok(Argument::Object)
        } else if function.effects.frees(Origin::Parameter(at)) {
            Err("it frees its second object".into())
        } else {
            Ok(Argument::SecondObject)
        }
    }

    fn lifetime(&self, at: usize) -> Lifetime {
        let Parameter { name, ty, .. } = &self.function.params[at];
        let target = ty.target().unwrap_or(ty);
        let has_memory = matches!(
            self.roles[at],
            Role::Object | Role::Array(_) | Role::Cursor(_) | Role::Opaque | Role::Stream
        );
        let keeps_part = self.function.unit.has_pointer(target)
            && (self.is_constructor || self.function.effects.has(Origin::Inside(at), Use::Kept));
        // An object may remember how far it has filled an array of structures, such as tokens.
        let is_filled_further = matches!(self.roles[at], Role::Array(_))
            && target.record().is_some()
            && self.is_output(at);
        let is_stored = has_memory && self.has(at, &[Use::Kept]) || keeps_part || is_filled_further;
        let has_state = self.context.handle.is_some() || self.function.writes_globals();
        let guess = if !is_stored || !has_state {
            Lifetime::Call
        } else if self.uses[at].iter().any(|&usage| self.context.is_release(usage)) {
            Lifetime::Transferred
        } else {
            Lifetime::Object
        };
        let lifetime = self.facts.lifetimes.get(*name).copied().unwrap_or(guess);
        // An item is static.
        if lifetime == Lifetime::Object && self.roles[at] == Role::Opaque {
            Lifetime::Call
        } else {
            lifetime
        }
    }

    /// The argument for a pointer to one pointer or structure, if the function only writes that.
    fn output(&self, at: usize) -> Option<Argument<'a>> {
        let function = self.function;
        let target = function.params[at].ty.target().filter(|it| !it.is_number())?;
        let is_input =
            function.needed_members(at).next().is_some() || !function.uses(at, Use::Written);
        let is_allocated = function.uses(at, Use::ReceivesAllocation);
        let needs_destructor = match target.target() {
            Some(inner) => is_allocated && function.unit.has_pointer(inner),
            None => function.unit.has_pointer(target) && function.effects.allocates,
        };
        let interface = self.context.library.interface;
        let can_declare = target.declare("").is_some()
            && target
                .record()
                .is_none_or(|it| !it.is_union && interface.is_visible(function.unit, it));
        let is_valid =
            can_declare && !is_input && !needs_destructor && !function.uses(at, Use::Kept);
        is_valid.then_some(Argument::Output { is_allocated })
    }

    fn outcome(&self) -> Result<Outcome<'a>, String> {
        let Function { result, effects, unit, .. } = self.function;
        let unclear = || "it is unclear how to release its result".to_owned();
        let Some(target) = result.target() else {
            let may_own = unit.has_pointer(result) && effects.allocates;
            return if may_own { Err(unclear()) } else { Ok(Outcome::Borrowed) };
        };
        if let Some(object) = self.object.map(Origin::Parameter)
            && self.is_handle(result)
            && !effects.result.is_empty()
        {
            if effects.frees(object) {
                return if effects.returns_allocation() {
                    Ok(Outcome::Replaces)
                } else {
                    Err(unclear())
                };
            }
            if effects.returns_allocation() && effects.has(object, Use::Kept) {
                return Err("it links one object to another".into());
            }
        }
        let is_given_away = effects.returns_ownership() || self.removes_owned_item();
        if !is_given_away || self.facts.gives_result_away == Some(false) {
            return Ok(Outcome::Borrowed);
        }
        if effects.result.iter().any(|it| matches!(it, Origin::Parameter(_))) {
            return Err(unclear());
        }
        if let Some(handle) = self.context.library.handles.iter().find(|it| it.is(result)) {
            let is_plain = |it: &&Function<'a>| {
                handle.is_freed_by(it) && matches!(&it.params[..], [only] if handle.is(&only.ty))
            };
            if let Some(destructor) =
                handle.destructors(Memory::Library, &handle.family).into_iter().find(is_plain)
            {
                return Ok(Outcome::ReleasedBy(destructor.name));
            }
        }
        if unit.has_pointer(target) || matches!(target.kind, Kind::Incomplete) {
            return Err(unclear());
        }
        Ok(Outcome::ReleasedBy("free"))
    }

    /// Whether the function takes out and returns something that the library would otherwise free.
    fn removes_owned_item(&self) -> bool {
        let is_owned = |&origin: &Origin<'a>| {
            let mut uses = self.context.family.iter().flat_map(|it| it.effects.uses(origin));
            matches!(origin, Origin::Cell(_)) && uses.any(|usage| self.context.is_release(usage))
        };
        let effects = &self.function.effects;
        let gives_up = self.facts.gives_result_away == Some(true)
            && self.object.is_some_and(|at| self.function.changes(at))
            || self.object.is_some_and(|at| effects.frees(Origin::Parameter(at)));
        gives_up && effects.result.iter().any(is_owned)
    }
}

// SPDX-License-Identifier: Apache-2.0
//! Decides what a driver passes to a function, and what it does with the result.
//!
//! [`roles`] pairs arrays with their lengths. The effects of the bodies say which pointers are
//! outputs, how long an argument must live, who frees it, and which numbers the caller must limit.

use std::collections::BTreeSet;

use super::callbacks::{self, Behaviour, Callback};
use super::calls::{
    Argument, Buffer, Call, Count, ELEMENT_SIZE, Lifetime, Outcome, ROOM_EXTRA, Values,
};
use super::conditions::{self, Condition};
use super::effects::{Origin, Use};
use super::handles::{Creation, Handle, Memory};
use super::interface::{Function, Parameter};
use super::status::Failure;
use super::words::{self, HeapFunction};
use crate::names::Name;
use crate::roles::{self, Array, Extent, Role, Slot, Usage};
use crate::types::{Kind, Type};

/// What the calls on one type of objects, or those without an object, have in common.
pub(super) struct Context<'c, 'a> {
    handle: Option<&'c Handle<'a>>,
    handles: &'c [Handle<'a>],
    family: &'c [&'a Function<'a>],
    /// Whether a constructor takes the size of an element, so that lengths count elements.
    is_generic: bool,
    /// Whether the callbacks that are named like `free` do free. They do not if the library may
    /// also be used without them, since the driver could then not tell who owns an item.
    callbacks_free: bool,
}

impl<'c, 'a> Context<'c, 'a> {
    pub(super) fn new(
        handle: Option<&'c Handle<'a>>,
        handles: &'c [Handle<'a>],
        family: &'c [&'a Function<'a>],
    ) -> Self {
        let constructors = handle.map(Handle::constructors).unwrap_or_default();
        let takes_free = |it: &Function<'_>| takes_callback(it, HeapFunction::Free);
        let is_always_given = handle.is_some() && constructors.iter().all(|(it, _)| takes_free(it));
        Self {
            handle,
            handles,
            family,
            is_generic: constructors.iter().any(|(it, _)| it.params.iter().any(is_element_size)),
            callbacks_free: is_always_given || !family.iter().any(|it| takes_free(it)),
        }
    }

    /// Plans a call, which is that of a constructor if there is a `creation`. Fails with the reason
    /// why the function is left out.
    pub(super) fn call(
        &self,
        function: &'a Function<'a>,
        creation: Option<Creation>,
    ) -> Result<Call<'a>, String> {
        let object = self.handle.and_then(|handle| handle.position(function));
        let mut conditions = function.preconditions.clone();
        if let (Some(object), None) = (object, creation) {
            conditions.retain(|it| it.binds_caller(function, object, self.family));
            conditions.extend(conditions::conventional(function, object, self.family));
        }
        let positions = 0..function.params.len();
        let mut planner = Planner {
            context: self,
            function,
            object,
            is_constructor: creation.is_some()
                || self.handle.is_none() && function.is_named(words::CREATING),
            conditions: &conditions,
            uses: positions.clone().map(|at| self.uses(function, at)).collect(),
            roles: Vec::new(),
        };
        planner.roles = planner.roles();
        let arguments = positions.map(|at| planner.argument(at)).collect::<Result<_, _>>()?;
        let outcome = match creation {
            Some(creation) => Outcome::Creates(creation),
            None => planner.outcome()?,
        };
        let bounds = planner.offset_bounds();
        conditions.extend(bounds);
        let call = Call { function, arguments, conditions, outcome };
        if function.effects.failure == Failure::Unknown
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
    let mut pointers = function.params.iter().filter(|it| callbacks::signature(&it.ty).is_some());
    pointers.any(|it| HeapFunction::named(it.name) == Some(wanted))
}

fn is_element_size(param: &Parameter<'_>) -> bool {
    let name = Name::new(param.name);
    param.ty.integer().is_some() && name.has(words::ELEMENTS) && name.has(words::SIZES)
}

/// Plans one call. Parameters are identified by their positions.
struct Planner<'p, 'a> {
    context: &'p Context<'p, 'a>,
    function: &'a Function<'a>,
    object: Option<usize>,
    is_constructor: bool,
    conditions: &'p [Condition],
    uses: Vec<BTreeSet<Use<'a>>>,
    roles: Vec<Role>,
}

impl<'a> Planner<'_, 'a> {
    /// Whether a parameter has one of the `uses`.
    fn has(&self, at: usize, uses: &[Use<'a>]) -> bool {
        uses.iter().any(|usage| self.uses[at].contains(usage))
    }

    fn is_handle(&self, ty: &Type<'_>) -> bool {
        self.context.handle.is_some_and(|handle| handle.is(ty))
    }

    fn roles(&self) -> Vec<Role> {
        let slots = self.function.params.iter().enumerate().map(|(at, param)| {
            let usage = match param.ty.target() {
                Some(_) if self.has(at, &[Use::Array]) => Usage::Indexed,
                None if self.has(at, &[Use::Tested, Use::Offset]) => Usage::Compared,
                _ => Usage::Unknown,
            };
            Slot { name: Name::new(param.name), ty: param.ty.clone(), usage }
        });
        let slots = Vec::from_iter(slots);
        roles::of_parameters(&slots, (0..slots.len()).map(|at| self.evident_role(at)).collect())
    }

    /// The role of a parameter that must not be paired with another by its name or position.
    fn evident_role(&self, at: usize) -> Option<Role> {
        let param = &self.function.params[at];
        let Some(target) = param.ty.target() else {
            return is_element_size(param).then_some(Role::Value);
        };
        if self.object == Some(at) || self.is_handle(&param.ty) {
            return Some(Role::Object);
        }
        if let Some(length) = param.declared_length.as_ref().filter(|it| it.parse::<u32>().is_ok())
        {
            let extent = Extent::Declared(length.clone());
            return Some(Role::Array(Array { extent, is_terminated: false }));
        }
        if target.target().is_some()
            && (self.has(at, &[Use::ReceivesAllocation])
                || self.function.effects.frees(Origin::Inside(at)))
        {
            return Some(Role::Object);
        }
        if self.has(at, &[Use::Array, Use::Escapes]) || Name::new(param.name).is_end() {
            return None;
        }
        let is_accessed = self.has(at, &[Use::Read, Use::Written]);
        if matches!(target.kind, Kind::Void) {
            return (!is_accessed).then_some(Role::Opaque);
        }
        let is_output = self.has(at, &[Use::Written]) && !self.has(at, &[Use::Read, Use::Kept]);
        let is_set_first = is_accessed
            && self.function.uses(at, Use::SetsAll)
            && self.function.needed_members(at).next().is_none();
        (is_output || is_set_first).then_some(Role::Object)
    }

    fn argument(&self, at: usize) -> Result<Argument<'a>, String> {
        let Parameter { name, ty, .. } = &self.function.params[at];
        if self.object == Some(at) || self.is_handle(ty) {
            return self.object_argument(at);
        }
        if self.function.effects.frees(Origin::Parameter(at)) && !self.has(at, &[Use::Kept]) {
            return Err(format!("it frees '{name}', whose origin is unknown"));
        }
        let unknown_callback = || format!("it is unclear what '{name}' must do when it is called");
        if callbacks::is_table(self.function.unit, ty) && !self.function.uses(at, Use::Written) {
            return callbacks::table(self.function.unit, ty)
                .map(Argument::Table)
                .ok_or_else(unknown_callback);
        }
        let is_named_handle = ty.name.is_some() && self.context.handles.iter().any(|it| it.is(ty));
        match &self.roles[at] {
            _ if is_named_handle => Err(self.cannot_build(at)),
            Role::Value => self.number(at),
            Role::Length => {
                Ok(Argument::Number(Values::Quantity { is_positive: self.is_capacity(at) }))
            }
            Role::Array(array) | Role::Cursor(array) => self.buffer(at, array),
            Role::End(buffer) => Ok(Argument::End(*buffer)),
            Role::Object => self.single_object(at),
            Role::Opaque => self.opaque(at),
            Role::Callback => self.callback(at).ok_or_else(unknown_callback),
            Role::Stream if !self.has(at, &[Use::Kept]) => Ok(Argument::Stream),
            Role::Stream | Role::Within(_) | Role::AtMost(_) | Role::Dimension => {
                Err(self.cannot_build(at))
            }
        }
    }

    fn cannot_build(&self, at: usize) -> String {
        let ty = self.function.params[at].ty.declare("").unwrap_or_default();
        format!("it is unclear how to get a valid '{ty}' for it")
    }

    fn object_argument(&self, at: usize) -> Result<Argument<'a>, String> {
        let (function, params) = (self.function, &self.function.params);
        let objects = params.iter().filter(|it| self.is_handle(&it.ty)).count();
        let is_first = self.object == Some(at);
        if !self.is_handle(&params[at].ty) && (function.uses(at, Use::Array) || objects > 0) {
            Err(self.cannot_build(at))
        } else if objects > 2 {
            Err("it takes more than two objects".into())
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

    /// The buffers whose length is the parameter `length`.
    fn measured_by(&self, length: usize) -> impl Iterator<Item = usize> {
        (0..self.roles.len()).filter(move |&at| {
            matches!(&self.roles[at], Role::Array(array) if array.extent == Extent::Length(length))
        })
    }

    /// Whether `length` is the size of the memory that a new object works in.
    fn is_capacity(&self, length: usize) -> bool {
        let is_storage = |at| {
            self.has(at, &[Use::Kept])
                && self.function.params[at].ty.target().is_some_and(|it| !it.qualifiers.constant)
        };
        self.is_constructor && self.measured_by(length).any(is_storage)
    }

    fn number(&self, at: usize) -> Result<Argument<'a>, String> {
        let param = &self.function.params[at];
        let name = Name::new(param.name);
        let is_flag = self.has(at, &[Use::ReleaseFlag])
            && !self
                .has(at, &[Use::Tested, Use::Offset, Use::Masked, Use::AllocationSize, Use::Kept]);
        let values = match param.ty.kind {
            Kind::Bool | Kind::Integer(_) if is_flag => return Ok(Argument::Constant(1)),
            Kind::Integer(_) if is_element_size(param) => {
                return Ok(Argument::Constant(ELEMENT_SIZE));
            }
            Kind::Bool => Values::Any,
            Kind::Float | Kind::Double => Values::Moderate,
            Kind::Enum(items) => {
                let mut names = Vec::from_iter(items.iter().map(|&(name, _)| name));
                names.pop_if(|last| items.len() > 2 && Name::new(last).has(words::SENTINELS));
                Values::Enumerators(names)
            }
            Kind::Integer(integer) => {
                let is_quantity = integer.is_size || name.is_length() || name.is_position();
                if is_quantity || integer.ty.bits > 8 {
                    self.require_known_range(at, is_quantity)?;
                }
                self.integer_values(at, is_quantity)
            }
            _ => return Err(self.cannot_build(at)),
        };
        Ok(Argument::Number(values))
    }

    /// The conditions that keep the offsets of a function without an object within its only buffer.
    fn offset_bounds(&self) -> Vec<Condition> {
        let params = &self.function.params;
        let numbers = |role: Role| {
            (0..params.len()).filter(move |&at| self.roles[at] == role && params[at].ty.is_number())
        };
        let (&[length], None) = (&Vec::from_iter(numbers(Role::Length))[..], self.context.handle)
        else {
            return Vec::new();
        };
        // An index may be out of range, since a function that does not test it is left out.
        let is_prefix = |&at: &usize| {
            self.has(at, &[Use::Offset])
                && !self.has(at, &[Use::Bounded])
                && Name::new(params[at].name).is_length()
        };
        let bound = |at: usize| format!("{} <= {}", params[at].name, params[length].name);
        numbers(Role::Value)
            .filter(is_prefix)
            .map(|at| Condition { text: bound(at), is_asserted: false })
            .collect()
    }

    fn is_in_condition(&self, at: usize) -> bool {
        self.conditions.iter().any(|it| it.mentions(self.function.params[at].name))
    }

    fn integer_values(&self, at: usize, is_quantity: bool) -> Values<'a> {
        let is_limited = self.has(at, &[Use::Bounded]) || self.is_in_condition(at);
        let is_wide =
            self.function.params[at].ty.integer().is_some_and(|it| it.ty.signed && it.ty.bits > 16);
        let may_overflow = is_wide
            && self.has(at, &[Use::Arithmetic])
            && !self.has(at, &[Use::Tested, Use::Masked]);
        let is_bit_index = self.has(at, &[Use::Masked]) && self.has(at, &[Use::Offset]);
        if self.has(at, &[Use::ShiftCount]) && !is_limited && !is_bit_index {
            Values::ShiftCount
        } else if is_quantity || may_overflow || self.has(at, &[Use::AllocationSize, Use::Divisor])
        {
            let is_size =
                self.is_constructor && !Name::new(self.function.params[at].name).is_position();
            let is_positive =
                is_size && !self.has(at, &[Use::Tested]) || self.has(at, &[Use::Divisor]);
            Values::Quantity { is_positive }
        } else {
            Values::Any
        }
    }

    /// Fails if the function relies on its caller for the range of an integer.
    fn require_known_range(&self, at: usize, is_quantity: bool) -> Result<(), String> {
        let name = self.function.params[at].name;
        let is_capacity = Name::new(name).is_capacity() || Name::new(name).has(&["max"]);
        let may_be_size = self.has(at, &[Use::Factor]) || is_capacity && !self.is_constructor;
        if may_be_size && self.roles.contains(&Role::Length) {
            return Err(format!("the size of its buffer may depend on '{name}'"));
        }
        if self.is_constructor
            || self.is_in_condition(at)
            || self.has(at, &[Use::Tested, Use::AllocationSize])
        {
            Ok(())
        } else if self.has(at, &[Use::Asserted]) {
            Err(format!("it asserts something about '{name}', but not at its start"))
        } else if conditions::is_untested_offset(self.function, at) {
            Err(format!("it uses '{name}' as an offset without testing it"))
        } else if is_quantity
            && self.has(at, &[Use::Kept])
            && self.uses[at].iter().any(Use::is_store_in_member)
        {
            Err(format!("it stores '{name}' without testing it"))
        } else {
            Ok(())
        }
    }

    fn lifetime(&self, at: usize) -> Lifetime {
        let is_stored = self.has(at, &[Use::Kept])
            || matches!(self.roles[at], Role::Cursor(_)) && self.is_constructor;
        let has_state = self.context.handle.is_some() || self.function.writes_globals();
        if !is_stored || !has_state {
            Lifetime::Call
        } else if self.uses[at].iter().any(|&usage| self.context.is_release(usage)) {
            Lifetime::Transferred
        } else {
            Lifetime::Object
        }
    }

    fn is_generic(&self) -> bool {
        self.context.is_generic || self.function.params.iter().any(is_element_size)
    }

    fn buffer(&self, at: usize, array: &Array) -> Result<Argument<'a>, String> {
        let element =
            self.function.params[at].ty.target().expect("an array is passed as a pointer");
        let is_cursor = matches!(self.roles[at], Role::Cursor(_));
        let element = element.target().filter(|_| is_cursor).unwrap_or(element);
        let is_read = self.has(at, &[Use::Read]) && !self.has(at, &[Use::Written]);
        let element_size = match element.kind {
            Kind::Void if self.is_generic() => Some(ELEMENT_SIZE),
            Kind::Void => Some(1),
            Kind::Integer(integer) => Some(integer.ty.bits / 8),
            _ if is_read || element.declare("").is_none() => return Err(self.cannot_build(at)),
            _ => None,
        };
        let count = self.count(at, array, element)?;
        let mut lifetime = self.lifetime(at);
        // An object may remember how far it has filled an array of structures, such as tokens.
        if lifetime == Lifetime::Call && element_size.is_none() && self.object.is_some() {
            lifetime = Lifetime::Object;
        }
        if matches!(count, Count::RoomFor(_)) && lifetime != Lifetime::Call {
            return Err(self.unknown_size(at));
        }
        let is_terminated = matches!(count, Count::Parameter(_))
            && element_size == Some(1)
            && (array.is_terminated || self.has(at, &[Use::String]));
        Ok(Argument::Buffer(Buffer { count, element_size, is_terminated, is_cursor, lifetime }))
    }

    fn unknown_size(&self, at: usize) -> String {
        format!("nothing tells the size of '{}'", self.function.params[at].name)
    }

    /// Whether a parameter is a string that the function does not change.
    fn is_input_string(&self, at: usize) -> bool {
        let is_text =
            |it: &Type<'_>| it.is_byte() && (it.is_character() || self.has(at, &[Use::String]));
        matches!(self.roles[at], Role::Array(_))
            && self.function.params[at].ty.target().is_some_and(is_text)
            && !self.function.uses(at, Use::Written)
    }

    fn count(&self, at: usize, array: &Array, element: &Type<'a>) -> Result<Count, String> {
        let is_output = self.function.uses(at, Use::Written);
        let is_measured_string =
            |at| self.is_input_string(at) && self.function.uses(at, Use::String);
        match &array.extent {
            Extent::Declared(length) => {
                length.parse().map(Count::Fixed).map_err(|_| self.unknown_size(at))
            }
            &Extent::Length(length) => {
                let others = Vec::from_iter(self.measured_by(length).filter(|&other| other != at));
                if !others.is_empty() && is_measured_string(at) {
                    Ok(Count::String)
                } else if is_output && !others.into_iter().all(is_measured_string) {
                    Ok(Count::RoomFor(length))
                } else {
                    Ok(Count::Parameter(length))
                }
            }
            _ if self.roles.contains(&Role::End(at)) => Ok(Count::Any),
            _ if self.is_input_string(at) => Ok(Count::String),
            _ if is_output => {
                let length = self.roles.iter().position(|role| *role == Role::Length);
                let input =
                    length.or_else(|| (0..self.roles.len()).find(|&it| self.is_input_string(it)));
                let is_edited = element.is_character()
                    && element.is_byte()
                    && (self.has(at, &[Use::String])
                        || self.function.needed_members(at).next().is_some());
                match input {
                    Some(input) => Ok(Count::RoomFor(input)),
                    None if is_edited && self.object.is_none() => Ok(Count::String),
                    None if self.function.is_named(words::FINISHING) => {
                        Ok(Count::Fixed(ROOM_EXTRA))
                    }
                    None => Err(self.unknown_size(at)),
                }
            }
            _ => Err(self.unknown_size(at)),
        }
    }

    /// The argument for a pointer to one number, pointer or structure.
    fn single_object(&self, at: usize) -> Result<Argument<'a>, String> {
        let function = self.function;
        let target = function.params[at].ty.target().expect("an object is passed as a pointer");
        let is_input = function.needed_members(at).next().is_some() || !function.changes(at);
        let is_allocated = function.uses(at, Use::ReceivesAllocation);
        let needs_destructor = match target.target() {
            Some(inner) => is_allocated && function.unit.has_pointer(inner),
            None => function.unit.has_pointer(target) && function.effects.allocates,
        };
        let is_valid = target.declare("").is_some() && (target.is_number() || !is_input);
        if !is_valid || needs_destructor || function.uses(at, Use::Kept) {
            return Err(self.cannot_build(at));
        }
        Ok(Argument::Output { is_allocated })
    }

    /// The argument for a `void *` without a length.
    fn opaque(&self, at: usize) -> Result<Argument<'a>, String> {
        let is_void = self.function.params[at].ty.target().is_some_and(Type::is_byte);
        if !is_void || self.has(at, &[Use::Structure]) {
            return Err(self.cannot_build(at));
        }
        let lifetime = self.lifetime(at);
        let is_accessed = self.has(at, &[Use::Read, Use::Written, Use::Array, Use::Escapes]);
        let (count, element_size) = if self.has(at, &[Use::String]) {
            (Count::String, 1)
        } else if is_accessed && (!self.is_generic() || lifetime != Lifetime::Call) {
            return Err(self.unknown_size(at));
        } else if is_accessed || lifetime == Lifetime::Transferred {
            (Count::Fixed(1), ELEMENT_SIZE)
        } else {
            return Ok(Argument::Item);
        };
        Ok(Argument::Buffer(Buffer {
            count,
            element_size: Some(element_size),
            is_terminated: false,
            is_cursor: false,
            lifetime,
        }))
    }

    fn callback(&self, at: usize) -> Option<Argument<'a>> {
        let param = &self.function.params[at];
        let mut callback = Callback::new(param.name, &param.ty)?;
        let is_allocator = takes_callback(self.function, HeapFunction::Allocate)
            || takes_callback(self.function, HeapFunction::Reallocate);
        if matches!(callback.behaviour, Behaviour::Frees(_))
            && !self.context.callbacks_free
            && !is_allocator
        {
            callback.behaviour = Behaviour::Nothing;
        }
        Some(Argument::Callback(callback))
    }

    fn outcome(&self) -> Result<Outcome<'a>, String> {
        let Function { result, effects, unit, .. } = self.function;
        let unclear = || "it is unclear how to release its result".to_owned();
        let Some(target) = result.target() else {
            let may_own = unit.has_pointer(result) && effects.allocates;
            return if may_own { Err(unclear()) } else { Ok(Outcome::Ignored) };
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
        if !effects.returns_ownership() && !self.removes_owned_item() {
            return Ok(Outcome::Ignored);
        }
        if effects.result.iter().any(|it| matches!(it, Origin::Parameter(_))) {
            return Err(unclear());
        }
        if let Some(handle) = self.context.handles.iter().find(|it| it.is(result)) {
            let is_plain = |it: &&Function<'a>| {
                handle.is_freed_by(it) && matches!(&it.params[..], [only] if handle.is(&only.ty))
            };
            if let Some(destructor) = handle.destructors(Memory::Library).into_iter().find(is_plain)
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
        let gives_up = self.function.is_named(words::REMOVING) && !self.is_generic()
            || self.object.is_some_and(|at| effects.frees(Origin::Parameter(at)));
        gives_up && effects.result.iter().any(is_owned)
    }
}

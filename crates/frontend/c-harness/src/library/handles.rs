// SPDX-License-Identifier: Apache-2.0
//! The types of the objects that a library manages, and the functions that create and destroy them.

use cfa::types::{Kind, Type};
use itertools::Itertools;

use super::effects::{Origin, RELEASES, Use};
use super::interface::Function;
use super::knowledge::Knowledge;
use super::records;
use crate::names::Name;
use crate::words;

/// How a constructor delivers its object. A number is the position of a parameter.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Creation {
    /// `T *create(void)`
    ReturnsPointer,
    /// `int create(T **result)`
    StoresPointer(usize),
    /// `T create(void)`
    ReturnsValue,
    /// `void init(T *object)`
    Initialises(usize),
}

/// Who provides the memory of an object.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Memory {
    Library,
    Caller,
}

impl Creation {
    pub(super) fn memory(self) -> Memory {
        match self {
            Self::ReturnsPointer | Self::StoresPointer(_) => Memory::Library,
            Self::ReturnsValue | Self::Initialises(_) => Memory::Caller,
        }
    }
}

/// A pointer type by which callers refer to the objects of a library.
pub(super) struct Handle<'a> {
    pub(super) ty: Type,
    /// The functions that take or return the type.
    pub(super) family: Vec<&'a Function<'a>>,
    knowledge: &'a Knowledge,
}

impl<'a> Handle<'a> {
    /// The pointers to structures among the parameters and results, and the other pointers that
    /// have a typedef name and that the library allocates.
    pub(super) fn all(functions: &'a [Function<'a>], knowledge: &'a Knowledge) -> Vec<Self> {
        let mut handles = Vec::<Self>::new();
        for function in functions {
            let params = function.params.iter().map(|param| &param.ty);
            let types = params.flat_map(|ty| [Some(ty), ty.target()]).flatten();
            let mut types = Vec::from_iter(types.filter(|ty| is_structure_pointer(ty)));
            let result = &function.result;
            let is_named_pointer = result.target().is_some() && result.name.is_some();
            if function.effects.returns_ownership()
                && (is_named_pointer || is_structure_pointer(result))
            {
                types.push(result);
            }
            for ty in types {
                if !handles.iter().any(|it| it.is(ty)) && !records::is_table(function.unit, ty) {
                    handles.push(Self::new(ty, functions, knowledge));
                }
            }
        }
        handles
    }

    fn new(ty: &Type, functions: &'a [Function<'a>], knowledge: &'a Knowledge) -> Self {
        let ty = match ty.target() {
            Some(target) if target.qualifiers.constant && is_structure_pointer(ty) => {
                target.writable().pointer()
            }
            _ => ty.writable(),
        };
        let mut handle = Self { ty, family: Vec::new(), knowledge };
        let belongs = |it: &&Function<'a>| {
            handle.position(it).is_some()
                || handle.is(&it.result)
                || handle.is(&it.result.pointer())
        };
        handle.family = functions.iter().filter(belongs).collect();
        handle
    }

    /// Whether `ty` is this type, in any unit and with any qualifiers.
    pub(super) fn is(&self, ty: &Type) -> bool {
        let (Some(own), Some(other)) = (self.ty.target(), ty.target()) else { return false };
        let has_same_tag = match (&own.kind, &other.kind) {
            (Kind::Record(own), Kind::Record(other)) => own.tag.is_some() && own.tag == other.tag,
            _ => false,
        };
        has_same_tag
            || (ty.name.is_some() && ty.name == self.ty.name)
            || (is_structure_pointer(ty) && own.name.is_some() && own.name == other.name)
    }

    /// Whether `ty` is a pointer to this type.
    pub(super) fn is_target_of(&self, ty: &Type) -> bool {
        ty.target().is_some_and(|target| self.is(target))
    }

    /// The position of the first parameter that is a handle or a pointer to one, or else a copy of the object.
    pub(super) fn position(&self, function: &Function<'_>) -> Option<usize> {
        self.position_of_pointer(function).or_else(|| self.copies(function).first().copied())
    }

    fn position_of_pointer(&self, function: &Function<'_>) -> Option<usize> {
        function.params.iter().position(|it| self.is(&it.ty) || self.is_target_of(&it.ty))
    }

    /// The positions at which `function` only looks at objects that it takes by value, as in
    /// `int compare(version a, version b)`. A copy shares the buffers of its original, so a function
    /// has no such positions if it may free or keep them.
    pub(super) fn copies(&self, function: &Function<'_>) -> Vec<usize> {
        let is_structure = |ty: &Type| ty.record().is_some() && self.is(&ty.pointer());
        let positions = function.params.iter().positions(|it| is_structure(&it.ty)).collect_vec();
        let only_looks = self.position_of_pointer(function).is_none()
            && !self.is(&function.result)
            && !is_structure(&function.result)
            && !function.effects.uses_some_cell(RELEASES)
            && !function.effects.uses_some_cell(&[Use::Kept, Use::GivenToCallback])
            && positions.iter().all(|&at| !function.uses(at, Use::Kept));
        if only_looks { positions } else { Vec::new() }
    }

    /// The type as users call it: `struct ring` for `struct ring *`.
    pub(super) fn name(&self) -> String {
        let of_target = self.ty.target().and_then(|target| target.name.clone());
        self.ty.name.clone().or(of_target).unwrap_or_default().to_string()
    }

    /// The name that most functions give to the handle.
    pub(super) fn variable(&self) -> &'a str {
        let names = self.family.iter().filter_map(|it| Some(it.params[self.position(it)?].name));
        let most = names.sorted().dedup_with_count().max();
        most.map_or("object", |(_, name)| name)
    }

    /// Whether a driver can declare such an object and use it alone. That excludes the nodes of an
    /// intrusive list, and structures with a flexible array member.
    pub(super) fn can_be_declared(&self) -> bool {
        let Some(Type { kind: Kind::Record(record), name: Some(_), .. }) = self.ty.target() else {
            return false;
        };
        let members = self.family[0].unit.members(record);
        let is_flexible =
            self.ty.target().is_some_and(|it| records::is_flexible(self.family[0].unit, it));
        !is_flexible && !members.iter().any(|it| self.is(&it.ty))
    }

    /// The functions that create an object without needing another.
    pub(super) fn constructors(&self) -> Vec<(&'a Function<'a>, Creation)> {
        let mut found =
            Vec::from_iter(self.family.iter().filter_map(|&it| Some((it, self.creation(it)?))));
        found.retain(|(function, _)| !self.knowledge.of(function.name).needs_constructor);
        // Beside a proper constructor, a function that sets all members is an operation.
        let is_proper = |&(function, creation): &(&Function<'_>, Creation)| {
            !matches!(creation, Creation::Initialises(_)) || function.is_named(words::CREATING)
        };
        if found.iter().any(is_proper) {
            found.retain(is_proper);
        }
        for &function in &self.family {
            let is_new = found.iter().all(|(known, _)| known.name != function.name);
            let model =
                found.iter().find(|(known, creation)| is_variant(function, known, *creation));
            if let Some(&(_, creation)) = model.filter(|_| is_new) {
                found.push((function, creation));
            }
        }
        found
    }

    /// How a function delivers the object, given that it is a constructor.
    pub(super) fn delivery(&self, function: &Function<'a>) -> Creation {
        match self.position(function) {
            None if self.is(&function.result) => Creation::ReturnsPointer,
            None => Creation::ReturnsValue,
            Some(at) if self.is(&function.params[at].ty) => Creation::Initialises(at),
            Some(at) => Creation::StoresPointer(at),
        }
    }

    fn creation(&self, function: &Function<'a>) -> Option<Creation> {
        let is_named = function.is_named(words::CREATING);
        let Some(at) = self.position(function) else {
            return if self.is(&function.result) {
                (function.effects.returns_allocation() || is_named)
                    .then_some(Creation::ReturnsPointer)
            } else {
                self.can_be_declared().then_some(Creation::ReturnsValue)
            };
        };
        if function.params[at + 1..].iter().any(|it| self.is(&it.ty)) {
            return None;
        }
        let needs_nothing = function.needed_members(at).next().is_none();
        if self.is_target_of(&function.params[at].ty) {
            let creates = function.uses(at, Use::ReceivesAllocation) && (needs_nothing || is_named);
            return creates.then_some(Creation::StoresPointer(at));
        }
        let initialises = if function.effects.returns_ownership() && !self.is(&function.result) {
            // The structure only describes the result.
            false
        } else if self.is_first_in_tests(function) {
            true
        } else if needs_nothing {
            is_named || self.sets_needed_members(function, at)
        } else {
            function.is_named(&["init"]) && !self.family.iter().any(|it| self.is(&it.result))
        };
        (initialises && function.changes(at) && self.can_be_declared())
            .then_some(Creation::Initialises(at))
    }

    /// Whether the tests pass each object of their own to `function` before any other.
    fn is_first_in_tests(&self, function: &Function<'a>) -> bool {
        let others = self.family.iter().filter(|it| it.name != function.name);
        let examples = others.map(|it| &self.knowledge.of(it.name).examples);
        let called = Vec::from_iter(examples.filter(|it| it.predecessors.is_some()));
        let takes_object = |it: &&Function<'a>| {
            self.position(it).is_some_and(|at| !self.is_target_of(&it.params[at].ty))
        };
        !called.is_empty()
            && called.iter().all(|it| it.always_follow(function.name))
            && self.family.iter().all(takes_object)
    }

    /// Whether `function` sets each member that some function of the family reads.
    fn sets_needed_members(&self, function: &Function<'a>, at: usize) -> bool {
        let needed =
            self.family.iter().filter_map(|it| Some(it.needed_members(self.position(it)?)));
        function.uses(at, Use::SetsAll)
            || function.uses(at, Use::Written)
                && !function.uses(at, Use::Array)
                && needed.flatten().all(|member| function.uses(at, Use::SetsMember(member)))
    }

    /// Whether `function` may free the object itself, and returns no replacement.
    pub(super) fn is_freed_by(&self, function: &Function<'a>) -> bool {
        let Some(at) = self.position(function) else { return false };
        let facts = self.knowledge.of(function.name);
        if facts.frees_object {
            true
        } else if self.is(&function.params[at].ty) {
            let replaces = self.is(&function.result) && !function.effects.result.is_empty();
            function.effects.frees(Origin::Parameter(at)) && !replaces
        } else {
            (function.effects.frees(Origin::Inside(at)) || facts.frees_parts)
                && function.is_named(words::DESTROYING)
                && !function.uses(at, Use::Array)
        }
    }

    /// Whether the name and the parameters of `function` suggest that it ends the life of the object.
    pub(super) fn is_named_like_end(&self, function: &Function<'a>) -> bool {
        let is_destroying = Name::new(function.name).ends_with(words::DESTROYING)
            && !function.is_named(words::CONTAINER_ENDS)
            && self.takes_only_object(function);
        is_destroying || function.is_named(words::FINISHING)
    }

    /// Whether `function` seems to end the life of the object without freeing the object itself. It must
    /// release something: a function that only changes the object is an operation, whatever its name.
    pub(super) fn is_finalised_by(&self, function: &Function<'a>) -> bool {
        let Some(at) = self.position(function) else { return false };
        let frees_parts = function.effects.frees(Origin::Inside(at));
        let destroys = frees_parts
            && function.is_named(words::DESTROYING)
            && !function.is_named(words::CONTAINER_ENDS)
            && self.takes_only_object(function);
        let leaves_dangling_pointers = frees_parts && !function.changes(at);
        let releases = function.effects.releases(Origin::Inside(at))
            || function.uses(at, Use::GivenToReleaser)
            || self.knowledge.of(function.name).frees_parts;
        (destroys || leaves_dangling_pointers || releases && self.is_named_like_end(function))
            && !function.effects.frees(Origin::Parameter(at))
            && self.is(&function.params[at].ty)
    }

    /// Whether all other parameters only say how to free things.
    pub(super) fn takes_only_object(&self, function: &Function<'a>) -> bool {
        let has_callback = function.params.iter().any(|it| it.ty.signature().is_some());
        function.params.iter().enumerate().all(|(at, param)| {
            self.position(function) == Some(at)
                || param.ty.is_number() && function.uses(at, Use::ReleaseFlag)
                || param.ty.signature().is_some()
                || has_callback && param.ty.is_void_pointer()
                || records::is_table(function.unit, &param.ty)
        })
    }

    /// The functions among the `candidates` that end the life of an object. Of several, those that free the most.
    pub(super) fn destructors(
        &self,
        memory: Memory,
        candidates: &[&'a Function<'a>],
    ) -> Vec<&'a Function<'a>> {
        let select = |is_wanted: &dyn Fn(&Function<'a>) -> bool| {
            let found = candidates.iter().copied().filter(|it| is_wanted(it));
            found.max_set_by_key(|it| (it.effects.freed_cells(), it.is_named(words::DESTROYING)))
        };
        let mut found = Vec::new();
        if memory == Memory::Library {
            found = select(&|it| {
                self.is_freed_by(it)
                    && (self.takes_only_object(it) || it.is_named(words::DESTROYING))
            });
        }
        if found.is_empty() {
            found = select(&|it| self.is_finalised_by(it));
        }
        if found.is_empty() {
            found = select(&|it| {
                !it.effects.allocates
                    && it.result.target().is_none()
                    && self.position(it).is_some()
                    && it.effects.freed_cells() > 0
                    && self.takes_only_object(it)
                    && !self.is_freed_by(it)
            });
        }
        found
    }
}

/// Whether `function` passes the same arguments on to a `constructor`, and so is one too.
fn is_variant<'a>(function: &Function<'a>, constructor: &Function<'a>, creation: Creation) -> bool {
    let names = |it: &Function<'a>| Vec::from_iter(it.params.iter().map(|param| param.name));
    matches!(creation, Creation::Initialises(at) if !function.effects.frees(Origin::Inside(at)))
        && !constructor.is_named(words::CREATING)
        && function.params.len() > 1
        && names(function) == names(constructor)
        && function.effects.callees.contains(constructor.name)
}

fn is_structure_pointer(ty: &Type) -> bool {
    ty.target().is_some_and(|target| matches!(target.kind, Kind::Record(_) | Kind::Incomplete))
}

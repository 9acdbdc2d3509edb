// SPDX-License-Identifier: Apache-2.0
//! Writes the statements that build inputs, and with each the assumption that it stands for.
//!
//! Nothing is factored into functions: every object has an allocation site of its own, so that
//! analyses tell the objects apart without a calling context.

mod arrays;
mod callbacks;
mod chains;
mod context;
mod exceptions;
mod pointers;

use std::collections::{BTreeMap, BTreeSet};

use cfa::types::{self, Enumerator, Kind, RecordId, RecordType, Type};
use cfa::{FloatTy, IntTy};
use itertools::Itertools;

pub(crate) use self::arrays::UNKNOWN_LENGTH;
use self::arrays::may_measure;
pub(crate) use self::callbacks::can_stub;
pub(crate) use self::chains::Chains;
pub(crate) use self::context::{CallContext, Release, TRIAL_ROOM};
use crate::code::Code;
use crate::listing::{Input, LineKind, Purpose, Scalar};
use crate::names::Name;
use crate::place::Place;
use crate::roles::{self, Array, Extent, Role, Slot, Usage};
use crate::unit::{Member, Unit, is_member};
use crate::{Bounds, Unsupported, declared};

/// The start of each assumption about an input.
pub(crate) const INPUT: &str = "input: ";
/// The greatest magnitude of a floating-point number in an ordinary call of a driver.
const MAX_MAGNITUDE: u32 = 65_535;
/// The number of addresses that a driver passes for opaque pointers.
const ITEMS: usize = 256;

/// The variable that holds a length, and how assumptions refer to it.
#[derive(Clone)]
struct Length {
    variable: String,
    ty: IntTy,
    subject: String,
    path: String,
}

/// The lengths and arrays that have been built so far for the parameters of one function or the
/// members of one structure, to which the later ones may refer.
#[derive(Default)]
struct Siblings {
    lengths: BTreeMap<usize, Length>,
    arrays: BTreeMap<usize, Built>,
}

/// An array that has been built.
#[derive(Clone)]
struct Built {
    /// The C expression for the end of the array.
    end: String,
    /// The C expression for the number of elements that follow the last pointer into the array so
    /// far.
    room: String,
    /// How the text of assumptions refers to the array.
    subject: String,
}

pub(crate) struct Builder<'u, 'a> {
    /// The unit that declares the types of the inputs.
    pub(crate) unit: &'u Unit<'a>,
    /// The units whose code may call the stubs.
    pub(crate) callers: &'u [Unit<'a>],
    /// Set while the arguments of one of a driver's calls are built.
    pub(crate) context: Option<CallContext>,
    /// The name of the array whose elements a driver passes as opaque pointers, once it is defined.
    items: Option<String>,
    pub(crate) code: Code<'u, 'a>,
    bounds: Bounds,
    max_depth: u32,
    /// How a recursive data structure goes on at that depth.
    pub(crate) chains: Chains,
    /// Whether the statements may run again while their earlier objects are still in use.
    pub(crate) is_in_loop: bool,
    /// The names of the structure members that are indexed (`s->p[i]`) or advanced (`s->p++`)
    /// somewhere in the unit, which suggests that they point to arrays.
    indexed: BTreeSet<&'a str>,
    /// The structures that are being filled, outermost first.
    records: Vec<RecordId>,
    /// The number of pointers to structures on the way from the parameter.
    depth: u32,
    /// The name of the generated stub for each function pointer, keyed by the phrase that denotes
    /// the pointer in assumptions.
    stubs: BTreeMap<String, String>,
    pub(crate) assumptions: Vec<String>,
    /// The number of allocation sites.
    pub(crate) objects: usize,
    /// Whether some length is an input.
    pub(crate) has_lengths: bool,
}

impl<'u, 'a> Builder<'u, 'a> {
    pub(crate) fn new(
        unit: &'u Unit<'a>,
        code: Code<'u, 'a>,
        bounds: Bounds,
        max_depth: u32,
    ) -> Self {
        let tokens = &unit.tokens;
        let members = (0..tokens.len()).filter(|at| is_member(tokens, *at));
        let indexed = members.filter(|at| Usage::at(tokens, *at) == Usage::Indexed);
        Self {
            unit,
            callers: std::slice::from_ref(unit),
            context: None,
            items: None,
            code,
            bounds,
            max_depth,
            chains: Chains::Open,
            is_in_loop: false,
            indexed: indexed.map(|at| tokens[at].text).collect(),
            records: Vec::new(),
            depth: 0,
            stubs: BTreeMap::new(),
            assumptions: Vec::new(),
            objects: 0,
            has_lengths: false,
        }
    }

    fn state(&mut self, place: &Place, predicate: &str) {
        let sentence = format!("{INPUT}{} {predicate}", place.subject);
        if !self.assumptions.contains(&sentence) {
            self.assumptions.push(sentence);
        }
    }

    /// Emits code that initialises each of `places`, the parameters of a function or the members of
    /// a structure, according to its entry in `roles`. The lengths come first, since the arrays
    /// depend on them.
    pub(crate) fn fill_all(&mut self, places: &[Place], roles: &[Role]) -> Result<(), Unsupported> {
        let mut siblings = Siblings::default();
        for at in roles.iter().positions(|role| matches!(role, Role::Length | Role::Dimension)) {
            siblings.lengths.insert(at, self.length(&places[at], roles[at] == Role::Length)?);
            if roles[at] == Role::Dimension {
                self.code.assume(format!("{} > 0", places[at].text));
                self.state(&places[at], "is a length other than 0");
            }
        }
        let roles =
            Vec::from_iter(places.iter().zip(roles).map(|(it, role)| self.stated(it, role)));
        // The size in a contract may be computed from any other argument.
        let is_late = |&at: &usize| match roles[at] {
            Role::End(array) | Role::Within(array) => has_declared_extent(&roles[array]),
            ref role => has_declared_extent(role),
        };
        for at in (0..places.len()).sorted_by_key(|at| self.context.is_some() && is_late(at)) {
            let (place, role) = (&places[at], &roles[at]);
            if *role == Role::Given || self.fill_as_stated(place)? {
                continue;
            }
            if place.is_new && self.context.is_none() {
                self.code.paragraph();
            }
            match at.checked_sub(1).filter(|it| siblings.arrays.contains_key(it)) {
                Some(before)
                    if roles[before] == *role && may_measure(place, &places[before], role) =>
                {
                    self.lengths_of_texts(place, &places[before], role, at, &mut siblings)?;
                }
                _ => self.fill_as(place, role, at, &mut siblings)?,
            }
            if place.may_be_null {
                self.or_null(place)?;
            } else if place.ty.is_pointer()
                && !matches!(role, Role::End(_) | Role::Within(_))
                && !roles.contains(&Role::End(at))
            {
                self.omit_if_optional(place)?;
            }
        }
        Ok(())
    }

    /// Emits code that initialises `place` according to its type alone, without relating it to
    /// another parameter or member.
    fn fill(&mut self, place: &Place) -> Result<(), Unsupported> {
        let slot = Slot { name: Name::new(""), ty: place.ty.clone(), usage: Usage::Unknown };
        self.fill_as(place, &slot.role(), 0, &mut Siblings::default())
    }

    fn fill_as(
        &mut self,
        place: &Place,
        role: &Role,
        at: usize,
        siblings: &mut Siblings,
    ) -> Result<(), Unsupported> {
        let Some(target) = place.ty.target().filter(|_| *role != Role::Length) else {
            return match role {
                Role::Length | Role::Dimension => Ok(()),
                Role::AtMost(length) => self.position(place, &siblings.lengths[length]),
                _ => self.value(place),
            };
        };
        let is_structure = matches!(target.kind, Kind::Record(_));
        let is_too_deep = is_structure && self.depth >= self.max_depth;
        match (role, &target.kind) {
            (Role::Callback, Kind::Function(function)) => self.callback(place, function),
            (Role::Stream, _) => self.stream(place),
            (Role::End(array), _) => {
                let Some(Built { end, subject, .. }) = siblings.arrays.get(array).cloned() else {
                    return self.beyond_depth(place);
                };
                self.state(place, &format!("points to the end of the array of {subject}"));
                self.store(place, &end)
            }
            (Role::Within(array), _) => match siblings.arrays.get_mut(array) {
                Some(array) => self.pointer_within(place, array),
                None => self.beyond_depth(place),
            },
            (Role::Object, Kind::Record(record)) if !place.is_new && self.is_recursive(record) => {
                self.link(place, target)
            }
            (Role::Object | Role::Array(_), _) if is_too_deep => self.beyond_depth(place),
            (Role::Object, _) => {
                self.state(
                    place,
                    &format!("points to one '{}'", spell(&target.writable(), "", place)?),
                );
                self.object(place, target)
            }
            (Role::Array(array), _) => {
                self.depth += u32::from(is_structure);
                let built = self.array(place, target, array, siblings)?;
                self.depth -= u32::from(is_structure);
                siblings.arrays.insert(at, built);
                Ok(())
            }
            (Role::Cursor(array), Kind::Pointer(element)) => {
                let cell = self.allocate(place, target, None)?;
                let inner = cell.target(&target.writable());
                let built = self.array(&inner, element, array, siblings)?;
                siblings.arrays.insert(at, built);
                self.publish(place, &cell)
            }
            _ if self.context.is_some() => self.item(place),
            _ => self.opaque(place, ""),
        }
    }

    pub(crate) fn store(&mut self, place: &Place, value: &str) -> Result<(), Unsupported> {
        let lvalue = if place.is_new {
            spell(&place.ty, &place.text, place)?
        } else if !place.is_constant {
            place.text.clone()
        } else if place.width.is_none() {
            format!("*({})&{}", spell(&place.ty.writable(), "*", place)?, place.text)
        } else {
            return Err(Unsupported(format!("{} is a constant bit-field", place.subject)));
        };
        self.code.line(format!("{lvalue} = {value};"));
        Ok(())
    }

    /// Emits code that gives an arbitrary value to `place`, whose type is not a pointer. An
    /// enumeration gets one of its enumerators.
    fn value(&mut self, place: &Place) -> Result<(), Unsupported> {
        let value = match &place.ty.kind {
            Kind::Bool => self.code.nondet("bool", "_Bool"),
            Kind::Float(FloatTy::F32) => self.code.nondet("float", "float"),
            Kind::Float(FloatTy::F64) => self.code.nondet("double", "double"),
            Kind::Integer(integer) => match (integer.ty, place.width) {
                // The shift keeps the sign, and leaves a value that fits.
                (ty, Some(width)) => {
                    let call = self.code.nondet_integer(ty);
                    self.store(place, &format!("{call} >> ({} - {width})", ty.bits))?;
                    let place = Place { is_new: false, ..place.clone() };
                    self.mark_input(&place, call, Scalar::Integer(ty));
                    return Ok(());
                }
                (IntTy { bits: 8, .. }, _) if integer.is_character => {
                    self.code.nondet("char", "char")
                }
                (IntTy { signed: false, .. }, _) if integer.is_size => {
                    self.code.nondet("size_t", "size_t")
                }
                (ty, _) => self.code.nondet_integer(ty),
            },
            Kind::Enum(_, enumerators) => {
                let mut items = &enumerators[..];
                let mut sentinel = None;
                if let [valid @ .., Enumerator { name: last, .. }] = items
                    && valid.len() > 1
                    && self.is_guessed(place)
                    && Name::new(last).is_sentinel()
                {
                    if self.is_trial() {
                        items = valid;
                    } else {
                        sentinel = Some(last);
                    }
                }
                let is_dense =
                    items.iter().zip(0..).all(|(item, position)| item.value == Some(position));
                let name = self.code.fresh(&format!("{}_value", place.stem));
                let (suffix, ty) =
                    if is_dense { ("uint", "unsigned int") } else { ("longlong", "long long") };
                let value = self.code.nondet(suffix, ty);
                self.code.line(format!("{ty} {name} = {value};"));
                let variable = Place {
                    text: name.clone(),
                    is_new: true,
                    purpose: Purpose::Enumerator(items.len()),
                    ..place.clone()
                };
                self.mark_input(
                    &variable,
                    value,
                    Scalar::Integer(IntTy { bits: 64, signed: true }),
                );
                let is_valid = |text: &str| match items.last().filter(|_| is_dense) {
                    Some(last) => format!("{text} <= {}", last.name),
                    None => items.iter().map(|it| format!("{text} == {}", it.name)).join(" || "),
                };
                let is_tested = self.context.as_ref().is_some_and(|it| {
                    it.bounded.contains(&place.path) && !it.answered.names.contains(&place.path)
                });
                if is_tested {
                    self.usually(&place.path, &is_valid(&place.path), &is_valid(&name));
                } else {
                    self.code.assume(is_valid(&name));
                    self.state(place, "is one of its enumerators");
                }
                if let Some(last) = sentinel {
                    let differs = |text: &str| format!("{text} != {last}");
                    self.usually(&place.path, &differs(&place.path), &differs(&name));
                }
                return self.store(place, &name);
            }
            _ => return self.aggregate(place),
        };
        self.store(place, &value)?;
        let ty = match place.ty.kind {
            Kind::Float(format) => Scalar::Float(format),
            Kind::Integer(integer) => Scalar::Integer(integer.ty),
            _ => Scalar::Truth,
        };
        self.mark_input(place, value, ty);
        if matches!(ty, Scalar::Float(_)) && self.is_guessed(place) {
            let range = |it: &str| format!("-{MAX_MAGNITUDE} <= {it} && {it} <= {MAX_MAGNITUDE}");
            self.usually(&place.path, &range(&place.path), &range(&place.text));
        }
        Ok(())
    }

    /// Says that the latest line gives `place` the value that `call` chooses.
    fn mark_input(&mut self, place: &Place, call: String, ty: Scalar) {
        let (path, variable) = (place.path.clone(), place.is_new.then(|| place.text.clone()));
        let (purpose, usual) = (place.purpose, String::new());
        self.code.mark(LineKind::Input(Input { call, path, variable, ty, purpose, usual }));
    }

    fn aggregate(&mut self, place: &Place) -> Result<(), Unsupported> {
        if let Kind::VaList = place.ty.kind
            && place.is_new
        {
            return Err(Unsupported(format!("{} is a 'va_list'", place.subject)));
        }
        if place.is_new {
            self.code.line(format!("{};", spell(&place.ty, &place.text, place)?));
        }
        match &place.ty.kind {
            Kind::Record(record) if !record.is_union => self.structure(place, record, &[]),
            Kind::Array(_, types::Length::Unspecified) => Ok(()),
            Kind::Array(element, _) => {
                let count = format!("sizeof {0} / sizeof {0}[0]", place.operand());
                self.elements(place, element, &count)
            }
            _ => {
                self.bytes(place);
                Ok(())
            }
        }
    }

    /// Emits a loop that gives each byte of `place` an arbitrary value. Used for unions and for
    /// types that have no `__VERIFIER_nondet_` function.
    fn bytes(&mut self, place: &Place) {
        if self.unit.has_pointer(&place.ty) {
            self.state(place, "consists of any bytes, so no pointer in it points to an object");
        }
        let (text, value) = (&place.text, self.code.nondet("uchar", "unsigned char"));
        let index = self.code.open_loop(&format!("sizeof {text}"));
        self.code.line(format!("((unsigned char *)&{text})[{index}] = {value};"));
        let byte = Place { is_new: false, purpose: Purpose::Contents, ..place.clone() };
        self.mark_input(&byte, value, Scalar::Integer(IntTy { bits: 8, signed: false }));
        self.code.close_loop();
    }

    fn elements(&mut self, array: &Place, ty: &Type, count: &str) -> Result<(), Unsupported> {
        let index = self.code.open_loop(count);
        self.fill(&array.element(&index, ty))?;
        self.code.close_loop();
        Ok(())
    }

    /// Emits code that initialises the members of the structure `place`, except for those at the
    /// positions `skipped`.
    pub(crate) fn structure(
        &mut self,
        place: &Place,
        record: &RecordType,
        skipped: &[usize],
    ) -> Result<(), Unsupported> {
        if self.records.iter().filter(|id| **id == record.id).count() > self.max_depth as usize {
            return Err(Unsupported(format!("the type of {} contains itself", place.subject)));
        }
        self.records.push(record.id);
        let (mut places, mut slots, mut members) = (Vec::new(), Vec::new(), Vec::new());
        for (at, member) in self.unit.members(record).into_iter().enumerate() {
            let Member { name, ty, width, count, .. } = member.clone();
            match (name, &ty.kind) {
                _ if skipped.contains(&at) => {}
                (None, Kind::Record(inner)) => self.structure(place, inner, &[])?,
                (None, _) => {}
                // An anonymous union has no address, so its members stand in for it.
                (Some(name), _) if record.is_union && width.is_none() => {
                    self.bytes(&place.member(name, &ty, None));
                }
                (Some(name), _) => {
                    let usage =
                        if self.indexed.contains(name) { Usage::Indexed } else { Usage::Unknown };
                    let may_be_null = count.is_some_and(|count| count.may_be_null);
                    places.push(Place { may_be_null, ..place.member(name, &ty, width) });
                    members.push(member);
                    slots.push(Slot { name: Name::new(name), ty, usage });
                }
            }
        }
        self.fill_all(&places, &roles::of_members(&slots, &declared::of_members(&members)?))?;
        self.records.pop();
        Ok(())
    }
}

fn has_declared_extent(role: &Role) -> bool {
    matches!(role, Role::Array(Array { extent: Extent::Declared(_), .. }))
}

/// The type with which the harness allocates and fills the target of a pointer: `target` without
/// `const`, or `unsigned char` for `void`.
fn storage(target: &Type) -> Type {
    if let Kind::Void = target.kind { Type::byte() } else { target.writable() }
}

fn spell(ty: &Type, declarator: &str, place: &Place) -> Result<String, Unsupported> {
    ty.declare(declarator).ok_or_else(|| unnamed(place))
}

fn unnamed(place: &Place) -> Unsupported {
    Unsupported(format!("the type of {} cannot be named", place.subject))
}

// SPDX-License-Identifier: Apache-2.0
//! Arrays on the heap, and their lengths.
//!
//! An array is allocated with exactly its size and then filled by a loop. The bytes of a string are
//! arbitrary too, so it may end before its object does; no fault is lost, since it may also fill
//! it.

use cfa::IntTy;
use cfa::types::{self, Kind, RecordType, Type};
use itertools::Itertools;

use super::{Builder, Built, CallContext, Length, Siblings, spell, storage};
use crate::code::mentions;
use crate::listing::{Purpose, Scalar};
use crate::names::Name;
use crate::place::Place;
use crate::roles::{Array, Extent, Role};
use crate::unit::{Member, Unit};
use crate::{Unsupported, declared};

/// The number of elements of an array whose size nothing tells.
pub(crate) const UNKNOWN_LENGTH: u32 = 256;
/// A size in bytes that no object reaches.
const TOO_LARGE: &str = "(size_t)-1 / 2";
/// A size in bytes that no object reaches on a target of 64 bits either.
const TOO_LONG: &str = "1ull << 52";

/// The number of elements of an array, without its terminator.
struct Count {
    /// The count as a C operand.
    code: String,
    /// How the text of assumptions refers to the count.
    words: String,
}

/// A flexible array member, with the member that is its length.
struct Flexible<'a> {
    name: &'a str,
    element: Type,
    /// 1 if the member is declared with one element, as before C99; otherwise 0.
    declared: u32,
    length: Option<usize>,
}

impl<'a> Builder<'_, 'a> {
    /// Emits the declaration of `variable` with an arbitrary non-negative value, which is at most
    /// `max_length` if that bound is set.
    fn new_length(&mut self, variable: &Place) -> Result<Length, Unsupported> {
        self.has_lengths = true;
        let variable = &Place { purpose: Purpose::Length, ..variable.clone() };
        let (name, ty) =
            (&variable.text, variable.ty.standard_integer().expect("lengths are integers").ty);
        let (mut chosen, mut most) = (ty, self.bounds.max_length);
        // A narrow choice spares a fuzzer the values that the assumption would discard.
        let is_enough = |narrow: &IntTy| {
            most.is_some_and(|most| (most.into()..=ty.max()).contains(&IntTy::max(*narrow)))
        };
        let narrow = [8, 16].map(|bits| IntTy { bits, signed: false }).into_iter().find(is_enough);
        if let (Some(narrow), Some(_), None) = (narrow, &self.context, &variable.width) {
            let call = self.code.nondet_integer(narrow);
            self.store(variable, &call)?;
            self.mark_input(variable, call, Scalar::Integer(narrow));
            (chosen, most) = (narrow, most.filter(|&most| i128::from(most) < narrow.max()));
        } else {
            self.value(variable)?;
        }
        let least = chosen.signed.then(|| format!("{name} >= 0"));
        let most = most.map(|most| format!("{name} <= {most}")).or(self.limit_of_driver(name, ty));
        let limits = least.into_iter().chain(most).join(" && ");
        if !limits.is_empty() {
            self.code.assume(limits);
        }
        let (subject, path) = (variable.subject.clone(), variable.path.clone());
        Ok(Length { variable: name.clone(), ty, subject, path })
    }

    /// The condition that keeps the sizes which a driver computes from a wide `length` from overflowing.
    fn limit_of_driver(&self, length: &str, ty: IntTy) -> Option<String> {
        let is_unbounded = self.context.is_some() && self.bounds.max_length.is_none();
        (is_unbounded && ty.bits == 64).then(|| format!("{length} < {TOO_LONG}"))
    }

    /// Like [`Self::new_length`], but a driver may also pass a negative value, with an empty array.
    fn signed_length(&mut self, variable: &Place) -> Result<Length, Unsupported> {
        let ty = variable.ty.standard_integer().expect("lengths are integers").ty;
        let is_stated = |context: &CallContext| {
            let name = variable.last_name();
            context.answered.names.contains(name)
                || context.sizes.values().any(|it| mentions(it, name))
        };
        if !ty.signed || self.is_trial() || self.context.as_ref().is_none_or(is_stated) {
            return self.new_length(variable);
        }
        self.has_lengths = true;
        self.value(&Place { purpose: Purpose::Length, ..variable.clone() })?;
        let (name, path) = (&variable.text, variable.path.clone());
        self.usually(&path, &format!("{path} >= 0"), &format!("{name} >= 0"));
        let count = self.code.fresh(&format!("{name}_or_0"));
        self.store(
            &Place::variable(&count, &variable.ty, String::new()),
            &format!("{name} < 0 ? 0 : {name}"),
        )?;
        let most = self.bounds.max_length.map(|most| format!("{count} <= {most}"));
        if let Some(limit) = most.or(self.limit_of_driver(&count, ty)) {
            self.code.assume(limit);
        }
        Ok(Length { variable: count, ty, subject: variable.subject.clone(), path })
    }

    /// Emits a new `size_t` variable with an arbitrary length, for an `array` whose length no
    /// parameter or member holds.
    fn any_length(&mut self, array: &Place) -> Result<Length, Unsupported> {
        let name = self.code.fresh(&format!("{}_length", array.stem));
        let (path, ty) = (format!("strlen({})", array.path), Type::size(self.unit.size_type()));
        if let Some(context) = &mut self.context {
            context.string_lengths.insert(path.clone(), name.clone());
        }
        self.new_length(&Place::variable(&name, &ty, "any number of".into()).at_path(&path))
    }

    /// Fills a place that holds a length or points to one.
    pub(super) fn length(
        &mut self,
        place: &Place,
        may_be_negative: bool,
    ) -> Result<Length, Unsupported> {
        if let Some(target) = place.ty.target() {
            let cell = self.allocate(place, target, None)?;
            let length = self.length(&cell.target(&target.writable()), may_be_negative)?;
            self.publish(place, &cell)?;
            return Ok(Length { subject: format!("'*{}", &place.subject[1..]), ..length });
        }
        let mut variable = place.clone();
        if !place.is_new {
            let name = self.code.fresh(&place.stem);
            let subject = place.subject.split(" of ").next().unwrap_or_default().to_owned();
            variable = Place { width: place.width, ..Place::variable(&name, &place.ty, subject) };
            variable = variable.at_path(&place.path);
        }
        let length = match may_be_negative {
            true => self.signed_length(&variable)?,
            false => self.new_length(&variable)?,
        };
        if !place.is_new {
            self.store(place, &variable.text)?;
        }
        if let Some(context) = self.context.as_mut().filter(|it| !it.is_trial) {
            let cast = if length.ty.bits < 64 { "(long long)" } else { "" };
            context.lengths.insert(place.path.clone(), format!("{cast}{}", length.variable));
        }
        Ok(length)
    }

    pub(super) fn position(&mut self, place: &Place, length: &Length) -> Result<(), Unsupported> {
        self.value(place)?;
        let is_signed = place.ty.standard_integer().is_some_and(|integer| integer.ty.signed);
        let least = if is_signed { format!("{} >= 0 && ", place.text) } else { String::new() };
        self.code.assume(format!("{least}{} <= {}", place.text, length.variable));
        self.state(place, &format!("is between 0 and {}", length.subject));
        Ok(())
    }

    /// Allocates and fills a structure, with room for its flexible array member.
    pub(super) fn allocate_structure(
        &mut self,
        pointer: &Place,
        ty: &Type,
        record: &RecordType,
    ) -> Result<Place, Unsupported> {
        let members = self.unit.members(record);
        let count = members
            .last()
            .filter(|last| matches!(last.ty.kind, Kind::Array(..)))
            .and_then(|last| last.count);
        let stated = count.map(|count| declared::counter(&members, count)).transpose()?;
        let Some(Flexible { name, element, declared, length: at }) =
            flexible(self.unit, &members, stated)
        else {
            let variable = self.allocate(pointer, ty, None)?;
            self.structure(&variable.target(ty), record, &[])?;
            return Ok(variable);
        };
        let counter = at.and_then(|at| Some((members[at].name?, &members[at].ty)));
        let length = match counter {
            Some((name, ty)) => {
                let variable = self.code.fresh(&format!("{}_{name}", pointer.stem));
                let width = at.and_then(|at| members[at].width);
                self.new_length(&Place {
                    width,
                    ..Place::variable(&variable, ty, format!("'{name}'"))
                })?
            }
            None => self.any_length(pointer)?,
        };
        let (count, each) = (&length.variable, spell(&element.writable(), "", pointer)?);
        self.code.assume(format!("{count} < {TOO_LARGE} / sizeof({each})"));
        let size = format!("sizeof({}) + {count} * sizeof({each})", spell(ty, "", pointer)?);
        let variable = self.allocate(pointer, ty, Some(size))?;
        let object = variable.target(ty);
        self.structure(
            &object,
            record,
            &Vec::from_iter(at.into_iter().chain([members.len() - 1])),
        )?;
        if let Some((name, ty)) = counter {
            self.store(&object.member(name, ty, None), count)?;
        }
        let array = object.member(name, &members[members.len() - 1].ty, None);
        let more = if declared > 0 { format!(" + {declared}") } else { String::new() };
        self.elements(&array, &element, &format!("(size_t){count}{more}"))?;
        let number = length.subject + &more;
        self.state(&array, &format!("has {number} elements if the structure is a separate object"));
        Ok(variable)
    }

    /// Emits code that allocates and fills an array of `element` with the extent that `array`
    /// gives, and stores its address in `pointer`. `siblings` has the lengths to which the extent
    /// may refer.
    pub(super) fn array(
        &mut self,
        pointer: &Place,
        element: &Type,
        array: &Array,
        siblings: &Siblings,
    ) -> Result<Built, Unsupported> {
        let is_writable = !element.qualifiers.constant;
        let element = &storage(element);
        let Count { code: count, words } = self.count(pointer, element, array, siblings)?;
        let unit = if element.is_byte() { "bytes" } else { "elements" };
        let room = self.optional_terminator(pointer, array, &count, siblings);
        let terminator = match (array.is_terminated, &room) {
            (true, None) => " and a terminating 0",
            (true, Some(_)) => ", with or without a terminating 0",
            (false, _) => "",
        };
        let predicate = match array.extent {
            Extent::Any if array.is_terminated => "a string".into(),
            Extent::Unknown(_) => format!("{words} {unit}{terminator} (nothing tells the size)"),
            _ => format!("{words} {unit}{terminator}"),
        };
        self.state(pointer, &format!("points to {predicate}"));
        // The output buffer of a stream usually has room for something.
        if self.is_guessed(pointer) && is_writable && !pointer.is_new && !array.is_terminated {
            if let Extent::Length(at) = array.extent {
                let Length { variable, path, .. } = &siblings.lengths[&at];
                self.usually(path, &format!("{path} > 0"), &format!("{variable} > 0"));
            } else if self.is_trial() {
                self.code.assume(format!("{count} > 0"));
            }
        }

        let each = spell(element, "", pointer)?;
        let size = match (array.is_terminated, element.is_byte()) {
            _ if let Extent::Bytes(at) = array.extent => siblings.lengths[&at].variable.clone(),
            _ if let Some(room) = &room => room.clone(),
            (false, true) => count.clone(),
            (true, true) => format!("{count} + 1"),
            (false, false) => format!("{count} * sizeof({each})"),
            (true, false) => format!("({count} + 1) * sizeof({each})"),
        };
        let variable = self.allocate(pointer, element, Some(size))?;
        if array.is_terminated && array.extent == Extent::Any && self.context.is_some() {
            self.characters(&variable, element, &count)?;
        } else if !pointer.is_output {
            self.elements(&variable, element, &count)?;
        }
        if array.is_terminated {
            let zero =
                if element.record().is_some() { format!("({each}){{0}}") } else { "0".into() };
            let guard = room.map(|room| format!("if ({count} < {room}) ")).unwrap_or_default();
            self.code.line(format!("{guard}{}[{count}] = {zero};", variable.text));
        }
        self.publish(pointer, &variable)?;
        let end = format!("{} + {count}", variable.text);
        Ok(Built { end, room: count, subject: pointer.subject.clone() })
    }

    /// Lets a member that is a text of `count` bytes lack its terminator, by an exception. Returns the variable
    /// with the size of its block.
    fn optional_terminator(
        &mut self,
        member: &Place,
        array: &Array,
        count: &str,
        siblings: &Siblings,
    ) -> Option<String> {
        let Array { extent: Extent::Length(at), is_terminated: true } = array else { return None };
        let is_bytes = member.ty.target().is_some_and(Type::is_byte);
        if member.is_new || !is_bytes || self.is_trial() || !self.is_guessed(member) {
            return None;
        }
        let usual = format!("{}[{}] == 0", member.path, siblings.lengths[at].path);
        let flag = self.exception("lacks_terminator", &member.path, Purpose::Unusual, &usual);
        let room = self.code.fresh("room");
        self.code.line(format!("size_t {room} = {flag} ? {count} : {count} + 1;"));
        Some(room)
    }

    /// Fills a string whose length is exactly `count`, so that a contract can refer to the length.
    fn characters(&mut self, string: &Place, ty: &Type, count: &str) -> Result<(), Unsupported> {
        let index = self.code.open_loop(count);
        let element = string.element(&index, ty);
        // A proof knows more about a variable than about an element of an array.
        let name = self.code.fresh("character");
        let variable = Place::variable(&name, ty, String::new()).at_path(&element.path);
        self.value(&Place { purpose: Purpose::Character, ..variable })?;
        self.code.assume(format!("{name} != 0"));
        self.store(&element, &name)?;
        self.code.close_loop();
        Ok(())
    }

    /// Fills the parameter `lengths`, at the position `at`, with the length of each string of `texts`.
    pub(super) fn lengths_of_texts(
        &mut self,
        lengths: &Place,
        texts: &Place,
        role: &Role,
        at: usize,
        siblings: &mut Siblings,
    ) -> Result<(), Unsupported> {
        self.fill_as(&Place { is_output: true, ..lengths.clone() }, role, at, siblings)?;
        self.code.import("strlen", "size_t strlen(const char *)");
        // A listing of calls keeps this line, whereas it repeats a loop of inputs only for their values.
        let (index, count) = (self.code.fresh("measured"), &siblings.arrays[&at].room);
        let (all, each) = (&texts.text, format!("{}[{index}]", lengths.text));
        self.code.line(format!("size_t {index};"));
        self.code.line(format!(
            "for ({index} = 0; {index} < {count}; {index}++) {each} = {all} ? strlen({all}[{index}]) : 0;"
        ));
        self.state(lengths, &format!("has the lengths of the strings of {}", texts.subject));
        Ok(())
    }

    /// Lets a pointer point into an array or to its end, but not before the earlier such pointers.
    pub(super) fn pointer_within(
        &mut self,
        pointer: &Place,
        array: &mut Built,
    ) -> Result<(), Unsupported> {
        let room = self.any_length(pointer)?.variable;
        self.code.assume(format!("{room} <= {}", array.room));
        let order = "not before the members that precede it";
        self.state(pointer, &format!("points into the array of {}, {order}", array.subject));
        self.store(pointer, &format!("{} - {room}", array.end))?;
        array.room = room;
        Ok(())
    }

    /// The C expression for the number of elements of `array`, as a `size_t`, with its wording for
    /// the user. Emits the assumptions that keep the size in bytes from wrapping around.
    fn count(
        &mut self,
        pointer: &Place,
        element: &Type,
        array: &Array,
        siblings: &Siblings,
    ) -> Result<Count, Unsupported> {
        let limit = match element.is_byte() {
            true => TOO_LARGE.into(),
            false => format!("{TOO_LARGE} / sizeof({})", spell(element, "", pointer)?),
        };
        let length = match &array.extent {
            Extent::Any => self.any_length(pointer)?,
            Extent::Length(at) | Extent::Unknown(Some(at)) => siblings.lengths[at].clone(),
            Extent::Bytes(at) => {
                let Length { variable, subject, .. } = &siblings.lengths[at];
                let code =
                    format!("((size_t){variable} / sizeof({}))", spell(element, "", pointer)?);
                return Ok(Count { code, words: format!("{subject} bytes of") });
            }
            Extent::Unknown(None) => {
                let code = UNKNOWN_LENGTH.to_string();
                return Ok(Count { words: code.clone(), code });
            }
            Extent::Declared(text) if text.parse::<u32>().is_ok() => {
                return Ok(Count { code: text.clone(), words: text.clone() });
            }
            Extent::Declared(text) => {
                let in_c = self.context.as_ref().map_or(text.clone(), |it| it.translate_size(text));
                let code = format!("(size_t)({in_c})");
                // The conversion to `size_t` may cut off a size that a driver has computed with 64 bits.
                let is_cut = self.context.is_some() && self.unit.size_type().bits < 64;
                let whole =
                    if is_cut { format!("(unsigned long long)({in_c})") } else { code.clone() };
                self.code.assume(format!("{whole} < {limit}"));
                return Ok(Count { code, words: format!("'{text}'") });
            }
        };
        let (Length { variable, ty, subject, .. }, word) = (length, self.unit.size_type());
        let is_unknown = matches!(array.extent, Extent::Unknown(_));
        let is_size =
            element.is_byte() && !array.is_terminated && !is_unknown && ty.bits <= word.bits;
        let is_small =
            word.bits == 64 && (self.bounds.max_length.is_some() || self.context.is_some());
        if !is_size && !is_small {
            self.code.assume(format!("{variable} < {limit}"));
        }
        let code = if ty == word { variable } else { format!("(size_t){variable}") };
        if !is_unknown {
            return Ok(Count { code, words: subject });
        }
        let [code, words] = [code, subject].map(|text| format!("{text} + {UNKNOWN_LENGTH}"));
        Ok(Count { code: format!("({code})"), words })
    }
}

/// Whether the parameter `lengths` seems to hold the length of each string of `texts`, if both have this `role`.
pub(super) fn may_measure(lengths: &Place, texts: &Place, role: &Role) -> bool {
    let element = lengths.ty.target().filter(|it| it.qualifiers.constant);
    let has_lengths = element.and_then(Type::standard_integer).is_some_and(|integer| {
        integer.is_size || integer.ty.bits > 8 && Name::new(lengths.last_name()).is_length()
    });
    matches!(role, Role::Array(Array { extent: Extent::Length(_), .. }))
        && texts.ty.target().and_then(Type::target).is_some_and(Type::is_character)
        && has_lengths
        && lengths.is_new
}

/// The flexible array member among `members`, if any: a last member that is declared as `a[]` or
/// `a[0]`, or as `a[1]` if another member seems to hold its length. `stated` is the position of the
/// length member that an attribute names.
fn flexible<'a>(
    unit: &Unit<'a>,
    members: &[Member<'a>],
    stated: Option<usize>,
) -> Option<Flexible<'a>> {
    let (last, others) = members.split_last()?;
    let Kind::Array(element, declared) = &last.ty.kind else { return None };
    let is_length = |member: &Member<'_>| {
        member.ty.standard_integer().is_some()
            && member.width.is_none()
            && member.name.is_some_and(|name| Name::new(name).is_length())
    };
    let is_capacity =
        |at: &usize| others[*at].name.is_some_and(|name| Name::new(name).is_capacity());
    let length = stated.or_else(|| others.iter().positions(is_length).max_by_key(is_capacity));
    let is_flexible =
        |count| last.declared_at.is_some_and(|at| unit.model.is_flexible_length(at, count));
    let declared = match declared {
        types::Length::Unspecified => 0,
        types::Length::Constant(0) if is_flexible(0) => 0,
        types::Length::Constant(1) if length.is_some() && is_flexible(1) => 1,
        _ => return None,
    };
    Some(Flexible { name: last.name?, element: Type::clone(element), declared, length })
}

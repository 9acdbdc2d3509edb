// SPDX-License-Identifier: Apache-2.0
//! Guesses what each pointer among parameters or members points to, and which integer is its
//! length.
//!
//! Types and order decide. Where they permit several readings, the operators beside the identifier
//! and then its name break the tie. Soundness does not depend on the guess, which is printed.

use c_syntax::Token;
use cfa::types::{Kind, Length, Type};
use itertools::Itertools;

use crate::names::Name;
use crate::unit::is_member;

/// The inferred meaning of a parameter or structure member, which decides how the harness fills it.
/// A number in a variant is the position of another parameter or member in the same list.
#[derive(Clone, PartialEq, Debug)]
pub(crate) enum Role {
    /// Any value of a type that is no pointer.
    Value,
    /// The length of an array, or a pointer to it.
    Length,
    /// A length in an array declarator, which must be positive (C17 6.7.6.2p5).
    Dimension,
    /// An integer from 0 up to the length at this position, such as an index or a fill level.
    AtMost(usize),
    /// A pointer to one object.
    Object,
    Array(Array),
    /// A pointer to the pointer to an array.
    Cursor(Array),
    /// A pointer just past the end of the array to which the pointer at this position leads.
    End(usize),
    /// A pointer into, or to the end of, the array to which the pointer at this position leads. The
    /// pointer lies before none of the earlier pointers with this role.
    Within(usize),
    Callback,
    Stream,
    /// A pointer to an object of which nothing is known.
    Opaque,
    /// Something that is not built here, such as the object of a library.
    Given,
}

#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Array {
    pub(crate) extent: Extent,
    /// Whether a further element with the value 0 follows.
    pub(crate) is_terminated: bool,
}

/// The number of elements of an array.
#[derive(Clone, PartialEq, Debug)]
pub(crate) enum Extent {
    Any,
    Length(usize),
    /// As many elements as fit into the length at this position, which counts bytes.
    Bytes(usize),
    /// An expression, such as the one in the declarator.
    Declared(String),
    /// Nothing tells the number of elements. If the length of another array is given, by its
    /// position, the number exceeds that length.
    Unknown(Option<usize>),
}

/// How the code uses an identifier, in ascending order of significance.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Usage {
    Unknown,
    /// The identifier is compared by order or counted down, like the bound of a loop.
    Compared,
    Dereferenced,
    /// The identifier has a subscript or is advanced.
    Indexed,
}

impl Usage {
    /// How the identifier `tokens[at]` is used, judged by the neighbouring tokens.
    pub(crate) fn at(tokens: &[Token<'_>], at: usize) -> Self {
        let before = tokens[..at].last().map_or("", |token| token.text);
        match (before, tokens.get(at + 1).map_or("", |token| token.text)) {
            (_, "->") => Self::Dereferenced,
            (_, "[" | "++") | ("++", _) => Self::Indexed,
            ("*", _) => Self::Dereferenced,
            (_, "+" | "+=") => Self::Indexed,
            _ => Self::Unknown,
        }
    }

    /// The most significant of the uses of the parameter `name`, of type `ty`, in the tokens of the
    /// function `body`.
    pub(crate) fn of_parameter(body: &[Token<'_>], name: &str, ty: &Type) -> Self {
        let is_comparison =
            |token: &Token<'_>| matches!(token.text, "<" | "<=" | ">" | ">=" | "--");
        let usage = |at: usize| match ty.kind {
            Kind::Integer(_) if body[at - 1..=at + 1].iter().any(is_comparison) => Self::Compared,
            Kind::Integer(_) => Self::Unknown,
            _ => Self::at(body, at),
        };
        let uses = body.iter().positions(|token| token.text == name);
        uses.filter(|at| !is_member(body, *at)).map(usage).max().unwrap_or(Self::Unknown)
    }
}

/// A parameter or structure member, with the evidence from which its role is guessed: its name,
/// type and usage.
pub(crate) struct Slot {
    pub(crate) name: Name,
    pub(crate) ty: Type,
    pub(crate) usage: Usage,
}

impl Slot {
    /// The type of the elements, if the parameter or member may point to an array.
    fn element(&self) -> Option<&Type> {
        self.ty.target().filter(|target| match target.kind {
            Kind::Void => !self.name.is_handle(),
            Kind::Incomplete | Kind::Stream | Kind::Function(_) | Kind::VaList => false,
            _ => target.is_byte() || self.usage != Usage::Dereferenced,
        })
    }

    /// Whether the parameter or member counts as an array if a length is nearby.
    fn is_buffer(&self) -> bool {
        self.element().is_some_and(|element| match element.is_character() {
            true => !(element.qualifiers.constant && self.name.is_text()),
            false if element.is_byte() || self.usage == Usage::Indexed => true,
            false => element.is_number() && !self.is_length_pointer(),
        })
    }

    fn is_string(&self) -> bool {
        self.ty.target().is_some_and(|target| target.is_character() && target.qualifiers.constant)
    }

    /// Whether the parameter or member is an integer that counts as a length if an array is nearby.
    fn is_length_value(&self) -> bool {
        self.ty.standard_integer().is_some_and(|integer| {
            self.name.is_length() || (integer.is_size && !self.name.is_position())
        })
    }

    fn is_length_pointer(&self) -> bool {
        let integer = self.ty.target().and_then(Type::standard_integer).filter(|it| it.ty.bits > 8);
        self.usage != Usage::Indexed
            && integer.is_some_and(|integer| {
                self.name.is_length() || (integer.is_size && !self.name.is_position())
            })
    }

    pub(crate) fn is_length(&self) -> bool {
        self.is_length_value() || self.is_length_pointer()
    }

    /// Whether this member counts as the length of `array`, the only array of its structure, even
    /// if the two are not adjacent. The member must be a `size_t` or `ssize_t` that is named like a
    /// length, and the elements must not be characters.
    fn is_size_of(&self, array: &Slot) -> bool {
        self.name.is_length()
            && self.ty.standard_integer().is_some_and(|integer| integer.is_size)
            && array.element().is_some_and(|element| !element.is_character())
    }

    /// Whether this parameter, which directly follows `array`, may serve as its length if there is
    /// no better candidate. The parameter must be an integer wider than a byte and not named like a
    /// position; either the code compares it, or `array` is `const` and no string.
    fn may_measure(&self, array: &Slot) -> bool {
        let is_input = array.element().is_some_and(|element| element.qualifiers.constant);
        self.ty.standard_integer().is_some_and(|integer| integer.ty.bits > 8)
            && !self.name.is_position()
            && (self.usage == Usage::Compared || (is_input && !array.is_string()))
    }

    /// The role of the parameter or member if no other one is related to it.
    pub(crate) fn role(&self) -> Role {
        let Some(target) = self.ty.target() else { return Role::Value };
        let array = |extent, is_terminated| Role::Array(Array { extent, is_terminated });
        match target.kind {
            Kind::Function(_) => Role::Callback,
            Kind::Stream => Role::Stream,
            Kind::Void | Kind::Incomplete | Kind::VaList | Kind::Array(_, Length::Unspecified) => {
                Role::Opaque
            }
            _ if target.is_character() => array(Extent::Any, true),
            _ if target.is_byte() => array(Extent::Unknown(None), true),
            _ if self.usage == Usage::Indexed => array(Extent::Unknown(None), false),
            _ => Role::Object,
        }
    }
}

/// Guesses the role of each parameter, pairing arrays with lengths by name, order and distance.
/// `declared` has the roles that the declaration already determines.
pub(crate) fn of_parameters(slots: &[Slot], declared: Vec<Option<Role>>) -> Vec<Role> {
    let mut pairing = Pairing { slots, roles: declared };
    pairing.ranges_and_cursors();
    pairing.parameters_by_name();
    pairing.by_order(Slot::is_length);
    pairing.by_distance();
    let length = pairing.roles.iter().position(|role| *role == Some(Role::Length));
    let mut roles = pairing.finish();
    for (slot, role) in slots.iter().zip(&mut roles) {
        let Role::Array(Array { extent, is_terminated }) = role else { continue };
        // Beside other parameters, a writable `char *` may be an output and needs room.
        let is_output = *is_terminated && !slot.is_string() && slots.len() > 1;
        if *extent == Extent::Unknown(None) || (*extent == Extent::Any && is_output) {
            *extent = Extent::Unknown(length);
        }
    }
    roles
}

/// The roles of the members of a structure, given those that attributes determine.
pub(crate) fn of_members(slots: &[Slot], declared: &[Option<Role>]) -> Vec<Role> {
    let mut pairing = Pairing { slots, roles: declared.to_vec() };
    pairing.windows();
    pairing.ranges_and_cursors();
    for array in pairing.open(|slot| slot.element().is_some()) {
        let name = &slots[array].name;
        let related =
            pairing.open(|slot| slot.ty.standard_integer().is_some() && slot.name.refers_to(name));
        pairing.measure_member(array, &related);
    }
    // A string is the structure's array only if there is no other.
    let mut arrays = pairing.open(Slot::is_buffer);
    if arrays.len() > 1 {
        arrays.retain(|at| !slots[*at].is_string());
    }
    let is_quantity = |slot: &Slot| {
        slot.ty.standard_integer().is_some() && (slot.name.is_length() || slot.name.is_position())
    };
    let quantities = pairing.open(is_quantity);
    if let [array] = arrays[..]
        && quantities
            .iter()
            .any(|&at| at.abs_diff(array) == 1 || slots[at].is_size_of(&slots[array]))
    {
        pairing.measure_member(array, &quantities);
    }
    pairing.by_order(Slot::is_length_value);
    let mut roles = pairing.finish();
    // Whether the length of a stored text includes a terminator varies.
    for ((slot, role), declared) in slots.iter().zip(&mut roles).zip(declared) {
        if let Role::Array(Array { extent: Extent::Length(_), is_terminated }) = role
            && declared.is_none()
        {
            *is_terminated = slot.ty.target().is_some_and(Type::is_character);
        }
    }
    roles
}

struct Pairing<'s> {
    slots: &'s [Slot],
    /// The role of each parameter or member; `None` while it is undecided.
    roles: Vec<Option<Role>>,
}

impl Pairing<'_> {
    fn finish(self) -> Vec<Role> {
        let roles = self.roles.into_iter().zip(self.slots);
        roles.map(|(role, slot)| role.unwrap_or_else(|| slot.role())).collect()
    }

    /// The positions of the parameters or members that have no role yet and satisfy `has_property`.
    fn open(&self, has_property: impl Fn(&Slot) -> bool) -> Vec<usize> {
        let all = 0..self.slots.len();
        all.filter(|at| self.roles[*at].is_none() && has_property(&self.slots[*at])).collect()
    }

    /// Makes the slot at the position `length` the length of the slot at `array`. Unless the
    /// pairing `is_certain`, an array that may be a string also gets a terminator.
    fn pair(&mut self, array: usize, length: usize, is_certain: bool) {
        let is_certain = is_certain && self.slots[length].ty.standard_integer().is_some();
        let is_terminated = self.slots[array].is_string() && !is_certain;
        let extent = Extent::Length(length);
        self.roles[array] = Some(Role::Array(Array { extent, is_terminated }));
        self.roles[length] = Some(Role::Length);
    }

    /// Finds members such as `T *start, *cursor, *end, *limit`, which point into one array in that order.
    fn windows(&mut self) {
        let slots = self.slots;
        for first in self.open(|slot| slot.is_buffer() && !slot.name.is_end()) {
            let is_inner = |slot: &&Slot| {
                let targets = slot.ty.target().zip(slots[first].ty.target());
                targets.is_some_and(|(own, element)| is_alike(own, element))
                    && (slot.name.is_cursor() || slot.name.is_end())
            };
            let inner = Vec::from_iter(slots[first + 1..].iter().take_while(is_inner));
            let Some(count @ 1..) = inner.iter().rposition(|slot| slot.name.is_end()) else {
                continue;
            };
            // In `in, in_end, out_ptr, out_end` a new array follows the first end.
            let has_one_array = inner[..count].iter().map(|slot| slot.name.is_end()).is_sorted();
            let last = first + 1 + count;
            if self.roles[first..=last].iter().any(Option::is_some) || !has_one_array {
                continue;
            }
            self.roles[first] =
                Some(Role::Array(Array { extent: Extent::Any, is_terminated: false }));
            self.roles[first + 1..last].fill(Some(Role::Within(first)));
            self.roles[last] = Some(Role::End(first));
        }
    }

    /// Assigns roles to adjacent parameters or members of the forms `(T *begin, T *end)`,
    /// `(T **next, T *end)` and `(char **next, size_t *length)`.
    fn ranges_and_cursors(&mut self) {
        for (first, second) in (0..self.slots.len()).tuple_windows() {
            let (slot, next) = (&self.slots[first], &self.slots[second]);
            let Some(target) = slot.ty.target() else { continue };
            if self.roles[first].is_some() || self.roles[second].is_some() {
                continue;
            }
            let inner =
                target.target().filter(|inner| inner.is_byte() && slot.usage != Usage::Indexed);
            let is_ended = |element: &Type| {
                next.name.is_end() && next.ty.target().is_some_and(|end| is_alike(element, end))
            };
            let array = |extent| Array { extent, is_terminated: false };
            let (role, next_role) = match inner {
                Some(element) if is_ended(element) => {
                    (Role::Cursor(array(Extent::Any)), Role::End(first))
                }
                Some(_) if next.is_length_pointer() => {
                    (Role::Cursor(array(Extent::Length(second))), Role::Length)
                }
                _ if (target.is_number() || slot.is_buffer()) && is_ended(target) => {
                    (Role::Array(array(Extent::Any)), Role::End(first))
                }
                _ => continue,
            };
            (self.roles[first], self.roles[second]) = (Some(role), Some(next_role));
        }
    }

    /// Pairs each array parameter with a length whose name refers to the array, as in
    /// `(src, dst, src_size, dst_capacity)`, in any order.
    fn parameters_by_name(&mut self) {
        let slots = self.slots;
        for array in self.open(|slot| slot.element().is_some() && !slot.is_length_pointer()) {
            let lengths = self.open(|slot| {
                (slot.ty.standard_integer().is_some() || slot.is_length_pointer())
                    && !slot.name.is_position()
                    && slot.name.refers_to(&slots[array].name)
            });
            if let Some(length) = self.largest(array, &lengths) {
                self.pair(array, length, true);
            }
        }
    }

    /// The position, among `lengths`, of the slot that most likely holds the allocated size of the
    /// slot `array`. A slot named like a capacity is preferred, then one after the array, then the
    /// nearest; those named like positions are excluded.
    fn largest(&self, array: usize, lengths: &[usize]) -> Option<usize> {
        let rank =
            |at: &usize| (!self.slots[*at].name.is_capacity(), *at < array, at.abs_diff(array));
        lengths.iter().copied().filter(|at| !self.slots[*at].name.is_position()).min_by_key(rank)
    }

    /// Makes the likeliest of the integer members `quantities` the length of the member `array`,
    /// and bounds the others by that length.
    fn measure_member(&mut self, array: usize, quantities: &[usize]) {
        let Some(length) = self.largest(array, quantities) else { return };
        quantities.iter().for_each(|at| self.roles[*at] = Some(Role::AtMost(length)));
        self.pair(array, length, true);
    }

    /// Pairs each run of arrays with the run of lengths that follows it, or, in a list that starts
    /// with a length and ends with an array, precedes it.
    fn by_order(&mut self, is_length: fn(&Slot) -> bool) {
        let slots = self.slots;
        let mut open = self.open(|_| true);
        let relevant = self.open(|slot| slot.is_buffer() || is_length(slot));
        if let [first, .., last] = relevant[..]
            && is_length(&slots[first])
            && slots[last].is_buffer()
        {
            open.reverse();
        }
        let mut rest = &open[..];
        while !rest.is_empty() {
            let (arrays, after) =
                rest.split_at(rest.iter().take_while(|at| slots[**at].is_buffer()).count());
            let (lengths, after) =
                after.split_at(after.iter().take_while(|at| is_length(&slots[**at])).count());
            match (arrays, lengths) {
                ([], []) => rest = &rest[1..],
                ([.., last], [length, ..]) => {
                    let named = lengths.iter().take_while(|at| slots[**at].name.is_length());
                    if named.count() >= arrays.len() {
                        arrays
                            .iter()
                            .zip(lengths)
                            .for_each(|(array, length)| self.pair(*array, *length, true));
                    } else {
                        self.share(arrays, *last, *length);
                    }
                    rest = after;
                }
                _ => rest = after,
            }
        }
    }

    /// Makes the slot `length` the common length of those `arrays` whose element type resembles
    /// that of the array `nearest`, as in `memcpy(to, from, n)`.
    fn share(&mut self, arrays: &[usize], nearest: usize, length: usize) {
        let slots = self.slots;
        let resembles = |at: &&usize| {
            let elements = slots[**at].element().zip(slots[nearest].element());
            elements.is_some_and(|(own, other)| match slots[**at].is_string() {
                true => other.is_character(),
                false => {
                    own.is_byte() == other.is_byte()
                        && own.record().is_some() == other.record().is_some()
                }
            })
        };
        let sharing = Vec::from_iter(arrays.iter().filter(resembles));
        sharing.iter().for_each(|array| self.pair(**array, length, sharing.len() == 1));
    }

    /// Gives each remaining array the nearest remaining length, as in `memset`, or else the integer
    /// that follows it.
    fn by_distance(&mut self) {
        let slots = self.slots;
        let mut arrays = self.open(|slot| {
            slot.is_buffer()
                && (slot.usage == Usage::Indexed || slot.element().is_some_and(Type::is_byte))
        });
        arrays.sort_by_key(|at| slots[*at].is_string());
        for array in arrays {
            let next = self.open(|slot| slot.may_measure(&slots[array]));
            let next = next.into_iter().find(|at| *at == array + 1);
            if let Some(length) = self.largest(array, &self.open(Slot::is_length_value)).or(next) {
                self.pair(array, length, false);
            }
        }
    }
}

/// Whether two types are the same but for qualifiers.
fn is_alike(one: &Type, other: &Type) -> bool {
    one.writable().declare("") == other.writable().declare("")
}

// SPDX-License-Identifier: Apache-2.0
//! How much memory each pointer gets, and whether that is evident or a guess.

use cfa::types::{Kind, Type};
use itertools::Itertools;

use super::Planner;
use crate::code::mentions;
use crate::library::calls::{Lifetime, ample_room};
use crate::library::effects::{Origin, Use};
use crate::library::knowledge::Basis;
use crate::library::records;
use crate::names::Name;
use crate::place::Place;
use crate::roles::{self, Array, Extent, Role, Slot, Usage};
use crate::{Unsupported, declared};

/// The number of entries of a table that ends with an entry of zeros.
const TABLE_LENGTH: u32 = 2;

/// The size in bytes of an item that the library only stores and frees.
const ITEM_SIZE: u32 = 4;

const STRING: Role = Role::Array(Array { extent: Extent::Any, is_terminated: true });

fn array_of(elements: impl ToString) -> Role {
    Role::Array(Array { extent: Extent::Declared(elements.to_string()), is_terminated: false })
}

impl<'a> Planner<'_, 'a> {
    /// Gives each parameter its role. Fails with the reason why the function is left out.
    pub(super) fn decide_roles(&mut self) -> Result<(), String> {
        let (function, positions) = (self.function, 0..self.function.params.len());
        let promises = function.unit.promises(function.name).cloned().unwrap_or_default();
        let places = function
            .params
            .iter()
            .map(|it| Place::variable(it.name, &it.ty, format!("'{}'", it.name)));
        let lengths = function.params.iter().map(|it| it.declared_length.as_ref().map(array_of));
        let mut stated = Vec::from_iter(lengths);
        declared::of_parameters(&promises, &Vec::from_iter(places), &mut stated)
            .map_err(|Unsupported(reason)| reason)?;
        let evident =
            positions.clone().map(|at| stated[at].clone().or_else(|| self.evident_role(at)));
        let slots = Vec::from_iter(positions.clone().map(|at| self.slot(at)));
        self.roles = roles::of_parameters(&slots, evident.collect());

        let undeclared = positions.clone().filter(|&at| stated[at].is_none());
        for (at, (role, is_guess)) in Vec::from_iter(undeclared.map(|at| (at, self.refined(at)))) {
            // A length that evidently belongs to a text is no promise of a terminator.
            let gains_terminator = matches!((&self.roles[at], &role), (Role::Array(old), Role::Array(new))
                if matches!(new.extent, Extent::Length(_)) && new.is_terminated && !old.is_terminated);
            if gains_terminator && !self.context.library.is_trial {
                self.unterminated.insert(at);
            } else {
                self.roles[at] = role;
            }
            self.guessed_sizes.extend(is_guess.then_some(at));
        }
        declared::terminate_strings(&promises, &mut self.roles);
        for at in positions.clone() {
            self.apply_known_size(at);
        }
        for at in positions {
            self.update_length(at);
        }
        Ok(())
    }

    fn slot(&self, at: usize) -> Slot {
        let param = &self.function.params[at];
        let usage = match param.ty.target() {
            Some(_) if self.has(at, &[Use::Array]) => Usage::Indexed,
            None if self.has(at, &[Use::Tested, Use::Offset]) => Usage::Compared,
            _ => Usage::Unknown,
        };
        Slot { name: Name::new(param.name), ty: param.ty.clone(), usage }
    }

    /// The role of a parameter that must not be paired with another by its name or position.
    fn evident_role(&self, at: usize) -> Option<Role> {
        let params = &self.function.params;
        let Some(target) = params[at].ty.target() else {
            return (self.is_release_flag(at) || self.is_element_size(at)).then_some(Role::Value);
        };
        if self.object == Some(at) || self.is_handle(&params[at].ty) {
            return Some(Role::Given);
        }
        if target.target().is_some()
            && (self.has(at, &[Use::ReceivesAllocation])
                || self.function.effects.frees(Origin::Inside(at)))
        {
            return Some(Role::Object);
        }
        if self.has(at, &[Use::Array, Use::Escapes]) || Name::new(params[at].name).is_end() {
            return None;
        }
        let is_accessed = self.has(at, &[Use::Read, Use::Written]);
        if matches!(target.kind, Kind::Void) {
            // A call through a function pointer may access the buffer.
            let has_length = at + 1 < params.len() && self.slot(at + 1).is_length();
            return (!is_accessed && !has_length).then_some(Role::Opaque);
        }
        let is_output = self.has(at, &[Use::Written]) && !self.has(at, &[Use::Read, Use::Kept]);
        let is_set_first = is_accessed
            && self.function.uses(at, Use::SetsAll)
            && self.function.needed_members(at).next().is_none();
        (is_output || is_set_first).then_some(Role::Object)
    }

    /// The arrays whose length is the parameter `length`.
    pub(super) fn measured_by(&self, length: usize) -> impl Iterator<Item = usize> {
        self.roles.iter().positions(move |role| {
            matches!(role, Role::Array(array) | Role::Cursor(array) if [Extent::Length(length), Extent::Bytes(length)].contains(&array.extent))
        })
    }

    /// Whether a parameter is a string that the function does not change.
    fn is_input_string(&self, at: usize) -> bool {
        let is_text = |it: &Type| it.is_character() || it.is_byte() && self.has(at, &[Use::String]);
        matches!(self.roles[at], Role::Array(_) | Role::Opaque)
            && !self.roles.contains(&Role::End(at))
            && self.function.params[at].ty.target().is_some_and(is_text)
            && !self.function.uses(at, Use::Written)
    }

    /// The role of a parameter in the light of the function's effects, and whether its size is a guess.
    fn refined(&self, at: usize) -> (Role, bool) {
        let (function, role) = (self.function, self.roles[at].clone());
        let Some(target) = function.params[at].ty.target() else { return (role, false) };
        let is_written = function.uses(at, Use::Written);
        match &role {
            &Role::Array(Array { extent: Extent::Length(length), is_terminated }) => {
                let is_shared = self.measured_by(length).count() > 1;
                if is_shared && self.is_input_string(at) && function.uses(at, Use::String) {
                    return (STRING, false);
                }
                let is_terminated = is_terminated && !is_written
                    || target.is_byte() && !is_written && self.has(at, &[Use::String]);
                let slot = self.slot(length);
                if slot.name.counts_bytes()
                    && !is_shared
                    && !target.is_byte()
                    && slot.ty.is_number()
                {
                    let bytes = Array { extent: Extent::Bytes(length), is_terminated: false };
                    return (Role::Array(bytes), true);
                }
                // A count of `frames` may not count elements, and storage for structures has a least size.
                let counts_elements =
                    slot.is_length() && (slot.name.is_length() || target.is_byte());
                let holds_structures = self.has(at, &[Use::Kept])
                    && target.is_byte()
                    && self.has(at, &[Use::Structure]);
                let has_elements =
                    (0..self.roles.len()).any(|it| it != length && self.is_element_size(it));
                let counts_others = matches!(target.kind, Kind::Void) && slot.name.counts_records();
                let counts_elements = counts_elements && !has_elements && !counts_others;
                let is_evident = counts_elements && !holds_structures && !(is_shared && is_written);
                (Role::Array(Array { extent: Extent::Length(length), is_terminated }), !is_evident)
            }
            Role::Array(_) if self.roles.contains(&Role::End(at)) => (role, false),
            _ if self.is_input_string(at) => (STRING, false),
            Role::Array(_) if !is_written && target.record().is_some() => {
                let extent = Extent::Declared(TABLE_LENGTH.to_string());
                (Role::Array(Array { extent, is_terminated: true }), true)
            }
            Role::Array(_) => {
                let is_edited = target.is_character()
                    && (self.has(at, &[Use::String])
                        || function.needed_members(at).next().is_some());
                if is_edited && self.object.is_none() && self.input_length().is_none() {
                    (STRING, true)
                } else {
                    (self.roomy(is_written), true)
                }
            }
            Role::Object if records::is_flexible(function.unit, target) => (self.roomy(true), true),
            Role::Opaque if target.is_byte() && !self.has(at, &[Use::Structure]) => {
                if self.has(at, &[Use::Read, Use::Written, Use::Array, Use::Escapes]) {
                    (self.roomy(is_written), true)
                } else if self.lifetime(at) == Lifetime::Transferred {
                    (array_of(ITEM_SIZE), true)
                } else {
                    (role, true)
                }
            }
            Role::Object => (role, true),
            _ => (role, false),
        }
    }

    /// The length of the first input that has one, as an expression.
    fn input_length(&self) -> Option<String> {
        if let Some(length) = self.roles.iter().position(|role| *role == Role::Length) {
            return Some(self.function.value_of(length));
        }
        let is_string = |&at: &usize| {
            self.is_input_string(at)
                && !self.facts.sizes.contains_key(self.function.params[at].name)
        };
        let string = (0..self.roles.len()).find(is_string)?;
        Some(format!("strlen({})", self.function.params[string].name))
    }

    /// The role of an array of which nothing tells the size.
    fn roomy(&self, is_output: bool) -> Role {
        array_of(ample_room(self.input_length().filter(|_| is_output).as_deref(), 0))
    }

    fn apply_known_size(&mut self, at: usize) {
        let (function, name) = (self.function, self.function.params[at].name);
        if let Some(size) = self.facts.sizes.get(name).filter(|_| self.roles[at] != Role::Given) {
            let is_length = |&other: &usize| {
                let ty = &function.params[other].ty;
                function.value_of(other) == size.elements
                    && ty.target().unwrap_or(ty).standard_integer().is_some()
                    && !self.is_release_flag(other)
            };
            self.roles[at] = match (0..self.roles.len()).find(is_length) {
                Some(length) => {
                    Role::Array(Array { extent: Extent::Length(length), is_terminated: false })
                }
                None if size.elements == format!("strlen({name}) + 1") => STRING,
                None => array_of(&size.elements),
            };
            self.unterminated.remove(&at);
            if size.basis == Basis::Answer {
                self.guessed_sizes.remove(&at);
            } else {
                self.guessed_sizes.insert(at);
            }
        }
    }

    /// Makes a number a length if and only if the size of some array depends on it.
    fn update_length(&mut self, at: usize) {
        let param = &self.function.params[at];
        let depends = |(array, role): (usize, &Role)| {
            // The size in a contract may also depend on a flag.
            let is_quantity = self.guessed_sizes.contains(&array) || self.slot(at).is_length();
            matches!(role, Role::Array(Array { extent: Extent::Declared(size), .. }) if mentions(size, param.name))
                && is_quantity
        };
        let can_measure = self.roles[at] == Role::Length
            || param.ty.standard_integer().is_some() && !self.is_release_flag(at);
        if self.measured_by(at).next().is_some()
            || can_measure && self.roles.iter().enumerate().any(depends)
        {
            self.roles[at] = Role::Length;
        } else if self.roles[at] == Role::Length {
            self.roles[at] = self.slot(at).role();
        }
    }
}

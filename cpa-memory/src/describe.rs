// SPDX-License-Identifier: Apache-2.0
//! Abstract states in terms of the source, one fact on a line:
//!
//! ```text
//! i is in 0..9
//! p points to object `buffer` (size 10) at offset i
//! i - n <= -1
//! ```

use std::collections::{BTreeMap, BTreeSet};

use cfa::names::Name;
use cfa::{CheckedModule, Span, VarId};
use itertools::Itertools;

use crate::bounds::{Quantity, Term};
use crate::context::Context;
use crate::form::Form;
use crate::state::State;
use crate::value::{Base, Flags, Hull, Object, Pointee, Value};

/// The maximum number of objects that a description names as targets of a pointer.
const MAX_TARGETS: usize = 4;
const MAX_FACTS: usize = 12;

/// The flags for a pointer that may not point to a live object, each with the phrase that describes
/// it.
const DEFECTS: [(Flags, &str); 5] = [
    (Flags::NULL, "null"),
    (Flags::INVALID, "uninitialised"),
    (Flags::NUMBER, "a number"),
    (Flags::FREED, "freed"),
    (Flags::OUT_OF_SCOPE, "out of scope"),
];

struct Description<'s> {
    context: &'s Context,
    state: &'s State,
    checked: &'s CheckedModule,
    /// The variables in scope.
    names: BTreeMap<VarId, Name>,
    /// The variables in scope that the state tracks, with their values.
    values: Vec<(VarId, Value)>,
}

impl State {
    /// Describes, as lines of text for the user, the variables in scope at the source position
    /// `place`, their relations and the contents of their objects.
    pub(crate) fn describe(
        &self,
        context: &Context,
        checked: &CheckedModule,
        place: Span,
    ) -> Vec<String> {
        let names = checked.names_at(place.file, place.start);
        let mut values = Vec::new();
        for &(var, value) in self.frame().iter().chain(self.scopes[0].iter()) {
            if names.contains_key(&var) && checked.var(var).float.is_none() {
                values.push((var, self.resolved(context, value)));
            }
        }
        let description = Description { context, state: self, checked, names, values };
        let mut lines = description.variables();
        lines.extend(description.relations());
        for object in description.objects(place) {
            lines.extend(description.contents(object));
        }
        lines
    }
}

impl Description<'_> {
    fn variables(&self) -> Vec<String> {
        let line = |(var, value): &(VarId, Value)| {
            let Name { text, pointer } = &self.names[var];
            match (value.base, value.as_constant()) {
                (Base::None, Some(0)) if *pointer => format!("{text} is null"),
                (Base::None, _) if *pointer => format!("{text} {}", self.address(value)),
                (Base::None, _) => {
                    format!("{text} {}", self.hull(&self.state.hull(self.context, value)))
                }
                _ => format!("{text} {}", self.value(value)),
            }
        };
        self.values.iter().map(line).collect()
    }

    /// Describes a pointer of which only the numeric address is known.
    fn address(&self, value: &Value) -> String {
        let range = self.state.hull(self.context, value).range;
        match range.as_constant() {
            Some(address) => format!("is the address {address:#x}"),
            None if range.low <= 0 && range.high >= value.ty.max() => {
                "may point anywhere".to_owned()
            }
            None => format!("is an address in {:#x}..{:#x}", range.low, range.high),
        }
    }

    fn relations(&self) -> Vec<String> {
        let term = |(factor, quantity): Term| {
            let text = match quantity {
                Quantity::Value(var) => self.names.get(&var)?.text.clone(),
                Quantity::Offset(var) => format!("offset({})", self.names.get(&var)?.text),
                Quantity::Room(var) => format!("bytes_left({})", self.names.get(&var)?.text),
            };
            Some(if factor == 1 { text } else { format!("{factor} * {text}") })
        };
        let (differences, mut lines) = (self.state.differences(self.context), Vec::new());
        for (&[left, right], &most) in &differences {
            let is_equality = differences.get(&[right, left]) == Some(&-most);
            if let Some((one, other)) = term(left).zip(term(right))
                && (!is_equality || left < right)
            {
                lines.push(format!(
                    "{one} - {other} {} {most}",
                    if is_equality { "==" } else { "<=" }
                ));
            }
        }
        lines
    }

    /// The objects that the variables point to, and the declared ones that are in scope.
    fn objects(&self, place: Span) -> BTreeSet<Object> {
        let mut objects = BTreeSet::new();
        for (_, value) in &self.values {
            objects.extend(
                self.state
                    .referent(self.context, value)
                    .pointee
                    .targets
                    .objects()
                    .iter()
                    .take(MAX_TARGETS),
            );
        }
        let is_in_scope = |scope: Span| {
            scope.file == place.file && (scope.start..scope.end).contains(&place.start)
        };
        for &(object, _) in self.state.memory.iter() {
            if let Some(declared) = self.context.declared(object)
                && declared.visible.is_some_and(is_in_scope)
            {
                objects.insert(object);
            }
        }
        objects
    }

    fn contents(&self, object: Object) -> Vec<String> {
        let Some(contents) = self.state.memory.get(object) else { return Vec::new() };
        let mut facts = Vec::new();
        if let Some(offset) = &contents.terminator {
            facts.push(format!("a string ends at offset {}", self.form(offset)));
        }
        if contents.ends_with_zero {
            facts.push("the last byte is 0".to_owned());
        }
        for segment in &contents.segments {
            if let Some(values) = &segment.values {
                let (grid, end) = (segment.grid, self.form(&segment.end));
                facts.push(format!(
                    "each {}-byte element from offset {} in steps of {} before offset {end} {}",
                    grid.bytes,
                    grid.start,
                    grid.stride,
                    self.hull(values)
                ));
            }
        }
        for cell in &contents.cells {
            let (bytes, value) = (cell.value.bytes(), self.value(&cell.value));
            facts.push(format!("the {bytes}-byte value at offset {} {value}", cell.offset));
        }
        for zeros in contents.zeros.iter().filter(|zeros| zeros.is_solid()) {
            facts.push(match zeros.end {
                crate::contents::END => format!("all bytes from offset {} are 0", zeros.start),
                end => format!("the bytes from offset {} to {} are 0", zeros.start, end - 1),
            });
        }
        if facts.len() > MAX_FACTS {
            let more = facts.drain(MAX_FACTS..).count();
            facts.push(format!("{more} more facts"));
        }
        let name = self.object(object);
        facts.iter().map(|fact| format!("in {name}: {fact}")).collect()
    }

    fn object(&self, object: Object) -> String {
        self.context.origin(object).describe(self.checked)
    }

    /// Renders `form` as text: as a constant, in terms of one variable, or by its bounds.
    fn form(&self, form: &Form) -> String {
        let bounds = self.state.constraints.bounds(form);
        if let Some(constant) = bounds.as_constant() {
            return constant.to_string();
        }
        for (var, value) in self.values.iter().filter(|(_, value)| value.base == Base::None) {
            let Some(&(symbol, own)) = value.form.terms().first() else { continue };
            let (factor, name) =
                (form.coefficient(symbol) / i128::from(own), &self.names[var].text);
            let rest = form.plus(-factor, &value.form).and_then(|rest| rest.as_constant());
            let Some(rest) = rest else { continue };
            if !self.state.constraints.bounds(&value.form).fits(value.ty) {
                continue;
            }
            let product = if factor == 1 { name.clone() } else { format!("{factor} * {name}") };
            return match rest {
                0 => product,
                1.. => format!("{product} + {rest}"),
                _ => format!("{product} - {}", -rest),
            };
        }
        format!("in {bounds}")
    }

    fn value(&self, value: &Value) -> String {
        let value = self.state.resolved(self.context, *value);
        if value.base == Base::None {
            let is_exact = self.state.constraints.bounds(&value.form).fits(value.ty);
            return if is_exact {
                format!("is {}", self.form(&value.form))
            } else {
                self.hull(&self.state.hull(self.context, &value))
            };
        }
        let referent = self.state.referent(self.context, &value);
        self.pointer(&referent.pointee, self.form(&referent.size), self.form(&value.form))
    }

    fn hull(&self, hull: &Hull) -> String {
        let text = |range: numeric::Interval| {
            range.as_constant().map_or(format!("in {range}"), |value| value.to_string())
        };
        match &hull.pointer {
            Some(pointer) => self.pointer(&pointer.pointee, text(pointer.size), text(hull.range)),
            None if hull.stride > 1 => {
                format!("is {} in steps of {}", text(hull.range), hull.stride)
            }
            None => format!("is {}", text(hull.range)),
        }
    }

    fn pointer(&self, pointee: &Pointee, size: String, offset: String) -> String {
        let mut cases = Vec::new();
        let objects = pointee.targets.objects();
        if pointee.targets.is_all {
            cases.push("points to an unknown object".to_owned());
        } else if !objects.is_empty() {
            let mut names =
                Vec::from_iter(objects.iter().map(|&object| self.object(object)).unique());
            if names.len() > MAX_TARGETS {
                let more = names.drain(MAX_TARGETS..).count();
                names.push(format!("{more} others"));
            }
            cases
                .push(format!("points to {} (size {size}) at offset {offset}", names.join(" or ")));
        }
        for (flag, text) in DEFECTS {
            if pointee.flags.contains(flag) {
                cases.push(format!("is {text}"));
            }
        }
        cases.join(", or ")
    }
}

// SPDX-License-Identifier: Apache-2.0
//! Abstract states in terms of the source, one fact on a line:
//!
//! ```text
//! i is in 0..9
//! p points to object `buffer` (size 10) at offset i
//! i - n <= -1
//! ```

use std::collections::BTreeMap;

use cfa::names::Name;
use cfa::{Span, VarId};
use itertools::Itertools;
use mem_numbers::form::Form;
use mem_unknowns::Heap;
use mem_values::flags::Flags;
use numeric::Interval;

use super::differences::{Quantity, Term};
use super::ratio;
use crate::state::{Object, ObjectIndex, State, Value};

/// The maximum number of objects that a description names as targets of a pointer.
const MAX_TARGETS: usize = 4;
const MAX_FACTS: usize = 12;

/// The flags for a pointer that may not point to a live object, each with the phrase that describes
/// it.
const DEFECTS: [(Flags, &str); 5] = [
    (Flags::FOREIGN, "points to an unknown object"),
    (Flags::ZERO, "is null"),
    (Flags::UNDEFINED, "is uninitialised"),
    (Flags::NUMBER, "is a number"),
    (Flags::DANGLING, "is freed or out of scope"),
];

struct Description<'s> {
    heap: &'s Heap,
    state: &'s State,
    /// The variables in scope.
    names: BTreeMap<VarId, Name>,
    /// The variables in scope that the state tracks, with their values.
    values: Vec<(VarId, Value)>,
}

impl State {
    /// Describes, as lines of text for the user, the variables in scope at the source position
    /// `place`, their relations and the contents of their objects.
    /// The state must be a [view](Self::view).
    pub(crate) fn describe(mut self, heap: &Heap, place: Span) -> Vec<String> {
        let names = heap.ir.names_at(place.file, place.start);
        self.frame_mut()
            .retain(|&(var, _)| names.contains_key(&var) && heap.ir.var(var).float.is_none());
        let values = self.frame().iter().map(|&(var, value)| (var, self.resolved(value))).collect();
        let description = Description { heap, state: &self, names, values };
        let mut lines = description.variables();
        lines.extend(description.relations());
        for object in self.indices().filter(|&object| description.is_visible(object, place)) {
            lines.extend(description.contents(object));
        }
        lines
    }
}

impl Description<'_> {
    fn variables(&self) -> Vec<String> {
        let line = |(var, value): &(VarId, Value)| {
            let Name { text, pointer } = &self.names[var];
            match (value.object, value.as_constant()) {
                (None, Some(0)) if *pointer => format!("{text} is null"),
                (None, _) if *pointer => format!("{text} {}", self.address(value)),
                (None, _) => {
                    format!("{text} {}", self.range(value))
                }
                _ => format!("{text} {}", self.value(value)),
            }
        };
        self.values.iter().map(line).collect()
    }

    /// Describes a pointer of which only the numeric address is known.
    fn address(&self, value: &Value) -> String {
        let range = self.state.numbers.bounds(&value.form).wrap(value.ty);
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
        let (differences, mut lines) = (self.state.differences(), Vec::new());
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

    /// Whether a variable points to `object`, or the object is declared and in scope at `place`.
    fn is_visible(&self, object: ObjectIndex, place: Span) -> bool {
        let declared =
            self.state.object(object).declared.and_then(|it| self.heap.class(it).declared());
        let scope = declared.and_then(|id| self.heap.module().objects[id.index()].visible);
        scope.is_some_and(|it| it.file == place.file && (it.start..it.end).contains(&place.start))
            || self.values.iter().any(|(_, value)| value.object == Some(object))
    }

    fn contents(&self, index: ObjectIndex) -> Vec<String> {
        let (object, mut facts) = (self.state.object(index), Vec::new());
        if let Some(end) = &object.terminator {
            facts.push(format!("a string ends at offset {}", self.offset(object, end)));
        }
        for cell in self.state.cells.iter().filter(|cell| cell.object == index) {
            let (bytes, value) = (cell.value.bytes(), self.value(&cell.value));
            facts.push(format!(
                "the {bytes}-byte value at offset {} {value}",
                self.offset(object, &cell.offset)
            ));
        }
        if facts.len() > MAX_FACTS {
            let more = facts.drain(MAX_FACTS..).count();
            facts.push(format!("{more} more facts"));
        }
        let name = self.object(object);
        facts.iter().map(|fact| format!("in {name}: {fact}")).collect()
    }

    /// The declarations or allocations that `object` may come from.
    fn object(&self, object: &Object) -> String {
        let origins =
            self.heap.sets.get(object.targets).iter().map(|it| self.heap.class(it.class).origin);
        let names = origins
            .map(|it| it.map_or("an unknown object".into(), |it| it.describe(&self.heap.ir)));
        let mut names = Vec::from_iter(names.unique());
        if names.len() > MAX_TARGETS {
            let more = names.drain(MAX_TARGETS..).count();
            names.push(format!("{more} others"));
        }
        names.join(" or ")
    }

    /// The offset in `object` that lies at `distance` from its anchor.
    fn offset(&self, object: &Object, distance: &Form) -> String {
        self.sum(&object.before, distance, Interval::TOP)
    }

    /// The sum of two forms, which is known to lie within `limits`.
    fn sum(&self, one: &Form, other: &Form, limits: Interval) -> String {
        one.plus(1, other).map_or("unknown".into(), |sum| self.form(&sum, limits))
    }

    /// Renders `form` as text: as a constant, in terms of one variable, or by its bounds
    /// within `limits`.
    fn form(&self, form: &Form, limits: Interval) -> String {
        let bounds = self.state.numbers.bounds(form).meet(limits).non_empty().unwrap_or(limits);
        if let Some(constant) = bounds.as_constant() {
            return constant.to_string();
        }
        for (var, value) in self.values.iter().filter(|(_, value)| value.object.is_none()) {
            let (factor, name) = (ratio(form, &value.form), &self.names[var].text);
            let rest = form.plus(-factor, &value.form).and_then(|rest| rest.as_constant());
            let Some(rest) = rest else { continue };
            if !self.state.numbers.bounds(&value.form).fits(value.ty) {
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
        let value = self.state.resolved(*value);
        let Some(object) = value.object.map(|object| self.state.object(object)) else {
            if !self.state.numbers.bounds(&value.form).fits(value.ty) {
                return self.range(&value);
            }
            return format!("is {}", self.form(&value.form, Interval::TOP));
        };
        let mut cases = Vec::new();
        let targets = self.heap.sets.get(object.targets).iter();
        if let Some(sizes) =
            targets.map(|it| self.heap.class(it.class).known_size()).reduce(Interval::join)
        {
            let size = self.sum(&object.before, &object.room, sizes);
            let (name, offset) = (self.object(object), self.offset(object, &value.form));
            cases.push(format!("points to {name} (size {size}) at offset {offset}"));
        }
        let defects = DEFECTS.iter().filter(|defect| object.flags.contains(defect.0));
        cases.extend(defects.map(|defect| defect.1.to_owned()));
        cases.join(", or ")
    }

    /// The bounds of a number, and its stride.
    fn range(&self, value: &Value) -> String {
        let bounds = self.state.numbers.bounds(&value.form);
        let (range, stride) = (bounds.wrap(value.ty), value.form.content());
        match range.as_constant() {
            Some(constant) => format!("is {constant}"),
            None if stride > 1 && range == bounds => format!("is in {range} in steps of {stride}"),
            None => format!("is in {range}"),
        }
    }
}

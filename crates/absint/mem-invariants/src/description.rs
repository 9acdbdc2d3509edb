// SPDX-License-Identifier: Apache-2.0
//! The relations between fields, and the variants of tagged unions, as conditions in C.
//!
//! A field has no name of its own, so it is spelled as in a load of the program: `vector->length`.

use cfa::{CheckedModule, IntTy, Op, Span};
use itertools::Itertools;
use mem_values::{Bound, Class, Compared, FieldId, Flags, Place, Relation, Variant};
use numeric::Interval;

use crate::comparisons::{Comparison, Operand, Shape};
use crate::heap::{Field, Heap};

/// How the source spells a field.
struct Spelling {
    /// The text up to and including the last `->`; empty if there is none.
    holder: String,
    /// The rest of the text.
    member: String,
    ty: IntTy,
    /// The bytes of the structure that `holder` points to, if they are known.
    structure: Option<Place>,
}

impl Heap {
    /// If the current edge is a load in the user's code, remembers it. Reports take the name of the
    /// field at `place` from there.
    pub fn note_name(&mut self, place: Place) {
        let edge = self.ir.edge(self.edge);
        if let Some(field) = self.known_field(place)
            && self.field(field).read_at.is_none()
            && self.edge == self.users_edge
            && matches!(edge.op, Op::Load { .. })
            && loaded_lvalue(self.ir.text(edge.span)).is_some()
        {
            self.fields[field.index()].read_at = Some(self.edge);
        }
    }

    fn spelling(&self, field: FieldId) -> Option<Spelling> {
        let Field { place, read_at, .. } = *self.field(field);
        if place.class == Class::GLOBALS {
            let var = self.ir.var(Self::variable_at(place.first));
            let member = cfa::source_name(&var.name).to_owned();
            return Some(Spelling { holder: String::new(), member, ty: var.ty, structure: None });
        }
        let edge = self.ir.edge(read_at?);
        let Op::Load { var, addr, .. } = edge.op else { return None };
        let text = loaded_lvalue(self.ir.text(edge.span))?.split_whitespace().join(" ");
        let path = text.trim_end_matches(|c| is_in_name(c) || c == '.');
        let (holder, member) = text.split_at(if path.ends_with("->") { path.len() } else { 0 });
        let selected = self.module().members.at(addr, edge.span).filter(|_| !holder.is_empty());
        let structure = selected.map(|it| {
            Place::scalar(place.class, place.first - i64::from(it.offset), it.structure_size.into())
        });
        let ty = self.ir.var(var).ty;
        Some(Spelling { holder: holder.into(), member: member.into(), ty, structure })
    }

    /// Two fields as operands. Members of one structure are reached through the same pointer.
    fn operands(&self, fields: [FieldId; 2]) -> Option<[Operand; 2]> {
        let (first, mut second) = (self.spelling(fields[0])?, self.spelling(fields[1])?);
        if first.structure.is_some() && first.structure == second.structure {
            second.holder.clone_from(&first.holder);
        }
        let operand = |field: FieldId, Spelling { holder, member, ty, .. }| {
            let stored = self.field(field).hull.numbers.map(|range| range.wrapped(ty).interval);
            let range = stored.unwrap_or(Interval::of_type(ty)).join(Interval::constant(0));
            Operand { text: holder + &member, ty, range, shape: Shape::Lvalue }
        };
        let operands = [operand(fields[0], first), operand(fields[1], second)];
        (operands[0].text != operands[1].text).then_some(operands)
    }

    fn describe(&self, relation: &Relation) -> Option<String> {
        let Relation { fields, template, bounds, .. } = *relation;
        let Bound::AtMost(excess) = bounds.excess else { return None };
        let [left, right] = self.operands(fields)?;
        if [left.ty, right.ty] != template.types {
            return None;
        }
        let machine = self.module().machine;
        let (lesser, greater) = (left.text.clone(), right.text.clone());
        let at_most = |left_factor, right| {
            Comparison { left, left_factor, right, right_factor: 1, excess, is_equation: false }
                .text(machine)
        };
        Some(match template.kind {
            Compared::Numbers => at_most(1, right)?,
            Compared::Cursors if excess == 0 => {
                format!("!{lesser} || !{greater} || {lesser} <= {greater}")
            }
            Compared::Cursors => {
                format!(
                    "!{lesser} || !{greater} || (char *){lesser} - (char *){greater} <= {excess}"
                )
            }
            Compared::Capacity(element) => {
                let fits = at_most(element, Operand::bytes_left(&greater, machine))?;
                match bounds.if_null {
                    Bound::Vacuous => fits,
                    Bound::AtMost(most) => format!("{greater} ? {fits} : {lesser} <= {most}"),
                    Bound::Unbounded => format!("!{greater} || {fits}"),
                }
            }
        })
    }

    /// Describes, as C conditions with source spans, for which tag values the union member `field`
    /// points to a live object.
    fn describe_variants(&self, checked: &CheckedModule, field: FieldId) -> Vec<(Span, String)> {
        let Field { place, hull, variants, .. } = self.field(field);
        let class = self.class(place.class);
        let is_tag =
            |&other: &FieldId| class.tag.is_some_and(|tag| tag.includes(self.field(other).place));
        let spelled = |tag: FieldId| Some((tag, self.operands([field, tag])?));
        let Some((tag, [member, selector])) =
            class.fields.iter().copied().filter(is_tag).find_map(spelled)
        else {
            return Vec::new();
        };
        let is_pointer =
            |variant: &Variant| Flags::VALUE.contains(variant.flags) && !variant.has_numbers;
        let selects_pointer = |&value: &i128| {
            self.variant(field, Interval::constant(value))
                .is_some_and(|mut all| all.all(is_pointer))
        };
        let values = variants.iter().filter(|variant| !variant.classes.is_empty());
        let values =
            values.filter_map(|variant| variant.tags.as_constant()).filter(selects_pointer);
        let room = Operand::bytes_left(&member.text, self.module().machine).text;
        let condition =
            |value| format!("{} != {value} || {} <= {room}", selector.text, hull.room.max(0));
        values.map(|value| self.located(checked, [field, tag], condition(value))).collect()
    }

    /// Adds to `condition` a description of the objects that have the two `fields`, and finds a
    /// source span at which one of the fields is read.
    fn located(
        &self,
        checked: &CheckedModule,
        fields: [FieldId; 2],
        condition: String,
    ) -> (Span, String) {
        let load = fields.iter().find_map(|&field| self.field(field).read_at);
        let span = load.map(|edge| checked.edge(edge).span);
        let class = self.class(self.field(fields[0]).place.class);
        let text = match class.origin {
            Some(origin) if class.declared().is_some() => {
                format!("in {}: {condition}", origin.describe(checked))
            }
            Some(origin) => format!("in each {}: {condition}", origin.describe(checked)),
            None => condition,
        };
        (span.unwrap_or(self.module().funcs[self.module().main.index()].span), text)
    }

    /// Describes the relations between fields and the variants of tagged unions as C conditions,
    /// each with a source span at which one of its fields is read.
    pub(crate) fn described_invariants(&self, checked: &CheckedModule) -> Vec<(Span, String)> {
        let located = |it: &Relation| Some(self.located(checked, it.fields, self.describe(it)?));
        let described = self.relations.iter().filter_map(located);
        let fields = (0..self.fields.len() as u32).map(FieldId);
        let described =
            described.chain(fields.flat_map(|field| self.describe_variants(checked, field)));
        described.unique_by(|(_, text)| text.clone()).collect()
    }
}

pub(crate) fn is_in_name(c: char) -> bool {
    c.is_alphanumeric() || c == '_'
}

/// The variable or member that a load with this source text reads, as `p->size` in `p->size += 4`
/// or `++p->size`. `None` if the text has any other form.
pub(crate) fn loaded_lvalue(text: &str) -> Option<&str> {
    let target = match text.split_once('=') {
        Some((target, _)) => target.strip_suffix(['+', '-', '*', '/'])?,
        None => text,
    };
    let target = target.trim_matches(['+', '-', ' ']);
    let is_plain = |c| is_in_name(c) || ".()[] ".contains(c);
    let is_path = target.split("->").all(|part| part.chars().all(is_plain));
    (is_path && target.ends_with(is_in_name)).then_some(target)
}

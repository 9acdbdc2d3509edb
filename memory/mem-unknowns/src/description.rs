// SPDX-License-Identifier: Apache-2.0
//! The relations between fields, and the variants of tagged unions, as conditions in C, for a reviewer.

use cfa::{CheckedModule, Op, Span};
use itertools::Itertools;
use mem_values::flags::{FieldId, Flags};
use mem_values::tags::Variant;
use mem_values::targets::{Class, Place};
use mem_values::templates::{Bound, Compared, Relation};
use numeric::Interval;

use crate::heap::{Field, Heap};

impl Heap {
    /// If the current edge is a load in the user's code, remembers its source span, from which
    /// reports take the name of the field at `place`.
    pub fn note_name(&mut self, place: Place) {
        let edge = &self.module().graph.edges[self.edge.index()];
        let span = matches!(edge.op, Op::Load { .. }).then_some(edge.span);
        if let Some(field) = self.known_field(place).filter(|_| self.edge == self.users_edge) {
            let data = &mut self.fields[field.index()];
            data.read_at = data.read_at.or(span);
        }
    }

    /// The name of `field` for a report: the name of its variable, or else the member expression as
    /// a load in the source spells it.
    fn name(&self, checked: &CheckedModule, field: FieldId) -> Option<String> {
        let data = self.field(field);
        let name = match data.read_at {
            _ if data.place.class == Class::GLOBALS => {
                &self.module().vars[Self::variable_at(data.place.first).index()].name
            }
            Some(span) => checked.text(span).trim(),
            None => return None,
        };
        let is_in_name = |c: char| c.is_alphanumeric() || c == '_';
        let name = name.trim_end_matches(['+', '-', ' ']).rsplit(|c| !is_in_name(c)).next()?;
        (!name.is_empty()).then(|| name.to_owned())
    }

    fn describe(&self, checked: &CheckedModule, relation: &Relation) -> Option<(Span, String)> {
        let Bound::AtMost(excess) = relation.bounds.excess else { return None };
        let [lesser, greater] = relation.fields.map(|field| self.name(checked, field));
        let (lesser, greater) = (lesser?, greater?);
        let slack = match excess {
            0 => String::new(),
            ..0 => format!(" - {}", -excess),
            _ => format!(" + {excess}"),
        };
        let condition = match relation.template.kind {
            Compared::Cursors if excess != 0 => {
                format!("!{lesser} || !{greater} || (char *){lesser} <= (char *){greater}{slack}")
            }
            Compared::Cursors if relation.bounds.if_null != Bound::Vacuous => {
                format!("!{lesser} || !{greater} || {lesser} <= {greater}")
            }
            Compared::Numbers | Compared::Cursors => format!("{lesser} <= {greater}{slack}"),
            Compared::Capacity(element) => {
                let bytes =
                    if element == 1 { lesser.clone() } else { format!("{element} * {lesser}") };
                let fits = format!("{bytes} <= __builtin_dynamic_object_size({greater}, 0){slack}");
                match relation.bounds.if_null {
                    Bound::Vacuous => fits,
                    Bound::AtMost(most) => format!("{greater} ? {fits} : {lesser} <= {most}"),
                    Bound::Unbounded => format!("!{greater} || {fits}"),
                }
            }
        };
        Some(self.located(checked, relation.fields, condition))
    }

    /// Describes, as C conditions with source spans, for which tag values the union member `field`
    /// points to a live object.
    fn describe_variants(&self, checked: &CheckedModule, field: FieldId) -> Vec<(Span, String)> {
        let Field { place, hull, variants, .. } = self.field(field);
        let class = self.class(place.class);
        let is_tag =
            |&other: &FieldId| class.tag.is_some_and(|tag| tag.includes(self.field(other).place));
        let named = |other: FieldId| Some((other, self.name(checked, other)?));
        let (Some((tag, tag_name)), Some(member)) = (
            class.fields.iter().copied().filter(is_tag).find_map(named),
            self.name(checked, field),
        ) else {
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
        let condition = |value| {
            format!(
                "{tag_name} != {value} || {} <= __builtin_dynamic_object_size({member}, 0)",
                hull.room
            )
        };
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
        let span = fields.iter().find_map(|&field| self.field(field).read_at);
        let class = self.class(self.field(fields[0]).place.class);
        let holder = class.origin.filter(|_| class.declared().is_none());
        let text = match holder {
            Some(origin) => {
                format!("in each {}: {condition}", origin.describe(checked))
            }
            None => condition,
        };
        (span.unwrap_or(self.module().funcs[self.module().main.index()].span), text)
    }

    /// Describes the relations between fields and the variants of tagged unions as C conditions,
    /// each with a source span at which one of its fields is read.
    pub(crate) fn described_invariants(&self, checked: &CheckedModule) -> Vec<(Span, String)> {
        let described = self.relations.iter().filter_map(|it| self.describe(checked, it));
        let fields = (0..self.fields.len() as u32).map(FieldId);
        let described =
            described.chain(fields.flat_map(|field| self.describe_variants(checked, field)));
        described.unique_by(|(_, text)| text.clone()).collect()
    }
}

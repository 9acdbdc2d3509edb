// SPDX-License-Identifier: Apache-2.0
//! The relations between fields as conditions in C, for a reviewer.

use cfa::{Op, Program, Span};
use itertools::Itertools;

use crate::flags::FieldId;
use crate::heap::Heap;
use crate::relations::{Bound, Relation};
use crate::targets::{Class, Place};

impl Heap {
    /// Notes that the current edge may tell the name of the member at a place.
    pub(crate) fn note_name(&mut self, place: Place) {
        let edge = &self.module().graph.edges[self.edge.index()];
        let span = matches!(edge.op, Op::Load { .. }).then_some(edge.span);
        if let Some(field) = self.known_field(place).filter(|_| self.edge == self.users_edge) {
            let data = &mut self.fields[field.index()];
            data.read_at = data.read_at.or(span);
        }
    }

    /// The name of a variable, or else the member as a load spells it.
    fn name(&self, program: &Program, field: FieldId) -> Option<String> {
        let data = self.field(field);
        let name = match data.read_at {
            _ if data.place.class == Class::GLOBALS => {
                &self.module().vars[Self::variable_at(data.place.first).index()].name
            }
            Some(span) => program.text(span).trim(),
            None => return None,
        };
        let is_in_name = |c: char| c.is_alphanumeric() || c == '_';
        let name = name.trim_end_matches(['+', '-', ' ']).rsplit(|c| !is_in_name(c)).next()?;
        (!name.is_empty()).then(|| name.to_owned())
    }

    fn describe(&self, program: &Program, relation: &Relation) -> Option<(Span, String)> {
        let Bound::AtMost(excess) = relation.bounds.excess else { return None };
        let [lesser, greater] = relation.fields.map(|field| self.name(program, field));
        let (lesser, greater) = (lesser?, greater?);
        let slack = match excess {
            0 => String::new(),
            ..0 => format!(" - {}", -excess),
            _ => format!(" + {excess}"),
        };
        let condition = match relation.template.element {
            None => format!("{lesser} <= {greater}{slack}"),
            Some(element) => {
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
        let span = relation.fields.iter().find_map(|&field| self.field(field).read_at);
        let class = self.class(self.field(relation.fields[0]).place.class);
        let holder = class.origin.filter(|_| class.declared().is_none());
        let text = match holder {
            Some(origin) => {
                format!("in each {}: {condition}", origin.describe(program, self.module()))
            }
            None => condition,
        };
        Some((span.unwrap_or(self.module().funcs[self.module().main.index()].span), text))
    }

    /// The relations that hold, each with a place where one of its fields is read.
    pub(crate) fn invariants(&self, program: &Program) -> Vec<(Span, String)> {
        let described = self.relations.iter().filter_map(|it| self.describe(program, it));
        described.unique_by(|(_, text)| text.clone()).collect()
    }
}

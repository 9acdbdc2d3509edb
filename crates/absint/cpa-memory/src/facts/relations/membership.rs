// SPDX-License-Identifier: Apache-2.0
//! The meaning of relations, for the self-check.

use mem_invariants::Heap;
use mem_values::{Bound, Class, Compared, FieldId, Flags, Relation};
use module_interp::{Instance, Mismatch, Pointing, require};

use crate::membership::Membership;

impl Membership<'_> {
    /// Tests that the concrete memory satisfies the relations in which `field` of `instance` is the
    /// lesser field. `instance` is `None` for a global variable.
    pub(crate) fn relations_of(
        &self,
        instance: Option<Instance>,
        field: FieldId,
    ) -> Result<(), Mismatch> {
        for id in self.heap.relations_of(field) {
            let Relation { fields, template, bounds, .. } = self.heap.relation(id);
            let contents = |field: FieldId| {
                let values = self.values_of(field)?;
                let place = self.heap.field(field).place;
                let concrete = match self.heap.class(place.class).declared() {
                    _ if values.flags.intersects(Flags::UNDEFINED | Flags::WILD) => None,
                    _ if place.class == Class::GLOBALS => {
                        Some(self.execution.variable(Heap::variable_at(place.first)))
                    }
                    Some(object) => self.execution.load(
                        self.execution.declared(object),
                        place.first.into(),
                        place.bytes,
                    ),
                    None => self.execution.load(instance?, place.first.into(), place.bytes),
                };
                concrete.filter(|it| it.pointing != Pointing::ByAddress)
            };
            let (true, [Some(lesser), Some(greater)]) = (fields[0] == field, fields.map(contents))
            else {
                continue;
            };
            let number = template.types[0].wrap(lesser.number);
            let (quantity, bound) = match (lesser.pointing, template.kind, greater.pointing) {
                (Pointing::Into(one, from), Compared::Cursors, Pointing::Into(other, to)) => {
                    (if one == other { from - to } else { i128::MAX }, bounds.excess)
                }
                (_, Compared::Cursors, _) if (lesser.number == 0) != (greater.number == 0) => {
                    (0, bounds.if_null)
                }
                (Pointing::Nowhere, Compared::Numbers, Pointing::Nowhere) => {
                    let limit = template.types[1].wrap(greater.number);
                    let bound = if limit > 0 { bounds.if_positive } else { Bound::Unbounded };
                    (number - limit, bound.min(bounds.excess))
                }
                (
                    Pointing::Nowhere,
                    Compared::Capacity(element),
                    Pointing::Into(target, offset),
                ) => (number * element - (self.execution.size(target) - offset), bounds.excess),
                (Pointing::Nowhere, Compared::Capacity(_), _) if greater.number == 0 => {
                    (number, bounds.if_null)
                }
                _ => continue,
            };
            require(Bound::AtMost(quantity) <= bound, || {
                format!("a field is {number}, which violates its relation to another")
            })?;
        }
        Ok(())
    }
}

// SPDX-License-Identifier: Apache-2.0
//! States in terms of the source: as statements, as text for a person, and as conditions for a witness.

mod conditions;
mod description;
mod quantities;
mod snapshot;

use cfa::VarId;
use cfa_analysis::Damage;
use mem_invariants::Heap;
use mem_numbers::Form;
use mem_values::{Class, FieldId, Flags};
use numeric::Interval;

pub(crate) use self::description::{describe, statements};
use crate::facts::ObjectFacts;
use crate::state::{Cell, Sharing, State, Value};

impl State {
    /// What this state says about the innermost function, in a form that is independent of its unit
    /// and its callers: one frame has the local and the global variables, and no cell is dirty.
    fn view(&self, heap: &Heap) -> Self {
        let mut view = Self {
            frames: vec![self.frame().clone()],
            objects: self.objects.clone(),
            numbers: self.numbers.clone(),
            ..Self::empty(0)
        };
        for object in &mut view.objects {
            (object.sharing, object.pending) = (Sharing::Shared, None);
            object.facts = ObjectFacts::default();
        }
        if heap.tables.interference.at_worst() != Damage::None {
            // Other code may have changed memory since the last step.
            return view;
        }
        for &field in &heap.class(Class::GLOBALS).fields {
            let var = Heap::variable_at(heap.field(field).place.first);
            if let Some(range) = self.range_of_global(heap, var, field) {
                let form = view.numbers.any_in(range);
                view.set_local(var, Value::number(form, heap.module().vars[var.index()].ty));
            }
        }
        for &cell in &self.cells {
            match (self.object(cell.object).declared, cell.offset.as_constant()) {
                (Some(Class::GLOBALS), Some(offset)) => {
                    view.set_local(Heap::variable_at(offset as i64), cell.value)
                }
                _ => view.cells.push(Cell { is_dirty: false, ..cell }),
            }
        }
        view
    }

    /// The numbers that the flags and the invariant of its `field` allow for the global `var`, if it
    /// has no cell. `None` if it may hold anything else.
    fn range_of_global(&self, heap: &Heap, var: VarId, field: FieldId) -> Option<Interval> {
        let (unit, hull) = (&heap.flags[self.unit.index()], heap.field(field).hull);
        let flags = self.changes.get(field, &unit.entry);
        // A caller may keep a dirty cell for a field that the unit does not use.
        if unit.used.get(field).is_empty()
            || !(Flags::ZERO | Flags::VALUE).contains(flags)
            || !hull.targets.is_empty()
        {
            return None;
        }
        let ty = heap.module().vars[var.index()].ty;
        let numbers = hull.numbers.filter(|_| flags.contains(Flags::VALUE));
        let zero = flags.contains(Flags::ZERO).then_some(Interval::constant(0));
        numbers
            .map(|range| range.wrapped(ty).interval)
            .into_iter()
            .chain(zero)
            .reduce(Interval::join)
    }
}

/// The factor by which the last term of `unit` occurs in `form`; 0 if `unit` is a constant.
fn ratio(form: &Form, unit: &Form) -> i128 {
    let Some(&(symbol, own)) = unit.terms().last() else { return 0 };
    let term = form.terms().iter().find(|term| term.0 == symbol);
    term.map_or(0, |term| i128::from(term.1) / i128::from(own))
}

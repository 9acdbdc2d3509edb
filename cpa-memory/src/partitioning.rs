// SPDX-License-Identifier: Apache-2.0
//! The constants that states must agree on to be joined, or to share a summary.

use cfa::{FuncId, VarId};
use cpa_core::PartitionKey;
use cpa_core::domain::{CallKey, Detail, Level};

use crate::MemoryDomain;
use crate::contents::Places;
use crate::context::Selector;
use crate::state::State;
use crate::tables::Role;
use crate::value::{Base, Flags, Object, Value};

/// One component of the key by which states are kept apart. A pointer that is not null counts as
/// the value 1.
#[derive(Hash)]
pub(crate) enum Feature {
    Variable(VarId, i128),
    /// The index of a selector cell in `MemoryDomain::selectors`, and the constant that the cell
    /// holds.
    Selector(usize, i128),
    /// The end of a string has just been found.
    EndOfString,
}

/// The constant that represents `pointer` in a partition key, if the pointer is certainly not null.
fn non_null(state: &State, pointer: &Value) -> Option<i128> {
    (!state.flags(pointer).contains(Flags::NULL)).then_some(1)
}

impl MemoryDomain {
    /// The partitioning features of the selector cells that `is_wanted` accepts and that hold a
    /// constant in `state`. A condition counts as 0 or 1.
    fn modes(&self, state: &State, is_wanted: impl Fn(Object, Places) -> bool) -> Vec<Feature> {
        let mode = |(index, &Selector { object, places, is_condition }): (usize, &Selector)| {
            if !is_wanted(object, places) {
                return None;
            }
            let contents = state.memory.get(object)?;
            let cell = contents.cell(places.last, places.grid.bytes);
            let constant = match cell.map(|value| state.resolved(&self.context, *value)) {
                Some(value) if value.base != Base::None => non_null(state, &value)?,
                Some(value) if is_condition && state.constraints.excludes_zero(&value.form) => 1,
                Some(value) => state.constraints.interval(&value.form).as_constant()?,
                None => contents.constant(places.last, places.grid.bytes)?,
            };
            Some(Feature::Selector(
                index,
                if is_condition { (constant != 0).into() } else { constant },
            ))
        };
        self.selectors.iter().enumerate().filter_map(mode).collect()
    }

    pub(crate) fn features(&self, state: &State, level: Level) -> Vec<Feature> {
        let (context, roles) = (&self.context, &self.context.tables.roles);
        let mut features = self.modes(state, |_, _| true);
        if level == Level::Flags
            && state.views.last().is_some_and(|view| view.value.as_constant() == Some(0))
        {
            features.push(Feature::EndOfString);
        }
        let globals =
            state.scopes[0].iter().filter(|(var, _)| roles[var.index()] == Role::Selector);
        for &(var, value) in state.frame().iter().chain(globals) {
            let needed = match roles[var.index()] {
                Role::Selector if context.setting.detail >= Detail::Modes => Level::Modes,
                _ if context.module().vars[var.index()].temporary => Level::Results,
                Role::Flag => Level::Flags,
                _ if context.is_pointer(var) => Level::Flags,
                _ => continue,
            };
            if level > needed {
                continue;
            }
            let constant = match state.resolved(context, value) {
                value if value.base != Base::None => non_null(state, &value),
                value if needed == Level::Modes => {
                    state.constraints.interval(&value.form).as_constant()
                }
                value => value.as_constant(),
            };
            features.extend(constant.map(|constant| Feature::Variable(var, constant)));
        }
        features
    }

    /// The key that selects the calling context. It consists of the objects of the arguments (with
    /// offsets if these select a member), the constant arguments, and the selector cells that
    /// `func` is known to use.
    pub(crate) fn key_of_call(&self, func: FuncId, entry: &State) -> CallKey {
        let (context, mut objects, mut constants) = (&self.context, Vec::new(), Vec::new());
        for &(var, value) in entry.frame().iter() {
            let value = entry.resolved(context, value);
            if value.base != Base::None {
                let object = entry.only_object(context, &value);
                let contents = object.and_then(|object| entry.memory.get(object));
                let is_member = contents.is_some_and(|contents| !contents.cells.is_empty());
                let offset = if is_member { value.form.as_constant() } else { None };
                objects.push((entry.referent(context, &value).pointee.targets, offset));
            }
            constants.extend(value.as_constant().map(|constant| Feature::Variable(var, constant)));
        }
        let is_used = |object, places: Places| {
            let used = self.footprints.get(&func).and_then(|known| known.objects.get(&object));
            used.is_some_and(|used| used.accessed.overlaps(places.extent()))
        };
        let modes = self.modes(entry, is_used);
        let has_modes = !modes.is_empty();
        constants.extend(modes);
        CallKey {
            objects: PartitionKey::of(objects),
            constants: PartitionKey::of(constants),
            has_modes,
        }
    }
}

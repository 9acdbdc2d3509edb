// SPDX-License-Identifier: Apache-2.0
//! Which objects a number or a foreign pointer may be the address of.

use std::sync::Arc;

use cfa_analysis::Damage;
use cpa_core::domain::{Origin, Readers};
use mem_values::{Class, Flags, Offsets, Place, TargetSet};
use numeric::Interval;
use serde::{Deserialize, Serialize};

use crate::heap::Heap;
use crate::wild_accesses::WildAccess;

/// The objects whose addresses a number may be (the model PNVI-ae of ISO/IEC TS 6010).
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Exposure {
    pub(crate) is_total: bool,
    /// Whether the program converts the address of an object to an integer.
    pub(crate) has_conversion: bool,
    /// Whether a load through a number has happened, which exposes what exposed objects point to.
    pub(crate) is_transitive: bool,
    pub(crate) classes: Vec<Class>,
    /// The analyses that depend on whether any object is exposed, or all objects are.
    pub(crate) readers: Readers,
}

impl Heap {
    /// Exposes the classes in `targets`: a number may from now on be the address of one of their
    /// objects.
    pub fn expose(&mut self, targets: TargetSet) {
        for target in Arc::clone(self.sets.get(targets)).iter() {
            self.expose_class(target.class);
        }
    }

    /// Exposes `class`: a number may from now on be the address of one of its objects. Address
    /// arithmetic can lead from one part of a pool or arena to all other parts.
    pub(crate) fn expose_class(&mut self, class: Class) {
        if !self.has_fields()
            || std::mem::replace(&mut self.classes[class.index()].is_exposed, true)
        {
            return;
        }
        self.exposure.classes.push(class);
        self.outdate_footprints(class);
        self.schedule.wake(&mut self.classes[class.index()].holder_readers);
        if self.exposure.classes.len() == 1 {
            self.schedule.wake(&mut self.exposure.readers);
        }
        if self.exposure.is_transitive {
            self.expose_targets_of(class);
        }
        for relative in self.parts_of(class).into_iter().chain(self.class(class).wholes.clone()) {
            self.expose_class(relative);
        }
    }

    /// Whether a number may be the address of an object of a class.
    pub fn is_exposed(&mut self, class: Class) -> bool {
        self.schedule.read(&mut self.exposure.readers);
        self.schedule.read(&mut self.classes[class.index()].holder_readers);
        self.exposure.is_total || self.class(class).is_exposed
    }

    /// Whether at least one object is exposed, so that a number may be an address.
    pub fn has_exposed(&mut self) -> bool {
        self.schedule.read(&mut self.exposure.readers);
        self.exposure.is_total || !self.exposure.classes.is_empty()
    }

    /// Whether a pointer with `flags` may point to any object, even after its bytes are copied. The
    /// targets of such a pointer add no information.
    pub fn may_point_anywhere(&self, flags: Flags) -> bool {
        flags.intersects(Flags::WILD) && self.exposure.is_total
    }

    /// Notes that the program converts the address of an object to an integer.
    pub fn note_conversion(&mut self) {
        if !std::mem::replace(&mut self.exposure.has_conversion, true) {
            self.schedule.wake(&mut self.exposure.readers);
        }
    }

    /// Whether the program does so. Otherwise an integer gets an address only from overlapping bytes.
    pub fn converts_addresses(&mut self) -> bool {
        self.schedule.read(&mut self.exposure.readers);
        self.exposure.has_conversion
    }

    /// Exposes all objects: a number may from now on be the address of any object.
    pub fn expose_all(&mut self) {
        if !std::mem::replace(&mut self.exposure.is_total, true) {
            self.schedule.wake(&mut self.exposure.readers);
        }
    }

    /// Notes a load through a number, whose result may be any pointer that an exposed object holds.
    pub(crate) fn expose_transitively(&mut self) {
        if !self.exposure.is_total && !std::mem::replace(&mut self.exposure.is_transitive, true) {
            self.exposure
                .classes
                .clone()
                .into_iter()
                .for_each(|class| self.expose_targets_of(class));
        }
    }

    /// Exposes what the objects of a class point to.
    pub(crate) fn expose_targets_of(&mut self, class: Class) {
        let all = Offsets::new(Interval::NATURAL, 1, 0).and_then(|all| Place::at(class, all, 1));
        let place = all.expect("there are such offsets");
        let hull = if self.class(class).is_fixed {
            self.fixed_values(place).hull
        } else {
            let field = self.field_at(place);
            self.field(field).hull
        };
        self.expose(hull.fragments);
    }

    /// Notes a read through a pointer with the [`Flags::WILD`] flags `wild`. The read uses all
    /// fields that the pointer may reach.
    pub fn note_wild_read(&mut self, wild: Flags) {
        if wild.is_empty() || !self.has_fields() {
            return;
        }
        if wild.contains(Flags::NUMBER) {
            self.expose_transitively();
        }
        let reach = self.reach_of(wild);
        self.access_wildly(reach, WildAccess::Read);
    }

    /// Whether code with the effects `damage` may change an object of `class`.
    pub fn is_changed_by(&self, damage: Damage, class: Class) -> bool {
        match self.class(class).origin {
            _ if self.class(class).is_fixed || damage == Damage::None => false,
            _ if self.is_spared_by(damage, class) => false,
            Some(Origin::Declared(object)) => {
                self.tables.interference.changes_object(damage, object)
            }
            Some(Origin::Allocated(_)) => true,
            None => class.is_anonymous() && !self.has_fields(),
        }
    }

    /// Whether the floor shows that code with the effects `damage` neither changes nor releases an object of `class`.
    pub fn is_spared_by(&self, damage: Damage, class: Class) -> bool {
        let data = self.class(class);
        damage == Damage::Call
            && match data.origin {
                Some(Origin::Declared(object)) => {
                    self.estimates.objects_beyond_library.contains(&object)
                }
                Some(Origin::Allocated(_)) => {
                    let spared = &self.estimates.allocations_beyond_library;
                    data.allocation.is_some_and(|edge| spared.contains(&edge))
                }
                None => false,
            }
    }

    /// Notes the start of a thread or callback that is not analysed. All units then run again.
    pub fn note_unanalysed_start(&mut self) {
        if !std::mem::replace(&mut self.has_unanalysed_start, true) {
            self.schedule.restart_all();
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
//! One class for many allocation sites whose objects mix.
//!
//! A parser may allocate its nodes at hundreds of sites, and link them all. Each access would then
//! visit hundreds of classes with the same invariants. So if one field points to many classes on the
//! heap whose objects have one size, their sites go on to allocate objects of only the first class.
//!
//! The units with those sites run again. At the fixpoint the other classes thus have no objects, and
//! it does not matter which sets still list them.

use std::collections::BTreeMap;

use cfa_analysis::Damage;
use itertools::Itertools;
use mem_values::{Class, FieldId, Hull, TargetSet};

use crate::{Heap, Kind};

/// The number of classes of one size, among the targets of a field, from which they are merged.
const MANY_CLASSES: usize = 24;

impl Heap {
    /// Merges the classes that mix in some field. No analysis may be under way.
    pub(crate) fn merge_classes(&mut self) {
        // Shapes and frames tell objects apart by their sites.
        if self.tracks_shapes() || self.tables.frames.is_some() {
            return;
        }
        let sets = self.fields.iter().map(|field| field.hull.targets);
        let large =
            Vec::from_iter(sets.filter(|&set| self.sets.get(set).len() >= MANY_CLASSES).unique());
        let mut has_merged = false;
        for set in large {
            for group in self.classes_by_size(set).into_values() {
                if group.len() >= MANY_CLASSES {
                    group[1..].iter().for_each(|&class| self.merge_class(class, group[0]));
                    has_merged = true;
                }
            }
        }
        if has_merged {
            self.forget_merged_classes();
        }
    }

    /// The classes on the heap that `set` points to, by the size of their objects and by whether the
    /// library spares them. `None` stands for all variable sizes.
    fn classes_by_size(&self, set: TargetSet) -> BTreeMap<(Option<i128>, bool), Vec<Class>> {
        let mut groups = BTreeMap::<_, Vec<_>>::new();
        for class in self.sets.get(set).iter().map(|it| self.sets.representative(it.class)).unique()
        {
            let data = self.class(class);
            if data.kind == Kind::Heap
                && data.site.is_some()
                && !self.divisions.of.contains_key(&class)
            {
                let key = (data.known_size().as_constant(), self.is_spared_by(Damage::Call, class));
                groups.entry(key).or_default().push(class);
            }
        }
        groups
    }

    fn merge_class(&mut self, class: Class, representative: Class) {
        for (index, data) in self.classes.iter().enumerate() {
            if let Some(site) = &data.site
                && self.sets.representative(Class(index as u32)) == class
            {
                self.schedule.restart(site.unit);
            }
        }
        self.sets.merge_class(class, representative);
        self.classes[representative.index()].is_merged = true;
        self.note_many(representative);
    }

    /// Removes the classes without objects from the invariants, and their fields from the holders.
    fn forget_merged_classes(&mut self) {
        for field in (0..self.fields.len() as u32).map(FieldId) {
            let hull = self.field(field).hull;
            let old = self.sets.get(hull.targets);
            if old.iter().any(|it| self.sets.representative(it.class) != it.class) {
                let targets = self.sets.of(old.to_vec());
                self.set_invariant(field, Hull { targets, ..hull });
            }
        }
        for data in &mut self.classes {
            data.holders.retain(|holder| {
                let class = self.fields[holder.index()].place.class;
                self.sets.representative(class) == class
            });
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
//! The objects that more than one thread may reach: those with static storage, the arguments of threads, and all
//! whose addresses are stored in one of these.

use cfa::Scope;
use cpa_core::domain::Origin;

use super::Memory;
use crate::classes::{Class, Source};
use crate::targets::TargetSet;
use crate::values::Value;

impl Memory {
    /// Whether the program has threads, and each of them can name the objects of `class`.
    pub(super) fn is_static(&self, class: Class) -> bool {
        self.tables.threads.is_some()
            && match self.sets.class(class).source {
                Source::Object(Origin::Declared(object)) => {
                    self.checked.module.objects[object.index()].scope == Scope::Global
                }
                Source::Object(Origin::Allocated(_)) => false,
                Source::Variable(_) | Source::Literals => true,
            }
    }

    /// Whether two threads may reach an object of one of the `targets`.
    pub(crate) fn is_shared(&self, targets: TargetSet) -> bool {
        let data = |class: Class| &self.classes[class.index()];
        self.sets.classes(targets).map(data).any(|it| it.is_shared || it.has_escaped)
    }

    /// Notes that another thread may get `value`.
    pub(crate) fn share_with_threads(&mut self, value: &Value) {
        self.share_classes(self.sets.classes(value.targets).collect());
    }

    pub(super) fn share_classes(&mut self, mut classes: Vec<Class>) {
        while let Some(class) = classes.pop() {
            let data = &mut self.classes[class.index()];
            if !std::mem::replace(&mut data.is_shared, true) {
                for field in &data.fields {
                    classes.extend(self.sets.classes(self.fields[field.index()].written.targets));
                }
            }
        }
    }
}

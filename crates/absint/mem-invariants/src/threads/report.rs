// SPDX-License-Identifier: Apache-2.0
//! What protects each shared object, for the user to read. No proof depends on it.

use std::collections::BTreeSet;

use cpa_core::domain::Origin;
use itertools::{Itertools, iproduct};
use mem_values::Class;

use super::races::{AccessLog, Protection};
use super::{Access, Element, Lock};
use crate::{Heap, Kind};

/// An object of the program that several threads may access.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct SharedObject {
    /// The name of the object, or where it is allocated: "`count`", "the block of a.c:12:9".
    pub name: String,
    /// What keeps the accesses to the object from racing, as noun phrases: "the lock `mutex`",
    /// "atomic operations".
    pub protections: Vec<String>,
    /// Whether some accesses to the object have no protection in common.
    pub has_unprotected_accesses: bool,
}

impl Heap {
    /// The objects of the program that several threads access, sorted by name.
    pub fn shared_objects(&self) -> Vec<SharedObject> {
        let all = self.threads.classes.iter();
        all.filter_map(|(&class, data)| self.shared_object(class, &data.accesses))
            .sorted()
            .dedup()
            .collect()
    }

    /// Describes `class` by its `accesses`; `None` if only one thread makes them.
    fn shared_object(&self, class: Class, accesses: &AccessLog) -> Option<SharedObject> {
        let name = self.name_of_class(class)?;
        let thread = |access: &Access| self.threads.actor(access.actor).thread;
        let of_program =
            accesses.iter().filter(|(_, entry)| !entry.is_internal).map(|(access, _)| access);
        let pairs = iproduct!(of_program.clone(), of_program).filter(|(one, other)| {
            self.may_meet(one, other)
                && (thread(one) != thread(other) || self.are_parallel(one.actor, other.actor))
        });
        let mut found =
            pairs.map(|(one, other)| self.protection(one, other)).unique().collect_vec();
        if found.len() > 1 {
            // Two reads are worth a word only if there is no write.
            found.retain(|&it| it != Some(Protection::ReadOnly));
        }
        let protections = found.iter().flatten().map(|&it| self.describe_protection(class, it));
        let protections = BTreeSet::from_iter(protections).into_iter().collect();
        let has_unprotected_accesses = found.contains(&None);
        (!found.is_empty()).then_some(SharedObject { name, protections, has_unprotected_accesses })
    }

    /// The name of `class` for a report; `None` for the internal state of the library.
    fn name_of_class(&self, class: Class) -> Option<String> {
        let (module, data) = (self.module(), self.class(class));
        if let Origin::Declared(object) = data.origin? {
            let object = &module.objects[object.index()];
            return object.visible.map(|_| format!("`{}`", object.name));
        }
        let site = data.site.as_ref()?;
        let mut edges = std::iter::once(&site.edge).chain(&site.calls);
        let edge = edges.find(|it| !module.is_model(module.func_of(it.index())))?;
        let noun = if data.kind == Kind::Stack { "local" } else { "block" };
        Some(format!("the {noun} of {}", self.ir.location(self.ir.edge(*edge).span)))
    }

    /// A noun phrase for a `protection` of the objects of the class `own`.
    fn describe_protection(&self, own: Class, protection: Protection) -> String {
        let name = |class| self.name_of_class(class).unwrap_or_else(|| "the library".into());
        match protection {
            Protection::Lock(Lock::Fixed(word)) if word.class == own => {
                format!("the lock at its byte {}", word.first)
            }
            Protection::Lock(Lock::Fixed(word)) if word.first == 0 => {
                format!("the lock at {}", name(word.class))
            }
            Protection::Lock(Lock::Fixed(word)) => {
                format!("the lock at byte {} of {}", word.first, name(word.class))
            }
            Protection::Lock(Lock::Spinning(word)) => {
                format!("a spin lock in {}", name(word.class))
            }
            Protection::Lock(Lock::Sections) => "atomic sections".into(),
            Protection::Lock(Lock::Member(_)) => {
                unreachable!("a member lock protects as an element")
            }
            Protection::Lock(Lock::Atomics) | Protection::Atomic => "atomic operations".into(),
            Protection::Element(Element { size: 0, offset }) => {
                format!("the lock at its byte {offset}")
            }
            Protection::Element(Element { offset, .. }) => {
                format!("the lock at byte {offset} of each element")
            }
            Protection::Latch(latch) => {
                format!("a flag in {} that is set once", name(self.field(latch).place.class))
            }
            Protection::Slots => "an element for each thread".into(),
            Protection::StartOrJoin => "the start or join of a thread".into(),
            Protection::ReadOnly => "being only read".into(),
        }
    }
}

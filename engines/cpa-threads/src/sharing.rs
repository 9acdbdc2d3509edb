// SPDX-License-Identifier: Apache-2.0
//! What protects each shared object, for the user to read. No proof depends on it.

use std::collections::BTreeSet;

use cfa::{AllocKind, Program};

use crate::ThreadDomain;
use crate::locks::{Guardian, Lock};
use crate::objects::Creation;
use crate::relations::Scalar;
use crate::value::ObjectName;

/// Why two accesses of different threads to the same byte do not race.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Discipline {
    Lock(Guardian),
    Atomic,
    Latch(Scalar),
    Slots,
    StartOrJoin,
    ReadOnly,
    /// The domain knows of no reason.
    Unknown,
}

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

impl ThreadDomain {
    /// The objects that the latest pass has found to be shared, by name.
    pub fn shared_objects(&self, program: &Program) -> Vec<SharedObject> {
        let mut all = BTreeSet::new();
        for (&object, disciplines) in &self.disciplines {
            let Some(name) = self.describe(program, object) else { continue };
            // Two reads are worth a word only if there is no write.
            let shown = disciplines
                .iter()
                .filter(|&&it| it != Discipline::ReadOnly || disciplines.len() == 1);
            let protections = shown.filter_map(|&it| self.describe_discipline(program, object, it));
            all.insert(SharedObject {
                name,
                protections: BTreeSet::from_iter(protections).into_iter().collect(),
                has_unprotected_accesses: disciplines.contains(&Discipline::Unknown),
            });
        }
        all.into_iter().collect()
    }

    /// The name of `object` for a report; `None` for the internal state of the library.
    fn describe(&self, program: &Program, object: ObjectName) -> Option<String> {
        let module = &self.ir.module;
        match self.creation(object) {
            Creation::Declared(id) => {
                let object = &module.objects[id.index()];
                object.visible.map(|_| format!("`{}`", object.name))
            }
            Creation::Allocated(edges, kind) => {
                let edge = edges.iter().rfind(|it| !module.is_model(module.func_of(it.index())))?;
                let place = program.location(module.graph.edges[edge.index()].span);
                Some(match kind {
                    AllocKind::Stack | AllocKind::VariableLength => format!("the local of {place}"),
                    _ => format!("the block of {place}"),
                })
            }
        }
    }

    fn describe_discipline(
        &self,
        program: &Program,
        own: ObjectName,
        discipline: Discipline,
    ) -> Option<String> {
        let name = |object| self.describe(program, object).unwrap_or_else(|| "the library".into());
        Some(match discipline {
            Discipline::Unknown => return None,
            Discipline::Lock(Guardian::Lock(Lock::Fixed(object, offset))) if object == own => {
                format!("the lock at its byte {offset}")
            }
            Discipline::Lock(Guardian::Lock(Lock::Fixed(object, 0))) => {
                format!("the lock at {}", name(object))
            }
            Discipline::Lock(Guardian::Lock(Lock::Fixed(object, offset))) => {
                format!("the lock at byte {offset} of {}", name(object))
            }
            Discipline::Lock(Guardian::Lock(Lock::Spinning(object, _))) => {
                format!("a spin lock in {}", name(object))
            }
            Discipline::Lock(Guardian::Lock(Lock::Sections)) => "atomic sections".into(),
            Discipline::Lock(Guardian::InElement { size: 0, offset }) => {
                format!("the lock at its byte {offset}")
            }
            Discipline::Lock(Guardian::InElement { offset, .. }) => {
                format!("the lock at byte {offset} of each element")
            }
            Discipline::Lock(Guardian::Lock(Lock::Anchored(..))) => {
                unreachable!("an anchored lock guards as one in an element")
            }
            Discipline::Atomic => "atomic operations".into(),
            Discipline::Latch(latch) => {
                format!("a flag in {} that is set once", name(latch.object))
            }
            Discipline::Slots => "an element for each thread".into(),
            Discipline::StartOrJoin => "the start or join of a thread".into(),
            Discipline::ReadOnly => "being only read".into(),
        })
    }
}

// SPDX-License-Identifier: Apache-2.0
//! Decides on which earlier results a step depends, once the inputs are not those of the test.
//!
//! An expectation about a value guards nothing. One about success, or about the kind of an object, may be all that
//! makes a later call valid.

use std::collections::BTreeSet;

use c_harness::signature::{Meaning, Purpose};
use cfa::types::Kind;
use rustc_hash::FxHashMap;
use test_case::{Base, Class, Guard, Step};

use crate::log::{Operation, Position};
use crate::scenarios::Facts;
use crate::scenarios::handles::{Handle, Involvement};
use crate::scenarios::slice::may_move_ownership;

#[derive(Clone, Default)]
pub(super) struct Guards {
    /// That all changes so far have run, and have succeeded or failed as in the test.
    status: BTreeSet<Guard>,
    /// The same for those that may have moved the ownership of an object.
    ownership: BTreeSet<Guard>,
    /// The same for the call that has initialised each object of the test; `None` if that call is left out.
    initialisers: FxHashMap<Handle, Option<BTreeSet<Guard>>>,
    /// The queries of kinds and counts, each with the pointer that it has asked about.
    kinds: Vec<(Base, BTreeSet<Guard>)>,
    counts: Vec<(Base, BTreeSet<Guard>)>,
    /// The objects of the test that the latest change has initialised, and whether it may have moved an ownership.
    latest: (Vec<Handle>, bool),
}

impl Guards {
    /// The guards of the `step` at an `index`, which stands for the record at a `position`, and whose operands have
    /// `needed` some. `None` if the step must not run.
    pub(super) fn add(
        &mut self,
        facts: &Facts,
        position: Position,
        index: usize,
        step: &Step,
        mut needed: BTreeSet<Guard>,
    ) -> Option<Vec<Guard>> {
        let (record, involved) = (&facts.log.records[position], &facts.handles.of[position]);
        let pointers = step.values().into_iter().filter(|it| it.class == Class::Pointer);
        let bases = Vec::from_iter(
            pointers
                .map(|it| &it.base)
                .filter(|it| matches!(it, Base::Result(_) | Base::Object(_))),
        );
        if involved.is_clean_up {
            needed.extend(&self.ownership);
            for handle in &involved.taken {
                needed.extend(self.initialisers.remove(handle).unwrap_or(Some(BTreeSet::new()))?);
            }
            // What comes later, such as a new initialisation, may need the clean-up.
            self.status.extend(&needed);
            return Some(needed.into_iter().collect());
        }
        let is_of_initialised = |handle: &Handle| self.initialisers.get(handle).cloned().flatten();
        match (&record.operation, involved.taken.first().and_then(is_of_initialised)) {
            // A pointer that a call has stored is there for the clean-up, whatever has come since.
            (Operation::Load { class: Class::Pointer, .. }, Some(initialiser))
                if matches!(bases[..], [Base::Object(_)]) =>
            {
                needed.extend(initialiser.iter().chain(&self.ownership));
            }
            _ => needed.extend(&self.status),
        }
        let is_same = |base: &Base| {
            bases.contains(&base) || *base == Base::Zero && involved.taken == [Handle::Global]
        };
        let signature = record.call().and_then(|it| it.signature.as_ref());
        let needs_element = signature.is_none_or(|it| {
            it.purpose == Purpose::Element
                || it.parameters.iter().any(|it| matches!(it.meaning, Meaning::Position { .. }))
        });
        // Only the test's knowledge says that there is an element, as for `pop`.
        let takes_any =
            signature.is_some_and(|it| it.purpose == Purpose::Element && it.parameters.len() == 1);
        let is_counted = self.counts.iter().any(|(base, _)| is_same(base));
        if takes_any && !is_counted && !needed.is_empty() && !involved.changed.is_empty() {
            return None;
        }
        let queries = self.kinds.iter().chain(self.counts.iter().filter(|_| needs_element));
        needed.extend(queries.filter(|(base, _)| is_same(base)).flat_map(|it| &it.1));

        // That there was any element says nothing once one may be gone.
        if needs_element && !involved.changed.is_empty() {
            for (_, guards) in self.counts.iter_mut().filter(|(base, _)| is_same(base)) {
                let own = guards.pop_last();
                guards.extend(own.map(|it| Guard { is_exact: true, ..it }));
            }
        }

        let is_enumeration = signature.is_some_and(|it| matches!(it.result.kind, Kind::Enum(..)));
        let class = step
            .result
            .as_ref()
            .map(|it| it.class)
            .filter(|it| !matches!(it, Class::Float | Class::Double));
        let with_own = |is_exact: bool| {
            let own = class
                .map(|class| Guard { step: index, is_exact: is_exact && class != Class::Pointer });
            BTreeSet::from_iter(needed.iter().copied().chain(own))
        };
        let asked = bases.first().map_or(Base::Zero, |&it| it.clone());
        match (&record.operation, signature.map(|it| it.purpose)) {
            (Operation::Call(call), _) if !involved.changed.is_empty() => {
                let is_first = |handle: &&Handle| match **handle {
                    Handle::Object(id) => call.uses.iter().any(|it| {
                        it.view.object == id
                            && (!it.view.has_bytes_of_library || it.is_read_first == Some(false))
                    }),
                    Handle::Result(_) | Handle::Global => false,
                };
                let initialised = involved.changed.iter().filter(is_first).copied().collect();
                self.latest = (
                    initialised,
                    may_move_ownership(facts, position) && !has_only_outputs(facts, position),
                );
                self.note_status(&with_own(is_enumeration), true);
            }
            (Operation::Load { tells_kind: true, .. }, _) if matches!(asked, Base::Object(_)) => {
                self.note_status(&with_own(true), false);
            }
            (Operation::Load { tells_kind: true, .. }, _) | (_, Some(Purpose::Kind)) => {
                self.kinds.push((asked, with_own(true)));
            }
            (_, Some(Purpose::Count)) if class != Some(Class::Pointer) => {
                self.counts.push((asked, with_own(false)))
            }
            _ => {}
        }
        Some(needed.into_iter().collect())
    }

    /// Notes `guards` that tell whether the latest change has gone as in the test. The `is_first` are those of its call.
    fn note_status(&mut self, guards: &BTreeSet<Guard>, is_first: bool) {
        let (initialised, moves_ownership) = &self.latest;
        self.status.extend(guards);
        self.ownership.extend(guards.iter().filter(|_| *moves_ownership));
        for &handle in initialised {
            let own = self.initialisers.entry(handle).or_default();
            *own = Some(
                guards.iter().chain(own.iter().flatten().filter(|_| !is_first)).copied().collect(),
            );
        }
    }

    /// Notes that a record is left out, so that what it initialises must not be cleaned up.
    pub(super) fn lose(&mut self, involved: &Involvement) {
        let objects = involved.changed.iter().filter(|it| matches!(it, Handle::Object(_)));
        self.initialisers.extend(objects.map(|&handle| (handle, None)));
    }
}

/// Whether all but one of the handles of the call at a `position` are objects of the test that it only fills.
fn has_only_outputs(facts: &Facts, position: Position) -> bool {
    let Some(call) = facts.log.records[position].call() else { return false };
    let is_output = |handle: &&Handle| {
        call.uses
            .iter()
            .any(|it| **handle == Handle::Object(it.view.object) && it.is_read_first != Some(true))
    };
    let taken = &facts.handles.of[position].taken;
    let gives_away =
        call.uses.iter().any(|it| facts.log.objects[it.view.object].is_freed_by_library);
    !gives_away && taken.len() - taken.iter().filter(is_output).count() <= 1
}

// SPDX-License-Identifier: Apache-2.0
//! The links of recursive data structures, such as lists and trees.
//!
//! The first nodes of a chain have allocation sites of their own. A proof must also cover the longer
//! chains, so a loop builds the rest of a list, and the rest of anything else is an unknown object.

use cfa::types::{Kind, RecordId, RecordType, Type};

use super::{Builder, spell};
use crate::Unsupported;
use crate::place::Place;
use crate::unit::Member;

/// What a link at the greatest depth is, if it is not null.
#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Chains {
    /// An unknown object, so that a check which follows the link stays open.
    Open,
    /// In a list, any number of further nodes; otherwise as for `Open`.
    Lists,
    /// The loop for such nodes is being written. The variable has the nodes so far.
    InList(RecordId, String),
}

impl<'a> Builder<'_, 'a> {
    /// The number of members of `record` that point to its own type.
    fn own_links(&self, record: &RecordType) -> usize {
        let links_back = |member: &&Member<'a>| {
            let target = member.ty.target().map(|target| &target.kind);
            matches!(target, Some(Kind::Record(other)) if other.id == record.id)
        };
        self.unit.members(record).iter().filter(links_back).count()
    }

    /// Whether `record` is a recursive structure, such as a list node: it is already being filled,
    /// or has a member that points to its own type.
    pub(super) fn is_recursive(&self, record: &RecordType) -> bool {
        self.records.contains(&record.id) || self.own_links(record) > 0
    }

    /// Emits code that sets `place`, a pointer to a node of a recursive data structure, to null or
    /// to a new node of type `ty`.
    pub(super) fn link(&mut self, place: &Place, ty: &Type) -> Result<(), Unsupported> {
        let (name, most) = (spell(&ty.writable(), "", place)?, self.max_depth);
        let list = match &ty.kind {
            Kind::Record(record) if self.own_links(record) == 1 => Some(record.id),
            _ => None,
        };
        // An array of links, or one in a member, makes a tree.
        let is_next =
            list.is_some() && self.records.last() == list.as_ref() && !place.text.ends_with(']');
        let rest = match &self.chains {
            Chains::InList(id, rest) if is_next && Some(*id) == list => {
                return self.store(place, &rest.clone());
            }
            Chains::Lists if list.is_some() => match self.bounds.max_length {
                Some(length) => format!("in a list of at most {} structures", length.max(most)),
                None => "in a list of any length".into(),
            },
            _ => format!("and accesses beyond a chain of {most} structures are not decided"),
        };
        self.state(place, &format!("is null or points to one '{name}', {rest}"));
        self.store(place, "0")?;
        if self.depth >= self.max_depth {
            if let (Chains::Lists, Some(id)) = (&self.chains, list) {
                return self.rest_of_list(place, ty, id);
            } else if self.is_trial() {
                // A trial proves nothing, and cannot run on an unknown object.
                return Ok(());
            }
        }
        let choice = self.code.nondet("bool", "_Bool");
        self.code.open(&format!("if ({choice})"));
        if self.depth < self.max_depth {
            self.object(place, ty)?;
        } else {
            let unknown = self.code.nondet("pointer", "void *");
            self.store(place, &unknown)?;
        }
        self.code.close();
        Ok(())
    }

    /// Emits a loop that builds a list from its end, and stores its head in `place`.
    fn rest_of_list(&mut self, place: &Place, ty: &Type, id: RecordId) -> Result<(), Unsupported> {
        let name = self.code.fresh(&format!("{}_rest", place.stem));
        let rest = Place::variable(&name, &ty.writable().pointer(), place.subject.clone());
        self.store(&rest, "0")?;
        let choice = self.code.nondet("bool", "_Bool");
        let limit = match self.bounds.max_length {
            Some(length) => Some(length.saturating_sub(self.max_depth).to_string()),
            None if self.unit.checks_termination() => Some(self.code.nondet("size_t", "size_t")),
            None => None,
        };
        if let Some(limit) = limit {
            let left = self.code.fresh("nodes_left");
            self.code.line(format!("size_t {left} = {limit};"));
            self.code.open(&format!("for (; {left} > 0 && {choice}; {left}--)"));
        } else {
            self.code.open(&format!("while ({choice})"));
        }
        self.chains = Chains::InList(id, name.clone());
        let was_in_loop = std::mem::replace(&mut self.is_in_loop, true);
        // The new node takes the place of the innermost one, so that the nesting does not grow.
        let innermost = self.records.pop();
        self.object(&Place { is_new: false, ..rest }, ty)?;
        self.records.extend(innermost);
        (self.chains, self.is_in_loop) = (Chains::Lists, was_in_loop);
        self.code.close();
        self.store(place, &name)
    }
}

// SPDX-License-Identifier: Apache-2.0
//! The structures whose members the program accesses. An operation has only an address, so this table
//! tells where `next` lies for the load of `p->next`.

use rustc_hash::FxHashMap;

use crate::{ExprId, Span};

/// Where a member lies in the outermost structure that its expression names.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Member {
    /// The distance in bytes from the start of the structure.
    pub offset: u32,
    /// The size in bytes of the structure, without a last member that is an array or a union.
    /// Programs often allocate only a part of such a member.
    pub structure_size: u32,
    /// What the member points to, if it is one of several pointers in a union.
    pub variant: Option<PointerVariant>,
}

/// The structure to which a member of a union points.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, serde::Serialize, serde::Deserialize)]
pub struct PointerVariant {
    /// Whether its first scalar is a pointer. Two structures that differ in this have no common initial sequence.
    pub starts_with_pointer: bool,
    /// Its [size](Member::structure_size).
    pub structure_size: u32,
}

/// The expressions of the source that select a member in memory, by their addresses.
#[derive(Clone, Default, Debug)]
pub struct Members(FxHashMap<ExprId, Vec<(Span, Member)>>);

impl Members {
    /// Notes that the expression at `span` selects `member`, which has the given `address`.
    pub fn add(&mut self, address: ExprId, span: Span, member: Member) {
        self.0.entry(address).or_default().push((span, member));
    }

    /// The member that `edge` accesses through a pointer, if the source names one.
    pub fn accessed_by(&self, edge: &crate::Edge) -> Option<Member> {
        self.at(edge.op.accessed_address()?, edge.span)
    }

    /// The member at `address` that an expression within `span` selects.
    pub fn at(&self, address: ExprId, span: Span) -> Option<Member> {
        let is_within = |inner: Span| {
            inner.file == span.file && span.start <= inner.start && inner.end <= span.end
        };
        self.0.get(&address)?.iter().rfind(|entry| is_within(entry.0)).map(|entry| entry.1)
    }
}

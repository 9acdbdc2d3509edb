// SPDX-License-Identifier: Apache-2.0
//! Checks: the individual proof obligations of a program.

use std::fmt;
use std::sync::Arc;

use cfa::{NodeId, Program, Property, Span};

/// Identifies a check among those of one program.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct CheckId(pub u32);

impl fmt::Display for CheckId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "c{}", self.0)
    }
}

/// What a check forbids.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum CheckKind {
    /// Calling the named error function or assertion handler.
    Call(Arc<str>),
    /// Reaching the named label.
    Label(Arc<str>),
}

/// The obligation that no execution reaches `target`.
///
/// Checks are independent: whether one holds does not depend on which others are checked with it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Check {
    /// Identifies the check in results.
    pub id: CheckId,
    /// What is forbidden.
    pub kind: CheckKind,
    /// The source text of the call or the labelled statement.
    pub span: Span,
    /// The location that must be unreachable.
    pub target: NodeId,
}

impl Check {
    /// One check for each call and label that `property` forbids, in source order.
    pub fn all(program: &Program, property: &Property) -> Vec<Check> {
        let listed = |names: &[String], name: &str| names.iter().any(|listed| listed == name);
        let calls = program.calls.iter().filter(|call| listed(&property.calls, &call.0));
        let calls = calls.map(|(name, node, span)| (CheckKind::Call(name.clone()), *span, *node));
        let labels = program.labels.iter().filter(|label| listed(&property.labels, &label.0));
        let labels = labels.map(|(name, id)| {
            let node = program.node(*id);
            let edge = node.leaving.first().or(node.entering.first());
            let span = edge.map_or(Span { file: 0, start: 0, end: 0 }, |&id| program.edge(id).span);
            (CheckKind::Label(name.clone()), span, *id)
        });
        let mut sites: Vec<_> = calls.chain(labels).collect();
        sites.sort_by_key(|(_, span, _)| (span.file, span.start));
        let check = |(id, (kind, span, target))| Check { id: CheckId(id), kind, span, target };
        (0..).zip(sites).map(check).collect()
    }
}

// SPDX-License-Identifier: Apache-2.0
//! The objects of an execution, and where the source declares them.

use std::collections::BTreeMap;

use cfa::{AllocKind, Declaration, Program, Role, Span, source_name};

use crate::count;
use crate::source::is_word;

/// The minimum number of unused bytes that the interpreter leaves between two objects.
const GAP: u64 = 16;

/// An object that exists during a counterexample, with its size and origin, for naming pointers in
/// the trace.
#[derive(Clone, Debug)]
pub(crate) struct Object<'a> {
    pub(crate) size: u64,
    pub(crate) origin: Origin<'a>,
    pub(crate) freed: Option<Span>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Origin<'a> {
    /// The object has a fixed address.
    Fixed(&'a cfa::Object),
    Allocated(AllocKind, Span),
}

/// The live and dead objects by address.
pub(crate) struct Objects<'a> {
    pub(crate) all: BTreeMap<u64, Object<'a>>,
    next: u64,
}

impl<'a> Objects<'a> {
    pub(crate) fn new(program: &'a Program) -> Self {
        let fixed = program.objects.iter().map(|object| {
            (object.addr, Object { size: object.size, origin: Origin::Fixed(object), freed: None })
        });
        Self { all: fixed.collect(), next: program.heap_start() }
    }

    /// Adds an object at the given address, or where the interpreter places it.
    pub(crate) fn allocate(&mut self, given: Option<u64>, size: u64, origin: Origin<'a>) -> u64 {
        let addr = given.unwrap_or(self.next);
        let end = addr.saturating_add(size).saturating_add(GAP);
        self.next = self.next.max(end.checked_next_multiple_of(16).unwrap_or(end));
        self.all.insert(addr, Object { size, origin, freed: None });
        addr
    }

    /// Formats the address `addr` for a trace, as in `&buffer + 4 bytes`. An address outside all
    /// objects is shown as `NULL` or in hexadecimal.
    pub(crate) fn pointer(&self, program: &Program, addr: u64) -> String {
        let below = self.all.range(..=addr).next_back();
        let Some((base, object)) = below.filter(|(base, object)| addr - *base <= object.size)
        else {
            return if addr == 0 { "NULL".into() } else { format!("{addr:#x}") };
        };
        let start = match object.origin {
            Origin::Fixed(fixed) if fixed.role == Role::StringLiteral => fixed.name.to_string(),
            Origin::Fixed(fixed) => format!("&{}", source_name(&fixed.name)),
            Origin::Allocated(_, span) => {
                format!("<object of line {}>", program.location(span).line)
            }
        };
        if addr == *base { start } else { format!("{start} + {}", count(addr - base, "byte")) }
    }
}

impl Object<'_> {
    /// The declaration of the object, if the object has a name.
    pub(crate) fn declaration<'p>(&self, program: &'p Program) -> Option<&'p Declaration> {
        let starts_in = |outer: Span, declaration: &Declaration| {
            let inner = declaration.visible;
            outer.file == inner.file && (outer.start..=outer.end).contains(&inner.start)
        };
        let mut all =
            program.checked.declarations.iter().filter(|found| program.is_users(found.visible));
        match self.origin {
            Origin::Allocated(AllocKind::Heap | AllocKind::Arguments, _) => None,
            Origin::Allocated(kind, _) if kind.is_supplied() => None,
            Origin::Allocated(_, span) => {
                all.find(|found| found.parts.is_empty() && starts_in(span, found))
            }
            Origin::Fixed(fixed) => all.find(|found| Some(found.visible) == fixed.visible),
        }
    }
}

/// The declaration that a name refers to at the start of a span.
pub(crate) fn resolve<'p>(program: &'p Program, name: &str, at: Span) -> Option<&'p Declaration> {
    let is_visible =
        |scope: Span| scope.file == at.file && (scope.start..scope.end).contains(&at.start);
    let all = program.checked.declarations.iter();
    all.filter(|found| *found.name == *name && is_visible(found.visible))
        .max_by_key(|found| found.visible.start)
}

/// The span of the identifier in `declaration`, found as the last occurrence of the name up to the
/// start of its scope.
pub(crate) fn identifier(program: &Program, declaration: &Declaration) -> Option<Span> {
    let Declaration { name, visible, .. } = declaration;
    let text = &program.checked.sources[visible.file as usize].text;
    let is_whole = |&at: &usize| {
        !text[..at].ends_with(is_word) && !text[at + name.len()..].starts_with(is_word)
    };
    let end = text.floor_char_boundary(visible.start as usize + name.len());
    let start = text[..end].rmatch_indices(&**name).map(|(at, _)| at).find(is_whole)? as u32;
    Some(Span { start, end: start + name.len() as u32, ..*visible })
}

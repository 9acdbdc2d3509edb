// SPDX-License-Identifier: Apache-2.0
//! References to symbols that need more than a binding: assembler labels, which are
//! unsupported, undefined weak symbols, `noreturn`, and code that runs without a call.

use c_libc::names::{self, NORETURN};
use cfa::ir::{Op, Span};

use crate::annotations::Annotation;
use crate::ast::Range;
use crate::symbols::Symbols;

use super::assumptions::Assumption;
use super::lvalue::Place;
use super::{Binding, Lower};

/// Answers questions about references from the resolved symbols.
pub(super) struct Links<'a>(pub(super) &'a Symbols<'a>);

impl Links<'_> {
    /// The reason why an identifier of a unit cannot be used, if it is an alias that symbol
    /// resolution does not handle.
    pub(super) fn alias(&self, file: usize, name: &str) -> Option<String> {
        let other = match self.0.definition(file, name) {
            Some(_) if self.0.is_alias(file, name) && !has_meaning(name) => None,
            Some(definition) => {
                definition.alias.or(Some(definition.identifier).filter(|other| *other != name))
            }
            None => self.0.label(file, name).filter(|label| {
                let symbol = self.0.get(self.0.key(file, label));
                let has_state =
                    symbol.is_some_and(|symbol| !symbol.is_function || symbol.definition.is_some());
                has_state
                    || c_libc::is_redirected(self.0, file, name)
                    || has_meaning(label)
                    || self.0.defines(name)
            }),
        };
        other.map(|other| format!("'{name}', an alias of '{other}'"))
    }

    /// Whether an external function without a body never returns.
    pub(super) fn is_noreturn(&self, name: &str) -> bool {
        NORETURN.contains(name) || self.0.external(name).is_some_and(|symbol| symbol.noreturn)
    }
}

impl Lower<'_> {
    /// The location of a symbol that has no storage of its own: an alias, or an undefined weak
    /// symbol, whose address is null unless a library defines it.
    pub(super) fn unallocated(&mut self, name: &str) -> Option<Place> {
        if let Some(why) = self.links.alias(self.file, name) {
            return Some(Place::Unmodelled(why.into()));
        }
        if !self.is_undefined_weak(name) {
            return None;
        }
        Some(match self.symbols.has_only_weak_references(name) && !may_be_in_libc(name) {
            true => Place::Memory(self.exprs.constant(self.machine.size_type(), 0)),
            false => Place::Unmodelled(
                format!("address of the weak '{name}', which a library may define").into(),
            ),
        })
    }

    fn is_undefined_weak(&self, name: &str) -> bool {
        let symbol = self.symbols.get(self.symbols.key(self.file, name));
        symbol.is_some_and(|symbol| symbol.weak && symbol.definition.is_none())
    }

    /// Records the assumptions about linking on which the use of an identifier rests.
    pub(super) fn note_reference(&mut self, name: &str, range: Range) {
        if !matches!(self.lookup(name), Some(Binding::Func(_) | Binding::Place(..))) {
            return;
        }
        self.check_declared_type(name, range);
        if self.is_undefined_weak(name) {
            self.rely_on(Assumption::UndefinedWeak(name.into()), range);
        }
        if self.symbols.has_divergent_inline(self.file, name) {
            self.rely_on(Assumption::ExternalDefinition(name.into()), range);
        }
    }

    /// The unsupported constructs that stop the program before it starts.
    pub(super) fn implicit_code(&self) -> impl Iterator<Item = (Op, Span)> {
        let has_sites = self.sites.wanted();
        (0..).zip(self.asts).flat_map(move |(file, ast)| {
            ast.links.iter().filter_map(move |(at, link)| {
                let what = match link {
                    Annotation::Unsupported(what) => what.as_str(),
                    // A summary of a loop cannot reproduce the calls on its exits.
                    Annotation::Cleanup(_) if has_sites => "the attribute 'cleanup'",
                    _ => return None,
                };
                Some((
                    Op::Unsupported { construct: what.into() },
                    Span { file, start: *at, end: *at },
                ))
            })
        })
    }
}

/// Whether calls of this name have a meaning for the verifier.
fn has_meaning(name: &str) -> bool {
    cfa::assertions::AssertionFunction::named(name).is_some()
        || NORETURN.contains(&name)
        || name.starts_with("__VERIFIER")
}

/// Whether a name is reserved for the implementation or known as that of a library function.
fn may_be_in_libc(name: &str) -> bool {
    NORETURN.contains(name) || names::is_function(name) || name.starts_with('_')
}

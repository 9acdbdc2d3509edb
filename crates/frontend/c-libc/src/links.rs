// SPDX-License-Identifier: Apache-2.0
//! What references to symbols mean in a program that is linked with the C library.

use c_sema::symbols::Symbols;
use c_spec::Fact;

use crate::names;

/// A view of the resolved symbols that tells whether an identifier is an unsupported alias, an
/// undefined weak symbol or a function that does not return.
pub struct Links<'a>(pub &'a Symbols<'a>);

impl Links<'_> {
    /// The reason why an identifier of a unit cannot be used, if it is an alias that symbol
    /// resolution does not handle.
    pub fn alias(&self, file: usize, name: &str) -> Option<String> {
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
                    || crate::is_redirected(self.0, file, name)
                    || has_meaning(label)
                    || self.0.defines(name)
            }),
        };
        other.map(|other| format!("'{name}', an alias of '{other}'"))
    }

    /// Whether an external function without a body never returns.
    pub fn is_noreturn(&self, name: &str) -> bool {
        Fact::NeverReturns.holds_for(name)
            || self.0.external(name).is_some_and(|symbol| symbol.noreturn)
    }

    /// Whether an identifier of a unit denotes a weak symbol that the program does not define.
    pub fn is_undefined_weak(&self, file: usize, name: &str) -> bool {
        let symbol = self.0.get(self.0.key(file, name));
        symbol.is_some_and(|symbol| symbol.weak && symbol.definition.is_none())
    }

    /// Whether the address of an undefined weak symbol is null: nothing makes the link editor look
    /// for it, and the C library does not define it.
    pub fn is_null(&self, name: &str) -> bool {
        self.0.has_only_weak_references(name) && !may_be_in_libc(name)
    }
}

/// Whether the verifier treats calls of `name` specially: assertions, known non-returning functions
/// and `__VERIFIER_*`.
fn has_meaning(name: &str) -> bool {
    cfa::assertions::AssertionFunction::named(name).is_some()
        || Fact::NeverReturns.holds_for(name)
        || name.starts_with("__VERIFIER")
}

/// Whether a name is reserved for the implementation or known as that of a library function.
fn may_be_in_libc(name: &str) -> bool {
    Fact::NeverReturns.holds_for(name) || names::is_function(name) || name.starts_with('_')
}

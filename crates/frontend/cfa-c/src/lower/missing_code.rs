// SPDX-License-Identifier: Apache-2.0
//! Functions and objects whose definitions exist somewhere, but are not among the files.
//!
//! A declaration in a header of the project promises a definition, whereas one in a C file is a
//! stub that supplies inputs. The call of a missing function is an open check. Proofs of the code
//! after it take the function for a stub, which keeps the loss at the call. No counterexample passes
//! the call, since the function may not return, or may change anything.
//!
//! All of this applies only if [`Fault::MissingCode`] is checked.

use c_libc::names;
use c_sema::symbols::is_in_project_header;
use cfa::assertions::AssertionFunction;
use cfa::{Category, Fault, Operands, Property};

use crate::ast::Range;
use crate::types::Type;

use super::Lower;
use super::call::{Call, nondet_suffix};

impl<'a> Lower<'a> {
    /// Whether the declaration at `range`, of a symbol without a definition, stands for missing code.
    pub(super) fn declares_missing_code(&self, range: Range) -> bool {
        self.checks.has(Fault::MissingCode)
            && is_in_project_header(&self.sources[self.file].text, range.0)
    }

    /// Emits the open check of a call of a function without a body, if the function is missing.
    /// Returns whether it is.
    pub(super) fn check_missing_code(&mut self, call: &Call<'_, 'a>) -> bool {
        let is_missing = call.func.is_some_and(|func| self.declared_in_headers.contains(&func))
            && self.is_evaluated()
            && self.has_unknown_meaning(call.name);
        if is_missing {
            let always = self.exprs.truth_const(true);
            self.guard(Fault::MissingCode, always, Operands::None, call.range);
        }
        is_missing
    }

    /// Lets no counterexample pass a call of a function without a body if the function is missing,
    /// or may order the threads.
    pub(super) fn doubt_call(&mut self, call: &Call<'_, 'a>) {
        let what = if self.check_missing_code(call) {
            format!("what '{}' does, which no file defines", call.name)
        } else if self.may_synchronise(call) {
            format!("whether '{}', which has no body, orders the threads", call.name)
        } else {
            return;
        };
        c_libc::over_approximate(&mut self.library_call(call).0, &what);
    }

    /// Whether a stub that a thread may call could be a lock or a barrier. It is taken for a source
    /// of inputs only if its result is used, and the threads have no second stub that could release
    /// what it has acquired.
    fn may_synchronise(&self, call: &Call<'_, 'a>) -> bool {
        let is_stub_of_thread = |name: &str| {
            self.preanalysis.is_named_by_callback(name) && self.has_unknown_meaning(name)
        };
        let has_partner = || {
            self.symbols.externals().any(|(name, symbol)| {
                let is_stub = symbol.is_function && symbol.definition.is_none() && !symbol.noreturn;
                is_stub && name != call.name && is_stub_of_thread(name)
            })
        };
        let is_void = call.func.is_some_and(|func| self.signatures[func.index()].ret == Type::Void);
        self.checks.has(Fault::MissingCode)
            && self.has_threads()
            && self.is_evaluated()
            && is_stub_of_thread(call.name)
            && (is_void || call.usage == c_libc::Usage::Discarded || has_partner())
    }

    /// Whether nothing says what the function `name` does, given that it has no body: neither the
    /// library, nor a convention of verifiers, nor the user.
    fn has_unknown_meaning(&self, name: &str) -> bool {
        let firmware = &self.options.firmware;
        let mut masks = firmware.critical_sections.iter().chain(&firmware.mask_functions);
        !(name.starts_with("__")
            || self.is_described(name)
            || nondet_suffix(name).is_some()
            || names::is_side_effect_free(name)
            || AssertionFunction::named(name).is_some()
            || Property::of(&[Category::Assertions]).calls.iter().any(|it| it == name)
            || self.options.deliberate_stubs.iter().any(|it| it == name)
            || masks.any(|pair| pair.mask == name || pair.unmask == name))
    }
}

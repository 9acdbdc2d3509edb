// SPDX-License-Identifier: Apache-2.0
//! What a driver does with the results of a call: it reads them as a caller would.

use cfa::types::Type;
use itertools::Itertools;

use super::Writer;
use crate::code::substitute;
use crate::library::answers::RESULT;
use crate::library::calls::{Argument, Call, Outcome};
use crate::library::effects::{Origin, Use};
use crate::library::interface::Parameter;
use crate::listing::LineKind;
use crate::names::Name;
use crate::roles::Role;

impl<'a> Writer<'_, 'a> {
    /// Asserts the postconditions, and reads what the `result` and the outputs point to.
    pub(super) fn use_results(&mut self, call: &Call<'a>, result: &str) {
        for condition in &call.facts.postconditions {
            let text = self.context().translate_as_passed(condition);
            let text = substitute(&text, |name| (name == RESULT).then(|| result.into()));
            let failure =
                format!("__assert_fail({condition:?}, \"\", 0, \"{}\")", call.function.name);
            self.code().line(format!("if (!({text})) {failure};"));
        }
        if call.facts.promises_nothing() {
            return;
        }
        if let Some(target) = call.function.result.target()
            && matches!(call.outcome, Outcome::Borrowed | Outcome::ReleasedBy(_))
        {
            self.read_result(call, result, target);
        }
        for (param, argument) in call.function.params.iter().zip(&call.arguments) {
            let Some(target) = param.ty.target().and_then(Type::target) else { continue };
            if !matches!(argument, Argument::Output { is_allocated: true }) {
                continue;
            }
            let text = self.context().arguments[param.name].trim_start_matches('&').to_owned();
            let failed = call.failure.test(result).filter(|_| !result.is_empty());
            let condition = failed.map_or(text.clone(), |it| format!("!({it}) && {text}"));
            if target.is_character() && told_lengths(call).next().is_none() {
                self.builder.read_string(&condition, &text, LineKind::ReadString);
            } else {
                self.read_end(call, &condition, &text, target);
            }
        }
    }

    /// Reads all of a string, the end of an array whose length the call tells, or else one `target`.
    fn read_result(&mut self, call: &Call<'a>, result: &str, target: &Type) {
        if returns_string(call) {
            return self.builder.read_string(result, result, LineKind::ReadString);
        }
        // A pointer into an argument may be its end.
        if call.function.effects.result.iter().any(|it| matches!(it, Origin::Parameter(_))) {
            return;
        }
        let is_scalar = target.is_number() || target.is_pointer();
        if !self.read_end(call, result, result, target) && (is_scalar || target.record().is_some())
        {
            let is_wide = is_scalar && !target.is_byte();
            let offset = if is_wide { format!("sizeof *{result} - 1") } else { "0".into() };
            self.builder.read(result, result, &offset, None);
        }
    }

    /// Under a `condition`, reads the last byte of an `array` of scalars whose length the call tells.
    /// Returns whether it tells one.
    fn read_end(&mut self, call: &Call<'a>, condition: &str, array: &str, element: &Type) -> bool {
        let Ok((at, param)) = told_lengths(call).exactly_one() else { return false };
        if !(element.is_number() || element.is_pointer() || element.is_byte())
            || call.built(at).is_none_or(|it| it.role != Role::Object)
        {
            return false;
        }
        let length = self.context().translate(&format!("*{}", param.name));
        let is_wide = !element.is_byte() && !Name::new(param.name).counts_bytes();
        let unit = if is_wide { format!(" * sizeof *{array}") } else { String::new() };
        let omission = self.context().omissions.get(param.name);
        let is_told = omission.map(|flag| format!("!{flag} && ")).unwrap_or_default();
        let condition = format!("{condition} && {is_told}{length} > 0");
        self.builder.read(&condition, array, &format!("{length}{unit} - 1"), None);
        true
    }
}

/// The parameters through which a call stores a length, with their positions.
fn told_lengths<'c, 'a>(call: &'c Call<'a>) -> impl Iterator<Item = (usize, &'c Parameter<'a>)> {
    call.function.params.iter().enumerate().filter(|&(at, param)| {
        let integer = param.ty.target().and_then(Type::standard_integer);
        integer.is_some_and(|it| it.is_size || it.ty.bits > 8 && Name::new(param.name).is_length())
            && call.function.uses(at, Use::Written)
    })
}

/// Whether the result is a `char *` that neither has a length of its own nor points into an input that has one.
fn returns_string(call: &Call<'_>) -> bool {
    let function = call.function;
    let holds_text = |at: usize| match call.built(at).map(|built| &built.role) {
        Some(Role::Array(array)) => array.is_terminated || function.uses(at, Use::Written),
        _ => false,
    };
    let is_text = |it: &Origin<'_>| !matches!(*it, Origin::Parameter(at) if !holds_text(at));
    function.result.target().is_some_and(Type::is_character)
        && told_lengths(call).next().is_none()
        && function.effects.result.iter().all(is_text)
}

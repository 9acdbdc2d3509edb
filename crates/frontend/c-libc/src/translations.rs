// SPDX-License-Identifier: Apache-2.0
//! `gettext` and its relatives (POSIX.1-2024, `<libintl.h>`).
//!
//! In the locale "C" they return the message itself. In a program that may select another locale, the
//! result may also be any other string. As a format, it is assumed to take the same arguments.

use crate::format_flow::message_arguments;
use c_expand::{Assumption, Val};
use c_sema::types::Type;
use cfa::{ExprId, Fault, Op, VarId};

use crate::entries::implicit_effects;
use crate::preconditions::{check_string, word_argument};
use crate::{Call, Caller};

/// The model that returns a translation. It is linked only if the program may leave the locale "C".
pub(crate) const TRANSLATE: &str = "__translate";

const ASSUMPTION: &str = "a translation by 'gettext' has less than 131072 bytes and, as a format, the \
                          conversions of its message, as 'msgfmt --check' demands";

/// The ghost variables that hold the latest translation that may be used as a format, and its message.
pub(crate) struct LastTranslation {
    translation: VarId,
    message: VarId,
}

impl LastTranslation {
    /// Whether a translation may differ from its message.
    pub(crate) fn is_needed(out: &impl Caller) -> bool {
        out.is_linked(TRANSLATE)
    }

    pub(crate) fn of(out: &mut impl Caller) -> Self {
        let word = out.machine().size_type();
        let vars = out.state("(last translation)", vec![word; 2]);
        Self { translation: vars[0], message: vars[1] }
    }

    /// The translation and the message.
    pub(crate) fn values(&self, out: &mut impl Caller) -> (ExprId, ExprId) {
        let word = out.machine().size_type();
        (out.exprs().var(self.translation, word), out.exprs().var(self.message, word))
    }
}

/// Expands a call of `gettext` or a relative; `None` for other functions.
pub(crate) fn translation(out: &mut impl Caller, call: &Call<'_>) -> Option<Val> {
    let messages = message_arguments(call.name)?;
    let has_plural = messages.len() == 2;
    let declared = call.declared.as_ref()?;
    let is_complete = call.args.len() >= messages.end + usize::from(has_plural);
    if !is_complete || !matches!(declared.ret, Type::Pointer(_)) || !out.is_in_function() {
        return None;
    }
    let values = out.values(&declared.params);
    out.call_site(call.name);
    let words =
        (0..messages.end + usize::from(has_plural)).map(|at| word_argument(out, &values, at));
    let Some(words) = words.collect::<Option<Vec<ExprId>>>() else {
        return Some(crate::caller::or_unsupported(out, call.name, None));
    };
    if out.is_selected(Fault::OutOfBoundsRead) {
        // glibc accepts null for the domain and for the message.
        for &text in &words[..messages.end] {
            out.when(text, |out| check_string(out, text, 8, None));
        }
    }
    let mut message = words[messages.start];
    if has_plural {
        let is_singular = out.exprs().equals(words[messages.end], 1);
        message = out.exprs().ite(is_singular, message, words[messages.start + 1]);
    }
    let (var, word) = (out.temporary(&declared.ret), out.machine().size_type());
    let result = out.exprs().var(var, word);
    out.emit(Op::Assign { var, value: message });
    if LastTranslation::is_needed(out) {
        implicit_effects(out, call, &values);
        out.rely_on(Assumption::Library(ASSUMPTION));
        let has_catalogue = out.implementation_choice("message catalogues", &Type::Bool);
        out.when(has_catalogue, |out| {
            let argument = Val::Int(message, declared.ret.clone());
            if let Some(Val::Int(value, _)) = out.call_model(TRANSLATE, vec![argument]) {
                out.emit(Op::Assign { var, value });
            }
        });
        if out.is_indirect_format(call.args[messages.start]) {
            let last = LastTranslation::of(out);
            out.emit_unchecked(Op::Assign { var: last.translation, value: result });
            out.emit_unchecked(Op::Assign { var: last.message, value: message });
        }
    }
    Some(Val::Int(result, declared.ret.clone()))
}

// SPDX-License-Identifier: Apache-2.0
//! Functions and objects that have neither a definition nor a model.

use std::collections::BTreeSet;

use c_expand::{Assumption, Val};
use c_sema::types::Type;
use cfa::{Fault, Operands, UndefinedFunctions, plain_name};

use crate::{Call, Caller, check_preconditions, has_preconditions, modelled_functions, names};

/// The most functions that an assumption lists.
const MAX_NAMES: usize = 8;

/// The symbols that ELF linkers provide, without their leading underscores.
const PROVIDED: [&str; 6] =
    ["etext", "edata", "end", "bss_start", "executable_start", "ehdr_start"];

/// What ELF linkers put before the name of a section for its two ends.
const SECTION_BOUNDS: [&str; 2] = ["__start_", "__stop_"];

/// Whether the name or type of an undefined object is that of a linker's symbol. `is_taken` says that
/// the program takes its address.
pub fn is_linker_symbol(name: &str, ty: &Type, is_taken: bool) -> bool {
    let is_provided = PROVIDED.contains(&name.trim_start_matches('_'))
        || SECTION_BOUNDS.iter().any(|prefix| name.starts_with(prefix));
    // Linker scripts use the names that C reserves (C17 7.1.3).
    let is_reserved = name.starts_with('_');
    let is_address = match ty {
        Type::Record(_) | Type::Array(_, None) | Type::Bool | Type::Float(..) => false,
        Type::Array(_, Some(length)) => is_reserved || *length <= 1,
        _ => is_reserved && is_taken,
    };
    is_provided || is_address
}

/// Checks a call of such a function.
pub fn check_skipped_call(
    out: &mut impl Caller,
    call: &Call<'_>,
    values: &[Val],
    has_memory_checks: bool,
) {
    let (name, in_library) = (plain_name(call.name), names::is_function(call.name));
    // The requirements of a modelled function omit what the model accesses.
    let is_described = || {
        names::is_side_effect_free(call.name)
            || has_preconditions(name) && !modelled_functions().contains(name)
    };
    let mut params = call.declared.iter().flat_map(|declared| &declared.params);
    let has_pointer = in_library && params.any(|ty| matches!(ty, Type::Pointer(_)))
        || values.iter().any(|value| {
            value.pointee().is_some()
                || matches!(value, Val::Aggregate(_, Type::Record(_)) | Val::Int(_, Type::VaList))
        });
    if in_library {
        check_preconditions(out, call, values);
    }
    if has_memory_checks && has_pointer && !is_described() {
        if in_library {
            let always = out.exprs().truth_const(true);
            out.guard(Fault::UncheckedCall, always, Operands::None);
        } else {
            out.rely_on(Assumption::ValidArguments);
        }
    }
}

/// The assumption about the functions without a body that a program calls, if there are any.
pub fn describe_undefined_functions(
    called: &BTreeSet<String>,
    meaning: UndefinedFunctions,
) -> Option<String> {
    let names =
        Vec::from_iter(called.iter().take(MAX_NAMES).map(|name| format!("'{name}'"))).join(", ");
    let subject = match called.len() {
        0 => return None,
        1 => format!("{names}, which has no body,"),
        2..=MAX_NAMES => format!("{names} have no body; each"),
        count => format!("{names} and {} more have no body; each", count - MAX_NAMES),
    };
    let effect = match meaning {
        UndefinedFunctions::Havoc => {
            "modifies only what its arguments reach, and calls only functions that it finds there"
        }
        _ => "modifies no program state, and does not call back",
    };
    Some(format!("{subject} returns any value, {effect}"))
}

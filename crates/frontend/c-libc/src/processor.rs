// SPDX-License-Identifier: Apache-2.0
//! The builtins that ask about the processor or give it hints, in the concrete world.

use c_expand::{Val, cpuid};
use c_sema::types::Type;

use crate::format::literal_format;
use crate::{Call, Caller};

/// Expands such a builtin; `None` for other functions.
pub(crate) fn builtin(out: &mut impl Caller, call: &Call<'_>) -> Option<Val> {
    let is_among = |names: &[&str]| {
        let asked = literal_format(call.ast, *call.args.first()?)?;
        Some(names.iter().any(|name| name.as_bytes() == &asked[..]))
    };
    // For clang, some intrinsics are builtins themselves.
    let instruction = call.name.strip_prefix("__builtin_ia32_").or(call.name.strip_prefix("_mm_"));
    Some(match (call.name, instruction) {
        ("__builtin_cpu_init", _) => out.int_constant(0),
        ("__builtin_cpu_supports", _) => out.int_constant(is_among(cpuid::FEATURES)?.into()),
        ("__builtin_cpu_is", _) => out.int_constant(is_among(&[cpuid::VENDOR])?.into()),
        ("__builtin_assume_aligned", _) => {
            out.values(&[Type::Pointer(Type::Void.into())]).into_iter().next()?
        }
        (_, Some("pause" | "lfence" | "sfence" | "mfence" | "emms")) => Val::Void,
        (_, Some("xgetbv")) => {
            let register = out.values(&[]).pop()?;
            let register = out.promoted(register);
            let value = cpuid::control_register(out, register);
            Val::Int(value, Type::Int(out.exprs().ty(value)))
        }
        _ => return None,
    })
}

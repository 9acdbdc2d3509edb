// SPDX-License-Identifier: Apache-2.0
//! What a function may do, by its declarations.

use std::collections::BTreeSet;

use c_sema::layout::Record;
use c_sema::types::Type;
use c_syntax::Annotation;
use cfa::assertions::AssertionFunction;

use crate::unit::{Function, Unit};

/// The built-in functions that write nothing; without `__builtin_`.
const QUERIES: &str = "constant_p expect offsetof choose_expr types_compatible_p object_size
    memcmp memchr strlen strcmp strncmp strchr abs labs llabs fabs fabsf fabsl
    isnan isinf isinf_sign isfinite isnormal signbit fpclassify isunordered isgreater
    isgreaterequal isless islessequal islessgreater inf inff infl nan nanf nanl
    huge_val huge_valf huge_vall clz clzl clzll ctz ctzl ctzll ffs ffsl ffsll
    popcount popcountl popcountll parity parityl parityll bswap16 bswap32 bswap64
    add_overflow_p sub_overflow_p mul_overflow_p";

/// The intrinsics that write through a pointer.
const WRITING_INTRINSICS: [&str; 6] = [
    "__CPROVER_array_copy",
    "__CPROVER_array_replace",
    "__CPROVER_array_set",
    "__CPROVER_havoc_object",
    "__CPROVER_havoc_slice",
    "__VERIFIER_nondet_memory",
];

/// The declarations of the functions with a name, each with its unit.
fn declarations<'u, 'a>(
    units: &'u [Unit<'a>],
    name: &str,
) -> impl Iterator<Item = (&'u Unit<'a>, &'u Function<'a>)> {
    units.iter().flat_map(move |unit| unit.declarations(name).map(move |function| (unit, function)))
}

/// The annotations of all declarations of a name, also of those in blocks.
fn annotations<'a>(units: &[Unit<'a>], name: &str) -> Vec<&'a Annotation> {
    let mut found = Vec::new();
    for unit in units {
        for (_, declaration) in unit.model.declarations() {
            if declaration.name == name {
                found.extend(unit.ast.annotations.get(&declaration.at).into_iter().flatten());
            }
        }
    }
    found
}

/// Whether a function without a body may end an execution without a failed assertion.
pub(crate) fn may_not_return(units: &[Unit<'_>], name: &str) -> bool {
    c_sema::Fact::MayNotReturn.holds_for(name.strip_prefix("__builtin_").unwrap_or(name))
        || (AssertionFunction::named(name).is_none()
            && annotations(units, name).contains(&&Annotation::Noreturn))
}

/// Whether a function without a body may write, since nothing says that it only reads.
pub(crate) fn may_write(units: &[Unit<'_>], name: &str) -> bool {
    if WRITING_INTRINSICS.contains(&name) {
        return true;
    }
    let is_query = |plain: &str| QUERIES.split_whitespace().any(|listed| listed == plain);
    let prefixes = ["__CPROVER_", "__cpa_", "__VERIFIER_nondet_"];
    let is_known = prefixes.iter().any(|&prefix| name.starts_with(prefix))
        || name.strip_prefix("__builtin_").is_some_and(is_query)
        || AssertionFunction::named(name).is_some();
    let prototypes = declarations(units, name).filter(|(_, function)| !function.ty.unspecified);
    let prototypes = Vec::from_iter(prototypes);
    !is_known
        && (prototypes.is_empty()
            || prototypes.into_iter().any(|(unit, function)| !only_reads(unit, function)))
}

/// Whether the prototype of `function` suggests that it only reads: the function is not variadic,
/// and each parameter is a number or a pointer to `const`.
fn only_reads(unit: &Unit<'_>, function: &Function<'_>) -> bool {
    let id = unit.model.declared_by(function.declarator);
    let is_read_only = id.map_or(&[][..], |id| unit.model.read_only_parameters(id));
    let is_read = |(position, ty): (usize, &Type)| match ty {
        Type::Pointer(_) => is_read_only.get(position) == Some(&true),
        Type::Record(_) | Type::VaList | Type::Unknown(_) => false,
        _ => true,
    };
    !function.ty.variadic && function.ty.params.iter().enumerate().all(is_read)
}

/// Whether a value of type `ty` may lead to a function pointer, through pointers, elements and
/// members. `searched` has the indices of the `records` that have been visited.
fn leads_to_function(ty: &Type, records: &[Record], searched: &mut BTreeSet<usize>) -> bool {
    match ty {
        Type::Function(_) => true,
        Type::Pointer(inner) | Type::Array(inner, _) | Type::Vla(inner, _) => {
            leads_to_function(inner, records, searched)
        }
        &Type::Record(index) if searched.insert(index) => {
            let mut members = records[index].members.iter().flatten();
            members.any(|member| leads_to_function(&member.ty, records, searched))
        }
        _ => false,
    }
}

/// Whether a function without a body may run code with another name: it gets a callback, be it
/// in a structure, or an alias or an assembler label links it to another function.
pub(crate) fn may_run_other_code(units: &[Unit<'_>], name: &str) -> bool {
    let renames = |link: &Annotation| matches!(link, Annotation::Alias(_) | Annotation::Label(_));
    let has_label = |unit: &Unit<'_>| {
        unit.ast.links.iter().any(|(_, link)| {
            matches!(link, Annotation::Label((start, end))
                if unit.source.text.get(*start as usize..*end as usize) == Some(name))
        })
    };
    let takes_callback = |(unit, function): (&Unit<'_>, &Function<'_>)| {
        let mut params = function.ty.params.iter();
        params.any(|ty| leads_to_function(ty, unit.model.records(), &mut BTreeSet::new()))
    };
    annotations(units, name).into_iter().any(renames)
        || units.iter().any(has_label)
        || declarations(units, name).any(takes_callback)
}

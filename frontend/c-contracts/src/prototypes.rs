// SPDX-License-Identifier: Apache-2.0
//! What a function may do, by its declarations.

use std::collections::BTreeSet;

use c_syntax::annotations::Annotation;
use c_syntax::ast::{Declarator, Field, Item, Storage, TypeSpec};
use cfa::assertions::AssertionFunction;

use crate::unit::Unit;

/// The functions that may not return, though no declaration has to say so; without `__builtin_`.
const MAY_NOT_RETURN: [&str; 20] = [
    "abort",
    "exit",
    "_exit",
    "_Exit",
    "quick_exit",
    "pthread_exit",
    "thrd_exit",
    "raise",
    "longjmp",
    "_longjmp",
    "siglongjmp",
    "__longjmp_chk",
    "trap",
    "unreachable",
    "assume",
    "assume_abort_if_not",
    "__cpa_assume",
    "__CPROVER_assume",
    "__ESBMC_assume",
    "__VERIFIER_assume",
];

/// The keywords that may precede a parenthesis in a clause, where they look like callees.
const KEYWORDS: &str = "sizeof _Alignof alignof __alignof __alignof__ typeof __typeof __typeof__
    _Generic __extension__ __attribute__ if else for while do switch case return
    void _Bool char short int long signed unsigned float double const volatile";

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

/// The most that a function can do with its arguments.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Access {
    Read,
    Write,
    Call,
}

/// The annotations of all declarations of a name.
fn annotations<'u>(unit: &'u Unit<'_>, name: &str) -> Vec<&'u Annotation> {
    let mut found = Vec::new();
    for (&offset, annotations) in &unit.ast.annotations {
        let declared = unit.tokens.get(unit.token_at(offset as usize));
        if declared.is_some_and(|token| token.text == name) {
            found.extend(annotations);
        }
    }
    found
}

/// Whether a function without a body may end an execution without a failed assertion.
pub(crate) fn may_not_return(units: &[Unit<'_>], name: &str) -> bool {
    let is_noreturn = |unit: &Unit<'_>| annotations(unit, name).contains(&&Annotation::Noreturn);
    MAY_NOT_RETURN.contains(&name.strip_prefix("__builtin_").unwrap_or(name))
        || (AssertionFunction::named(name).is_none() && units.iter().any(is_noreturn))
}

/// Whether a function without a body may write, since nothing says that it only reads.
pub(crate) fn may_write(units: &[Unit<'_>], name: &str) -> bool {
    if WRITING_INTRINSICS.contains(&name) {
        return true;
    }
    let is_in = |list: &str, word: &str| list.split_whitespace().any(|listed| listed == word);
    let prefixes = ["__CPROVER_", "__cpa_", "__VERIFIER_nondet_"];
    let is_known = prefixes.iter().any(|&prefix| name.starts_with(prefix))
        || is_in(KEYWORDS, name)
        || name.strip_prefix("__builtin_").is_some_and(|plain| is_in(QUERIES, plain))
        || AssertionFunction::named(name).is_some();
    !is_known && declared_access(units, name) != Some(Access::Read)
}

/// The access that the prototypes of a function permit; `None` if it has none at file scope.
fn declared_access(units: &[Unit<'_>], name: &str) -> Option<Access> {
    let mut found = Vec::new();
    for unit in units {
        for function in unit.functions.iter().filter(|function| function.name == name) {
            let Item::Decl(decl) = &unit.ast.items[function.item] else { continue };
            let declarator = &decl.items[function.declarator].0;
            let mut types = Types { items: &unit.ast.items, searched: BTreeSet::new() };
            for param in declarator.params().unwrap_or_default() {
                found.push(types.access(function.item, &param.spec, &param.declarator));
            }
            if is_variadic(declarator) {
                found.push(Access::Write);
            }
        }
    }
    found.into_iter().max()
}

fn is_variadic(declarator: &Declarator<'_>) -> bool {
    match declarator {
        Declarator::Name(..) | Declarator::Abstract => false,
        Declarator::Pointer(inner, _) | Declarator::Array(inner, _) => is_variadic(inner),
        Declarator::Function(inner, _, variadic) => *variadic || is_variadic(inner),
    }
}

/// The types of one unit, and the access that arguments of them permit.
struct Types<'u, 't> {
    items: &'u [Item<'t>],
    /// The tags of the structures and unions that have been searched for a function pointer.
    searched: BTreeSet<&'t str>,
}

impl<'u, 't> Types<'u, 't> {
    /// The access that an argument of a type permits. The first `visible` items define type names.
    fn access(
        &mut self,
        visible: usize,
        spec: &'u TypeSpec<'t>,
        declarator: &Declarator<'t>,
    ) -> Access {
        let base = match spec.unqualified() {
            TypeSpec::Words(_) | TypeSpec::Enum { .. } => Access::Read,
            TypeSpec::Name(name) => self.access_of_typedef(visible, name),
            TypeSpec::Record { fields: Some(fields), .. } => self.access_of_fields(visible, fields),
            TypeSpec::Record { tag: Some(tag), .. } => self.access_of_tag(tag),
            _ => Access::Write,
        };
        let is_constant = matches!(spec, TypeSpec::Qualified(_, qualifiers) if qualifiers.constant);
        derived_access(declarator, base, is_constant)
    }

    fn access_of_typedef(&mut self, visible: usize, name: &str) -> Access {
        let items = self.items;
        for (index, item) in items[..visible].iter().enumerate() {
            if let Item::Decl(decl) = item
                && decl.storage == Storage::Typedef
            {
                for (declarator, ..) in &decl.items {
                    if declarator.name().is_some_and(|declared| declared.0 == name) {
                        return self.access(index, &decl.spec, declarator);
                    }
                }
            }
        }
        Access::Write
    }

    fn access_of_tag(&mut self, tag: &'t str) -> Access {
        let items = self.items;
        if self.searched.insert(tag) {
            for (index, item) in items.iter().enumerate() {
                if let Item::Decl(decl) = item
                    && let Some(fields) = fields_of(&decl.spec, tag)
                {
                    return self.access_of_fields(index, fields);
                }
            }
        }
        Access::Write
    }

    fn access_of_fields(&mut self, visible: usize, fields: &'u [Field<'t>]) -> Access {
        let mut most = Access::Write;
        for field in fields {
            if field.declarators.is_empty() {
                most = most.max(self.access(visible, &field.spec, &Declarator::Abstract));
            }
            for (declarator, _) in &field.declarators {
                most = most.max(self.access(visible, &field.spec, declarator));
            }
        }
        most
    }
}

/// The members of the structure or union with a tag, if a specifier or one within it defines that.
fn fields_of<'u, 't>(spec: &'u TypeSpec<'t>, wanted: &str) -> Option<&'u [Field<'t>]> {
    let TypeSpec::Record { tag, fields: Some(fields), .. } = spec.unqualified() else {
        return None;
    };
    if *tag == Some(wanted) {
        return Some(fields.as_slice());
    }
    fields.iter().find_map(|field| fields_of(&field.spec, wanted))
}

/// The access for the type that a declarator derives from one with the access `base`.
fn derived_access(declarator: &Declarator<'_>, base: Access, is_constant: bool) -> Access {
    let pointer =
        if is_constant && base != Access::Call { Access::Read } else { base.max(Access::Write) };
    match declarator {
        Declarator::Name(..) | Declarator::Abstract => base,
        Declarator::Function(..) => Access::Call,
        Declarator::Array(inner, _) => derived_access(inner, pointer, is_constant),
        Declarator::Pointer(inner, qualifiers) => {
            derived_access(inner, pointer, qualifiers.constant)
        }
    }
}

/// Whether a function without a body may run code with another name: it gets a callback, be it
/// in a structure, or an alias or an assembler label links it to another function.
pub(crate) fn may_run_other_code(units: &[Unit<'_>], name: &str) -> bool {
    let renames = |link: &Annotation| matches!(link, Annotation::Alias(_) | Annotation::Label(_));
    let is_linked = |unit: &Unit<'_>| {
        annotations(unit, name).into_iter().any(renames)
            || unit.ast.links.iter().any(|(_, link)| {
                matches!(link, Annotation::Label((start, end))
                    if unit.plain.get(*start as usize..*end as usize) == Some(name))
            })
    };
    units.iter().any(is_linked) || declared_access(units, name) == Some(Access::Call)
}

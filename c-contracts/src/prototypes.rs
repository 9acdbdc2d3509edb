// SPDX-License-Identifier: Apache-2.0
//! What a function may do, by its declarations.

use c_syntax::annotations::Annotation;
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

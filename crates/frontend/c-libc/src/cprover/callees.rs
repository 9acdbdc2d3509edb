// SPDX-License-Identifier: Apache-2.0
//! What a function without a body may run, which matters if a contract stands for code that calls it.

/// Whether a function without a body belongs neither to the C library nor to a compiler or verifier.
pub fn is_foreign(name: &str) -> bool {
    !(crate::names::is_function(name)
        || crate::names::belongs_to_implementation(name)
        || cfa::assertions::AssertionFunction::named(name).is_some()
        || name.starts_with("nondet_"))
}

// SPDX-License-Identifier: Apache-2.0
//! The built-in functions of CBMC, and those that the code for contracts calls. The lowering expands
//! each call of one to edges.
//!
//! ```
//! // A replaced call of this function could run code that no contract describes.
//! assert!(c_libc::cprover::is_foreign("run_plugins"));
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | `predicates` | predicates on pointers and overflow, uninterpreted functions, equality of structures |
//! | `arrays` | functions on whole arrays |
//! | `clauses` | the bound on the steps of a clause; the earlier contents of an array |
//! | `callees` | what a function without a body may run |

mod arrays;
mod callees;
mod clauses;
mod predicates;

use crate::{Call, Caller};
use c_expand::Val;

pub use crate::cprover::callees::is_foreign;
use crate::cprover::predicates::Author;
pub use crate::cprover::predicates::compare_structures;

/// Expands a call of the function `__CPROVER_` + `name`; `None` if there is no such one.
pub fn built_in(out: &mut impl Caller, name: &str, call: &Call<'_>) -> Option<Val> {
    if name.starts_with("uninterpreted_") {
        predicates::uninterpreted(out, call)
    } else if name.starts_with("array_") || name.starts_with("havoc_") {
        arrays::expand(out, name, call)
    } else {
        predicates::predicate(out, name, call, Author::User)
    }
}

/// Expands a call of the function `__cpa_` + `name` in the code for a contract; `None` if it is none of these.
///
/// | Name | Effect |
/// |---|---|
/// | `r_ok`, `w_ok`, `OBJECT_SIZE`, `DYNAMIC_OBJECT` | as in CBMC, but any pointer may be passed |
/// | `snapshot(p)` | the same place in a copy of the object of `p`; null if that cannot be read |
/// | `clause_depth(n)`, `is_in_clause()` | adds to the number of clauses that are being checked; whether there is one |
/// | `step()`, `step(i)` | counts a step of a checked clause; one of a loop whose counter is `i` |
pub fn contract_intrinsic(out: &mut impl Caller, name: &str, call: &Call<'_>) -> Option<Val> {
    clauses::expand(out, name, call)
        .or_else(|| predicates::predicate(out, name, call, Author::Contract))
}

// SPDX-License-Identifier: Apache-2.0
//! The functions by which C libraries and verifiers express assertions.

/// The call site that marks the failure of any assertion in the automaton.
pub const FAILURE: &str = "__assert_fail";

/// Failure handlers whose names are so specific that a call is a failure even if the program
/// defines them, as embedded programs do.
pub const REPLACEABLE_HANDLERS: [&str; 9] = [
    FAILURE,                // glibc, musl
    "__assert_perror_fail", // glibc
    "__assert_func",        // newlib, picolibc
    "__assert_no_args",     // picolibc
    "__assert_rtn",         // Darwin
    "__assert13",           // NetBSD
    "__assert_c99",         // Solaris
    "__aeabi_assert",       // Arm C library ABI
    "__iar_ReportAssert",   // IAR
];

/// Failure handlers that take the text and the location of the assertion.
const HANDLERS: [&str; 6] = [
    "__assert",  // BSD, uClibc, avr-libc
    "__assert2", // Bionic, OpenBSD
    "_assert",   // MinGW
    "_wassert",  // Microsoft
    "__assertfail",
    "__eprintf",
];

/// Functions whose first argument is the asserted condition.
const CONDITIONAL: [&str; 13] = [
    "assert",
    "__VERIFIER_assert",
    "__CPROVER_assert",
    "__CPROVER_precondition",
    "__CPROVER_postcondition",
    "__ESBMC_assert",
    "__CRAB_assert",
    "__ikos_assert",
    "__goblint_assert",
    "__goblint_check",
    "__llbmc_assert",
    "klee_assert",
    "sassert",
];

/// The meaning of a bodyless assertion function.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum AssertionFunction {
    /// Fails if its first argument is zero.
    Conditional,
    /// Is called by the `assert` macro of a C library once the assertion has failed.
    FailureHandler,
}

impl AssertionFunction {
    /// Classifies a function by its name.
    pub fn named(name: &str) -> Option<Self> {
        if CONDITIONAL.contains(&name) {
            Some(Self::Conditional)
        } else {
            (REPLACEABLE_HANDLERS.contains(&name) || HANDLERS.contains(&name))
                .then_some(Self::FailureHandler)
        }
    }

    /// Classifies a call by the name of the function and the number of its arguments.
    pub fn called(name: &str, arguments: usize) -> Option<Self> {
        let least =
            if HANDLERS.contains(&name) { 3 } else { usize::from(CONDITIONAL.contains(&name)) };
        Self::named(name).filter(|_| arguments >= least)
    }
}

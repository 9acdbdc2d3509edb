// SPDX-License-Identifier: Apache-2.0
//! The functions by which C libraries and verifiers express assertions.

/// The function name under which the failure of any assertion is recorded as a call site, whichever
/// assertion function the source uses.
pub const FAILURE: &str = "__assert_fail";

/// The start of the names of the generated functions that evaluate one conjunct of an invariant at
/// a store. Their bodies end with `if (CONJUNCT) return 1; return 0;`.
pub const CONJUNCT_PREFIX: &str = "__invariant_conjunct_";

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

/// A condition of a contract that is checked.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Claim {
    /// A clause `requires`, at a call that the contract replaces.
    Precondition,
    /// A clause `ensures`.
    Postcondition,
    /// The invariant of a loop, before the first iteration.
    InvariantBase,
    /// The invariant of a loop, after an iteration.
    InvariantStep,
    /// A clause `decreases`.
    Decrease,
    /// The claim that a target of `assigns` or `frees` can be written.
    Target,
}

impl Claim {
    const ALL: [Self; 6] = [
        Self::Precondition,
        Self::Postcondition,
        Self::InvariantBase,
        Self::InvariantStep,
        Self::Decrease,
        Self::Target,
    ];

    /// The [conditional](AssertionFunction::Conditional) function by which generated code asserts
    /// the claim.
    pub fn function(self) -> &'static str {
        match self {
            Self::Precondition => "__cpa_precondition",
            Self::Postcondition => "__cpa_postcondition",
            Self::InvariantBase => "__cpa_invariant_base",
            Self::InvariantStep => "__cpa_invariant_step",
            Self::Decrease => "__cpa_decrease",
            Self::Target => "__cpa_target",
        }
    }

    /// The inverse of [`Claim::function`].
    pub fn asserted_by(function: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|claim| claim.function() == function)
    }
}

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
        if CONDITIONAL.contains(&name) || Claim::asserted_by(name).is_some() {
            Some(Self::Conditional)
        } else {
            (REPLACEABLE_HANDLERS.contains(&name) || HANDLERS.contains(&name))
                .then_some(Self::FailureHandler)
        }
    }

    /// Classifies a call by the name of the function and the number of its arguments.
    pub fn called(name: &str, arguments: usize) -> Option<Self> {
        let kind = Self::named(name)?;
        let least =
            if HANDLERS.contains(&name) { 3 } else { usize::from(kind == Self::Conditional) };
        (arguments >= least).then_some(kind)
    }
}

// SPDX-License-Identifier: Apache-2.0
//! The *general* assumptions, which the short answer does not list.
//!
//! "argc is at least 1" is a statement about the system, and the same for every program that has
//! arguments. "The comparator of 'qsort' defines a total order" is a statement about the user's
//! code.

/// The first words of each general assumption.
const GENERAL: [&str; 19] = [
    // Addresses.
    "all objects of an execution, also the freed ones, fit into the address space",
    "a pointer past the end of an object never equals ",
    // The compiler.
    "an operand that ends the process is evaluated before ",
    "the compiler does not interleave two operands",
    "operands that may call 'longjmp' are evaluated from left to right",
    "'longjmp' keeps the values of local arrays",
    "when a signal handler calls 'longjmp', ",
    // The system.
    "argc is at least 1, ",
    "the value of an environment variable has less than ",
    "a path has less than ",
    "a name in a directory has at most ",
    "other processes may change a file at any time",
    "a signal that has a handler and is not blocked may arrive at any time",
    "no signal is ignored or blocked at the start",
    // The C library.
    "a string in static storage of a library has less than ",
    "a string in the entry of a user or a group has less than ",
    "a message of 'strerror' is any text ",
    "C does not fix the sequence of random numbers",
    "the C library behaves like one of ",
];

/// The words after the name of a function in a further general assumption.
const RESULT_OF_GLIBC: &str = "' returns the values that it has with GCC and glibc";

/// Whether an assumption describes the compiler, the C library or the system, and not the program.
pub(super) fn is_general(assumption: &str) -> bool {
    GENERAL.iter().any(|start| assumption.starts_with(start))
        || assumption.contains(RESULT_OF_GLIBC)
}

/// Whether an assumption says which values a harness, a function without a body or a device may supply.
pub(super) fn permits_inputs(assumption: &str) -> bool {
    ["input", "device memory"].iter().any(|start| assumption.starts_with(start))
        || assumption.contains(" no body")
}

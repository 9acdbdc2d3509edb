// SPDX-License-Identifier: Apache-2.0
//! What a function without a body may run, which matters if a contract stands for code that calls it.

/// The functions of the C library that may run exit handlers.
const EXITS: [&str; 10] = [
    "exit",
    "quick_exit",
    "pthread_exit",
    "thrd_exit",
    "err",
    "errx",
    "verr",
    "verrx",
    "error",
    "error_at_line",
];

/// The functions of the C library that may raise a signal, unblock one or wait for one.
const SIGNALS: [&str; 14] = [
    "abort",
    "raise",
    "gsignal",
    "kill",
    "killpg",
    "tgkill",
    "pthread_kill",
    "sigqueue",
    "pause",
    "sigsuspend",
    "sigprocmask",
    "pthread_sigmask",
    "sigsetmask",
    "sigrelse",
];

/// Whether a function of the C library may run exit handlers.
pub fn may_run_exit_handlers(name: &str) -> bool {
    EXITS.contains(&name)
}

/// Whether a function of the C library may let a signal handler run.
pub fn may_run_signal_handlers(name: &str) -> bool {
    SIGNALS.contains(&name)
}

/// Whether a function without a body belongs neither to the C library nor to a compiler or verifier.
pub fn is_foreign(name: &str) -> bool {
    !(crate::names::is_function(name)
        || crate::names::belongs_to_implementation(name)
        || cfa::assertions::AssertionFunction::named(name).is_some()
        || name.starts_with("nondet_"))
}

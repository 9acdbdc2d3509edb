// SPDX-License-Identifier: Apache-2.0
//! Which functions run on which side.
//!
//! There are two C libraries: this crate, and the glibc that the installed libraries are linked to.
//! Each part of the state of a process must belong to one of them. Either may do a mere computation.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use crate::library::{Definition, definitions};
use crate::{
    catalogues, characters, drivers, heap, long_double, math, messages, multibyte, numbers,
    operations, options, patterns, printf, scanf, sorting, streams, strings, wide_strings, zlib,
};

/// The tables whose functions a library takes from glibc or from the shim.
const COMPUTATIONS: &[&[Definition]] = &[
    catalogues::FUNCTIONS,
    characters::FUNCTIONS,
    drivers::FUNCTIONS,
    heap::FUNCTIONS,
    long_double::FUNCTIONS,
    math::FUNCTIONS,
    messages::FUNCTIONS,
    multibyte::FUNCTIONS,
    numbers::FUNCTIONS,
    operations::FUNCTIONS,
    options::FUNCTIONS,
    patterns::FUNCTIONS,
    printf::FUNCTIONS,
    scanf::FUNCTIONS,
    sorting::FUNCTIONS,
    strings::FUNCTIONS,
    wide_strings::FUNCTIONS,
    zlib::FUNCTIONS,
];
/// The functions of those tables that are hooks nevertheless, since they have a state.
const WITH_STATE: &str = "*rand* fscanf";
/// The functions of the other tables that are no hooks: they compute, or concern the library's own
/// stack and memory.
const WITHOUT_STATE: &str = "*jmp* __errno_location mmap munmap nl_langinfo localeconv strftime \
    sigemptyset sigfillset sigaddset sigdelset sigismember inet_* cf*speed trap __cpa_*";

/// The families of glibc that the program must not call there, since they would miss or bypass a
/// state that the machine or this crate keeps.
const BOUND_TO_PROCESS: [&str; 7] = [
    // Threads.
    "*pthread_* thrd_* mtx_* cnd_* tss_* sem_* call_once aio_* lio_*",
    // The stack, the code, and the end of the process.
    "*context *jmp* backtrace* dl* _dl* *exit __cxa_* *fork* clone getauxval",
    // The heap and the pages.
    "mallinfo* malloc_info malloc_stats *brk mcheck* mprobe m*trace pvalloc *mprotect mremap",
    // The floating-point environment, and `signgam`.
    "fe*except* fe*round fe*env fe*mode lgamma lgammaf lgammal gamma*",
    // Generators of random numbers.
    "initstate setstate seed48 lcong48 mrand48",
    // The locale, formats, and the clock.
    "uselocale register_printf_* ftime getdate*",
    // Directory streams, and the users.
    "seekdir telldir readdir* getpw* getgr* getlogin* cuserid",
];

/// Whether a name matches one of the `patterns`, in which `*` stands for any text.
fn matches(patterns: &str, name: &str) -> bool {
    let mut patterns = patterns.split_whitespace();
    patterns.any(|pattern| crate::host::match_name(pattern.as_bytes(), name.as_bytes(), 0) == 0)
}

fn is_in(table: &[Definition], definition: &Definition) -> bool {
    table.iter().any(|other| other.names == definition.names)
}

/// The function behind each hook.
static HOOKS: LazyLock<BTreeMap<String, &Definition>> = LazyLock::new(|| {
    let mut hooks = BTreeMap::new();
    for (name, definition) in definitions() {
        let is_hook = if COMPUTATIONS.iter().any(|table| is_in(table, definition)) {
            matches(WITH_STATE, name)
        } else {
            !matches(WITHOUT_STATE, name)
        };
        let mut add = |prefix, suffix| hooks.insert(format!("{prefix}{name}{suffix}"), definition);
        if is_hook {
            add("", "");
            add("", "64");
        }
        if is_in(streams::FUNCTIONS, definition) {
            add("", "_unlocked");
        } else if is_in(heap::FUNCTIONS, definition) {
            // The shim passes the program's blocks on under these names.
            add("__cpa_", "");
        } else if name == "fscanf" {
            add("__isoc99_", "");
            add("__isoc23_", "");
        }
    }
    hooks
});

/// The functions that installed libraries must take from this crate.
pub fn hooks() -> Vec<String> {
    HOOKS.keys().cloned().collect()
}

pub(super) fn hooked(name: &str) -> Option<&'static Definition> {
    HOOKS.get(name).copied()
}

/// Whether a program may call a function of the installed glibc.
pub fn may_run_installed(symbol: &str) -> bool {
    !BOUND_TO_PROCESS.iter().any(|patterns| matches(patterns, symbol))
}

/// Whether a function looks at its stream before it has any effect, and glibc takes the same arguments.
pub(super) fn works_on_any_stream(definition: &Definition) -> bool {
    is_in(streams::FUNCTIONS, definition) || definition.names == "fscanf"
}

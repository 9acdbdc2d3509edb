// SPDX-License-Identifier: Apache-2.0
//! Which functions run on which side.
//!
//! There are two C libraries: this crate, and the glibc that the installed libraries are linked to.
//! Each part of the state of a process must belong to one of them. Either may do a mere computation.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use c_spec::Fact;

use crate::library::{Definition, definitions};
use crate::{
    catalogues, characters, drivers, heap, long_double, math, messages, multibyte, numbers,
    operations, options, printf, scanf, sorting, streams, strings, wide_strings, zlib,
};

/// The tables whose functions a library takes from glibc or from the shim.
const COMPUTATIONS: &[&[Definition]] = &[
    crate::argz::FUNCTIONS,
    catalogues::FUNCTIONS,
    characters::FUNCTIONS,
    drivers::FUNCTIONS,
    crate::dynamic_linking::FUNCTIONS,
    heap::FUNCTIONS,
    long_double::FUNCTIONS,
    math::FUNCTIONS,
    messages::FUNCTIONS,
    multibyte::FUNCTIONS,
    numbers::FUNCTIONS,
    operations::FUNCTIONS,
    options::FUNCTIONS,
    printf::FUNCTIONS,
    scanf::FUNCTIONS,
    sorting::FUNCTIONS,
    strings::FUNCTIONS,
    wide_strings::FUNCTIONS,
    zlib::FUNCTIONS,
];

/// Whether a name matches one of the patterns of a `fact`, in which `*` stands for any text.
fn matches(fact: Fact, name: &str) -> bool {
    let mut patterns = fact.functions().iter();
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
            matches(Fact::ComputesWithState, name)
        } else {
            !matches(Fact::NeedsNoWorld, name)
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
    !matches(Fact::BoundToProcess, symbol)
}

/// Whether a function looks at its stream before it has any effect, and glibc takes the same arguments.
pub(super) fn works_on_any_stream(definition: &Definition) -> bool {
    is_in(streams::FUNCTIONS, definition) || definition.names == "fscanf"
}

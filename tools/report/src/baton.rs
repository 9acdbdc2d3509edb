// SPDX-License-Identifier: Apache-2.0
//! The part of a test harness that forces a schedule on real threads.

use cpa_core::interleaving::{GATED_FUNCTIONS, Interleaving};
use itertools::Itertools;

/// The line that tells a harness that the program has [gates at its atomic operations](with_gates).
pub const HAS_GATES: &str = "#define __CPA_GATES_AT_ATOMICS\n";

/// The text of a source file, with a gate after each atomic operation that an interleaving performs in it.
pub fn with_gates(text: &str, file: u32, interleaving: &Interleaving) -> String {
    const BEFORE: &str = "({ void __cpa_after_atomic(int *); \
        int __cpa_guard __attribute__((cleanup(__cpa_after_atomic))); ";
    let operations = interleaving.atomics.iter().filter(|span| span.file == file);
    let insertions = operations.flat_map(|span| [(span.start, BEFORE), (span.end, "; })")]);
    let mut text = text.to_owned();
    for (at, inserted) in insertions.sorted().rev() {
        text.insert_str(at as usize, inserted);
    }
    text
}

/// The C code, which wraps the [`GATED_FUNCTIONS`].
pub(crate) fn wrappers(interleaving: &Interleaving) -> String {
    let all = interleaving.turns.iter().map(|turn| turn.thread.0);
    let at_calls = interleaving.turns.iter().filter(|turn| !turn.follows_atomic);
    let threads = all.clone().max().unwrap_or(0) + 1;
    let (_licence, template) = include_str!("baton.c").split_once('\n').expect("it has lines");
    let mut text = template
        .replace("ALL_TURNS", &all.format(", ").to_string())
        .replace("TURNS_AT_CALLS", &at_calls.map(|turn| turn.thread.0).join(", "))
        .replace("THREADS", &threads.to_string());
    for name in GATED_FUNCTIONS.iter().filter(|name| !template.contains(&format!("__wrap_{name}(")))
    {
        text += &format!("__CPA_GATED({name})\n");
    }
    text + "\n"
}

// SPDX-License-Identifier: Apache-2.0
//! The part of a test harness that forces a schedule on real threads.

use cpa_core::interleaving::{GATED_FUNCTIONS, Interleaving};
use itertools::Itertools;

/// The C code, which wraps the [`GATED_FUNCTIONS`].
pub(crate) fn wrappers(interleaving: &Interleaving) -> String {
    let turns = interleaving.turns.iter().map(|thread| thread.0);
    let threads = turns.clone().max().unwrap_or(0) + 1;
    let (_licence, template) = include_str!("baton.c").split_once('\n').expect("it has lines");
    let mut text = template
        .replace("{TURNS}", &format!("{{{}}}", turns.format(", ")))
        .replace("THREADS", &threads.to_string());
    for name in GATED_FUNCTIONS.iter().filter(|name| !template.contains(&format!("__wrap_{name}(")))
    {
        text += &format!("__CPA_GATED({name})\n");
    }
    text + "\n"
}

// SPDX-License-Identifier: Apache-2.0
//! The public functions of a library, in one line for each status and reason.

use std::cmp::Reverse;

use indexmap::IndexMap;

use super::{Style, some_of};
use crate::functions::{PublicFunction, heading};

/// The most lines for one status in a short result.
const MAX_GROUPS: usize = 3;
/// The most names in one line of a short result.
const MAX_NAMES: usize = 5;

/// The lines for `functions`, which must be sorted by status.
pub(super) fn lines(functions: &[PublicFunction], style: Style) -> Vec<String> {
    if functions.is_empty() {
        return Vec::new();
    }
    let most_names = if style.lists_open() { usize::MAX } else { MAX_NAMES };
    let mut lines = vec![heading(functions)];
    for same in functions.chunk_by(|one, other| one.status == other.status) {
        let mut groups = IndexMap::<Option<&str>, Vec<&str>>::new();
        for function in same {
            groups.entry(function.reason.as_deref()).or_default().push(&function.name);
        }
        let mut groups = Vec::from_iter(groups);
        groups.sort_by_key(|(_, names)| Reverse(names.len()));
        if groups.len() > MAX_GROUPS && !style.lists_open() {
            let rest = groups.drain(MAX_GROUPS - 1..).flat_map(|(_, names)| names).collect();
            groups.push((Some("see --list-open"), rest));
        }
        for (reason, names) in groups {
            let reason = reason.map(|text| format!(": {text}")).unwrap_or_default();
            let (status, names) = (same[0].status.name(), some_of(&names, most_names));
            lines.push(format!("  {status} {names}{reason}"));
        }
    }
    lines
}

// SPDX-License-Identifier: Apache-2.0
//! Whether a proof under a guessed driver is a proof of the library.
//!
//! If the driver passes a setting that each constructor rejects, then no operation runs, and all checks
//! hold. So the verdict is TRUE only if the driver gets to each of its calls, and to most of the code.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use c_harness::library::Driver;
use cfa_analysis::CallGraph;
use itertools::Itertools;
use report::Summary;
use report::text::some_of;

use crate::ledger::Ledger;

/// The percentage of a library's code that may be left out or dead in a proof.
const MAX_MISSING_PERCENTAGE: usize = 25;
/// The most functions that a reason names in one list.
const MAX_NAMED: usize = 4;

/// What the `driver` misses of its library, as the reason for UNKNOWN; `None` if that is a small part.
/// All checks of `summary` must hold.
pub(crate) fn shortfall(driver: &Driver, ledger: &Ledger, summary: &Summary) -> Option<String> {
    let reached = reached_functions(ledger);
    let unreached = driver.called.iter().map(String::as_str).filter(|it| !reached.contains(it));
    let unreached = Vec::from_iter(unreached);
    if !unreached.is_empty() {
        return Some(format!(
            "no check fails, but the guessed driver never gets to its calls of {}: an earlier call \
             always fails, or a precondition never holds",
            some_of(&unreached, MAX_NAMED)
        ));
    }
    let missing = missing_lines(driver, &reached, summary);
    let (lacking, all): (usize, usize) = (missing.values().sum(), driver.code.values().sum());
    if lacking * 100 <= all * MAX_MISSING_PERCENTAGE {
        return None;
    }
    let largest = missing.keys().copied().sorted_by_key(|name| Reverse(missing[name]));
    Some(format!(
        "no check fails, but the guessed driver misses about {} % of the library's code, in {}",
        lacking * 100 / all,
        some_of(&Vec::from_iter(largest), MAX_NAMED)
    ))
}

/// The names of the functions that an execution may enter.
fn reached_functions(ledger: &Ledger) -> BTreeSet<&str> {
    let checked = ledger.loaded.checked();
    let mut functions = CallGraph::of_checked(checked).reachable([checked.module.main]);
    if let Some(reachable) = &ledger.reachable {
        functions.retain(|&func| checked.entry(func).is_none_or(|entry| reachable.reaches(entry)));
    }
    functions.into_iter().map(|func| cfa::plain_name(&checked.func(func).name)).collect()
}

/// For each function with lines that no execution reaches, their number. In a function that is
/// `reached`, the number is estimated from the lines with checks.
fn missing_lines<'d>(
    driver: &'d Driver,
    reached: &BTreeSet<&str>,
    summary: &Summary,
) -> BTreeMap<&'d str, usize> {
    let counts = summary.lines_by_function();
    let mut missing = BTreeMap::new();
    for (name, &size) in &driver.code {
        let name = name.as_str();
        if !reached.contains(name) {
            missing.insert(name, size);
        } else if let Some(lines) = counts.get(name).filter(|lines| lines.dead > 0) {
            missing.insert(name, size * lines.dead / lines.checked);
        }
    }
    missing
}

// SPDX-License-Identifier: Apache-2.0
//! Which checks a function without a body may have a bearing on.

use cfa::CheckedModule;
use cpa_core::Check;

use crate::paths::Paths;

/// For each of the named `functions`, those of the `checks` to which a path leads from a call of it.
/// The time is linear in the size of the module for each function.
pub fn checks_after_calls<'c>(
    checked: &CheckedModule,
    functions: &[&str],
    checks: &[&'c Check],
) -> Vec<Vec<&'c Check>> {
    let paths = Paths::new(checked, |_| true);
    let mut found = Vec::new();
    for &function in functions {
        let calls = checked.calls.iter().filter(|(name, ..)| **name == *function);
        let after = paths.following(calls.map(|&(_, point, _)| (point, ())));
        let follows = |check: &&Check| check.tests.iter().any(|&test| after.of(test).is_some());
        found.push(checks.iter().copied().filter(follows).collect());
    }
    found
}

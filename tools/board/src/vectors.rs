// SPDX-License-Identifier: Apache-2.0
//! The vector table of a Cortex-M, and what its reset handler calls.

use std::collections::{BTreeMap, BTreeSet};

use cfa::firmware::Handler;

/// Such a table.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct VectorTable {
    /// The name of the reset handler.
    pub reset: String,
    /// For that and the functions that it leads to, the functions that each calls or whose addresses it loads, in their order.
    pub callees: BTreeMap<String, Vec<String>>,
    /// The other functions in the table, except those that certainly only spin.
    pub handlers: Vec<Handler>,
}

impl VectorTable {
    /// The functions that the start-up code may call before `main`, and those that it names after that. It is followed
    /// through all that are not `known`.
    pub(crate) fn calls_around_main(&self, is_known: impl Fn(&str) -> bool) -> [Vec<String>; 2] {
        let callees =
            |name: &str| self.callees.get(name).into_iter().flatten().rev().map(String::as_str);
        let (mut pending, mut seen) = (Vec::from_iter(callees(&self.reset)), BTreeSet::new());
        let (mut before, mut after) = (Vec::new(), Vec::new());
        while let Some(name) = pending.pop() {
            if !seen.insert(name) || name == "main" {
                continue;
            }
            if !is_known(name) {
                pending.extend(callees(name));
            }
            // A branch may lead back from code that lies behind the call of `main`.
            before.push(name.into());
            after.extend(seen.contains("main").then(|| name.into()));
        }
        [before, after]
    }
}

#[cfg(test)]
mod tests {
    use super::VectorTable;

    #[test]
    fn calls_are_followed_through_assembly_only() {
        let callees = [
            ("reset", ["helper", "main", "halt"].as_slice()),
            ("helper", &["clock"]),
            ("clock", &["pll"]),
        ];
        let owned = |(name, callees): (&str, &[&str])| {
            (name.into(), callees.iter().map(|&it| it.into()).collect())
        };
        let table = VectorTable {
            reset: "reset".into(),
            callees: callees.map(owned).into(),
            handlers: Vec::new(),
        };
        let [before, after] = table.calls_around_main(|name| name != "helper");
        assert_eq!(before, ["helper", "clock", "halt"]);
        assert_eq!(after, ["halt"]);
    }
}

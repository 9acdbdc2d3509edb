// SPDX-License-Identifier: Apache-2.0
//! The vector table of a Cortex-M, and what its reset handler calls.

use std::collections::{BTreeMap, BTreeSet};

use cfa::firmware::Handler;

/// What is known about the code that the hardware runs.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct VectorTable {
    /// The name of the reset handler. Without it the table is not known, and the other fields only add to what is found elsewhere.
    pub reset: Option<String>,
    /// The code that runs after a reset.
    pub start: Routine,
    /// The functions that this may lead to, by their names.
    pub routines: BTreeMap<String, Routine>,
    /// The other functions that may be in the table, except those that certainly only spin.
    pub handlers: Vec<Handler>,
    /// A file in assembly that may have the table, and that cannot be assembled.
    pub unread: Option<String>,
}

/// What is known about a piece of machine code.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Routine {
    /// The functions that it calls, and the functions and objects whose addresses it loads.
    pub names: Vec<String>,
    /// The names in the tables of data of its file. The functions among those count as handlers.
    pub data: Vec<String>,
    /// The objects at the start of a section, if it loads that address. In a linked file, a use of such an object cannot be told
    /// from that of the section.
    pub first_objects: Vec<String>,
    /// Whether it has an instruction that may mask or unmask interrupts.
    pub may_change_mask: bool,
}

impl VectorTable {
    /// All the start-up code as one routine, which does not name `main`. It includes the functions that are not `known` in C.
    pub(crate) fn whole_start(&self, is_known: impl Fn(&str) -> bool) -> Routine {
        let mut whole = Routine { names: Vec::new(), ..self.start.clone() };
        let mut pending = Vec::from_iter(self.start.names.iter().rev());
        let mut seen = BTreeSet::from(["main"]);
        while let Some(name) = pending.pop() {
            if !seen.insert(name) {
                continue;
            }
            whole.names.push(name.clone());
            if let Some(routine) = self.routines.get(name).filter(|_| !is_known(name)) {
                whole.may_change_mask |= routine.may_change_mask;
                whole.data.extend_from_slice(&routine.data);
                whole.first_objects.extend_from_slice(&routine.first_objects);
                pending.extend(routine.names.iter().rev());
            }
        }
        whole
    }
}

#[cfg(test)]
mod tests {
    use super::{Routine, VectorTable};

    #[test]
    fn calls_are_followed_through_assembly_only() {
        let routine = |names: &[&str], may_change_mask| Routine {
            names: names.iter().map(|&it| it.into()).collect(),
            may_change_mask,
            ..Routine::default()
        };
        let routines = [
            ("helper".into(), routine(&["clock"], false)),
            ("clock".into(), routine(&["pll"], true)),
        ];
        let table = VectorTable {
            start: routine(&["helper", "main", "halt"], false),
            routines: routines.into(),
            ..VectorTable::default()
        };
        let whole = table.whole_start(|name| name != "helper");
        assert_eq!(whole, routine(&["helper", "clock", "halt"], false));
    }
}

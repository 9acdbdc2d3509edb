// SPDX-License-Identifier: Apache-2.0
//! The vector table of a Cortex-M, and what its reset handler calls.

use std::collections::{BTreeMap, BTreeSet};

use cfa::firmware::{Handler, SYSTEM_INIT};

/// The function of the C library that calls the constructors.
pub(crate) const RUNS_CONSTRUCTORS: &str = "__libc_init_array";

/// What the image or the assembly files show about the vector table: the reset handler, the
/// start-up code and the interrupt handlers.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct VectorTable {
    /// The name of the reset handler. Without it the table is not known, and the other fields only add to what is found elsewhere.
    pub reset: Option<String>,
    /// The code that runs after a reset.
    pub start: Routine,
    /// The functions that are reachable from the reset code, by name.
    pub routines: BTreeMap<String, Routine>,
    /// The other functions that may be in the table, except those that certainly only spin.
    pub handlers: Vec<Handler>,
    /// A file in assembly that may have the table, and that cannot be assembled.
    pub unread: Option<String>,
}

/// A summary of a piece of machine code: the symbols that the code refers to, and whether the code
/// may mask or enable interrupts.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Routine {
    /// The functions that the routine calls, and the functions and objects whose addresses it
    /// loads.
    pub names: Vec<String>,
    /// The names in the data tables of the routine's file. The functions among these names count as
    /// handlers.
    pub data: Vec<String>,
    /// The objects that the routine may write according to a linked file only. An example is the
    /// first object of a section: a use of its address cannot be told from a use of the section's
    /// address.
    pub suspected_objects: Vec<String>,
    /// Whether the routine has an instruction that may mask or unmask interrupts.
    pub may_change_mask: bool,
    /// Whether the routine contains the address of a register that enables interrupts.
    pub may_enable: bool,
}

impl Routine {
    /// Adds all that another piece of code does.
    pub fn add(&mut self, other: &Self) {
        self.names.extend_from_slice(&other.names);
        self.data.extend_from_slice(&other.data);
        self.suspected_objects.extend_from_slice(&other.suspected_objects);
        self.may_change_mask |= other.may_change_mask;
        self.may_enable |= other.may_enable;
    }
}

/// The functions of the program that a function of newlib or picolibc may call, as far as start-up code uses those.
fn called_by_library(name: &str) -> &'static [&'static str] {
    match name {
        "_start" | "_mainCRTStartup" => {
            &["hardware_init_hook", "software_init_hook", "__libc_init_array", "exit"]
        }
        RUNS_CONSTRUCTORS => &["_init"],
        "exit" => &["_fini", "_exit"],
        _ => &[],
    }
}

impl VectorTable {
    /// Merges the reset code and all routines that it reaches into one routine. `main` is left out,
    /// and the machine code of a function that `is_known` in C is not followed. Each name is listed
    /// once, except that `SystemInit` is listed once for each reference.
    pub(crate) fn whole_start(&self, is_known: impl Fn(&str) -> bool) -> Routine {
        let mut whole = Routine { names: Vec::new(), ..self.start.clone() };
        let mut pending = Vec::from_iter(self.start.names.iter().rev().map(String::as_str));
        let mut seen = BTreeSet::from(["main"]);
        while let Some(name) = pending.pop() {
            if !seen.insert(name) {
                whole.names.extend((name == SYSTEM_INIT).then(|| name.into()));
                continue;
            }
            whole.names.push(name.into());
            pending.extend(called_by_library(name).iter().rev());
            if let Some(routine) = self.routines.get(name).filter(|_| !is_known(name)) {
                whole.add(&Routine { names: Vec::new(), ..routine.clone() });
                pending.extend(routine.names.iter().rev().map(String::as_str));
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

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
}

/// What is known about a piece of machine code.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Routine {
    /// The functions that it calls, and the functions and objects whose addresses it loads.
    pub names: Vec<String>,
    /// Whether it has an instruction that may mask interrupts.
    pub may_mask: bool,
}

impl VectorTable {
    /// All the start-up code as one routine, which does not name `main`. It includes the functions that are not `known` in C.
    pub(crate) fn whole_start(&self, is_known: impl Fn(&str) -> bool) -> Routine {
        let mut whole = Routine { names: Vec::new(), may_mask: self.start.may_mask };
        let mut pending = Vec::from_iter(self.start.names.iter().rev());
        let mut seen = BTreeSet::from(["main"]);
        while let Some(name) = pending.pop() {
            if !seen.insert(name) {
                continue;
            }
            whole.names.push(name.clone());
            if let Some(routine) = self.routines.get(name).filter(|_| !is_known(name)) {
                whole.may_mask |= routine.may_mask;
                pending.extend(routine.names.iter().rev());
            }
        }
        whole
    }
}

/// Whether some Thumb code may leave interrupts masked: it has an `msr` to PRIMASK, BASEPRI or FAULTMASK, or a `cpsid` that
/// the same function does not undo (Arm, *ARMv7-M Architecture Reference Manual*, 2021, B5.2).
pub(crate) fn may_mask(code: &[u8]) -> bool {
    const CPSIE_I: u16 = 0xb662;
    const CPSID_I: u16 = 0xb672;
    const BX_LR: u16 = 0x4770;
    let halves = Vec::from_iter(code.as_chunks().0.iter().map(|&it| u16::from_le_bytes(it)));
    let ends = [CPSIE_I, CPSID_I, BX_LR, u16::from_le_bytes(crate::image::SPIN)];
    (0..halves.len()).any(|at| match &halves[at..] {
        [CPSID_I, later @ ..] => later.iter().find(|it| ends.contains(it)) != Some(&CPSIE_I),
        // `cpsid f`, `cpsid if` and `msr`.
        [0xb671 | 0xb673, ..] | [0xf380..=0xf38f, 0x8810..=0x8813, ..] => true,
        _ => false,
    })
}

#[cfg(test)]
mod tests {
    use super::{Routine, VectorTable};

    #[test]
    fn a_mask_counts_unless_its_function_clears_it() {
        let (mask, unmask, spin) = ([0x72, 0xb6], [0x62, 0xb6], [0xfe, 0xe7]);
        assert!(!super::may_mask(&[mask, unmask, spin].concat()));
        assert!(super::may_mask(&[mask, spin, unmask].concat()));
        assert!(super::may_mask(&[mask, mask, unmask].concat()));
    }

    #[test]
    fn calls_are_followed_through_assembly_only() {
        let routine = |names: &[&str], may_mask| Routine {
            names: names.iter().map(|&it| it.into()).collect(),
            may_mask,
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

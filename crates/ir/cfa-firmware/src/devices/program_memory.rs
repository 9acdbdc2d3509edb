// SPDX-License-Identifier: Apache-2.0
//! The address spaces of an AVR other than its data memory. To an ordinary load, their addresses mean other bytes.

use std::collections::BTreeSet;

use cfa::{ObjectId, VarId};

/// What a program keeps in the flash and the EEPROM of an AVR, and which loads read the flash.
#[derive(Clone, Default)]
pub struct ProgramMemory {
    /// The objects in the flash or in the EEPROM.
    pub objects: BTreeSet<ObjectId>,
    /// The objects in the EEPROM, which no load reads.
    pub in_eeprom: BTreeSet<ObjectId>,
    /// The variables that are loaded from the flash.
    pub loads: BTreeSet<VarId>,
}

impl ProgramMemory {
    /// Whether the load into `var` reads the AVR address space (flash or data memory) in which
    /// `object` lies. No load reads the EEPROM.
    pub(crate) fn can_read(&self, var: VarId, object: ObjectId) -> bool {
        self.loads.contains(&var) == self.objects.contains(&object)
            && !self.in_eeprom.contains(&object)
    }
}

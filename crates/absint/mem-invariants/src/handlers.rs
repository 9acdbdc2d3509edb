// SPDX-License-Identifier: Apache-2.0
//! What the handlers of signals and interrupts may do to the code that they interrupt.

use std::collections::BTreeMap;

use cfa::FuncId;
use cpa_core::domain::Readers;

use crate::Heap;
use crate::threads::Interference;

/// For each dispatcher, what its handlers do under any masks, and the units that depend on that.
pub(crate) type Handlers = BTreeMap<FuncId, (Interference, Readers)>;

impl Heap {
    /// Notes that the handlers which `dispatcher` runs may have the effects `new`.
    pub fn extend_handlers(&mut self, dispatcher: FuncId, new: &Interference) {
        let (known, readers) = self.handlers.entry(dispatcher).or_default();
        let grown = Interference {
            uses: known.uses.union(&new.uses),
            writes: known.writes.union(&new.writes),
        };
        if grown != *known {
            *known = grown;
            self.schedule.wake(readers);
        }
    }

    /// What the handlers which `dispatcher` runs may do. The current unit becomes stale if that grows.
    pub fn effects_of_handlers(&mut self, dispatcher: FuncId) -> Interference {
        let (known, readers) = self.handlers.entry(dispatcher).or_default();
        self.schedule.read(readers);
        known.clone()
    }
}

// SPDX-License-Identifier: Apache-2.0
//! The dependencies of units on the unknowns of the fixpoint.

use cpa_core::domain::Unit;
use fixedbitset::FixedBitSet;

/// The units that have read an unknown since it has last grown.
#[derive(Clone, Default)]
pub(crate) struct Readers(FixedBitSet);

/// Which units must be analysed again.
#[derive(Default)]
pub(crate) struct Schedule {
    pub(crate) stale: FixedBitSet,
    /// The unit that is being analysed.
    pub(crate) current: Unit,
}

impl Schedule {
    pub(crate) fn read(&self, readers: &mut Readers) {
        readers.0.grow_and_insert(self.current.index());
    }

    pub(crate) fn wake(&mut self, readers: &mut Readers) {
        self.stale.union_with(&readers.0);
        readers.0.clear();
    }
}

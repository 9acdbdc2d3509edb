// SPDX-License-Identifier: Apache-2.0
//! The dependencies of units on the unknowns of the fixpoint.
//!
//! Only the reads of the latest analysis of a unit count. So a unit does not become stale if a callee
//! extends an unknown that the analysis under way has yet to read.

use fixedbitset::FixedBitSet;

use super::Unit;

/// Identifies one of the repeated analyses of a unit, by the unit and a sequence number.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Analysis {
    unit: Unit,
    /// How many analyses of the unit have begun, this one included.
    count: u32,
}

/// The analyses that have read an unknown since it has last grown.
#[derive(Clone, Default)]
pub struct Readers(Vec<Analysis>);

/// Which units must be analysed again.
#[derive(Clone, Default)]
pub struct Schedule {
    /// The indices of the units that are stale.
    pub stale: FixedBitSet,
    /// The unit that is being analysed.
    pub current: Unit,
    /// For each unit, how many of its analyses have begun.
    counts: Vec<u32>,
}

/// The analyses of units that a [`Schedule`] has taken over from the schedule of a fork.
pub struct AdoptedAnalyses {
    /// For each unit of the fork, by index, its latest analysis in the fork and the corresponding
    /// adopted analysis; `None` if the analysis was not adopted.
    analyses: Vec<Option<(Analysis, Analysis)>>,
}

impl AdoptedAnalyses {
    /// Adds the adopted analyses among `theirs`, the readers of an unknown in the fork, to `own`,
    /// the readers of the corresponding unknown in the adopting schedule.
    pub fn add_readers(&self, Readers(own): &mut Readers, Readers(theirs): &Readers) {
        for reader in theirs {
            if let Some((old, new)) = self.analyses[reader.unit.index()]
                && old == *reader
            {
                own.push(new);
            }
        }
    }
}

impl Schedule {
    /// Makes room for the next unit, which is not stale.
    pub fn add_unit(&mut self) {
        self.counts.push(0);
        self.stale.grow(self.counts.len());
    }

    /// Makes `unit` the current unit and no longer stale. Returns the previous current unit, whose
    /// analysis is suspended.
    pub fn begin(&mut self, unit: Unit) -> Unit {
        self.stale.remove(unit.index());
        self.counts[unit.index()] += 1;
        std::mem::replace(&mut self.current, unit)
    }

    /// Adopts the latest analyses of some units from `fork`. Each pair in `units` has the number of
    /// a unit in the fork and in this schedule. An adopted unit is stale if it is stale in the
    /// fork, and has no recorded reads until they are added.
    pub fn adopt(&mut self, fork: &Self, units: &[(Unit, Unit)]) -> AdoptedAnalyses {
        let mut analyses = vec![None; fork.counts.len()];
        for &(theirs, own) in units {
            self.counts[own.index()] += 1;
            self.stale.set(own.index(), fork.stale.contains(theirs.index()));
            analyses[theirs.index()] = Some((fork.latest(theirs), self.latest(own)));
        }
        AdoptedAnalyses { analyses }
    }

    fn latest(&self, unit: Unit) -> Analysis {
        Analysis { unit, count: self.counts[unit.index()] }
    }

    /// Notes that the current analysis reads the unknown that has these readers.
    pub fn read(&self, Readers(readers): &mut Readers) {
        let current = self.latest(self.current);
        if readers.last() == Some(&current) {
            return;
        }
        if readers.len() == readers.capacity() {
            readers.retain(|&reader| reader == self.latest(reader.unit));
            readers.sort_unstable();
            readers.dedup();
            readers.reserve(readers.len());
        }
        readers.push(current);
    }

    /// Makes the readers of an unknown stale, since it has grown.
    pub fn wake(&mut self, Readers(readers): &mut Readers) {
        for reader in readers.drain(..) {
            if reader == self.latest(reader.unit) {
                self.stale.insert(reader.unit.index());
            }
        }
    }
}

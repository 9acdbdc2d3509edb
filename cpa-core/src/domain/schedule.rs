// SPDX-License-Identifier: Apache-2.0
//! The dependencies of units on the unknowns of the fixpoint.
//!
//! Only the reads of the latest analysis of a unit count. So a unit does not become stale if a callee
//! extends an unknown that the analysis under way has yet to read.

use fixedbitset::FixedBitSet;

use super::Unit;

/// One analysis of a unit.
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

/// The analyses that one schedule has taken over from another.
pub struct AdoptedAnalyses {
    /// By the index of each unit there, its latest analysis and what that has become, if it is one of them.
    analyses: Vec<Option<(Analysis, Analysis)>>,
}

impl AdoptedAnalyses {
    /// Adds those of them that have read an unknown there to the readers of its counterpart.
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

    /// Starts an analysis of a unit, and returns the unit whose analysis that suspends.
    pub fn begin(&mut self, unit: Unit) -> Unit {
        self.stale.remove(unit.index());
        self.counts[unit.index()] += 1;
        std::mem::replace(&mut self.current, unit)
    }

    /// Makes the latest analyses of some units in a `fork` the latest ones here. Each pair has the number of
    /// a unit there and here. It is then stale if it is so there, and has no reads until they are added.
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

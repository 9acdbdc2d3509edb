// SPDX-License-Identifier: Apache-2.0
//! The dependencies of units on the unknowns of the fixpoint.
//!
//! Only the reads of the latest analysis of a unit count. So a unit does not become stale if a callee
//! extends an unknown that the analysis under way has yet to read.

use fixedbitset::FixedBitSet;
use serde::{Deserialize, Serialize};

use super::Unit;

/// Identifies one analysis of a unit, or of a [segment](super::Passes::begin_segment) of a unit.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Analysis(u32);

/// The analyses that have read an unknown since it has last grown.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Readers(Vec<Analysis>);

impl Readers {
    /// Whether no analysis has read the unknown since it has last grown.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

#[derive(Clone, Copy)]
struct Status {
    unit: Unit,
    /// The latest turn of the unit that has made or reused the analysis.
    turn: u32,
    /// Whether all that the analysis has read is unchanged.
    is_valid: bool,
}

/// The latest occasion on which a unit was analysed.
#[derive(Clone, Copy)]
struct Turn {
    number: u32,
    /// The analysis of the code outside the segments.
    analysis: Analysis,
    /// The analysis that is under way: that of a segment, or else `analysis`.
    reader: Analysis,
    /// The earliest analysis that may be reused.
    first_reusable: Analysis,
}

/// Which units must be analysed again, and which analyses of their segments still hold.
#[derive(Clone, Default)]
pub struct Schedule {
    /// The indices of the units that are stale.
    pub stale: FixedBitSet,
    /// The unit that is being analysed.
    pub current: Unit,
    turns: Vec<Turn>,
    analyses: Vec<Status>,
}

impl Schedule {
    /// Makes room for the next unit, which is not stale.
    pub fn add_unit(&mut self) {
        let analysis = self.add_analysis(Unit::new(self.turns.len()), 0);
        self.turns.push(Turn { number: 0, analysis, reader: analysis, first_reusable: analysis });
        self.stale.grow(self.turns.len());
    }

    fn add_analysis(&mut self, unit: Unit, turn: u32) -> Analysis {
        self.analyses.push(Status { unit, turn, is_valid: true });
        Analysis(self.analyses.len() as u32 - 1)
    }

    /// Makes `unit` the current unit and no longer stale. Returns the previous current unit, whose
    /// analysis is suspended.
    pub fn begin(&mut self, unit: Unit) -> Unit {
        let last = self.turns[unit.index()];
        self.analyses[last.analysis.0 as usize].is_valid = false;
        let number = last.number + 1;
        let analysis = self.add_analysis(unit, number);
        self.turns[unit.index()] = Turn { number, analysis, reader: analysis, ..last };
        self.stale.remove(unit.index());
        std::mem::replace(&mut self.current, unit)
    }

    /// Begins the analysis of a segment of the current unit, to which the following reads belong.
    pub fn begin_segment(&mut self) -> Analysis {
        let analysis = self.add_analysis(self.current, self.turns[self.current.index()].number);
        self.turns[self.current.index()].reader = analysis;
        analysis
    }

    /// Lets the following reads belong to the current unit as a whole again.
    pub fn end_segment(&mut self) {
        let turn = &mut self.turns[self.current.index()];
        turn.reader = turn.analysis;
    }

    /// The analysis to which a read belongs at the moment.
    #[inline]
    pub fn reader(&self) -> Analysis {
        self.turns[self.current.index()].reader
    }

    /// Whether `analysis` belongs to one of the last two turns of its unit, and all that it has read is
    /// unchanged.
    fn is_live(&self, analysis: Analysis) -> bool {
        let Status { unit, turn, is_valid } = self.analyses[analysis.0 as usize];
        is_valid && turn + 1 >= self.turns[unit.index()].number
    }

    /// Whether the current unit may [reuse](Self::reuse) the `analysis` of one of its segments.
    pub fn is_reusable(&self, analysis: Analysis) -> bool {
        self.is_live(analysis) && analysis >= self.turns[self.current.index()].first_reusable
    }

    /// Makes the current unit depend on what the `analysis` of one of its segments has read.
    pub fn reuse(&mut self, analysis: Analysis) {
        self.analyses[analysis.0 as usize].turn = self.turns[self.current.index()].number;
    }

    /// Makes `unit` stale, with all its segments.
    pub fn restart(&mut self, unit: Unit) {
        self.stale.insert(unit.index());
        self.turns[unit.index()].first_reusable = Analysis(self.analyses.len() as u32);
    }

    /// Makes all units stale, with all their segments.
    pub fn restart_all(&mut self) {
        (0..self.turns.len()).for_each(|index| self.restart(Unit::new(index)));
    }

    /// Notes that the current analysis reads the unknown that has these readers.
    #[inline]
    pub fn read(&self, Readers(readers): &mut Readers) {
        if readers.last() != Some(&self.reader()) {
            self.add_reader(readers);
        }
    }

    fn add_reader(&self, readers: &mut Vec<Analysis>) {
        if readers.len() == readers.capacity() {
            readers.retain(|&reader| self.is_live(reader));
            readers.sort_unstable();
            readers.dedup();
            readers.reserve(readers.len());
        }
        readers.push(self.reader());
    }

    /// Makes the readers of an unknown stale, since it has grown.
    pub fn wake(&mut self, Readers(readers): &mut Readers) {
        for reader in readers.drain(..) {
            let status = &mut self.analyses[reader.0 as usize];
            status.is_valid = false;
            if status.turn == self.turns[status.unit.index()].number {
                self.stale.insert(status.unit.index());
            }
        }
    }

    /// Restates `readers` so that they can be saved without this schedule: each unit whose latest analysis
    /// is among them is listed by its own number.
    pub fn save(&self, Readers(readers): &mut Readers) {
        readers.retain_mut(|reader| {
            let Status { unit, turn, .. } = self.analyses[reader.0 as usize];
            *reader = Analysis(unit.index() as u32);
            turn == self.turns[unit.index()].number
        });
        readers.sort_unstable();
        readers.dedup();
    }

    /// Restates [saved](Self::save) `readers` for this schedule. `units` has the counterpart of each saved unit.
    pub fn restore(&self, Readers(readers): &mut Readers, units: &[Option<Unit>]) {
        let counterparts = readers.iter().filter_map(|reader| units[reader.0 as usize]);
        *readers = counterparts.map(|unit| self.turns[unit.index()].analysis).collect();
    }
}

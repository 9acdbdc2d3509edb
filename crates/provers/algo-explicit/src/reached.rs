// SPDX-License-Identifier: Apache-2.0
//! The visited states, and which variables are tracked only by their ranges.
//!
//! A variable becomes *ranged* when it has had too many values. States that then differ only in ranged
//! variables, and have those in the same cells, are joined.

use std::rc::Rc;

use cfa::{NodeId, VarId};
use numeric::Interval;
use rustc_hash::{FxHashMap, FxHashSet};
use steps::Cost;

use crate::state::{Packed, State};
use crate::tables::Tables;
use crate::valuation::Valuation;

/// Looking up or unpacking a state, and each byte of its key.
const STATE_COST: Cost = Cost::new(150);
const BYTE_COST: Cost = Cost::new(8);
/// The memory for a state beyond its key and its hull, with the slack of the tables.
const BYTES_PER_STATE: usize = 160;
/// After so many joins, a growing range is widened to its cells.
const MAX_JOINS: u32 = 48;

/// A path that ends in a state.
#[derive(Clone, Copy)]
pub(crate) struct Source {
    /// The state at its start; `None` for the initial state.
    pub(crate) parent: Option<usize>,
    /// The number of earlier paths from that state.
    pub(crate) path: usize,
    /// Whether nothing was over-approximated on the way from the initial state.
    pub(crate) is_exact: bool,
}

struct Entry {
    key: Rc<[u8]>,
    hull: Box<[(VarId, Interval)]>,
    /// For a join, the path that has caused it.
    source: Source,
    joins: u32,
    /// Whether a later entry includes this one.
    is_covered: bool,
}

pub(crate) struct Reached {
    tables: Rc<Tables>,
    entries: Vec<Entry>,
    /// The entry that is not covered, for each key.
    latest: FxHashMap<Rc<[u8]>, usize>,
    /// The most values of a variable that is not ranged; `None` if none is ever ranged.
    max_values: Option<usize>,
    /// By variable.
    seen: Vec<FxHashSet<Interval>>,
    is_ranged: Vec<bool>,
    packed: Packed,
    pub(crate) bytes: usize,
}

impl Reached {
    pub(crate) fn new(tables: Rc<Tables>, max_values: Option<usize>) -> Self {
        let vars = tables.program.vars.len();
        Self {
            tables,
            entries: Vec::new(),
            latest: FxHashMap::default(),
            max_values,
            seen: vec![FxHashSet::default(); vars],
            is_ranged: vec![false; vars],
            packed: Packed::default(),
            bytes: 0,
        }
    }

    /// Adds the state at the end of a path. Returns the number of the state that has to be expanded
    /// for it, unless an earlier one includes it.
    pub(crate) fn add(
        &mut self,
        location: NodeId,
        valuation: &Valuation,
        mut source: Source,
    ) -> Option<usize> {
        self.packed.pack(&self.tables, location, valuation, &self.is_ranged);
        let Packed { key, hull, others } = &mut self.packed;
        charge(key);
        let (key, joins) = if let Some(&earlier) = self.latest.get(&key[..]) {
            let earlier = &mut self.entries[earlier];
            if hull.iter().zip(&earlier.hull).all(|(new, old)| new.1.leq(old.1)) {
                return None;
            }
            for ((var, range), &(_, old)) in hull.iter_mut().zip(&earlier.hull) {
                *range = range.join(old);
                if earlier.joins >= MAX_JOINS && *range != old {
                    *range = self.tables.cells_around(*var, *range);
                }
            }
            earlier.is_covered = true;
            (Rc::clone(&earlier.key), earlier.joins + 1)
        } else {
            if let Some(max_values) = self.max_values {
                charge(key);
                for &(var, bounds) in others.iter() {
                    self.seen[var.index()].insert(bounds);
                    self.is_ranged[var.index()] = self.seen[var.index()].len() > max_values;
                }
            }
            (Rc::from(&key[..]), 0)
        };
        source.is_exact &= hull.iter().all(|(_, range)| range.as_constant().is_some());
        self.bytes += BYTES_PER_STATE + key.len() + size_of_val(&hull[..]);
        self.latest.insert(Rc::clone(&key), self.entries.len());
        self.entries.push(Entry { key, hull: hull[..].into(), source, joins, is_covered: false });
        Some(self.entries.len() - 1)
    }

    /// The state with a number; the initial one for `None`.
    pub(crate) fn state(&self, id: Option<usize>) -> State {
        let Some(Entry { key, hull, .. }) = id.map(|id| &self.entries[id]) else {
            return State::initial(&self.tables);
        };
        charge(key);
        State::unpack(&self.tables, key, hull)
    }

    pub(crate) fn source(&self, id: usize) -> Source {
        self.entries[id].source
    }

    pub(crate) fn is_covered(&self, id: usize) -> bool {
        self.entries[id].is_covered
    }

    /// The states that no other includes.
    pub(crate) fn uncovered(&self) -> impl Iterator<Item = State> {
        (0..self.len()).filter(|&id| !self.is_covered(id)).map(|id| self.state(Some(id)))
    }

    pub(crate) fn len(&self) -> usize {
        self.entries.len()
    }

    pub(crate) fn ranged_variables(&self) -> usize {
        self.is_ranged.iter().filter(|&&is_ranged| is_ranged).count()
    }
}

fn charge(key: &[u8]) {
    steps::charge(STATE_COST, 1);
    steps::charge(BYTE_COST, key.len());
}

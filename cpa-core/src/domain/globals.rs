// SPDX-License-Identifier: Apache-2.0
//! Flow-insensitive unknowns (Apinis, Seidl and Vojdani, *Side-Effecting Constraint Systems*, 2012).
//!
//! "Some execution closes `stdout`" is one: the transfer of `fclose` extends it, and that of `printf`
//! reads it. If an unknown grows after it has been read, the analysis is repeated.

use std::any::{Any, TypeId};
use std::hash::Hash;

use rustc_hash::FxHashMap;

/// How often a value that has been read grows by a join, before it is widened.
const WIDENING_DELAY: u32 = 2;

/// The values of an [`Unknown`]. The default is the least one.
pub trait Lattice: Clone + Default + PartialEq + Send + Sync + 'static {
    /// The least upper bound.
    fn join(&self, other: &Self) -> Self;

    /// An upper bound whose iteration stabilises; the default does so at a finite height.
    fn widen(&self, other: &Self) -> Self {
        self.join(other)
    }
}

impl Lattice for bool {
    fn join(&self, other: &Self) -> Self {
        *self || *other
    }
}

/// The key of a flow-insensitive unknown, whose one value holds in all executions at all times. An
/// analysis must use finitely many.
pub trait Unknown: Eq + Hash + Send + Sync + 'static {
    /// The lattice of the unknown's values.
    type Value: Lattice;
}

#[derive(Default)]
struct Entry<V> {
    value: V,
    /// The last round in which the unknown has been read.
    read_in: Option<u32>,
    /// How often the unknown has grown after being read.
    updates: u32,
}

/// The values of all unknowns. By default they are tracked, and each has its least value.
#[derive(Default)]
pub struct Globals {
    /// A map from unknowns to entries for each type of unknown.
    tables: FxHashMap<TypeId, Box<dyn Any + Send + Sync>>,
    round: u32,
    is_read: bool,
    is_stale: bool,
    is_untracked: bool,
}

impl Globals {
    /// Creates a store in which every unknown may have any value. This is for an analysis that does
    /// not see all code, or is not repeated when an unknown grows.
    pub fn untracked() -> Self {
        Self { is_untracked: true, ..Self::default() }
    }

    fn entry<U: Unknown>(&mut self, unknown: U) -> &mut Entry<U::Value> {
        let empty = || Box::new(FxHashMap::<U, Entry<U::Value>>::default()) as _;
        let table = self.tables.entry(TypeId::of::<U>()).or_insert_with(empty);
        let table: &mut FxHashMap<U, Entry<U::Value>> =
            table.downcast_mut().expect("a table is stored under its type");
        table.entry(unknown).or_default()
    }

    /// An upper bound of all values that are added to `unknown` anywhere; `None` if the unknown may
    /// have any value.
    pub fn get<U: Unknown>(&mut self, unknown: U) -> Option<U::Value> {
        if self.is_untracked {
            return None;
        }
        self.is_read = true;
        let round = self.round;
        let entry = self.entry(unknown);
        entry.read_in = Some(round);
        Some(entry.value.clone())
    }

    /// Joins `value` into an unknown, and widens if the unknown keeps growing after reads. If the
    /// unknown grows after it was read in this round, the round must be repeated.
    pub fn extend<U: Unknown>(&mut self, unknown: U, value: &U::Value) {
        let round = self.round;
        let entry = self.entry(unknown);
        let mut grown = entry.value.join(value);
        if grown == entry.value {
            return;
        }
        let is_read = entry.read_in == Some(round);
        entry.updates += u32::from(is_read);
        if entry.updates > WIDENING_DELAY {
            grown = entry.value.widen(&grown);
        }
        entry.value = grown;
        self.is_stale |= is_read;
    }

    /// Lets all unknowns have any value from now on, since code that may extend them is not analysed.
    pub fn forget(&mut self) {
        self.is_stale |= self.is_read;
        self.is_untracked = true;
    }

    /// Ends an analysis of the whole program. Returns whether all values that it has read are final;
    /// otherwise its results are void, and it must be repeated.
    pub fn end_round(&mut self) -> bool {
        self.round += 1;
        self.is_read = false;
        !std::mem::take(&mut self.is_stale)
    }
}

// SPDX-License-Identifier: Apache-2.0
//! Selective state merging (Kuznetsov, Kinder, Bucur and Candea, *Efficient State Merging in
//! Symbolic Execution*, 2012).
//!
//! A *cursor* is a variable or memory cell whose value flows into addresses. Merging two states in
//! which it holds different constants would turn each later access into a case split over a whole
//! buffer, so states are partitioned by their cursors. A scanner then has one state for each position
//! in its input.

use std::collections::{BTreeMap, BTreeSet};

use cfa::{EdgeId, Op, Program, Scope, VarId};
use itertools::Itertools;
use rustc_hash::{FxHashMap, FxHashSet};
use sat_circuit::{Kind, Word};

use crate::executor::Executor;
use crate::memory::Location;
use crate::pointers::Case;
use crate::state::State;

/// The maximum number of memory cells that are treated as cursors.
const MAX_CELLS: usize = 16;

/// The result of a flow-insensitive search for *cursors*: variables and cells that hold a position
/// in memory, such as `i` in `text[i++]`. States with different constant cursors are preferably not
/// merged.
pub(crate) struct Cursors {
    /// The variables whose values flow into addresses without passing through memory.
    variables: FxHashSet<VarId>,
    /// The stores that update a cell in place, such as `parser->position++`.
    updates: FxHashSet<EdgeId>,
}

impl Cursors {
    pub(crate) fn new(program: &Program) -> Self {
        let vars = |expr| program.exprs.vars(expr);
        let mut sources = FxHashMap::<VarId, Vec<VarId>>::default();
        let (mut open, mut loads) = (Vec::new(), FxHashSet::default());
        for edge in &program.edges {
            match edge.op {
                Op::Assign { var, value } => sources.entry(var).or_default().extend(vars(value)),
                Op::Call { callee, ref args, result } => {
                    let function = program.func(callee);
                    for (&param, &arg) in function.params.iter().zip(args) {
                        sources.entry(param).or_default().extend(vars(arg));
                    }
                    if let Some(result) = result {
                        sources.entry(result).or_default().extend(function.ret);
                    }
                }
                Op::Load { var, addr, .. } => {
                    loads.insert((var, addr));
                    open.extend(vars(addr));
                }
                Op::Store { addr, .. } => open.extend(vars(addr)),
                _ => {}
            }
        }
        let mut variables = FxHashSet::default();
        while let Some(var) = open.pop() {
            if variables.insert(var) {
                open.extend(sources.remove(&var).unwrap_or_default());
            }
        }
        let is_update = |&edge: &EdgeId| match program.edge(edge).op {
            Op::Store { addr, value, .. } => {
                vars(value).iter().any(|&var| loads.contains(&(var, addr)))
            }
            _ => false,
        };
        Self { variables, updates: program.edge_ids().filter(is_update).collect() }
    }
}

/// The cursors in memory: cells that were loaded into a cursor variable and then updated in place.
#[derive(Default)]
pub(crate) struct CursorCells {
    loaded: FxHashSet<Cell>,
    updated: BTreeSet<Cell>,
}

/// A cursor in memory: its object, byte offset and width in bits.
pub(crate) type Cell = (Location, u64, u32);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Cursor {
    Var(VarId),
    Cell(Cell),
}

/// The constant cursors of a state. A pointer is represented by its offset.
type Positions = BTreeMap<Cursor, u64>;

impl Executor<'_> {
    /// Looks for a cursor in memory in the access of `edge` to `bits` bits at a constant offset. A
    /// cell becomes a cursor once it has been loaded into a cursor variable and then updated in
    /// place.
    pub(crate) fn find_cursor(&mut self, edge: EdgeId, case: &Case, bits: u32) {
        let Some(offset) = self.circuit.value(case.offset) else { return };
        let (cell, cells) = ((case.location, offset, bits), &mut self.cursor_cells);
        if let Op::Load { var, .. } = self.program.edge(edge).op {
            if self.cursors.variables.contains(&var) {
                cells.loaded.insert(cell);
            }
        } else if self.cursors.updates.contains(&edge)
            && cells.loaded.contains(&cell)
            && cells.updated.len() < MAX_CELLS
        {
            cells.updated.insert(cell);
        }
    }

    fn position(&self, word: Word) -> Option<u64> {
        match self.circuit.kind(word) {
            Kind::Address(_, offset) => self.circuit.value(offset),
            _ => self.circuit.value(word),
        }
    }

    fn positions(&mut self, state: &State) -> Positions {
        let variables = state.locals.iter().chain(&*state.globals);
        let mut words = Vec::from_iter(
            variables
                .filter(|(var, _)| self.cursors.variables.contains(var))
                .map(|(&var, &word)| (Cursor::Var(var), word)),
        );
        for cell @ (location, ..) in self.cursor_cells.updated.clone() {
            if self.is_live(location) {
                words.extend(self.stored(state, cell).map(|word| (Cursor::Cell(cell), word)));
            }
        }
        words.into_iter().filter_map(|(at, word)| Some((at, self.position(word)?))).collect()
    }

    /// Whether the object of `location` is live. False for a local of a function that has returned.
    fn is_live(&self, location: Location) -> bool {
        let Scope::Local(func) = self.objects[&location.base].scope else { return true };
        self.calls.iter().any(|&entry| self.program.node(entry).func == func)
    }

    /// The sum of the constant cursors of a state, which grows while a scanner advances.
    pub(crate) fn progress(&mut self, state: &State) -> u64 {
        self.positions(state).values().fold(0, |sum, &value| sum.saturating_add(value))
    }

    /// Merges the states whose cursors agree. Cursors are ignored, those with the fewest values
    /// first, until at most `most` states remain.
    pub(crate) fn merge_similar(&mut self, states: Vec<State>, most: usize) -> Vec<State> {
        if states.len() < 2 || most < 2 {
            return Vec::from_iter(self.merge_all(states));
        }
        let mut keys = Vec::from_iter(states.iter().map(|state| self.positions(state)));
        let cursors = BTreeSet::from_iter(keys.iter().flat_map(Positions::keys).copied());
        let values = |cursor: &Cursor| keys.iter().map(|key| key.get(cursor)).unique().count();
        for cursor in cursors.into_iter().sorted_by_cached_key(values) {
            if BTreeSet::from_iter(&keys).len() <= most {
                break;
            }
            keys.iter_mut().for_each(|key| _ = key.remove(&cursor));
        }
        let mut classes = BTreeMap::<_, Vec<_>>::new();
        for (key, state) in keys.into_iter().zip(states) {
            classes.entry(key).or_default().push(state);
        }
        self.unrolling.is_partitioned |= classes.len() > 1;
        classes.into_values().filter_map(|class| self.merge_all(class)).collect()
    }
}

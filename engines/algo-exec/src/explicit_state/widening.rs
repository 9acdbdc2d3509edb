// SPDX-License-Identifier: Apache-2.0
//! Delayed widening with thresholds at loop heads.

use cfa::{IntTy, Program, VarId};
use numeric::Interval;
use rustc_hash::{FxHashMap, FxHashSet};

use super::memory::Cell;
use super::state::State;
use super::thresholds::{Lvalue, Thresholds};
use super::value::Val;

/// The values that an lvalue has taken at loop heads.
#[derive(Clone, Default)]
struct Values {
    /// The values that are kept exact.
    exact: FxHashSet<Interval>,
    /// Caches the last hit in `exact`.
    recent: Option<Interval>,
    /// For each threshold interval, the hull of all other values and how often it has grown.
    hulls: FxHashMap<Interval, (Interval, usize)>,
}

/// The history of values that decides when to widen.
#[derive(Default)]
pub(super) struct Widening {
    /// The number of distinct values per lvalue that stay exact.
    pub(super) limit: usize,
    /// Whether any value was widened.
    pub(super) widened: bool,
    values: Vec<Values>,
    values_of_cells: FxHashMap<Lvalue, Values>,
}

impl Widening {
    pub(super) fn new(program: &Program, limit: usize) -> Self {
        Self { limit, values: vec![Values::default(); program.vars.len()], ..Self::default() }
    }

    /// Widens all values; returns whether any changed.
    pub(super) fn widen(
        &mut self,
        program: &Program,
        thresholds: &Thresholds,
        state: &mut State,
    ) -> bool {
        let mut changed = false;
        let mut widen = |state: &mut State, lvalue, ty, value| {
            let Some(bounds) = state.bounds(value) else { return value };
            let wider = self.around(thresholds, lvalue, bounds, ty);
            if wider == bounds {
                return value;
            }
            changed = true;
            let Val::Sym(symbol, 0) = value else { return state.fresh(wider) };
            state.symbols.widen(symbol, wider);
            value
        };
        for (index, var) in program.vars.iter().enumerate() {
            let value = state.vars[index];
            state.vars[index] = widen(state, Lvalue::Var(VarId::new(index)), var.ty, value);
        }
        for index in 0..state.memory.cells.len() {
            let Cell { region, addr, ty, value } = state.memory.cells[index];
            state.memory.cells[index].value = widen(state, Lvalue::Cell(region, addr), ty, value);
        }
        self.widened |= changed;
        changed
    }

    /// Keeps the first `limit` values exact. Later ones become the hull of their threshold
    /// interval's values, and finally that whole interval.
    fn around(
        &mut self,
        thresholds: &Thresholds,
        lvalue: Lvalue,
        bounds: Interval,
        ty: IntTy,
    ) -> Interval {
        let values = match lvalue {
            Lvalue::Var(var) => &mut self.values[var.index()],
            Lvalue::Cell(..) => self.values_of_cells.entry(lvalue).or_default(),
        };
        if values.recent == Some(bounds) {
            return bounds;
        }
        if values.exact.len() < self.limit {
            values.exact.insert(bounds);
        }
        if values.exact.contains(&bounds) {
            values.recent = Some(bounds);
            return bounds;
        }
        let whole = thresholds.around(lvalue, bounds, ty);
        let (hull, grown) = values.hulls.entry(whole).or_insert((bounds, 0));
        if !bounds.leq(*hull) {
            *grown += 1;
            *hull = if *grown < self.limit.saturating_mul(4) { hull.join(bounds) } else { whole };
        }
        *hull
    }
}

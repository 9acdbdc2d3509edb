// SPDX-License-Identifier: Apache-2.0
//! Units: functions in calling contexts.
//!
//! Most functions have one unit for all their calls. A wrapper of `malloc` or `free` gets a *clone*
//! for each call, since the objects of its callers would otherwise be mixed. So does a library model,
//! whose checks belong to the call.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use algo_absint::blocks::{Body, Functions};
use cfa::{EdgeId, FuncId, FunctionRole, Op};
use mem_tables::Tables;
use rustc_hash::FxHashMap;

use crate::solver::{PointId, Priority};

/// The most operations of an allocation wrapper, with those of its cloned callees.
const MAX_WRAPPER: usize = 2500;

/// The same for a function that releases an argument.
const MAX_DESTRUCTOR: usize = 300;

/// The same for any other function that is cloned.
const MAX_ACCESSOR: usize = 12;

/// The most clones within each other.
const MAX_DEPTH: usize = 10;

/// No further function of the user is cloned once the clones have this many blocks.
const MAX_CLONED_BLOCKS: usize = 80_000;

cfa::entity!(/** An index into [`Units`]. */ UnitId, "u");

impl UnitId {
    /// The start of the program, which goes on into the entry function.
    pub(crate) const START: Self = Self(0);
    /// Names for the effects of all threads and of all handlers. There are no such units.
    pub(crate) const ALL_THREADS: Self = Self(u32::MAX);
    pub(crate) const ALL_HANDLERS: Self = Self(u32::MAX - 1);
}

/// A function, or an operand that is evaluated early, in a context.
pub(crate) struct Unit<'m> {
    pub(crate) body: &'m Body,
    /// The unit of the whole function: this one, unless it is an operand.
    pub(crate) owner: UnitId,
    /// For a clone, the unit and the edge of the call that it serves.
    pub(crate) call: Option<(UnitId, EdgeId)>,
    /// Whether only one edge calls the unit.
    pub(crate) has_one_call: bool,
    /// For a library model, the unit and the edge of the call in the user's code.
    pub(crate) users_call: Option<(UnitId, EdgeId)>,
    /// The points that have been reached at each block, without and with a `longjmp` in progress.
    pub(crate) points: Vec<[Option<PointId>; 2]>,
    /// The points that must be analysed again.
    pub(crate) pending: BinaryHeap<Reverse<(Priority, PointId)>>,
    /// The latest round in which the unit was analysed.
    pub(crate) round: u32,
    pub(crate) is_active: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Key {
    Function { func: FuncId, call: Option<(UnitId, EdgeId)>, is_jumping: bool },
    Operand { owner: UnitId, body: *const Body },
}

/// All units.
pub(crate) struct Units<'m> {
    functions: &'m Functions,
    tables: &'m Tables,
    pub(crate) all: Vec<Unit<'m>>,
    by_key: FxHashMap<Key, UnitId>,
    /// The unit that each call has entered, by caller, edge and whether a jump is in progress.
    callees: FxHashMap<(UnitId, EdgeId, bool), UnitId>,
    /// The number of operations of each function that is cloned, and `None` for the others.
    costs: FxHashMap<FuncId, Option<usize>>,
    cloned_blocks: usize,
}

impl<'m> std::ops::Index<UnitId> for Units<'m> {
    type Output = Unit<'m>;

    fn index(&self, unit: UnitId) -> &Unit<'m> {
        &self.all[unit.index()]
    }
}

impl std::ops::IndexMut<UnitId> for Units<'_> {
    fn index_mut(&mut self, unit: UnitId) -> &mut Self::Output {
        &mut self.all[unit.index()]
    }
}

impl<'m> Units<'m> {
    pub(crate) fn new(functions: &'m Functions, tables: &'m Tables) -> Self {
        let (all, by_key, callees, costs, cloned_blocks) = Default::default();
        let mut units = Self { functions, tables, all, by_key, callees, costs, cloned_blocks };
        units.add(functions.body_or_start(None));
        units
    }

    fn add(&mut self, body: &'m Body) -> UnitId {
        let id = UnitId::new(self.all.len());

        self.all.push(Unit {
            body,
            owner: id,
            call: None,
            has_one_call: false,
            users_call: None,
            points: vec![[None; 2]; body.blocks.len()],
            pending: BinaryHeap::new(),
            round: 0,
            is_active: false,
        });
        id
    }

    /// The unit for the early evaluation of the operand `body` in `unit`.
    pub(crate) fn operand(&mut self, unit: UnitId, body: &'m Body) -> UnitId {
        let Unit { owner, users_call, .. } = self[unit];
        let key = Key::Operand { owner, body };
        if let Some(&known) = self.by_key.get(&key) {
            return known;
        }
        let id = self.add(body);
        (self[id].owner, self[id].users_call) = (owner, users_call);
        self.by_key.insert(key, id);
        id
    }

    /// The unit for the call of `func` on `edge` in `caller`.
    pub(crate) fn callee(
        &mut self,
        caller: UnitId,
        edge: EdgeId,
        func: FuncId,
        is_jumping: bool,
    ) -> UnitId {
        let caller = self[caller].owner;
        if let Some(&known) = self.callees.get(&(caller, edge, is_jumping)) {
            return known;
        }
        let is_model = self.functions.cfg.is_model(func);
        let users_call = is_model.then(|| self[caller].users_call.unwrap_or((caller, edge)));
        let call = if self.is_cloned(caller, func) { Some((caller, edge)) } else { users_call };
        let (key, count) = (Key::Function { func, call, is_jumping }, self.all.len());
        let id = self.by_key.get(&key).copied().unwrap_or_else(|| {
            let id = self.add(self.functions.body(func));
            (self[id].call, self[id].users_call) = (call, users_call);
            if call != users_call {
                self.cloned_blocks += self[id].body.blocks.len();
            }
            self.by_key.insert(key, id);
            id
        });
        self[id].has_one_call = id.index() == count;
        self.callees.insert((caller, edge, is_jumping), id);
        id
    }

    /// `unit`, and the units for whose calls it is a clone, from the innermost.
    fn context(&self, unit: UnitId) -> impl Iterator<Item = &Unit<'m>> {
        std::iter::successors(Some(&self[unit]), |unit| Some(&self[unit.call?.0]))
    }

    /// The edge by which the user knows an allocation at `edge` in `unit`: the call of the outermost
    /// wrapper.
    pub(crate) fn origin(&self, unit: UnitId, edge: EdgeId) -> EdgeId {
        let is_wrapper = |unit: &&Unit<'_>| {
            unit.users_call.is_some() || self.tables.allocators.contains(&unit.body.func)
        };
        let calls = self.context(unit).take_while(is_wrapper).filter_map(|unit| unit.call);
        calls.last().map_or(edge, |(_, call)| call)
    }

    fn is_cloned(&mut self, caller: UnitId, func: FuncId) -> bool {
        self.cloned_blocks < MAX_CLONED_BLOCKS
            && self.context(caller).count() <= MAX_DEPTH
            && self.context(caller).all(|unit| unit.body.func != func)
            && self.cost(func).is_some()
    }

    /// The operations of `func` and its cloned callees, if it is worth cloning.
    fn cost(&mut self, func: FuncId) -> Option<usize> {
        if let Some(&known) = self.costs.get(&func) {
            return known;
        }
        self.costs.insert(func, None);
        let cfg = &self.functions.cfg;
        let limit = if cfg.func(func).role == FunctionRole::Dispatcher {
            return None;
        } else if self.tables.allocation_wrappers.contains(&func) {
            MAX_WRAPPER
        } else if cfg.func(func).params.iter().any(|it| self.tables.is_released.contains(it)) {
            MAX_DESTRUCTOR
        } else {
            MAX_ACCESSOR
        };
        let mut cost = 0;
        for &edge in self.functions.body(func).blocks.iter().flat_map(|block| &block.edges) {
            cost += match cfg.edge(edge).op {
                Op::Skip => 0,
                Op::Call { callee, .. } if cfg.func(callee).role == FunctionRole::Dispatcher => 0,
                Op::Call { callee, .. } if cfg.is_model(callee) => {
                    self.tables.sizes[callee.index()]
                }
                Op::Call { callee, .. } => 1 + self.cost(callee).unwrap_or(0),
                _ => 1,
            };
            if cost > limit {
                return None;
            }
        }
        self.costs.insert(func, Some(cost));
        Some(cost)
    }
}

// SPDX-License-Identifier: Apache-2.0
//! Calling contexts.
//!
//! Most functions have one unit for all their calls. A wrapper of `malloc` or `free` gets a *clone*
//! for each call, since the objects of its callers would otherwise be mixed. So does a small function for
//! each call that passes a member array, whose size then bounds its stores. The solver gives a library
//! model a unit for each call in the user's code.

use std::ops::Index;
use std::sync::Arc;

use cfa::{CheckedModule, EdgeId, FuncId, FunctionRole, Op, Role};
use cpa_core::domain::Unit;
use mem_tables::Tables;
use rustc_hash::FxHashMap;
use test_assertions::test_assert;

use crate::state::Jump;

/// The most operations of an allocation wrapper, with those of its cloned callees.
const MAX_WRAPPER: usize = 2500;

/// The same for a function that releases an argument.
const MAX_DESTRUCTOR: usize = 300;

/// The same for a function that is given a member array.
const MAX_FILLER: usize = 1500;

/// The same for any other function that is cloned.
const MAX_ACCESSOR: usize = 12;

/// The most clones within each other.
const MAX_DEPTH: usize = 10;

/// No further function of the user is cloned once the clones have this many edges.
const MAX_CLONED_EDGES: usize = 240_000;

/// A call edge in a unit.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct CallSite {
    pub(crate) unit: Unit,
    pub(crate) edge: EdgeId,
}

/// What tells the units of a function apart.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Default)]
pub struct Context {
    /// For a clone, the call that it serves.
    pub(crate) clone_for: Option<CallSite>,
    pub(crate) jump: Jump,
}

/// A function in a context.
#[derive(Clone, Copy)]
pub(crate) struct Instance {
    pub(crate) func: FuncId,
    /// For a clone, the call that it serves. For any other library model, `users_call`.
    call: Option<CallSite>,
    /// For a library model, the call in the user's code.
    pub(crate) users_call: Option<CallSite>,
}

/// The function and the context of each unit.
pub(crate) struct Contexts {
    checked: Arc<CheckedModule>,
    tables: Arc<Tables>,
    instances: Vec<Instance>,
    /// The reachable edges of each function.
    edges: Vec<Vec<EdgeId>>,
    /// Whether each call so far has got a clone.
    is_cloned: FxHashMap<CallSite, bool>,
    /// The number of operations of each function that is cloned, and `None` for the others.
    costs: FxHashMap<FuncId, Option<usize>>,
    cloned_edges: usize,
}

impl Index<Unit> for Contexts {
    type Output = Instance;

    fn index(&self, unit: Unit) -> &Instance {
        &self.instances[unit.index()]
    }
}

impl Contexts {
    /// The table before the first call, with the unit that starts the program.
    pub(crate) fn new(checked: &Arc<CheckedModule>, tables: &Arc<Tables>) -> Self {
        let module = &checked.module;
        let mut edges = vec![Vec::new(); module.funcs.len()];
        for edge in module.reachable_edges() {
            edges[module.func_of(edge).index()].push(EdgeId::new(edge));
        }
        Self {
            checked: Arc::clone(checked),
            tables: Arc::clone(tables),
            instances: vec![Instance { func: module.main, call: None, users_call: None }],
            edges,
            is_cloned: FxHashMap::default(),
            costs: FxHashMap::default(),
            cloned_edges: 0,
        }
    }

    /// All units with their functions.
    pub(crate) fn units(&self) -> impl Iterator<Item = (Unit, FuncId)> {
        self.instances.iter().enumerate().map(|(index, it)| (Unit::new(index), it.func))
    }

    /// Notes that `call` enters `func` by `unit`. The solver numbers units by their first calls.
    pub(crate) fn note_call(&mut self, call: CallSite, func: FuncId, unit: Unit) {
        test_assert!(unit.index() <= self.instances.len());
        if unit.index() == self.instances.len() {
            let is_model = self.checked.module.is_model(func);
            let users_call = is_model.then(|| self[call.unit].users_call.unwrap_or(call));
            let call = if self.has_clone(call, func) { Some(call) } else { users_call };
            self.instances.push(Instance { func, call, users_call });
        }
    }

    /// `unit`, and the units for whose calls it is a clone, from the innermost.
    fn chain(&self, unit: Unit) -> impl Iterator<Item = &Instance> {
        std::iter::successors(Some(&self[unit]), |instance| Some(&self[instance.call?.unit]))
    }

    /// The edge by which the user knows an allocation at `edge` in `unit`: the call of the outermost
    /// wrapper.
    pub(crate) fn origin(&self, unit: Unit, edge: EdgeId) -> EdgeId {
        let is_wrapper = |instance: &&Instance| {
            instance.users_call.is_some() || self.tables.allocators.contains(&instance.func)
        };
        let calls = self.chain(unit).take_while(is_wrapper).filter_map(|instance| instance.call);
        calls.last().map_or(edge, |call| call.edge)
    }

    /// Whether `call` gets a clone of its callee `func`. The answer never changes.
    pub(crate) fn has_clone(&mut self, call: CallSite, func: FuncId) -> bool {
        if let Some(&known) = self.is_cloned.get(&call) {
            return known;
        }
        let is_cloned = self.cloned_edges < MAX_CLONED_EDGES
            && self.chain(call.unit).count() <= MAX_DEPTH
            && self.chain(call.unit).all(|instance| instance.func != func)
            && (self.cost(func).is_some() || self.passes_member(call.edge, func));
        // Such a model has a unit of its own anyway.
        let is_users_model_call =
            self.checked.module.is_model(func) && self[call.unit].users_call.is_none();
        if is_cloned && !is_users_model_call {
            self.cloned_edges += self.edges[func.index()].len();
        }
        self.is_cloned.insert(call, is_cloned);
        is_cloned
    }

    /// Whether the call at `edge` may pass a pointer into a member array to `func`, and that function is small.
    fn passes_member(&self, edge: EdgeId, func: FuncId) -> bool {
        let Op::Call { ref args, .. } = self.checked.edge(edge).op else { return false };
        let is_size = |(&param, &arg)| {
            self.checked.var(param).role == Role::MemberSize
                && self.checked.module.exprs.as_const(arg) != Some(0)
        };
        self.edges[func.index()].len() <= MAX_FILLER
            && self.checked.func(func).params.iter().zip(args).any(is_size)
    }

    /// The operations of `func` and its cloned callees, if it is worth cloning.
    fn cost(&mut self, func: FuncId) -> Option<usize> {
        if let Some(&known) = self.costs.get(&func) {
            return known;
        }
        self.costs.insert(func, None);
        let checked = Arc::clone(&self.checked);
        let is_dispatcher = |func| checked.func(func).role == FunctionRole::Dispatcher;
        let limit = if is_dispatcher(func) {
            return None;
        } else if self.tables.allocation_wrappers.contains(&func) {
            MAX_WRAPPER
        } else if checked.func(func).params.iter().any(|it| self.tables.is_released.contains(it)) {
            MAX_DESTRUCTOR
        } else {
            MAX_ACCESSOR
        };
        let mut cost = 0;
        for edge in self.edges[func.index()].clone() {
            cost += match checked.edge(edge).op {
                Op::Skip | Op::Assume { .. } => 0,
                Op::Call { callee, .. } if is_dispatcher(callee) => 0,
                Op::Call { callee, .. } if checked.module.is_model(callee) => {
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

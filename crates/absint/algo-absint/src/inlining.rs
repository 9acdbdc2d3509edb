// SPDX-License-Identifier: Apache-2.0
//! Which functions are small enough to be analysed in the states of their callers.

use cfa::{Check, EdgeId, FuncId, FunctionRole, ObjectOp, Op};
use rustc_hash::FxHashMap;

use crate::iterator::Pass;
use crate::{Extent, PRECISE};

/// The estimated cost of a loop, as a multiple of the cost of its body.
const LOOP_FACTOR: u64 = 5;

/// The estimated steps of a call that is not inlined.
const SUMMARY_COST: u64 = 40;

/// The maximum estimated steps of an allocator function that is inlined. Allocators need inlining
/// at every precision.
const MAX_INLINED_ALLOCATOR: u64 = 480;

/// The estimated steps up to which a library model is inlined at every precision. A model that is
/// not inlined gets a unit for each call.
const SMALL_MODEL: u64 = 60;

/// The estimated steps of functions with their inlined callees, for each
/// [limit on inlining](crate::Precision::inlined).
pub(crate) type Costs = FxHashMap<(FuncId, u64), u64>;

/// Whether `op` adds to the estimate. A check of initialisation or of the stack does not, so that it changes no
/// other proof.
fn is_counted(op: &Op) -> bool {
    match op.as_object() {
        Some(ObjectOp::Check(Check::Initialised(_))) => false,
        Some(ObjectOp::Check(Check::Guard { fault, .. })) => {
            fault.category() != cfa::Category::Stack
        }
        _ => *op != Op::Skip,
    }
}

impl Pass<'_> {
    /// Whether the call of `func` on `edge`, which is the innermost active call, is inlined.
    pub(crate) fn is_inlined(&mut self, edge: EdgeId, func: FuncId) -> bool {
        if self.precision.inlining_depth == 0 || self.is_reentered(func) {
            return false;
        }
        if !self.cfg.is_model(func) {
            return self.calls.len() <= self.precision.inlining_depth && self.is_small(func);
        }
        let is_users_call = !self.cfg.is_model(self.cfg.func_of(self.cfg.edge(edge).src));
        let may_have_unit = self.precision.extent != Extent::Modular
            && (is_users_call || self.is_interrupted_around_callback(func))
            && !self.domain.is_allocator(func);
        !may_have_unit || self.cost(func) <= SMALL_MODEL.max(self.precision.inlined)
    }

    /// Whether `func`, which the innermost active call enters, is already active in this unit.
    fn is_reentered(&self, func: FuncId) -> bool {
        let calls_it = |&edge: &EdgeId| matches!(self.cfg.edge(edge).op, Op::Call { callee, .. } if callee == func);
        self.calls.iter().rev().skip(1).any(calls_it)
            || self.solver.active.last().is_some_and(|active| active.func == func)
    }

    /// Whether a function of the user is small enough to be inlined at the current precision.
    pub(crate) fn is_small(&mut self, func: FuncId) -> bool {
        let (cost, mut limit) = (self.cost(func), self.precision.inlined);
        if self.functions.calls.is_recursive(func) {
            // The estimate omits the calls that close a cycle, and those may have many orders.
            limit = limit.min(PRECISE.inlined);
        }
        cost <= limit || cost <= MAX_INLINED_ALLOCATOR && self.domain.is_allocator(func)
    }

    /// Whether the library model `func` calls the user's code between points at which handlers may
    /// run, as the model for a signal does. If such a model were inlined, each iteration of its
    /// caller would repeat all those points.
    fn is_interrupted_around_callback(&self, func: FuncId) -> bool {
        let is_dispatcher =
            |&callee: &FuncId| self.cfg.func(callee).role == FunctionRole::Dispatcher;
        let callees = self.functions.calls.callees(func);
        callees.iter().any(is_dispatcher)
            && callees.iter().any(|callee| !self.cfg.is_model(*callee) && !is_dispatcher(callee))
    }

    /// Estimates the steps of analysing `func` and the callees that are inlined in it. Each block
    /// is weighted by its loop depth.
    fn cost(&mut self, func: FuncId) -> u64 {
        let key = (func, self.precision.inlined);
        if let Some(&known) = self.solver.costs.get(&key) {
            return known;
        }
        // A recursive call costs as much as any other that is not inlined.
        self.solver.costs.insert(key, u64::MAX);
        let (cfg, body, mut cost) = (self.cfg, self.functions.body(func), 0u64);
        for block in &body.blocks {
            let depth =
                std::iter::successors(block.parent, |&head| body.blocks[head].parent).count();
            let mut own =
                1 + block.edges.iter().filter(|&&at| is_counted(&cfg.edge(at).op)).count() as u64;
            if let Some(&Op::Call { callee, .. }) = block.edges.last().map(|&at| &cfg.edge(at).op) {
                own += self.cost_of_call(callee);
            }
            cost =
                cost.saturating_add(own.saturating_mul(LOOP_FACTOR.saturating_pow(depth as u32)));
        }
        cost = cost.min(1 << 50);
        self.solver.costs.insert(key, cost);
        cost
    }

    fn cost_of_call(&mut self, callee: FuncId) -> u64 {
        let is_inlined = self.cfg.is_model(callee) || self.is_small(callee);
        let cost = self.cost(callee);
        if is_inlined && cost < u64::MAX { cost } else { SUMMARY_COST }
    }
}

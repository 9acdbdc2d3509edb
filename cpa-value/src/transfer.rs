// SPDX-License-Identifier: Apache-2.0
//! The strongest postcondition over explicit values (Stieglmaier, 2014, section 2.3.3; Beyer and
//! Löwe, 2013, section 2).
//!
//! A store to an unknown address invalidates its region. As in path formulas, allocation bumps a
//! heap pointer, which is tracked like a variable. Symbolic addresses are not supported.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::liveness::DeadVars;
use cfa::{EdgeId, ExprId, ExprKind, FuncId, IntTy, Op, Program, RegionId, Scope, VarId};
use cfa_analysis::CallGraph;
use cpa_core::evaluator::{Evaluator, Intervals};
use cpa_core::{Passage, Step};
use numeric::ValueInterval;
use steps::Cost;

use crate::assume::{Assume, Contradiction};
use crate::lvalue::{Cell, Lvalue, Lvalues, Slot, var_slot};
use crate::origin::{Origin, Origins};
use crate::precision::Tracked;
use crate::state::{ValueState, bits};

/// A transfer of the value analysis, also during interpolation.
const VALUE_TRANSFER_COST: Cost = Cost::new(35);

/// The transfer relation, shared by the analysis, its reducer and its refiner.
#[derive(Debug)]
pub struct ValueTransfer {
    pub(crate) program: Arc<Program>,
    pub(crate) lvalues: RefCell<Lvalues>,
    dying: DeadVars,
    pub(crate) origins: Origins,
    /// The local variables of each function.
    locals: Vec<Vec<VarId>>,
    /// For each function, the region, start address and end address of each of its local objects.
    objects: Vec<Vec<(RegionId, u64, u64)>>,
    recursive: BTreeSet<FuncId>,
    /// Whether states remember assumptions `x != 0`. See [`Self::tracking_non_zero`].
    pub(crate) tracks_non_zero: bool,
}

/// The active recursive calls on a path, each with the caller's state.
pub(crate) type Activations = Vec<(EdgeId, ValueState)>;

impl ValueTransfer {
    /// Creates the transfer relation for `program`, and computes the tables that it needs.
    pub fn new(program: Arc<Program>) -> Self {
        let mut objects = vec![Vec::new(); program.funcs.len()];
        for object in &program.objects {
            if let Scope::Local(func) = object.scope {
                objects[func.index()].push((object.region, object.addr, object.addr + object.size));
            }
        }
        Self {
            lvalues: RefCell::new(Lvalues::new(&program)),
            dying: DeadVars::new(&program),
            origins: Origins::new(&program),
            locals: program.locals(),
            objects,
            recursive: CallGraph::new(&program).recursive(),
            tracks_non_zero: false,
            program,
        }
    }

    /// Lets a state remember the assumption `x != 0`, which gives `x` no value, so that a later
    /// `x == 0` is infeasible. It applies to variables of fewer than 64 bits, and is not copied by
    /// assignments. Beyer and Löwe's domain has no such element.
    #[must_use]
    pub fn tracking_non_zero(mut self) -> Self {
        self.tracks_non_zero = true;
        self
    }

    /// The analysed program.
    pub fn program(&self) -> &Arc<Program> {
        &self.program
    }

    /// The lvalue with this number.
    pub fn lvalue(&self, slot: Slot) -> Lvalue {
        self.lvalues.borrow().lvalue(slot)
    }

    /// The slot of a variable.
    pub fn slot(&self, var: VarId) -> Slot {
        var_slot(var)
    }

    /// The initial state: only the heap pointer is known.
    pub(crate) fn initial(&self) -> ValueState {
        let mut state = ValueState::default();
        state.put(self.heap(), Some(self.program.heap_start()));
        state
    }

    /// The slot of the heap pointer.
    pub(crate) fn heap(&self) -> Slot {
        self.lvalues.borrow().heap()
    }

    /// The value of an expression, if the state determines it.
    pub fn eval(&self, state: &ValueState, expr: ExprId) -> Option<i128> {
        self.eval_comparison(state, expr)
            .or_else(|| self.eval_with(expr, |var, ty| state.var(var, ty)))
    }

    /// The value of `expr` if it compares known variables or constants, as most conditions do.
    /// This is several times faster than the evaluation in intervals.
    fn eval_comparison(&self, state: &ValueState, expr: ExprId) -> Option<i128> {
        let exprs = &self.program.exprs;
        let comparison = exprs.get(expr);
        let ExprKind::Cmp(_, left, right) = comparison.kind else { return None };
        let operand = |id| {
            let operand = exprs.get(id);
            match operand.kind {
                ExprKind::Const(value) => Some(value),
                ExprKind::Var(var) => state.var(var, operand.ty),
                _ => None,
            }
        };
        cfa::eval::apply(comparison, [operand(left)?, operand(right)?]).ok()
    }

    /// The result of [`Self::post`] along an edge without effect, or along a decided assumption.
    pub(crate) fn passage(&self, state: &ValueState, edge: EdgeId) -> Passage {
        let holds = match self.program.edge(edge).op {
            Op::Skip => Some(true),
            Op::Assume { cond, truth } => self.eval(state, cond).map(|value| (value != 0) == truth),
            _ => None,
        };
        let forgets = || self.dying.after(edge).iter().any(|&var| state.knows(var_slot(var)));
        match holds {
            Some(false) => Passage::Blocked,
            Some(true) if !forgets() => Passage::Unchanged,
            Some(true) | None => Passage::Unknown,
        }
    }

    /// The value of `expr`, if the known variables that `value` gives determine it. Evaluates in
    /// intervals, so that types alone can decide comparisons such as `x % 4 < 4`.
    fn eval_with(
        &self,
        expr: ExprId,
        value: impl Fn(VarId, IntTy) -> Option<i128>,
    ) -> Option<i128> {
        let bounds = |var, ty| {
            value(var, ty).map_or_else(|| ValueInterval::top(ty), ValueInterval::constant)
        };
        Intervals(bounds).evaluate(&self.program.exprs, expr).as_constant()
    }

    fn ty(&self, var: VarId) -> IntTy {
        self.program.var(var).ty
    }

    /// The successor along a step; `None` if it is infeasible. Only tracked lvalues receive values.
    pub fn post(&self, state: &ValueState, step: Step, tracked: Tracked<'_>) -> Option<ValueState> {
        steps::charge(VALUE_TRANSFER_COST, 1);
        let mut next = state.clone();
        let edge = step.edge();
        match (step, &self.program.edge(edge).op) {
            (Step::Edge(_), _) => self.operation(state, &mut next, edge, tracked).ok()?,
            (Step::Enter(_), Op::Call { callee, args, .. }) => {
                for (&param, &arg) in self.program.func(*callee).params.iter().zip(args) {
                    let value = self.eval(state, arg);
                    self.set(&mut next, param, value, tracked);
                }
                for &param in self.dying.unread_params(*callee) {
                    next.forget(var_slot(param));
                }
                return Some(next);
            }
            (Step::Leave(_), Op::Call { callee, result, .. }) => {
                self.locals_of(*callee).for_each(|var| next.forget(var_slot(var)));
                for &bytes in &self.objects[callee.index()] {
                    next.forget_bytes(&mut self.lvalues.borrow_mut(), bytes, tracked);
                }
                if let Some(result) = *result {
                    let ret = self.program.func(*callee).ret;
                    self.set(
                        &mut next,
                        result,
                        ret.and_then(|v| state.var(v, self.ty(v))),
                        tracked,
                    );
                }
            }
            (Step::Enter(_) | Step::Leave(_), _) => {}
        }
        for &var in self.dying.after(edge) {
            next.forget(var_slot(var));
        }
        Some(next)
    }

    /// Like [`Self::post`], with separate locals for each activation of a recursive function.
    pub(crate) fn follow(
        &self,
        activations: &mut Activations,
        state: &ValueState,
        step: Step,
        tracked: Tracked<'_>,
    ) -> Option<ValueState> {
        let mut next = self.post(state, step, tracked)?;
        if let Op::Call { callee, .. } = self.program.edge(step.edge()).op
            && self.recursive.contains(&callee)
        {
            match step {
                Step::Enter(call) => {
                    activations.push((call, state.clone()));
                    let params = &self.program.func(callee).params;
                    let fresh =
                        self.locals[callee.index()].iter().filter(|var| !params.contains(var));
                    fresh.for_each(|&var| next.forget(var_slot(var)));
                }
                Step::Leave(call)
                    if activations.last().is_some_and(|(entered, _)| *entered == call) =>
                {
                    let caller = activations.pop().map(|(_, state)| state).unwrap_or_default();
                    self.restore(call, &caller, &mut next);
                }
                Step::Leave(_) | Step::Edge(_) => {}
            }
        }
        Some(next)
    }

    pub(crate) fn is_recursive(&self, func: FuncId) -> bool {
        self.recursive.contains(&func)
    }

    /// The local variables of a function.
    pub(crate) fn locals_of(&self, func: FuncId) -> impl Iterator<Item = VarId> + '_ {
        self.locals[func.index()].iter().copied()
    }

    /// Restores the caller's live locals after a call, except for the result variable.
    pub(crate) fn restore(&self, call: EdgeId, caller: &ValueState, returned: &mut ValueState) {
        let edge = self.program.edge(call);
        let Op::Call { result, .. } = edge.op else { return };
        let func = self.program.node(edge.src).func;
        let dead = self.dying.after(call);
        for &var in &self.locals[func.index()] {
            if Some(var) == result || dead.contains(&var) {
                continue;
            }
            returned.put(var_slot(var), caller.get(var_slot(var)));
        }
    }

    fn set(&self, state: &mut ValueState, var: VarId, value: Option<i128>, tracked: Tracked<'_>) {
        let value = if tracked.contains(var_slot(var)) { value } else { None };
        state.put(var_slot(var), value.map(|value| bits(value, self.ty(var))));
    }

    /// The cell of an access, if its address is known.
    pub(crate) fn cell(
        &self,
        state: &ValueState,
        addr: ExprId,
        ty: IntTy,
        region: RegionId,
    ) -> Option<Cell> {
        Cell::new(region, self.eval(state, addr)?, ty)
    }

    /// The cell that a variable was loaded from, if its address is known or can be loaded again.
    pub(crate) fn origin(
        &self,
        state: &ValueState,
        origins: &[Origin],
        origin: Origin,
    ) -> Option<Cell> {
        let value = |var, ty: IntTy| {
            let again = || {
                let cell =
                    self.origin(state, origins, *origins.iter().find(|origin| origin.var == var)?)?;
                Some(ty.wrap(i128::from(state.load(&mut self.lvalues.borrow_mut(), cell)?)))
            };
            state.var(var, ty).or_else(again)
        };
        Cell::new(origin.region, self.eval_with(origin.addr, value)?, self.ty(origin.var))
    }

    /// Propagates the values learned from an assumption to the cells they were loaded from.
    fn learn_cells(
        &self,
        state: &ValueState,
        next: &mut ValueState,
        (edge, learned): (EdgeId, &[VarId]),
        tracked: Tracked<'_>,
    ) {
        let origins = self.origins.of(edge);
        for &origin in origins.iter().filter(|origin| learned.contains(&origin.var)) {
            let ty = self.ty(origin.var);
            let (Some(cell), Some(value)) =
                (self.origin(state, origins, origin), next.var(origin.var, ty))
            else {
                continue;
            };
            let lvalues = &mut self.lvalues.borrow_mut();
            let slot = lvalues.cell(cell);
            if next.knows_nothing_of(lvalues, slot) && tracked.contains(slot) {
                next.put(slot, Some(bits(value, ty)));
            }
        }
    }

    /// The heap pointer after an allocation; `None` if it is unknown or memory is exhausted.
    fn object_end(&self, state: &ValueState, here: u64, size: ExprId) -> Option<u64> {
        self.program.object_end(here, u64::try_from(self.eval(state, size)?).ok()?)
    }

    fn operation(
        &self,
        state: &ValueState,
        next: &mut ValueState,
        edge: EdgeId,
        tracked: Tracked<'_>,
    ) -> Result<(), Contradiction> {
        match &self.program.edge(edge).op {
            Op::Skip | Op::Free { .. } | Op::Unsupported { .. } | Op::Call { .. } => {}
            Op::Assume { cond, truth } => {
                let mut assume = Assume { transfer: self, state: next, learned: Vec::new() };
                assume.holds(*cond, *truth)?;
                let learned = assume.learned;
                self.learn_cells(state, next, (edge, &learned), tracked);
                for var in learned {
                    if !tracked.contains(var_slot(var)) {
                        next.forget(var_slot(var));
                    }
                }
            }
            Op::Assign { var, value } => self.set(next, *var, self.eval(state, *value), tracked),
            Op::Havoc { var, .. } => next.forget(var_slot(*var)),
            Op::Alloc { var, size, .. } => {
                let here = state.get(self.heap());
                self.set(next, *var, here.map(i128::from), tracked);
                let here = if tracked.contains(self.heap()) { here } else { None };
                next.put(self.heap(), here.and_then(|here| self.object_end(state, here, *size)));
            }
            Op::Load { var, addr, region } => {
                let ty = self.ty(*var);
                let cell = self.cell(state, *addr, ty, *region);
                let value = cell.and_then(|cell| state.load(&mut self.lvalues.borrow_mut(), cell));
                let constant = || self.program.read_table(*region, cell?.addr, ty);
                let value = value.map(|value| ty.wrap(i128::from(value))).or_else(constant);
                self.set(next, *var, value, tracked);
            }
            Op::Store { addr, value, region } => {
                let lvalues = &mut self.lvalues.borrow_mut();
                let ty = self.program.exprs.ty(*value);
                match self.cell(state, *addr, ty, *region) {
                    Some(cell) => {
                        let value = self.eval(state, *value).map(|value| bits(value, ty));
                        next.store(lvalues, cell, value, tracked);
                    }
                    None => next.forget_region(lvalues, *region),
                }
            }
            Op::Zero { addr, size, region } => {
                let lvalues = &mut self.lvalues.borrow_mut();
                let block = self.eval(state, *addr).zip(self.eval(state, *size));
                match block
                    .and_then(|(at, n)| Some((*region, at as u64, (at + n).try_into().ok()?)))
                {
                    Some(range) => next.zero(lvalues, range, tracked),
                    None => next.forget_region(lvalues, *region),
                }
            }
            Op::Object(_) => cfa::removed_by_passes(),
        }
        Ok(())
    }
}

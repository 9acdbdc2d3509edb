// SPDX-License-Identifier: Apache-2.0
//! Solver-free local search for inputs that drive an execution along a path.
//!
//! It starts from the values that later assumptions imply and repairs a failing assumption with
//! nearby constants. Unwritten memory is zero. The search is sound but incomplete.

use std::collections::BTreeMap;

use cfa::{ExprId, ExprKind, IntTy, Op, Program, VarId};
use cpa_core::{Counterexample, Step};

use crate::interpolation::Slicer;
use crate::lvalue::{Slot, var_slot};
use crate::precision::Tracked;
use crate::state::ValueState;
use crate::transfer::ValueTransfer;

/// The step budget per path.
const EFFORT: usize = 2_000_000;

/// The most inputs varied per failing assumption, latest first.
const INPUTS: usize = 3;

/// An execution along the path, if one is found. `states` are the path's states at full precision.
pub(crate) fn search(
    transfer: &ValueTransfer,
    steps: &[Step],
    states: &[ValueState],
) -> Option<Counterexample> {
    let inputs = guess(transfer, steps, states);
    let mut search =
        InputSearch { transfer, steps, inputs, states: vec![transfer.start()], effort: EFFORT };
    let mut failed = search.execute(0);
    while let Failed::At(at) = failed {
        failed = search.repair(at)?;
    }
    let (steps, inputs) = (steps.to_vec(), search.inputs.into_iter().collect());
    (failed == Failed::Never).then(|| Counterexample { steps, inputs, ..Default::default() })
}

/// Where an execution does not follow the path.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Failed {
    Never,
    At(usize),
    /// Some value is not known in spite of all inputs.
    Unknown,
}

/// For each input, the value that the rest of the path implies, or 0.
fn guess(transfer: &ValueTransfer, steps: &[Step], states: &[ValueState]) -> BTreeMap<usize, i128> {
    let program = transfer.program();
    let mut inputs = BTreeMap::new();
    for (index, step) in steps.iter().enumerate() {
        if let Op::Havoc { var, .. } = &program.edge(step.edge()).op {
            let value = look_ahead(program, steps, states, index + 1, *var);
            inputs.insert(index, program.var(*var).ty.wrap(value.unwrap_or(0)));
        }
    }
    inputs
}

/// The first value that a variable, or a copy of it, is known to have after a position.
fn look_ahead(
    program: &Program,
    steps: &[Step],
    states: &[ValueState],
    from: usize,
    var: VarId,
) -> Option<i128> {
    const HORIZON: usize = 2000;
    let mut copies = vec![var];
    for (&step, state) in steps[from..].iter().zip(&states[from..]).take(HORIZON) {
        for &copy in &copies {
            if let Some(value) = state.var(copy, program.var(copy).ty) {
                return Some(value);
            }
        }
        let is_copy = |expr: ExprId| {
            program.exprs.converted_var(expr).is_some_and(|var| copies.contains(&var))
        };
        let mut written: Vec<(VarId, bool)> = Vec::new();
        match (step, &program.edge(step.edge()).op) {
            (Step::Edge(_), Op::Assign { var, value }) => written.push((*var, is_copy(*value))),
            (Step::Edge(_), op) => written.extend(op.written().map(|var| (var, false))),
            (Step::Enter(_), Op::Call { callee, args, .. }) => {
                let params = program.func(*callee).params.iter().zip(args);
                written.extend(params.map(|(&param, &arg)| (param, is_copy(arg))));
            }
            (Step::Leave(_), Op::Call { callee, result: Some(result), .. }) => {
                let ret = program.func(*callee).ret;
                written.push((*result, ret.is_some_and(|ret| copies.contains(&ret))));
            }
            (Step::Enter(_) | Step::Leave(_), _) => {}
        }
        for (var, copy) in written {
            copies.retain(|&other| other != var);
            if copy {
                copies.push(var);
            }
        }
        if copies.is_empty() {
            return None;
        }
    }
    None
}

struct InputSearch<'a> {
    transfer: &'a ValueTransfer,
    steps: &'a [Step],
    /// Input values and allocated addresses, by step.
    inputs: BTreeMap<usize, i128>,
    /// The states before each step that was executed.
    states: Vec<ValueState>,
    effort: usize,
}

impl InputSearch<'_> {
    /// Executes the path from a position, keeping what was executed before it.
    fn execute(&mut self, from: usize) -> Failed {
        let program = self.transfer.program();
        self.states.truncate(from + 1);
        for (index, &step) in self.steps.iter().enumerate().skip(from) {
            if self.effort == 0 {
                return Failed::Unknown;
            }
            self.effort -= 1;
            let state = &self.states[index];
            let op = &program.edge(step.edge()).op;
            if let Op::Assume { cond, truth } = op {
                match self.transfer.eval(state, *cond) {
                    Some(value) if (value != 0) == *truth => {}
                    Some(_) => return Failed::At(index),
                    None => return Failed::Unknown,
                }
            }
            let Some(mut next) = self.transfer.post(state, step, Tracked::All) else {
                return Failed::At(index);
            };
            match op {
                Op::Havoc { var, .. } => {
                    next.set_var(*var, self.inputs[&index], program.var(*var).ty)
                }
                Op::Alloc { size, region, .. } => {
                    let size =
                        self.transfer.eval(state, *size).and_then(|size| u64::try_from(size).ok());
                    let heap = self.transfer.heap();
                    let (Some(size), Some(addr), true) = (size, state.get(heap), next.knows(heap))
                    else {
                        return Failed::Unknown;
                    };
                    self.transfer.fill(&mut next, *region, addr, addr + size);
                    self.inputs.insert(index, i128::from(addr));
                }
                _ => {}
            }
            self.states.push(next);
        }
        Failed::Never
    }

    /// Changes one input so that execution gets past step `at`; `None` if no candidate does.
    fn repair(&mut self, at: usize) -> Option<Failed> {
        let program = self.transfer.program();
        let Op::Assume { cond, .. } = program.edge(self.steps[at].edge()).op else { return None };
        let mut candidates = Vec::new();
        self.constants(at, cond, &mut candidates);
        for (input, var) in self.inputs_of(at, cond) {
            let ty: IntTy = program.var(var).ty;
            let old = self.inputs[&input];
            let ends = [0, 1, ty.max(), ty.min(), -1, 2];
            let mut tried = vec![old];
            for value in
                candidates.iter().flat_map(|&value| [value, value + 1, value - 1]).chain(ends)
            {
                let value = ty.wrap(value);
                if tried.contains(&value) {
                    continue;
                }
                tried.push(value);
                self.inputs.insert(input, value);
                match self.execute(input) {
                    Failed::At(later) if later <= at => {}
                    better @ (Failed::Never | Failed::At(_)) => return Some(better),
                    Failed::Unknown if self.effort == 0 => return None,
                    Failed::Unknown => {}
                }
            }
            self.inputs.insert(input, old);
            self.execute(input);
        }
        None
    }

    /// The last inputs that the value of an expression depends on.
    fn inputs_of(&self, at: usize, expr: ExprId) -> Vec<(usize, VarId)> {
        let program = self.transfer.program();
        let mut slicer =
            Slicer { transfer: self.transfer, slots: Default::default(), hidden: Vec::new() };
        slicer.read(&self.states[at], expr);
        let mut found = Vec::new();
        for index in (0..at).rev() {
            if let Op::Havoc { var, .. } = &program.edge(self.steps[index].edge()).op {
                let slot: Slot = var_slot(*var);
                if slicer.slots.contains(&slot) {
                    found.push((index, *var));
                }
            }
            slicer.before(&self.states[index], self.steps[index]);
            if found.len() == INPUTS || slicer.slots.is_empty() {
                break;
            }
        }
        found
    }

    /// The constants of an expression and the values of its parts.
    fn constants(&self, at: usize, expr: ExprId, values: &mut Vec<i128>) {
        const ENOUGH: usize = 24;
        let exprs = &self.transfer.program().exprs;
        let mut todo = vec![expr];
        while let Some(id) = todo.pop() {
            if values.len() >= ENOUGH {
                return;
            }
            match exprs.get(id).kind {
                ExprKind::Const(value) => values.push(value),
                ExprKind::Cmp(..) | ExprKind::Not(_) | ExprKind::And(..) | ExprKind::Or(..) => {}
                _ => values.extend(self.transfer.eval(&self.states[at], id)),
            }
            todo.extend(exprs.operands(id));
        }
    }
}

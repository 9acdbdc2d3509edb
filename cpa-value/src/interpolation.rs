// SPDX-License-Identifier: Apache-2.0
//! Value interpolation: which lvalues make a path infeasible.
//!
//! The path is executed at full precision. Skipping each contradicting assumption yields several
//! infeasible prefixes (Beyer, Löwe and Wendler, *Sliced Path Prefixes*, 2015, section 3). Each is
//! sliced backwards, and lvalues are then dropped greedily while it stays infeasible (Stieglmaier,
//! 2014, section 2.4.2). An lvalue is dropped for the whole path at once, which keeps precisions
//! small.

use std::collections::BTreeSet;

use cfa::{EdgeId, ExprId, FuncId, Op, RegionId};
use cpa_core::{Cx, Step, Stop};

use crate::lvalue::{Cell, Lvalue, Slot, var_slot};
use crate::origin::Origin;
use crate::precision::{SlotSet, Tracked};
use crate::state::ValueState;
use crate::transfer::ValueTransfer;

/// The number of path steps that may be re-executed to minimise the sets of tracked lvalues, for
/// one counterexample.
const EFFORT: usize = 3_000_000;

/// How many of the shortest infeasible prefixes of a path get a refutation.
const SHORTEST_PREFIXES: usize = 12;

/// How many of the longest infeasible prefixes of a path get a refutation. These end near the target.
const LONGEST_PREFIXES: usize = 4;

/// Checks the budget at every 64th step.
fn poll(cx: &Cx, index: usize) -> Result<(), Stop> {
    if index.is_multiple_of(64) { cx.check() } else { Ok(()) }
}

/// The abstract execution of a path.
pub(crate) struct PathStates {
    /// The states before each step, and the last one. Steps whose assumption contradicts do not
    /// change the state.
    pub(crate) states: Vec<ValueState>,
    /// The indices of the steps whose assumptions contradict the known values, in ascending order.
    pub(crate) contradictions: Vec<usize>,
}

/// What makes a prefix of a path infeasible.
#[derive(Clone, Debug)]
pub(crate) struct Refutation {
    /// The lvalues that must be tracked.
    pub(crate) slots: SlotSet,
    /// The lvalues of the interpolant at each position up to the contradiction.
    pub(crate) needed: Vec<Vec<Slot>>,
}

/// Executes `steps` with explicit values for the `tracked` lvalues. Skips infeasible steps.
pub(crate) fn run(
    cx: &Cx,
    transfer: &ValueTransfer,
    steps: &[Step],
    tracked: Tracked<'_>,
) -> Result<PathStates, Stop> {
    let mut run = PathStates { states: vec![transfer.initial()], contradictions: Vec::new() };
    let mut activations = Vec::new();
    for (index, &step) in steps.iter().enumerate() {
        poll(cx, index)?;
        let state = &run.states[index];
        let next = match transfer.follow(&mut activations, state, step, tracked) {
            Some(next) => next,
            None => {
                run.contradictions.push(index);
                state.clone()
            }
        };
        run.states.push(next);
    }
    Ok(run)
}

/// The refutations of the shortest and the longest infeasible prefixes, in the order of their
/// lengths; empty if explicit values do not refute the path.
pub(crate) fn refutations(
    cx: &Cx,
    transfer: &ValueTransfer,
    steps: &[Step],
    cost: &dyn Fn(Slot) -> u32,
) -> Result<Vec<Refutation>, Stop> {
    let full = run(cx, transfer, steps, Tracked::All)?;
    let first_long = full.contradictions.len().saturating_sub(LONGEST_PREFIXES);
    let mut effort = EFFORT;
    let mut result = Vec::new();
    for (number, &end) in full.contradictions.iter().enumerate() {
        if (SHORTEST_PREFIXES..first_long).contains(&number) {
            continue;
        }
        let skipped = &full.contradictions[..number];
        let slice = slice(cx, transfer, steps, &full.states, end, skipped)?;
        let mut slots: SlotSet = slice.needed.iter().flatten().copied().collect();
        let relevant: Vec<Step> = slice.relevant.iter().map(|&index| steps[index]).collect();
        minimise(cx, transfer, &relevant, &mut slots, cost, &mut effort)?;
        if !contradicts(cx, transfer, steps[..=end].iter().copied(), &slots)? {
            // The slice was too small; fall back to every lvalue known on the path.
            let all = full.states[..=end].iter().flat_map(ValueState::slots);
            slots = all.collect();
            add_zeros(transfer, &mut slots);
        }
        let run = run(cx, transfer, &steps[..=end], Tracked::Set(&slots))?;
        let needed =
            self::slice(cx, transfer, steps, &run.states, end, &run.contradictions)?.needed;
        result.push(Refutation { slots, needed });
    }
    Ok(result)
}

fn add_zeros(transfer: &ValueTransfer, slots: &mut SlotSet) {
    let lvalues = transfer.lvalues.borrow();
    for region in 0..transfer.program.regions.len() {
        slots.insert(lvalues.zeros(RegionId::new(region)));
    }
}

/// Whether the steps are infeasible when only `slots` are tracked.
fn contradicts(
    cx: &Cx,
    transfer: &ValueTransfer,
    steps: impl Iterator<Item = Step>,
    slots: &SlotSet,
) -> Result<bool, Stop> {
    let mut state = transfer.initial();
    let mut activations = Vec::new();
    for (index, step) in steps.enumerate() {
        poll(cx, index)?;
        match transfer.follow(&mut activations, &state, step, Tracked::Set(slots)) {
            Some(next) => state = next,
            None => return Ok(true),
        }
    }
    Ok(false)
}

/// Removes lvalues from `slots`, the most costly first, as long as the steps `relevant` stay
/// infeasible. Each attempt is deducted from the budget `effort`.
fn minimise(
    cx: &Cx,
    transfer: &ValueTransfer,
    relevant: &[Step],
    slots: &mut SlotSet,
    cost: &dyn Fn(Slot) -> u32,
    effort: &mut usize,
) -> Result<(), Stop> {
    let mut order: Vec<Slot> = slots.iter().collect();
    order.sort_by_key(|&slot| (std::cmp::Reverse(cost(slot)), slot));
    for slot in order {
        if *effort < relevant.len() {
            break;
        }
        *effort -= relevant.len();
        slots.remove(slot);
        if !contradicts(cx, transfer, relevant.iter().copied(), slots)? {
            slots.insert(slot);
        }
    }
    Ok(())
}

/// The steps that a contradiction depends on.
struct Slice {
    /// The known relevant lvalues at each position up to the contradiction.
    needed: Vec<Vec<Slot>>,
    /// The path indices of the steps in the slice, in ascending order. The last is the
    /// contradicting step.
    relevant: Vec<usize>,
}

/// The dynamic backward slice of the contradiction at `end`.
fn slice(
    cx: &Cx,
    transfer: &ValueTransfer,
    steps: &[Step],
    states: &[ValueState],
    end: usize,
    skipped: &[usize],
) -> Result<Slice, Stop> {
    let mut slicer = Slicer { transfer, slots: BTreeSet::new(), hidden: Vec::new() };
    if let Op::Assume { cond, .. } = &transfer.program.edge(steps[end].edge()).op {
        slicer.read(&states[end], *cond);
    }
    let mut needed = vec![slicer.known(&states[end])];
    let mut relevant = vec![end];
    for index in (0..end).rev() {
        poll(cx, index)?;
        if !skipped.contains(&index) && slicer.before(&states[index], steps[index]) {
            relevant.push(index);
        }
        needed.push(slicer.known(&states[index]));
    }
    needed.reverse();
    relevant.reverse();
    Ok(Slice { needed, relevant })
}

/// The relevant lvalues during a backward traversal of a path.
pub(crate) struct Slicer<'a> {
    pub(crate) transfer: &'a ValueTransfer,
    pub(crate) slots: BTreeSet<Slot>,
    /// The caller's relevant locals for each recursive call being traversed.
    pub(crate) hidden: Vec<(EdgeId, Vec<Slot>)>,
}

impl Slicer<'_> {
    /// The relevant lvalues that have values.
    fn known(&self, state: &ValueState) -> Vec<Slot> {
        let lvalues = self.transfer.lvalues.borrow();
        self.slots.iter().copied().filter(|&slot| state.constrains(&lvalues, slot)).collect()
    }

    /// Marks the known variables of an expression as relevant.
    pub(crate) fn read(&mut self, state: &ValueState, expr: ExprId) {
        let vars = self.transfer.program.exprs.vars(expr);
        self.slots.extend(vars.into_iter().map(var_slot).filter(|&slot| state.knows(slot)));
    }

    fn cells_of(&self, region: RegionId) -> Vec<Slot> {
        let lvalues = self.transfer.lvalues.borrow();
        let inside = |slot: &Slot| match lvalues.lvalue(*slot) {
            Lvalue::Var(_) | Lvalue::Heap => false,
            Lvalue::Zeros(other) => other == region,
            Lvalue::Cell(cell) => cell.region == region,
        };
        self.slots.iter().copied().filter(inside).collect()
    }

    /// Removes and returns the relevant locals of a function.
    fn take_locals(&mut self, func: FuncId) -> Vec<Slot> {
        let locals = self.transfer.locals_of(func).map(var_slot);
        locals.filter(|slot| self.slots.remove(slot)).collect()
    }

    /// Steps backwards, given the step's pre-state. Returns whether the step is in the slice.
    pub(crate) fn before(&mut self, state: &ValueState, step: Step) -> bool {
        let program = &self.transfer.program;
        let edge = program.edge(step.edge());
        let recursive = match edge.op {
            Op::Call { callee, .. } if self.transfer.is_recursive(callee) => Some(callee),
            _ => None,
        };
        match (step, recursive) {
            (Step::Leave(call), Some(_)) => {
                let relevant = self.over(state, step);
                // The return variable belongs to the callee, all other locals to the caller.
                let ret = recursive.and_then(|callee| program.func(callee).ret).map(var_slot);
                let returned = ret.filter(|slot| relevant && self.slots.remove(slot));
                let around = self.take_locals(program.node(edge.src).func);
                self.hidden.push((call, around));
                self.slots.extend(returned);
                // The slice needs every recursive call and return to tell activations apart.
                true
            }
            (Step::Enter(call), Some(callee)) => {
                let params = &program.func(callee).params;
                let locals = self.take_locals(callee);
                self.slots
                    .extend(params.iter().map(|&p| var_slot(p)).filter(|s| locals.contains(s)));
                self.over(state, step);
                if self.hidden.last().is_some_and(|(inside, _)| *inside == call) {
                    self.slots.extend(self.hidden.pop().into_iter().flat_map(|(_, around)| around));
                }
                true
            }
            _ => self.over(state, step),
        }
    }

    fn over(&mut self, state: &ValueState, step: Step) -> bool {
        let program = &self.transfer.program;
        match (step, &program.edge(step.edge()).op) {
            (_, Op::Object(_)) => cfa::removed_by_passes(),
            (Step::Enter(_), Op::Call { callee, args, .. }) => {
                let mut relevant = false;
                for (&param, &arg) in program.func(*callee).params.iter().zip(args) {
                    if self.slots.remove(&var_slot(param)) {
                        self.read(state, arg);
                        relevant = true;
                    }
                }
                relevant
            }
            (Step::Leave(_), Op::Call { callee, result: Some(result), .. }) => {
                let relevant = self.slots.remove(&var_slot(*result));
                if relevant && let Some(ret) = program.func(*callee).ret {
                    self.slots.insert(var_slot(ret));
                }
                relevant
            }
            (Step::Edge(_), Op::Assume { cond, .. }) => {
                // The assumption defines the variables that had no value before it.
                let mut relevant = self.assumed_cells(state, step.edge(), *cond);
                for var in program.exprs.vars(*cond) {
                    let has_value = state.var(var, program.var(var).ty).is_some();
                    relevant |= !has_value && self.slots.remove(&var_slot(var));
                }
                if relevant {
                    self.read(state, *cond);
                }
                relevant
            }
            (Step::Edge(_), Op::Assign { var, value }) => {
                let relevant = self.slots.remove(&var_slot(*var));
                if relevant {
                    self.read(state, *value);
                }
                relevant
            }
            (Step::Edge(_), Op::Havoc { var, .. }) => self.slots.remove(&var_slot(*var)),
            (Step::Edge(_), Op::Alloc { var, size, .. }) => {
                let heap = self.transfer.heap();
                let grows = self.slots.contains(&heap);
                if grows {
                    self.read(state, *size);
                }
                let begins = self.slots.remove(&var_slot(*var));
                if begins && state.knows(heap) {
                    self.slots.insert(heap);
                }
                begins || grows
            }
            (Step::Edge(_), Op::Load { var, addr, region }) => {
                let relevant = self.slots.remove(&var_slot(*var));
                if relevant {
                    self.read(state, *addr);
                    let ty = program.var(*var).ty;
                    if let Some(cell) = self.transfer.cell(state, *addr, ty, *region) {
                        self.slots.extend(
                            state.load_sources(&mut self.transfer.lvalues.borrow_mut(), cell),
                        );
                    }
                }
                relevant
            }
            (Step::Edge(_), Op::Store { addr, value, region }) => {
                let touched = self.cells_of(*region);
                if !touched.is_empty() {
                    self.read(state, *addr);
                    let ty = program.exprs.ty(*value);
                    if let Some(cell) = self.transfer.cell(state, *addr, ty, *region) {
                        self.stored(state, cell, &touched, *value);
                    }
                }
                !touched.is_empty()
            }
            (Step::Edge(_), Op::Zero { addr, size, region }) => {
                let touched = self.cells_of(*region);
                if !touched.is_empty() {
                    self.read(state, *addr);
                    self.read(state, *size);
                }
                !touched.is_empty()
            }
            (Step::Edge(_), Op::Skip | Op::Free { .. } | Op::Unsupported { .. })
            | (_, Op::Call { .. })
            | (Step::Enter(_) | Step::Leave(_), _) => false,
        }
    }

    /// Removes from the relevant lvalues the cells that get their values from the assumption `cond`
    /// at `edge`, and marks what their addresses read. Returns whether a cell was removed.
    fn assumed_cells(&mut self, state: &ValueState, edge: EdgeId, cond: ExprId) -> bool {
        let origins = self.transfer.origins.of(edge);
        let read = self.transfer.program.exprs.vars(cond);
        let mut relevant = false;
        for &origin in origins.iter().filter(|origin| read.contains(&origin.var)) {
            let Some(cell) = self.transfer.origin(state, origins, origin) else { continue };
            let slot = self.transfer.lvalues.borrow_mut().cell(cell);
            if !state.knows(slot) && self.slots.remove(&slot) {
                relevant = true;
                self.read_again(state, origins, origin.addr);
            }
        }
        relevant
    }

    /// Marks as relevant the known variables of an address, and the cells from which its other
    /// variables were loaded.
    // Each recursion goes to an earlier load.
    fn read_again(&mut self, state: &ValueState, origins: &[Origin], addr: ExprId) {
        self.read(state, addr);
        for var in self.transfer.program.exprs.vars(addr) {
            let again =
                origins.iter().find(|origin| origin.var == var && !state.knows(var_slot(var)));
            let Some(&origin) = again else { continue };
            if let Some(cell) = self.transfer.origin(state, origins, origin) {
                self.slots
                    .extend(state.load_sources(&mut self.transfer.lvalues.borrow_mut(), cell));
            }
            self.read_again(state, origins, origin.addr);
        }
    }

    /// Updates the relevant lvalues backwards over a store of `value` to `cell`: replaces the slots
    /// in `touched` that the store defines by the sources of their values.
    fn stored(&mut self, state: &ValueState, cell: Cell, touched: &[Slot], value: ExprId) {
        let written = self.transfer.lvalues.borrow_mut().cell(cell);
        for &slot in touched {
            if slot == written {
                self.slots.remove(&slot);
                self.read(state, value);
            } else if let Lvalue::Cell(_) = self.transfer.lvalue(slot)
                && !state.knows(slot)
            {
                // A byte that was left over when its cell was partly overwritten.
                self.slots.remove(&slot);
                let lvalues = self.transfer.lvalues.borrow();
                self.slots.extend(
                    lvalues.overlapping(slot).iter().copied().filter(|&other| state.knows(other)),
                );
            }
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
//! Loop idiom recognition: `for (; i < n; i++) to[i] = from[i];` and its relatives become one write
//! of any length.
//!
//! The copies and fills of the module are only some of these loops: a program may write its own, and
//! the model of `memmove` does. The module also lacks the transfers of shadow memory that the passes
//! add to a copy, and has those that a slice drops. So the transfers are read from the loop's body.

use cfa::liveness::DeadVars;
use cfa::{BinOp, CmpOp, EdgeId, ExprId, ExprKind, Loop, Op, Program, RegionId, VarId};
use sat_circuit::Op::{Add, And, Sub, Ult};
use sat_circuit::Word;

use crate::executor::Executor;
use crate::memory::{Data, Source};
use crate::state::State;

/// A loop over at most this constant number of bytes is unrolled, which preserves field sensitivity.
const MAX_UNROLLED: u64 = 64;

/// A store of one unit in each iteration.
struct Transfer {
    region: RegionId,
    to: ExprId,
    /// A loop-invariant value, or the address of a load.
    value: ExprId,
    /// The region from which the stored value is loaded; `None` if the value is loop-invariant.
    from: Option<RegionId>,
}

/// A loop that only transfers bytes while it counts up to a bound.
pub(crate) struct BlockLoop {
    counter: VarId,
    bound: ExprId,
    /// The increment of the counter, which is also the size of a unit in bytes.
    unit: u64,
    /// Whether addresses decrease.
    descends: bool,
    transfers: Vec<Transfer>,
}

/// The change of expression `id` when `counter` grows by one. `None` if a variable in `varies`
/// occurs other than as `counter` in sums and differences.
fn stride(program: &Program, id: ExprId, counter: VarId, varies: &[VarId]) -> Option<i32> {
    let of = |id| stride(program, id, counter, varies);
    match program.exprs.get(id).kind {
        ExprKind::Var(var) if var == counter => Some(1),
        ExprKind::Binary(BinOp::Add, a, b) => Some(of(a)? + of(b)?),
        ExprKind::Binary(BinOp::Sub, a, b) => Some(of(a)? - of(b)?),
        _ => program.exprs.vars(id).iter().all(|var| !varies.contains(var)).then_some(0),
    }
}

/// The operations from the end of edge `first` back to the loop head, without skips and
/// assumptions. `None` unless the body is a single path; branches on constants are followed.
fn straight_body<'p>(program: &'p Program, it: &Loop, first: EdgeId) -> Option<Vec<&'p Op>> {
    let (mut ops, mut node) = (Vec::new(), program.edge(first).dst);
    for _ in 0..it.body.len() {
        if node == it.head {
            return Some(ops);
        }
        let edge = match program.node(node).leaving[..] {
            [only] => program.edge(only),
            [yes, no] => {
                let cond = program.exprs.as_const(program.edge(yes).op.operands()[0])?;
                program.edge(if cond != 0 { yes } else { no })
            }
            _ => return None,
        };
        if !matches!(edge.op, Op::Skip | Op::Assume { .. }) {
            ops.push(&edge.op);
        }
        node = edge.dst;
    }
    None
}

impl BlockLoop {
    pub(crate) fn recognise(program: &Program, dead: &DeadVars, it: &Loop) -> Option<Self> {
        let (exprs, &[first, _]) = (&program.exprs, &program.node(it.head).leaving[..]) else {
            return None;
        };
        let ExprKind::Cmp(CmpOp::Lt, index, bound) =
            exprs.get(program.edge(first).op.operands()[0]).kind
        else {
            return None;
        };
        let ops = straight_body(program, it, first)?;
        let (&&Op::Assign { var: counter, value }, accesses) = ops.split_last()? else {
            return None;
        };
        let ExprKind::Binary(BinOp::Add, old, step) = exprs.get(value).kind else { return None };
        let unit = exprs.as_const(step).filter(|step| [1, 2, 4, 8].contains(step))? as u32;
        let cell = |region| program.region(region).width.unwrap_or(8);
        let counts_up = old == index
            && exprs.get(index).kind == ExprKind::Var(counter)
            && exprs.ty(index) == program.machine.size_type();
        let varies = Vec::from_iter(ops.iter().filter_map(|op| op.written()));
        let stride = |id| stride(program, id, counter, &varies);
        if !counts_up || stride(bound)? != 0 {
            return None;
        }
        let mut loads = Vec::new();
        let mut transfers: Vec<Transfer> = Vec::new();
        let mut strides = Vec::new();
        for op in accesses {
            let is_written = |region| transfers.iter().any(|transfer| transfer.region == region);
            match **op {
                Op::Load { var, addr, region }
                    if program.var(var).temporary
                        && program.var(var).ty.bits == 8 * unit
                        && !is_written(region) =>
                {
                    loads.push((var, addr, region))
                }
                Op::Store { addr: to, value, region }
                    if exprs.ty(value).bits == 8 * unit && !is_written(region) =>
                {
                    let load =
                        loads.iter().rfind(|load| Some(load.0) == exprs.converted_var(value));
                    let (value, from) = match load {
                        Some(&(_, address, from)) => (address, Some(from)),
                        None if stride(value)? == 0 && cell(region) == 8 * unit => (value, None),
                        _ => return None,
                    };
                    transfers.push(Transfer { region, to, value, from });
                }
                _ => return None,
            }
            strides.push(stride(op.operands()[0])?);
        }
        // The loaded values must not be needed after the loop.
        let edges = || {
            it.body
                .iter()
                .filter(|&&node| node != it.head)
                .flat_map(|&node| &program.node(node).leaving)
        };
        let are_dead =
            loads.iter().all(|load| edges().any(|&edge| dead.after(edge).contains(&load.0)));
        let are_independent = transfers.iter().all(|one| {
            transfers
                .iter()
                .all(|other| one.from != Some(other.region) || one.region == other.region)
        });
        let descends = strides.first() == Some(&-1);
        let are_contiguous = strides.iter().all(|&stride| stride == if descends { -1 } else { 1 });
        let block = Self { counter, bound, unit: unit.into(), descends, transfers };
        (are_dead && are_independent && are_contiguous && (unit == 1 || !descends)).then_some(block)
    }
}

impl Executor<'_> {
    /// Applies all iterations of a fill or copy loop to `state` at once, and sets the counter to
    /// its bound. Does nothing unless the counter starts at 0 and the bound is a multiple of the
    /// unit, or if the iterations are few or one may read what an earlier one wrote.
    pub(crate) fn transfer_block(&mut self, it: &BlockLoop, state: &mut State) {
        let (start, end) = (self.get(state, it.counter), self.evaluate(state, it.bound));
        let excess = self.circuit.apply_constant(And, end, it.unit - 1);
        if [start, excess].iter().any(|&word| self.circuit.value(word) != Some(0))
            || self.circuit.value(end).is_some_and(|end| end <= MAX_UNROLLED)
        {
            return;
        }
        let (mut lowest, mut writes) = (state.clone(), Vec::new());
        if it.descends {
            let last = self.circuit.apply_constant(Sub, end, 1);
            self.set(&mut lowest, it.counter, last);
        }
        for transfer in &it.transfers {
            let to = self.evaluate(&lowest, transfer.to);
            let value = self.evaluate(&lowest, transfer.value);
            let Some(from) = transfer.from else {
                writes.push((transfer.region, to, Data::Value(value)));
                continue;
            };
            let sources = self.dereference(state, from, value, false);
            let destinations = self.dereference(state, transfer.region, to, true);
            for (source, destination) in itertools::iproduct!(&sources, &destinations)
                .filter(|(a, b)| a.location == b.location)
            {
                let (behind, ahead) =
                    if it.descends { (destination, source) } else { (source, destination) };
                let reach = self.circuit.apply(Add, behind.offset, end);
                let parts = [
                    source.cond,
                    destination.cond,
                    self.circuit.apply(Ult, behind.offset, ahead.offset),
                    self.circuit.apply(Ult, ahead.offset, reach),
                ];
                let overlaps =
                    parts.into_iter().fold(Word::TRUE, |all, part| self.circuit.and(all, part));
                if self.is_feasible_with(state, overlaps) {
                    return;
                }
            }
            sources.iter().for_each(|source| self.record_block_read(state, source.location));
            let source = |case: &crate::pointers::Case| {
                let block = state.memory.get(&case.location).cloned().unwrap_or_default();
                Source { cond: case.cond, location: case.location, block, start: case.offset }
            };
            writes.push((
                transfer.region,
                to,
                Data::Copy {
                    sources: sources.iter().map(source).collect(),
                    region: from,
                    width: self.cell_width(transfer.region),
                },
            ));
        }
        writes.iter().for_each(|(region, to, data)| self.fill(state, *region, *to, end, data));
        self.prefer_small(state, end);
        self.set(state, it.counter, end);
    }
}

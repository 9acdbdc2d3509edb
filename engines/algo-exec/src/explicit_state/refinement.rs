// SPDX-License-Identifier: Apache-2.0
//! The precision (the variables and regions tracked at loop heads) and its refinement.
//!
//! CEGAR for explicit values (Beyer and Löwe, 2013) with a global precision. QuickXplain (Junker,
//! 2004) finds a minimal set that refutes a spurious path. Everything that addresses depend on is
//! tracked from the start.

use cfa::{ExprId, Op, Program, RegionId};
use cpa_core::{Cx, Stop};
use rustc_hash::FxHashSet;

use super::concretisation::{MAX_FORKS, Segment};
use super::state::State;
use super::symbolic_execution::{Path, Script, StepResult, SymbolicExecutor};
use super::value::Val;

/// A set of variables and regions. Variables are numbered first.
pub(super) struct Precision {
    holds: Vec<bool>,
    /// The untracked ones, in order of preference.
    others: Vec<usize>,
}

impl Precision {
    /// Tracks everything if `all`, otherwise the dependencies of addresses.
    pub(super) fn new(program: &Program, all: bool) -> Self {
        let vars = program.vars.len();
        let mut computed = vec![0u32; vars + program.regions.len()];
        for edge in &program.edges {
            let (number, value) = match edge.op {
                Op::Assign { var, value } => (var.index(), value),
                Op::Store { value, region, .. } => (vars + region.index(), value),
                _ => continue,
            };
            computed[number] += u32::from(program.exprs.as_const(value).is_none());
        }
        let holds = if all { vec![true; computed.len()] } else { addresses(program) };
        let mut others: Vec<usize> = (0..computed.len()).filter(|&number| !holds[number]).collect();
        // Variables that are assigned only constants have few values.
        others.sort_by_key(|&number| computed[number]);
        Self { holds, others }
    }

    pub(super) fn count(&self) -> usize {
        self.holds.iter().filter(|&&holds| holds).count()
    }

    /// Forgets all values that are not in the set.
    pub(super) fn forget_others(&self, state: &mut State) {
        keep(state, &self.holds);
    }

    /// Adds a minimal set that refutes the path. Returns false if none is needed or none suffices.
    pub(super) fn refine(
        &mut self,
        cx: &Cx,
        executor: &SymbolicExecutor,
        segments: &[Segment],
    ) -> Result<bool, Stop> {
        let mut search = QuickXplain { cx, executor, segments, holds: self.holds.clone() };
        let full = QuickXplain { cx, executor, segments, holds: vec![true; self.holds.len()] };
        if self.others.is_empty() || search.refutes()? || !full.refutes()? {
            return Ok(false);
        }
        let chosen = search.explain(&self.others, false)?;
        mark(&mut self.holds, &chosen, true);
        self.others.retain(|number| !chosen.contains(number));
        Ok(!chosen.is_empty())
    }
}

/// Minimises a precision that refutes a path.
struct QuickXplain<'a> {
    cx: &'a Cx,
    executor: &'a SymbolicExecutor,
    segments: &'a [Segment<'a>],
    holds: Vec<bool>,
}

impl QuickXplain<'_> {
    /// A minimal subset of `candidates` that, with the current set, refutes the path. `grown` says
    /// whether the current set has changed since it was last tested.
    fn explain(&mut self, candidates: &[usize], grown: bool) -> Result<Vec<usize>, Stop> {
        if grown && self.refutes()? {
            return Ok(Vec::new());
        }
        if candidates.len() <= 1 {
            return Ok(candidates.to_vec());
        }
        let (first, second) = candidates.split_at(candidates.len() / 2);
        mark(&mut self.holds, first, true);
        let mut chosen = self.explain(second, true)?;
        mark(&mut self.holds, first, false);
        mark(&mut self.holds, &chosen, true);
        let more = self.explain(first, !chosen.is_empty())?;
        mark(&mut self.holds, &chosen, false);
        chosen.extend(more);
        Ok(chosen)
    }

    /// Whether the current set refutes the path; `false` if the fork limit is exceeded.
    fn refutes(&self) -> Result<bool, Stop> {
        let mut states = vec![self.executor.start()];
        let mut forks = 0;
        for segment in self.segments {
            let mut arrived = FxHashSet::default();
            for state in states {
                let mut stack = vec![Path::new(state, None)];
                while let Some(path) = stack.pop() {
                    forks += 1;
                    self.cx.check()?;
                    if forks > MAX_FORKS {
                        return Ok(false);
                    }
                    if let Some(mut state) = self.follow(path, &mut stack, segment)? {
                        keep(&mut state, &self.holds);
                        state.compact();
                        arrived.insert(state.pack());
                    }
                }
            }
            states = arrived.iter().map(|bytes| State::unpack(bytes)).collect();
        }
        Ok(states.is_empty())
    }

    /// The state at the end of the segment, if it is reached. Forks are pushed on `stack`.
    fn follow(
        &self,
        mut path: Path,
        stack: &mut Vec<Path>,
        segment: &Segment,
    ) -> Result<Option<State>, Stop> {
        while !self.executor.at_cut_point(&path) {
            let script = Script { decisions: segment.decisions, splits: false };
            match self.executor.step(&mut path, stack, Some(script))? {
                StepResult::Continued => {}
                StepResult::Unsupported(_) => break,
                StepResult::Ended => return Ok(None),
            }
        }
        Ok((path.state.node == segment.end).then_some(path.state))
    }
}

/// The variables and regions that addresses depend on; without them every load is unconstrained.
fn addresses(program: &Program) -> Vec<bool> {
    let exprs = &program.exprs;
    let region = |region: RegionId| program.vars.len() + region.index();
    let mut holds = vec![false; program.vars.len() + program.regions.len()];
    let mut sources: Vec<Vec<ExprId>> = vec![Vec::new(); holds.len()];
    let mut copied = vec![Vec::new(); holds.len()];
    let mut todo = Vec::new();
    for edge in &program.edges {
        match &edge.op {
            Op::Assign { var, value } => sources[var.index()].push(*value),
            Op::Load { var, addr, region: from } => {
                copied[var.index()].push(region(*from));
                todo.push(*addr);
            }
            Op::Store { addr, value, region: to } => {
                sources[region(*to)].push(*value);
                todo.push(*addr);
            }
            Op::Zero { addr, size, .. } => todo.extend([*addr, *size]),
            Op::Alloc { size, .. } => todo.push(*size),
            Op::Call { callee, args, result } => {
                let callee = program.func(*callee);
                for (param, &arg) in callee.params.iter().zip(args) {
                    sources[param.index()].push(arg);
                }
                if let (Some(result), Some(ret)) = (result, callee.ret) {
                    copied[result.index()].push(ret.index());
                }
            }
            Op::Unsupported { .. } => {
                // Track its guards, such as the dispatch on a function pointer.
                let mut at = edge.src;
                while let [before] = program.node(at).entering[..]
                    && let Op::Assume { cond, .. } = program.edge(before).op
                {
                    todo.push(cond);
                    at = program.edge(before).src;
                }
            }
            Op::Skip | Op::Assume { .. } | Op::Havoc { .. } | Op::Free { .. } => {}
            Op::Object(_) => cfa::removed_by_passes(),
        }
    }

    while let Some(expr) = todo.pop() {
        let mut found: Vec<usize> = exprs.vars(expr).into_iter().map(|var| var.index()).collect();
        while let Some(number) = found.pop() {
            if !std::mem::replace(&mut holds[number], true) {
                todo.append(&mut sources[number]);
                found.extend(&copied[number]);
            }
        }
    }
    holds
}

fn keep(state: &mut State, holds: &[bool]) {
    let (vars, regions) = holds.split_at(state.vars.len());
    for (value, &holds) in state.vars.iter_mut().zip(vars) {
        if !holds {
            *value = Val::Any;
        }
    }
    state.memory.retain(|region| regions[region.index()]);
}

fn mark(holds: &mut [bool], numbers: &[usize], value: bool) {
    for &number in numbers {
        holds[number] = value;
    }
}

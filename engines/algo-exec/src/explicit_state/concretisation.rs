// SPDX-License-Identifier: Apache-2.0
//! Counterexample concretisation: finds inputs that follow an abstract path.

use cfa::NodeId;
use cpa_core::{Cx, Stop};

use super::symbolic_execution::{Decisions, Path, Script, StepResult, SymbolicExecutor};
use super::value::Val;
use crate::verdicts::TestVector;

/// The maximum number of forks while following a path.
pub(super) const MAX_FORKS: u32 = 20_000;

/// The part of a path between two stored states.
pub(super) struct Segment<'a> {
    /// A loop head, a target, or the source of an unsupported edge.
    pub(super) end: NodeId,
    pub(super) decisions: &'a Decisions,
}

/// Re-executes the path without abstraction and solves its path condition. Tries the recorded case
/// splits first, then any with the same branches.
pub(super) fn inputs(
    cx: &Cx,
    executor: &SymbolicExecutor,
    segments: &[Segment],
) -> Result<Option<TestVector>, Stop> {
    for splits in [true, false] {
        if let Some(found) = (Concretiser { cx, executor, segments, splits }).run()? {
            return Ok(Some(found));
        }
    }
    Ok(None)
}

struct Concretiser<'a> {
    cx: &'a Cx,
    executor: &'a SymbolicExecutor,
    segments: &'a [Segment<'a>],
    splits: bool,
}

impl Concretiser<'_> {
    fn run(&self) -> Result<Option<TestVector>, Stop> {
        let mut stack = vec![Path::new(self.executor.start(), Some(Vec::new()))];
        // The segment index of each stack entry.
        let mut segment_of = vec![0];
        let mut forks = 0;
        while let (Some(mut path), Some(mut at)) = (stack.pop(), segment_of.pop()) {
            forks += 1;
            self.cx.check()?;
            if forks > MAX_FORKS {
                return Ok(None);
            }
            loop {
                let segment = &self.segments[at];
                if !self.executor.at_cut_point(&path) {
                    let script = Script { decisions: segment.decisions, splits: self.splits };
                    let went = self.executor.step(&mut path, &mut stack, Some(script))?;
                    segment_of.resize(stack.len(), at);
                    if !matches!(went, StepResult::Continued) {
                        break;
                    }
                    continue;
                }
                if path.state.node != segment.end {
                    break;
                }
                at += 1;
                if at == self.segments.len() {
                    if let Some(values) = self.solve(&path) {
                        return Ok(Some(values));
                    }
                    break;
                }
                path.state.compact();
                path = Path::new(path.state, path.input_edges);
            }
        }
        Ok(None)
    }

    fn solve(&self, path: &Path) -> Option<TestVector> {
        let values = path.state.symbols.solve()?;
        let input_edges = path.input_edges.as_ref()?;
        let inputs = self.executor.program.vars.len()..path.state.vars.len();
        let inputs = inputs.map(|index| match path.state.var(index) {
            Val::Any => 0,
            Val::Const(value) => value,
            Val::Sym(symbol, offset) => values[symbol as usize] + offset,
        });
        Some(input_edges.iter().copied().zip(inputs).collect())
    }
}

// SPDX-License-Identifier: Apache-2.0
//! Counterexample concretisation: executes the original program on the inputs of a counterexample
//! that was found in a slice, in a CFA with loop summaries, or in an earlier version.
//!
//! Inputs are matched by their source and consumed in order. For a slice the source is the edge;
//! otherwise it is the input function or the uninitialised variable. Missing inputs are 0. Only an
//! execution that reaches a target counts, so a wrong match cannot cause a wrong verdict.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use cfa::{EdgeId, HavocOrigin, IntTy, NodeId, Op, Program};
use cfa_analysis::outline::Name;
use cpa_core::{Counterexample, Cx, Stop};
use program_interp::{End, InputRequest, Inputs, Interpreter, Setup, Storage};
use program_interp::{PossibleViolation, replay};
use serde::{Deserialize, Serialize};

/// The memory limit of the execution, in bytes.
const MAX_BYTES: usize = 1 << 30;
/// The most missing inputs that an execution may read. One that polls a device would read them for ever.
const MAX_MISSING: usize = 1 << 22;
/// Backward jumps and calls between two budget checks.
const BATCH: u64 = 1 << 16;
/// The maximum number of batches for replaying a counterexample that is probably spurious.
/// `LONG_RUN` applies to an exact one.
const SHORT_RUN: u64 = 1 << 4;
const LONG_RUN: u64 = 1 << 15;

/// A counterexample of a transformed program, to be reproduced on the original.
pub(crate) struct Concretisation<'a> {
    /// The transformed program.
    pub(crate) from: &'a Program,
    /// The counterexample of the transformed program.
    pub(crate) run: &'a Counterexample,
    /// The original program.
    pub(crate) to: &'a Program,
    /// The targets of the original program.
    pub(crate) targets: &'a BTreeSet<NodeId>,
}

impl Concretisation<'_> {
    /// Reproduces a counterexample of a CFA with loop summaries on the original program. The inputs
    /// of the summaries themselves are `ignored`. The execution gets more time if all summaries on
    /// the path are `exact`.
    pub(crate) fn of_abstraction(
        &self,
        cx: &Cx,
        ignored: impl Fn(EdgeId) -> bool,
        exact: bool,
    ) -> Result<Option<Counterexample>, Stop> {
        let source_in_cex = |edge| if ignored(edge) { None } else { source(self.from, edge) };
        Ok(self.replayed(self.execute(cx, source_in_cex, |edge| source(self.to, edge), exact)?))
    }

    /// Reproduces a counterexample of a slice on the original program.
    pub(crate) fn of_slice(&self, cx: &Cx) -> Result<Option<Counterexample>, Stop> {
        Ok(self.replayed(self.execute(cx, Some, Some, true)?))
    }

    /// Reproduces a counterexample of a program that has the same edges as the original, if a short
    /// execution suffices.
    pub(crate) fn if_short(&self, cx: &Cx) -> Result<Option<Counterexample>, Stop> {
        Ok(self.replayed(self.execute(cx, Some, Some, false)?))
    }

    /// Reproduces a possible violation of a program that has the same edges as the original, if a
    /// short execution suffices.
    pub(crate) fn of_possible(&self, cx: &Cx) -> Option<PossibleViolation> {
        let run = self.execute(cx, Some, Some, false).ok()??;
        replay(self.to, &run, run.end(self.to)).err()?.possible_violation(run)
    }

    fn replayed(&self, run: Option<Counterexample>) -> Option<Counterexample> {
        run.filter(|run| replay(self.to, run, run.end(self.to)).is_ok())
    }

    /// Executes the original program on the inputs of the counterexample. The two functions map the
    /// input edges of either program to a common key, such as the called function; the values of
    /// each key are supplied in order. Returns the execution if it reaches a target; it has yet to
    /// be replayed.
    fn execute<S: Ord>(
        &self,
        cx: &Cx,
        source_in_cex: impl Fn(EdgeId) -> Option<S>,
        source_in_original: impl Fn(EdgeId) -> Option<S>,
        exact: bool,
    ) -> Result<Option<Counterexample>, Stop> {
        let Concretisation { from, run, to, targets } = *self;
        let mut vector = TestVector {
            source_in_original,
            values: BTreeMap::new(),
            memory: BTreeMap::new(),
            asked: Vec::new(),
            supplied: Vec::new(),
        };
        for (edge, value) in inputs(run) {
            if let Some(source) = source_in_cex(edge) {
                vector.values.entry(source).or_default().push_back(value);
            }
        }
        for (addr, byte) in &run.memory {
            if let Some(addr) = relocate(from, to, *addr) {
                vector.memory.insert(addr, *byte);
            }
        }
        vector.execute(cx, to, targets, exact)
    }
}

/// The inputs of a counterexample in order, each with the edge that reads it.
fn inputs(run: &Counterexample) -> impl Iterator<Item = (EdgeId, i128)> {
    let listed = run.inputs.iter().map(|(step, value)| (run.steps[*step].edge(), *value));
    listed.chain(run.rest.iter().flat_map(|rest| rest.inputs.iter().copied()))
}

/// The inputs of a counterexample, to be tried on a later version of its program.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct SavedRun {
    values: BTreeMap<Name, VecDeque<i128>>,
    memory: BTreeMap<u64, u8>,
}

impl SavedRun {
    pub(crate) fn of(program: &Program, run: &Counterexample) -> Self {
        let mut values = BTreeMap::<Name, VecDeque<i128>>::new();
        for (edge, value) in inputs(run) {
            values.entry(Self::source(program, edge)).or_default().push_back(value);
        }
        Self { values, memory: run.memory.clone() }
    }

    /// A key for the input that `edge` reads, which stays the same when other code is edited: the
    /// function name, the source text and the assigned variable.
    fn source(program: &Program, edge: EdgeId) -> Name {
        let edge = program.edge(edge);
        let variable = edge.op.written().map(|var| program.var(var)).filter(|var| !var.temporary);
        let function = &program.func(program.node(edge.src).func).name;
        Name::of((function, program.text(edge.span), variable.map(|var| &var.name)))
    }

    /// A replayed counterexample, if the inputs lead to one of some targets in a short execution.
    pub(crate) fn tried_on(
        self,
        cx: &Cx,
        program: &Program,
        targets: &BTreeSet<NodeId>,
    ) -> Option<Counterexample> {
        let Self { values, memory } = self;
        let source_in_original = |edge| Some(Self::source(program, edge));
        let vector = TestVector {
            source_in_original,
            values,
            memory,
            asked: Vec::new(),
            supplied: Vec::new(),
        };
        let run = vector.execute(cx, program, targets, false).ok()??;
        replay(program, &run, run.end(program)).is_ok().then_some(run)
    }
}

impl<S: Ord, F: Fn(EdgeId) -> Option<S>> TestVector<S, F> {
    /// Executes the program `to` on these inputs, and returns the execution if it reaches one of
    /// `targets`. `exact` selects the longer limit, for inputs that are expected to reproduce a
    /// violation.
    fn execute(
        mut self,
        cx: &Cx,
        to: &Program,
        targets: &BTreeSet<NodeId>,
        exact: bool,
    ) -> Result<Option<Counterexample>, Stop> {
        let memory = self.memory.clone();
        let setup = Setup { chooses_unmodelled: true, ..Setup::new(targets, Storage::Inputs) };
        let mut machine = Interpreter::new(to, &setup, MAX_BYTES);
        let mut end = None;
        for _ in 0..if exact { LONG_RUN } else { SHORT_RUN } {
            cx.check()?;
            end = machine.run(to, &mut self, BATCH);
            if end.is_some() {
                break;
            }
        }
        let Some(End::Target(target)) = end else { return Ok(None) };
        let mut inputs = Vec::from_iter(self.asked.into_iter().map(|edge| (edge, 0)));
        for (position, value) in self.supplied {
            inputs[position].1 = value;
        }
        program_interp::counterexample(cx, to, target, &inputs, memory, MAX_BYTES, u64::MAX)
    }
}

/// A key that matches the input of `edge` across transformed programs: `(true, name)` for a
/// function or an external event, and `(false, name)` for an uninitialised variable. `None` for
/// other edges.
fn source(program: &Program, edge: EdgeId) -> Option<(bool, String)> {
    match &program.edge(edge).op {
        Op::Havoc {
            origin: HavocOrigin::Nondet { function } | HavocOrigin::Output { function },
            ..
        } => Some((true, function.to_string())),
        Op::Havoc { origin: HavocOrigin::External(external), .. } => {
            Some((true, external.description()))
        }
        Op::Havoc { var, origin: HavocOrigin::Uninitialised } => {
            Some((false, base_name(&program.var(*var).name)))
        }
        _ => None,
    }
}

/// Removes the suffix `#N` that makes a variable name unique.
fn base_name(name: &str) -> String {
    name.split('#').next().unwrap_or("").to_owned()
}

/// Translates `addr`, within a static object of `from`, to the same offset in the object of `to`
/// that has the same name and size.
fn relocate(from: &Program, to: &Program, addr: u64) -> Option<u64> {
    let (object, offset) = from.object_at(addr.into())?;
    let object = from.object(object);
    let there =
        to.objects.iter().find(|other| other.name == object.name && other.size == object.size)?;
    (offset < there.size).then_some(there.addr + offset)
}

struct TestVector<S, F> {
    /// The input source of an edge of the original program.
    source_in_original: F,
    values: BTreeMap<S, VecDeque<i128>>,
    memory: BTreeMap<u64, u8>,
    /// The edges of the inputs that have been read so far.
    asked: Vec<EdgeId>,
    /// The inputs that were not missing, each with its position in `asked`.
    supplied: Vec<(usize, i128)>,
}

impl<S: Ord, F: Fn(EdgeId) -> Option<S>> Inputs for TestVector<S, F> {
    fn value(&mut self, asked: InputRequest, ty: IntTy) -> Option<i128> {
        let queue =
            (self.source_in_original)(asked.edge).and_then(|source| self.values.get_mut(&source));
        let value = queue.and_then(VecDeque::pop_front).map(|value| ty.wrap(value));
        self.supplied.extend(value.map(|value| (self.asked.len(), value)));
        self.asked.push(asked.edge);
        let missing = self.asked.len() - self.supplied.len();
        (missing <= MAX_MISSING).then_some(value.unwrap_or(0))
    }

    fn byte(&mut self, _asked: InputRequest, addr: u64) -> Option<u8> {
        Some(self.memory.get(&addr).copied().unwrap_or(0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_execution_that_polls_for_a_missing_input_ends() {
        let text = "int __VERIFIER_nondet_int(void);
            int main(void) { while (!__VERIFIER_nondet_int()) {} }";
        let source = cfa::Source { name: "a.c".into(), text: text.into() };
        let program = cfa_c::load(&[source], &Default::default()).unwrap();
        let vector = TestVector {
            source_in_original: Some,
            values: BTreeMap::new(),
            memory: BTreeMap::new(),
            asked: vec![EdgeId::new(0); MAX_MISSING - 10],
            supplied: Vec::new(),
        };
        let cx = Cx::unlimited().share(steps::Steps::mega(50));
        assert!(matches!(vector.execute(&cx, &program, &BTreeSet::new(), true), Ok(None)));
    }
}

// SPDX-License-Identifier: Apache-2.0
//! Test cases with one stream of values for each edge that reads inputs (Scharnowski et al.,
//! *Hoedur*, 2023), so that a change of the path does not shift the other inputs.

use cfa::firmware::External;
use cfa::{Choice, Edge, EdgeId, HavocOrigin, Op, Program};
use indexmap::IndexMap;
use rustc_hash::FxBuildHasher;

/// What the values of a stream mean.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Source {
    /// Whether a library call fails, a signal arrives, or a device differs from its description. Each tends to end a run early, or to
    /// make it inconclusive.
    Fault,
    /// An unmodelled truth value without which the run does not go on.
    Assumed,
    /// Whether a handler runs at some point.
    Interrupt,
    /// 0 or 1.
    Truth,
    /// The parameter `argc`.
    ArgumentCount,
    /// The initial value of a variable.
    Uninitialised,
    /// Input bytes, or the initial contents of the objects that an edge allocates.
    Bytes,
    /// Any other input.
    Number,
}

impl Source {
    /// The source for each edge of a program, by index.
    pub(super) fn of_edges(program: &Program) -> Vec<Self> {
        let main = program.func(program.main);
        let argc = main.params.first().filter(|_| &*main.name == "main");
        let source = |edge: &Edge| match &edge.op {
            Op::Havoc { origin: HavocOrigin::Nondet { function }, .. }
                if Choice::of(function).is_some_and(Choice::is_fault) =>
            {
                Self::Fault
            }
            Op::Havoc {
                origin: HavocOrigin::External(External::SignalArrives | External::Deviation),
                ..
            } => Self::Fault,
            Op::Havoc { origin: HavocOrigin::External(External::Interrupt(_)), .. } => {
                Self::Interrupt
            }
            Op::Havoc { var, origin: HavocOrigin::Unmodelled { .. } }
                if program.var(*var).truth && is_assumed_next(program, edge) =>
            {
                Self::Assumed
            }
            Op::Havoc { var, .. } if program.var(*var).truth => Self::Truth,
            Op::Havoc { var, origin: HavocOrigin::Uninitialised } => {
                if argc == Some(var) {
                    Self::ArgumentCount
                } else {
                    Self::Uninitialised
                }
            }
            Op::Havoc { var, .. } if program.var(*var).ty.bits > 8 => Self::Number,
            _ => Self::Bytes,
        };
        program.edges.iter().map(source).collect()
    }
}

/// Whether `edge` is followed by an assumption: a branch that ends the execution if its condition
/// is false. A guard, in contrast, ends the execution if its condition is true.
fn is_assumed_next(program: &Program, edge: &Edge) -> bool {
    let [_, no] = program.node(edge.dst).leaving[..] else { return false };
    let node = program.node(program.edge(no).dst);
    let exit = program.func(node.func).body.map(|body| body.exit);
    node.leaving.is_empty() && exit != Some(program.edge(no).dst)
}

/// The sequence of input values that one edge reads during a run.
#[derive(Clone, Debug)]
pub(super) struct Stream {
    pub(super) source: Source,
    /// The low 64 bits of each value.
    pub(super) values: Vec<u64>,
    /// How many values of the stream the current run has used.
    pub(super) used: usize,
}

/// The place of a value in a test case.
#[derive(Clone, Copy, Debug)]
pub(super) struct Position {
    pub(super) edge: EdgeId,
    pub(super) index: usize,
}

/// The inputs of a run.
#[derive(Clone, Default, Debug)]
pub(super) struct TestCase {
    pub(super) streams: IndexMap<EdgeId, Stream, FxBuildHasher>,
}

impl TestCase {
    /// The stream of an edge, which is created if necessary.
    pub(super) fn stream(&mut self, edge: EdgeId, source: Source) -> &mut Stream {
        self.streams.entry(edge).or_insert(Stream { source, values: Vec::new(), used: 0 })
    }

    /// The total number of values in the test case.
    pub(super) fn values(&self) -> usize {
        self.streams.values().map(|stream| stream.values.len()).sum()
    }

    /// A copy of this test case with only the values that the current run has read, ready to be
    /// read from the start.
    pub(super) fn used(&self) -> Self {
        let used = self.streams.iter().filter(|(_, stream)| stream.used > 0).map(|(&edge, it)| {
            let mut values = Vec::from_iter(it.values.iter().copied().take(it.used));
            values.resize(it.used, 0);
            (edge, Stream { source: it.source, values, used: 0 })
        });
        Self { streams: used.collect() }
    }

    /// The bytes of a stream.
    pub(super) fn buffer(&self, edge: EdgeId) -> Vec<u8> {
        let values = self.streams.get(&edge).into_iter().flat_map(|stream| &stream.values);
        values.map(|&value| value as u8).collect()
    }

    /// Replaces the bytes of the stream of `edge`. If another stream holds a single number that
    /// equals the old length, with or without a terminator, that number is taken for the buffer's
    /// length and is updated too.
    pub(super) fn set_buffer(&mut self, edge: EdgeId, bytes: &[u8]) {
        let values = &mut self.stream(edge, Source::Bytes).values;
        let (old, new) = (values.len() as u64, bytes.len() as u64);
        values.clear();
        values.extend(bytes.iter().map(|&byte| u64::from(byte)));
        for (_, stream) in self.streams.iter_mut().filter(|(other, _)| **other != edge) {
            if let (Source::Number | Source::Uninitialised | Source::Bytes, [length]) =
                (stream.source, &mut stream.values[..])
                && let Some(terminator @ 0..=1) = old.checked_sub(*length)
            {
                *length = new.saturating_sub(terminator);
            }
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
//! Replays the choices of a run on a program, which turns a test case into a path.
//!
//! The program gets the values of each operation in their order, and 0 where the run had none. Only an
//! execution that reaches a target counts, so a mismatch cannot cause a wrong verdict.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt;
use std::ops::Range;
use std::sync::Arc;

use cfa::{AllocKind, Edge, EdgeId, IntTy, NodeId, ObjectOp, Op, Program, Span, Var};
use cfa_passes::{Executable, World};
use cpa_core::{Counterexample, Cx, Rest, Stop};
use module_interp::RunInputs;
use program_interp::{End, InputRequest, Inputs, Interpreter, Setup, Storage, is_unmodelled};
use rand::prelude::*;
use rand_pcg::Pcg64Mcg;
use rustc_hash::FxHashMap;
use steps::{Steps, Stopwatch};
use test_case::{Bytes, StreamId, TestCase};

/// The memory limit of a replay, in bytes.
pub(crate) const MAX_BYTES: usize = 1 << 30;
/// The back edges and calls between two checks of the budget, and the work that they should take. One iteration
/// of a circuit has thousands of edges.
const MIN_SLICE: u64 = 1 << 6;
const MAX_SLICE: u64 = 1 << 16;
const STEPS_OF_SLICE: Steps = Steps::mega(10);
/// A replay may take one back edge or call for each instruction of the run, and so many more.
const EXTRA_FUEL: u64 = 1 << 13;

/// The nondeterministic values of one run, in their order.
#[derive(Clone)]
pub struct Transcript {
    /// The program that has run.
    pub executable: Arc<Executable>,
    /// Each value, with the edge of the executable that has chosen it.
    pub values: Vec<(EdgeId, i128)>,
    /// The instructions of the run.
    pub(crate) work: u64,
    /// With a seed, a replay gets 0 or 1 at random for the unmodelled values that the run has not chosen.
    pub(crate) noise_seed: Option<u64>,
}

impl fmt::Debug for Transcript {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.values.fmt(f)
    }
}

impl Transcript {
    /// The values, in their order.
    pub fn values(&self) -> impl Iterator<Item = i128> {
        self.values.iter().map(|&(_, value)| value)
    }

    /// Whether a compiled program needs a harness to repeat the run: it has chosen values, or it starts at
    /// another function than `main`. With `is_fuzz_target`, the fuzzer calls that function.
    pub fn needs_harness(&self, is_fuzz_target: bool) -> bool {
        !self.values.is_empty() || (self.executable.symbols.entry.is_some() && !is_fuzz_target)
    }

    /// The confirmed execution of `program` with these values, if it reaches one of `targets`.
    pub fn path(
        &self,
        cx: &Cx,
        program: &Program,
        targets: &BTreeSet<NodeId>,
    ) -> Option<Counterexample> {
        let interpreter = &mut interpreter(program, targets);
        let (end, inputs) = self.replay(cx, interpreter, program, &TestCase::default()).ok()?;
        let End::Target(target) = end? else { return None };
        let run = counterexample(cx, program, target, inputs).ok()??;
        program_interp::replay(program, &run, target).is_ok().then_some(run)
    }

    /// These values as the inputs of an execution of `program` that ends at `target`, and whose path is
    /// not known. That suffices to list them, and to write a harness.
    pub fn without_path(&self, program: &Program, target: NodeId) -> Counterexample {
        // The parameters of the entry function have one span.
        let key = |vars: &[Var], edge: &Edge| match edge.op {
            Op::Havoc { var, .. } => {
                let Var { name, temporary, .. } = &vars[var.index()];
                Some((edge.span, (!temporary).then(|| name.clone())))
            }
            _ => None,
        };
        let keyed = |id| Some((key(&program.vars, program.edge(id))?, id));
        let edges = FxHashMap::from_iter(program.edge_ids().filter_map(keyed));
        let module = &self.executable.module;
        let input = |&(edge, value): &(EdgeId, i128)| {
            Some((*edges.get(&key(&module.vars, &module.graph.edges[edge.index()])?)?, value))
        };
        let rest =
            Rest { target, steps: 0, inputs: self.values.iter().filter_map(input).collect() };
        Counterexample { rest: Some(rest), ..Counterexample::default() }
    }

    /// Executes `program` on these values, and on the contents of objects that `case` has. Returns how
    /// the execution has ended, unless it takes much longer than the run, and what it has read.
    pub(crate) fn replay(
        &self,
        cx: &Cx,
        interpreter: &mut Interpreter,
        program: &Program,
        case: &TestCase,
    ) -> Result<(Option<End>, RunInputs), Stop> {
        let mut playback = Playback::new(self, program, case);
        interpreter.reset(program);
        let (mut end, mut fuel, mut slice) = (None, self.work + EXTRA_FUEL, MIN_SLICE);
        while end.is_none() && fuel > 0 {
            cx.check()?;
            let watch = Stopwatch::start();
            end = interpreter.run(program, &mut playback, fuel.min(slice));
            fuel = fuel.saturating_sub(slice);
            let fitting = slice * STEPS_OF_SLICE.count() / watch.elapsed().count().max(1);
            slice = fitting.clamp(MIN_SLICE, MAX_SLICE);
        }
        Ok((end, playback.read))
    }
}

/// An interpreter for replays that end at `targets`.
pub(crate) fn interpreter(program: &Program, targets: &BTreeSet<NodeId>) -> Interpreter {
    let setup = Setup { chooses_unmodelled: true, ..Setup::new(targets, Storage::Inputs) };
    Interpreter::new(program, &setup, MAX_BYTES)
}

/// The path of the execution with `inputs` to `target`, which has yet to be confirmed.
pub(crate) fn counterexample(
    cx: &Cx,
    program: &Program,
    target: NodeId,
    RunInputs { mut values, memory }: RunInputs,
) -> Result<Option<Counterexample>, Stop> {
    // The addresses are those that the interpreter chooses anyway.
    values.retain(|&(edge, _)| !matches!(program.edge(edge).op, Op::Alloc { .. }));
    program_interp::counterexample(cx, program, target, &values, memory, MAX_BYTES, u64::MAX)
}

/// Identifies an operation in both the executable and the program.
#[derive(PartialEq, Eq, Hash)]
enum Operation {
    /// The index of an edge in the module from which both are derived.
    Edge(usize),
    /// The source text, if they have no common module.
    Text(Span),
}

struct Playback<'a> {
    program: &'a Program,
    case: &'a TestCase,
    has_common_module: bool,
    noise: Option<Pcg64Mcg>,
    /// The addresses of the elements of `argv` that are not null.
    arguments: Range<u64>,
    values: FxHashMap<Operation, VecDeque<i128>>,
    /// The number of objects that each edge of the program has allocated.
    allocations: FxHashMap<EdgeId, u32>,
    /// The initial contents of objects, by their addresses.
    contents: BTreeMap<u64, &'a Bytes>,
    read: RunInputs,
}

impl<'a> Playback<'a> {
    fn new(transcript: &Transcript, program: &'a Program, case: &'a TestCase) -> Self {
        let Executable { module, world, .. } = &*transcript.executable;
        let has_common_module =
            *world != World::Concrete && !program.derivation.input_edges.is_empty();
        let mut values = FxHashMap::<_, VecDeque<_>>::default();
        for &(edge, value) in &transcript.values {
            let operation = if has_common_module {
                Operation::Edge(edge.index())
            } else {
                Operation::Text(module.graph.edges[edge.index()].span)
            };
            values.entry(operation).or_default().push_back(value);
        }
        let mut contents = BTreeMap::new();
        for stream in case.streams.iter().filter(|stream| stream.id.context == 0) {
            let op = &module.graph.edges[stream.id.edge as usize].op;
            if let Some(ObjectOp::StorageLive(object)) = op.as_object() {
                contents.insert(module.objects[object.index()].addr, &stream.bytes);
            }
        }
        let (allocations, read) = Default::default();
        let (noise, arguments) = (transcript.noise_seed.map(Pcg64Mcg::seed_from_u64), 0..0);
        Self {
            program,
            case,
            has_common_module,
            noise,
            arguments,
            values,
            allocations,
            contents,
            read,
        }
    }
}

impl Inputs for Playback<'_> {
    fn value(&mut self, InputRequest { edge, .. }: InputRequest, ty: IntTy) -> Option<i128> {
        let operation = if self.has_common_module {
            self.program.derivation.input_edges.get(&edge).map(|&at| Operation::Edge(at))
        } else {
            Some(Operation::Text(self.program.edge(edge).span))
        };
        let recorded = operation.and_then(|it| self.values.get_mut(&it)?.pop_front());
        let noise = self.noise.as_mut().filter(|_| is_unmodelled(self.program, edge));
        let filler = noise.is_some_and(|noise| noise.random());
        let value = ty.wrap(recorded.unwrap_or(filler.into()));
        self.read.values.push((edge, value));
        Some(value)
    }

    fn byte(&mut self, _request: InputRequest, address: u64) -> Option<u8> {
        let object = self.contents.range(..=address).next_back();
        let byte = object.and_then(|(start, bytes)| bytes.get((address - start) as usize));
        let byte = byte.copied().unwrap_or(self.arguments.contains(&address).into());
        Some(*self.read.memory.entry(address).or_insert(byte))
    }

    fn address(&mut self, InputRequest { edge, .. }: InputRequest, size: u64) -> Option<u64> {
        if let Op::Alloc { kind: AllocKind::Arguments, .. } = self.program.edge(edge).op {
            // The vector is the first new object.
            let (start, word) = (self.program.heap_start(), self.program.machine.pointer_bits / 8);
            self.arguments = start..start.saturating_add(size.saturating_sub(word.into()));
        }
        None
    }

    fn allocated(&mut self, InputRequest { edge, .. }: InputRequest, address: u64) {
        self.read.values.push((edge, address.into()));
        let count = self.allocations.entry(edge).or_default();
        if let Some(&at) = self.program.derivation.input_edges.get(&edge)
            && let Some(stream) = self.case.stream(StreamId { edge: at as u32, context: *count })
        {
            self.contents.insert(address, &stream.bytes);
        }
        *count += 1;
    }
}

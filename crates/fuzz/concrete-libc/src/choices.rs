// SPDX-License-Identifier: Apache-2.0
//! Supplies the nondeterministic values of a run from the [streams](Stream) of its test case.

use std::cell::RefCell;
use std::hash::{Hash, Hasher};
use std::rc::Rc;

use cfa::firmware::External;
use cfa::{Adjacency, Choice, Edge, EdgeId, HavocOrigin, IntTy, Module, Op};
use cfa_vm::{Address, Event, InputId, Stop};
use rustc_hash::{FxHashMap, FxHasher};
use test_case::{Part, Source, Stream, StreamId};

use crate::call::Call;
use crate::library::Libc;

/// The number of innermost calls that tell apart the buffers which one operation fills.
const CONTEXT_DEPTH: usize = 2;
/// How many of the objects that one operation creates get contents from the test case: if the
/// environment supplies them, and if they are uninitialised.
const SUPPLIED_OBJECTS: u32 = 16;
const UNINITIALISED_OBJECTS: u32 = 2;
/// The number of leading bytes of such an object that a stream has at least.
const CONTENTS_SIZE: usize = 64;
/// The work of starting a stream, in instructions.
const STREAM_WORK: u64 = 60;

/// Invents the values that a test case lacks, and may change those that it has.
pub trait Generator {
    /// The next value of a `stream` of the type `ty`. `planned` is the value in the test case.
    fn value(&mut self, stream: &Stream, ty: IntTy, planned: Option<u64>) -> u64;

    /// May change the zeros of a new object for which the test case has no contents.
    fn fill(&mut self, source: Source, contents: &mut [u8]);
}

/// The reading position in one stream.
#[derive(Clone)]
struct Cursor {
    planned: Stream,
    /// The bytes of the values that the run has got.
    taken: Vec<u8>,
    input: InputId,
}

/// The choices of the current run.
#[derive(Clone, Default)]
pub(crate) struct Choices {
    /// What the values of each edge mean, by its index.
    sources: Rc<[Source]>,
    pub(crate) generator: Option<Rc<RefCell<dyn Generator>>>,
    cursors: Vec<Cursor>,
    positions: FxHashMap<StreamId, usize>,
    /// The number of objects that each edge has created.
    objects: FxHashMap<EdgeId, u32>,
}

impl Choices {
    pub(crate) fn new(module: &Module) -> Self {
        let leaving = module.graph.leaving();
        let sources = module.graph.edges.iter().map(|edge| source_of(module, &leaving, edge));
        Self { sources: sources.collect(), ..Self::default() }
    }

    /// The streams of the values that the run has got, in the order of their names.
    pub(crate) fn taken(&self) -> Vec<Stream> {
        let taken = |it: &Cursor| Stream { bytes: it.taken[..].into(), ..it.planned };
        let mut streams = Vec::from_iter(self.cursors.iter().map(taken));
        streams.sort_by_key(|stream| stream.id);
        streams
    }

    /// The total size in bytes of the values that the run has got.
    pub(crate) fn size(&self) -> usize {
        self.cursors.iter().map(|cursor| cursor.taken.len()).sum()
    }
}

fn source_of(module: &Module, leaving: &Adjacency, edge: &Edge) -> Source {
    let (var, origin) = match &edge.op {
        Op::Havoc { var, origin } => (&module.vars[var.index()], origin),
        Op::Alloc { kind, .. } if kind.is_supplied() => return Source::Buffer,
        _ => return Source::Uninitialised,
    };
    // An assumption is a branch whose second side leads nowhere.
    let is_assumed = || match *leaving.of(edge.dst.index()) {
        [_, second] => leaving.of(module.graph.edges[second as usize].dst.index()).is_empty(),
        _ => false,
    };
    match origin {
        HavocOrigin::Nondet { function } if Choice::of(function).is_some_and(Choice::is_fault) => {
            Source::Fault
        }
        HavocOrigin::External(External::SignalArrives | External::Deviation) => Source::Fault,
        HavocOrigin::External(External::Interrupt(_)) => Source::Interrupt,
        HavocOrigin::Unmodelled { .. } if var.truth && is_assumed() => Source::Assumed,
        _ if var.truth => Source::Truth,
        _ if var.float.is_some() => Source::Float,
        _ if var.ty.bits == 8 => Source::Buffer,
        _ => Source::Number,
    }
}

impl Call<'_> {
    /// The position of the cursor of a stream. The cursor is created at its first use.
    fn cursor(&mut self, id: StreamId, source: Source, value_size: usize) -> usize {
        if let Some(&position) = self.libc.choices.positions.get(&id) {
            return position;
        }
        self.machine.charge(STREAM_WORK);
        let input = self.libc.note_contents(Part::Stream(id));
        let Libc { case, choices, .. } = &mut *self.libc;
        let bytes = case.stream(id).map(|stream| stream.bytes.clone()).unwrap_or_default();
        let planned = Stream { id, source, value_size, bytes };
        choices.positions.insert(id, choices.cursors.len());
        choices.cursors.push(Cursor { planned, taken: Vec::new(), input });
        choices.cursors.len() - 1
    }

    /// The next value of the type `ty` for an `edge`.
    pub(crate) fn choose(&mut self, edge: EdgeId, ty: IntTy) -> u64 {
        let (source, size) = (self.libc.choices.sources[edge.index()], ty.bits as usize / 8);
        let mut context = FxHasher::default();
        if source == Source::Buffer {
            for call in self.machine.call_stack().skip(1).take(CONTEXT_DEPTH) {
                self.machine.code().span(call).start.hash(&mut context);
            }
        }
        let id = StreamId { edge: edge.index() as u32, context: context.finish() as u32 };
        let position = self.cursor(id, source, size);
        let Libc { choices, observations, .. } = &mut *self.libc;
        let Cursor { planned, taken, input } = &mut choices.cursors[position];
        let offset = taken.len();
        let mut value = match &choices.generator {
            Some(generator) => generator.borrow_mut().value(planned, ty, planned.value_at(offset)),
            None => planned.value_at(offset).unwrap_or(0),
        };
        if matches!(source, Source::Truth | Source::Interrupt) {
            value = u64::from(value != 0);
        }
        taken.extend_from_slice(&value.to_le_bytes()[..size]);
        if matches!(source, Source::Buffer | Source::Number | Source::Truth) {
            self.machine.notify(Event::Returns { input: *input, offset, bytes: &taken[offset..] });
        }
        if observations.is_detailed {
            observations.choices.push((edge, ty.wrap(value.into())));
        }
        value
    }

    /// Chooses the initial contents of the object at `address`, which an `edge` has just created.
    pub(crate) fn choose_contents(&mut self, edge: EdgeId, address: Address) -> Result<(), Stop> {
        let source = self.libc.choices.sources[edge.index()];
        let limit = if source == Source::Buffer { SUPPLIED_OBJECTS } else { UNINITIALISED_OBJECTS };
        let earlier_objects = self.libc.choices.objects.entry(edge).or_default();
        if *earlier_objects == limit {
            return Ok(());
        }
        let id = StreamId { edge: edge.index() as u32, context: *earlier_objects };
        *earlier_objects += 1;
        let Some((_, size, _)) = self.machine.memory.extent(address) else { return Ok(()) };
        let position = self.cursor(id, source, 1);
        let choices = &mut self.libc.choices;
        let Cursor { planned, taken, input } = &mut choices.cursors[position];
        taken.extend_from_slice(&planned.bytes);
        taken.resize(taken.len().max(CONTENTS_SIZE).min(size as usize), 0);
        if let Some(generator) = choices.generator.as_ref().filter(|_| planned.bytes.is_empty()) {
            generator.borrow_mut().fill(source, taken);
        }
        self.machine.memory.write(address, taken)?;
        self.machine.notify(Event::Read { input: *input, offset: 0, bytes: taken, to: address });
        Ok(())
    }
}

// SPDX-License-Identifier: Apache-2.0
//! The inputs of a run: those of a test case, and random ones where that has none.

use std::rc::Rc;
use std::sync::Arc;

use cfa::ir::{FloatTy, Op};
use cfa::{EdgeId, IntTy, MAX_ARGC, Program};
use cfa_interp::{InputRequest, Inputs};
use cfa_replay::RunInputs;
use rand::prelude::*;
use rand_pcg::Pcg64Mcg;
use rustc_hash::FxHashMap;

use super::dictionary::{Dictionary, small};
use super::test_case::{Position, Source, TestCase};
use super::text::Text;

/// The maximum number of inputs of a run.
const MAX_INPUTS: usize = 1 << 21;
/// The initial capacity of the vectors that record the inputs of a run.
const USUAL_INPUTS: usize = 1 << 7;
/// The maximum number of allocations whose initial contents are part of the test case.
const MAX_ALLOCATIONS: usize = 1 << 12;
/// A test case holds at most this many initial bytes of an allocated object.
const MAX_BUFFER: u64 = 1 << 12;
/// The bytes that a test case reserves for each of the strings that one edge allocates, such as the
/// strings of `argv`.
const STRING_BYTES: u64 = 1 << 7;
/// The usual bound of `argc`.
const FEW_ARGUMENTS: i128 = 8;

/// Every `SWEEP`-th run gives all inputs the same value, counting up from 0.
const SWEEP: u64 = 8;
/// Inverse fault probabilities of successive runs. Most inject none, as a fault ends a run early.
const FAULTS: [usize; 9] = [0, 2, 0, 0, 16, 0, 0, 256, 0];
/// The probabilities of an interrupt, in 128ths; each run uses one entry. With `None`, interrupts
/// are chosen like any other input. Frequent interrupts keep every buffer full, and so hide most
/// states, but only long bursts of interrupts let a timeout expire.
const INTERRUPTS: [Option<u32>; 7] = [None, Some(16), Some(4), Some(2), Some(1), None, Some(127)];
const EXTREME_FLOATS: [f64; 8] =
    [0.0, -0.0, f64::MAX, f64::MIN_POSITIVE, f64::INFINITY, f64::NEG_INFINITY, f64::NAN, 5e-324];

/// A distribution of input values.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Distribution {
    /// Always the same number.
    Same(i128),
    /// From -4 to 15.
    Small,
    /// 0 or 1.
    Bit,
    /// 0 with probability 1/n, otherwise 1; drives nondeterministic loops through many iterations.
    Rarely(usize),
    /// From -128 to 1023.
    Medium,
    /// A constant of the program or one of its neighbours.
    Constant,
    /// Boundary values of the type.
    Extreme,
    /// Random bits; half of the integers are also of random length.
    Any,
    /// One more than last time.
    Counting,
    /// One less than last time.
    CountingDown,
}

/// The distributions of the initial seed runs.
const SEEDS: [Distribution; 15] = [
    Distribution::Same(0),
    Distribution::Same(1),
    Distribution::Same(-1),
    Distribution::Same(2),
    Distribution::Bit,
    Distribution::Small,
    Distribution::Rarely(1 << 7),
    Distribution::Rarely(1 << 11),
    Distribution::Rarely(1 << 13),
    Distribution::Rarely(1 << 15),
    Distribution::Counting,
    Distribution::CountingDown,
    Distribution::Extreme,
    Distribution::Constant,
    Distribution::Any,
];

/// How distributions are assigned to the inputs of a run.
#[derive(Clone, Copy, Debug)]
enum Strategy {
    /// One distribution for all inputs.
    Uniform(Distribution),
    /// One distribution for each input edge.
    PerEdge,
    /// A new distribution for each input.
    Mixed,
    /// The characters that the library reads form a text, and its other inputs are the same at each
    /// edge, so that a line is not cut short.
    Text,
}

/// What the generators of all runs know about the program.
pub(super) struct Vocabulary {
    pub(super) program: Arc<Program>,
    pub(super) dictionary: Dictionary,
    /// The kind of input that each edge reads, indexed by edge.
    pub(super) sources: Vec<Source>,
    /// The result of [`reads_text`].
    pub(super) reads_text: bool,
}

/// Whether a program gets characters from the library or from its arguments.
pub(super) fn reads_text(program: &Program, sources: &[Source]) -> bool {
    program.edges.iter().zip(sources).any(|(edge, &source)| match edge.op {
        Op::Alloc { kind, .. } => kind.is_supplied(),
        Op::Havoc { .. } => source == Source::Bytes && !program.is_users(edge.span),
        _ => false,
    })
}

/// An allocated object.
struct Allocation {
    edge: EdgeId,
    address: u64,
    size: u64,
    /// For a string from the environment, the number of strings that the same edge has allocated
    /// before.
    string: Option<u64>,
}

/// Generates and records the inputs of one run.
pub(super) struct InputGenerator {
    vocabulary: Rc<Vocabulary>,
    random: Pcg64Mcg,
    strategy: Strategy,
    /// The inverse probability that a library call fails; 0 for never.
    fault_one_in: usize,
    /// One of [`INTERRUPTS`].
    interrupt_rate: Option<u32>,
    by_edge: FxHashMap<EdgeId, Distribution>,
    text: Text,
    /// The number of strings that each edge has allocated.
    strings: FxHashMap<EdgeId, u64>,
    /// The number of inputs that may be taken from the test case.
    prefix: usize,
    /// Each input taken from the test case is mutated with probability `1 / change_one_in`; 0 for
    /// never.
    change_one_in: usize,
    /// The objects that the run has allocated, in the order of their addresses.
    allocations: Vec<Allocation>,
    /// The inputs that are planned, overwritten by those that the run has read.
    pub(super) case: TestCase,
    /// Where the answer to each request is in the test case.
    pub(super) positions: Vec<Option<Position>>,
    /// The values in the order of the run.
    pub(super) values: Vec<(EdgeId, i128)>,
    /// The values of uninitialised memory, by address.
    pub(super) bytes: Vec<(u64, u8)>,
    /// Whether this run has injected a failure of a library call or the arrival of a signal.
    pub(super) has_fault: bool,
    /// How many of the values are unmodelled.
    pub(super) unmodelled: usize,
}

impl InputGenerator {
    /// The generator for run `number`: a seed run, a sweep, or a random strategy.
    pub(super) fn new(vocabulary: &Rc<Vocabulary>, number: u64, mut random: Pcg64Mcg) -> Self {
        let strategy = match SEEDS.get(number as usize) {
            Some(distribution) => Strategy::Uniform(*distribution),
            None if Self::sweeps(number) => {
                Strategy::Uniform(Distribution::Same(i128::from(number / SWEEP)))
            }
            None if vocabulary.reads_text && random.random_range(0..3) == 0 => Strategy::Text,
            None => match random.random_range(0..8) {
                0 | 1 => Strategy::Uniform(distribution(&mut random)),
                2..=4 => Strategy::PerEdge,
                _ => Strategy::Mixed,
            },
        };
        let faults = if number < Self::SEEDS { 0 } else { FAULTS[number as usize % FAULTS.len()] };
        let interrupt_rate = INTERRUPTS[number as usize % INTERRUPTS.len()];
        let empty = Self::replaying(vocabulary, TestCase::default(), random);
        Self { strategy, fault_one_in: faults, interrupt_rate, ..empty }
    }

    /// A generator that takes its inputs from `case`, and generates random ones where `case` has
    /// none.
    pub(super) fn replaying(vocabulary: &Rc<Vocabulary>, case: TestCase, random: Pcg64Mcg) -> Self {
        Self {
            vocabulary: Rc::clone(vocabulary),
            random,
            strategy: Strategy::Mixed,
            fault_one_in: 0,
            interrupt_rate: None,
            by_edge: FxHashMap::default(),
            text: Text::default(),
            strings: FxHashMap::default(),
            prefix: usize::MAX,
            change_one_in: 0,
            allocations: Vec::new(),
            case,
            positions: Vec::with_capacity(USUAL_INPUTS),
            values: Vec::with_capacity(USUAL_INPUTS),
            bytes: Vec::new(),
            has_fault: false,
            unmodelled: 0,
        }
    }

    /// The number of seed runs.
    pub(super) const SEEDS: u64 = SEEDS.len() as u64;

    /// Whether run `number` belongs to the *sweep*: the runs that give all inputs the same value,
    /// counting up from 0.
    pub(super) fn sweeps(number: u64) -> bool {
        number % SWEEP == SWEEP - 1
    }

    /// Makes this generator produce a mutant of `parent`, by either regenerating a random suffix or
    /// changing some of the values.
    pub(super) fn mutating(mut self, parent: &TestCase) -> Self {
        let length = parent.values();
        self.case = parent.clone();
        if self.random.random_range(0..2) == 0 {
            self.prefix = self.random.random_range(0..=length);
        } else {
            self.change_one_in = [2, 4, 16, length.max(2)][self.random.random_range(0..4usize)];
        }
        self
    }

    /// What the run has read, with the addresses of its allocations.
    pub(super) fn read(&self) -> RunInputs {
        let placed = self.allocations.iter().filter(|object| object.address != u64::MAX);
        let addresses = placed.map(|object| (object.edge, object.address.into()));
        RunInputs {
            values: self.values.iter().copied().chain(addresses).collect(),
            memory: self.bytes.iter().copied().collect(),
        }
    }

    /// Whether the run read any input, or chose an unmodelled value.
    pub(super) fn read_input(&self) -> bool {
        !self.values.is_empty() || !self.bytes.is_empty()
    }

    /// Whether all that the run read are unmodelled values.
    pub(super) fn read_only_unmodelled(&self) -> bool {
        self.unmodelled == self.values.len() && self.bytes.is_empty()
    }

    /// Whether the next input is taken from the test case.
    fn keeps_next(&mut self) -> bool {
        self.positions.len() < self.prefix
            && (self.change_one_in == 0 || self.random.random_range(0..self.change_one_in) != 0)
    }

    /// A random value for an edge.
    fn generate(&mut self, edge: EdgeId, source: Source, ty: IntTy) -> i128 {
        if source == Source::Fault {
            let one_in = self.fault_one_in;
            return i128::from(one_in != 0 && self.random.random_range(0..one_in) == 0);
        }
        if let (Source::Interrupt, Some(rate)) = (source, self.interrupt_rate) {
            return i128::from(self.random.random_ratio(rate, 128));
        }
        if source == Source::Assumed {
            return 1;
        }
        if let Some(value) = self.textual(edge, source) {
            return ty.wrap(value);
        }
        match (source, self.choose(edge, ty)) {
            (Source::ArgumentCount, value) => value.rem_euclid(MAX_ARGC as i128),
            (Source::Truth | Source::Interrupt, ..0 | 2..) => self.random.random_range(0..2),
            (_, value) => value,
        }
    }

    /// The value of an input of the library under [`Strategy::Text`].
    fn textual(&mut self, edge: EdgeId, source: Source) -> Option<i128> {
        let (random, Vocabulary { program, dictionary, .. }) =
            (&mut self.random, &*self.vocabulary);
        let value = match source {
            _ if !matches!(self.strategy, Strategy::Text) => return None,
            Source::ArgumentCount => return Some(random.random_range(1..=FEW_ARGUMENTS)),
            Source::Uninitialised => return Some(random.random_range(0..STRING_BYTES).into()),
            _ if program.is_users(program.edge(edge).span) => return None,
            Source::Bytes => return Some(self.text.next(dictionary, random).into()),
            Source::Truth => random.random_range(0..2),
            _ => random.random_range(0..STRING_BYTES).into(),
        };
        let same = *self.by_edge.entry(edge).or_insert(Distribution::Same(value));
        Some(self.integer(same, IntTy::INT))
    }

    /// The recorded allocation of this run that contains `address`, if any.
    fn object(&self, address: u64) -> Option<&Allocation> {
        let below = self.allocations.partition_point(|object| object.address <= address);
        self.allocations[..below].last().filter(|object| address - object.address < object.size)
    }

    /// The position in the test case of the uninitialised byte at `address`, and the end of the
    /// bytes that the test case holds for the same object.
    fn locate(&self, address: u64) -> Option<(Position, u64)> {
        let object = self.object(address)?;
        let (start, room) =
            object.string.map_or((0, MAX_BUFFER), |at| (at * STRING_BYTES, STRING_BYTES));
        let (index, end) =
            (start + address - object.address, (start + object.size.min(room)).min(MAX_BUFFER));
        (index < end).then_some((Position { edge: object.edge, index: index as usize }, end))
    }

    fn choose(&mut self, edge: EdgeId, ty: IntTy) -> i128 {
        let (random, Vocabulary { program, dictionary, .. }) =
            (&mut self.random, &*self.vocabulary);
        let distribution = match self.strategy {
            Strategy::Uniform(distribution) => distribution,
            Strategy::Mixed | Strategy::Text => distribution(random),
            Strategy::PerEdge => {
                *self.by_edge.entry(edge).or_insert_with(|| match random.random_range(0..6) {
                    0 | 1 => Distribution::Same(small(random)),
                    // The worst case of a loop often needs the same input in every iteration.
                    2 => Distribution::Same(dictionary.integer(random)),
                    _ => distribution(random),
                })
            }
        };
        let float = match &program.edge(edge).op {
            Op::Havoc { var, .. } => program.var(*var).float,
            _ => None,
        };
        match float {
            Some(float) => self.float(distribution, float),
            None => self.integer(distribution, ty),
        }
    }

    fn integer(&mut self, distribution: Distribution, ty: IntTy) -> i128 {
        let (random, count) = (&mut self.random, self.values.len() as i128 + 1);
        let value = match distribution {
            Distribution::Same(value) => value,
            Distribution::Small => small(random),
            Distribution::Bit => random.random_range(0..2usize) as i128,
            Distribution::Medium => random.random_range(0..1152usize) as i128 - 128,
            Distribution::Rarely(one_in) => i128::from(random.random_range(0..one_in) > 0),
            Distribution::Constant => self.vocabulary.dictionary.integer(random),
            Distribution::Extreme => match random.random_range(0..6) {
                0 => ty.max() - 1,
                1 => ty.min() + 1,
                2 | 3 => ty.max(),
                _ => ty.min(),
            },
            Distribution::Any => {
                let unused = random.random_range(0..2 * ty.bits).saturating_sub(ty.bits);
                i128::from(random.next_u64() >> (64 - ty.bits + unused))
            }
            Distribution::Counting => count,
            Distribution::CountingDown => -count,
        };
        ty.wrap(value)
    }

    fn float(&mut self, distribution: Distribution, ty: FloatTy) -> i128 {
        let (random, count) = (&mut self.random, self.values.len() as i128 + 1);
        let value = match distribution {
            Distribution::Same(value) => value as f64,
            Distribution::Rarely(one_in) => f64::from(u8::from(random.random_range(0..one_in) > 0)),
            Distribution::Small | Distribution::Bit => {
                [-1.0, 0.0, 0.5, 1.0, 2.0, -0.5, 1.5, 10.0][random.random_range(0..8usize)]
            }
            Distribution::Medium => {
                (random.next_u64() >> 11) as f64 / (1u64 << 53) as f64 * 200.0 - 100.0
            }
            Distribution::Constant => match self.vocabulary.dictionary.doubles.len() {
                0 => small(random) as f64,
                n => {
                    let value = self.vocabulary.dictionary.doubles[random.random_range(0..n)];
                    [value, value, value.next_up(), value.next_down(), -value]
                        [random.random_range(0..5usize)]
                }
            },
            Distribution::Extreme => EXTREME_FLOATS[random.random_range(0..8usize)],
            Distribution::Any => f64::from_bits(random.next_u64()),
            Distribution::Counting => count as f64,
            Distribution::CountingDown => -count as f64,
        };
        match ty {
            FloatTy::F32 => i128::from((value as f32).to_bits()),
            FloatTy::F64 => i128::from(value.to_bits()),
        }
    }
}

impl Inputs for InputGenerator {
    fn value(&mut self, InputRequest { edge, .. }: InputRequest, ty: IntTy) -> Option<i128> {
        if self.values.len() >= MAX_INPUTS {
            return None;
        }
        let (source, keeps) = (self.vocabulary.sources[edge.index()], self.keeps_next());
        let stream = self.case.stream(edge, source);
        let index = stream.used;
        stream.used += 1;
        let value = match stream.values.get(index) {
            Some(&value) if keeps => ty.wrap(value.into()),
            _ => {
                let value = self.generate(edge, source, ty);
                set(&mut self.case.stream(edge, source).values, index, value as u64);
                value
            }
        };
        self.unmodelled += usize::from(cfa_interp::is_unmodelled(&self.vocabulary.program, edge));
        self.has_fault |= source == Source::Fault && value != 0;
        self.positions.push(Some(Position { edge, index }));
        self.values.push((edge, value));
        Some(value)
    }

    fn byte(&mut self, _request: InputRequest, address: u64) -> Option<u8> {
        if self.bytes.len() >= MAX_INPUTS {
            return None;
        }
        let mut byte = match self.random.random_range(0..4) {
            0 => self.random.next_u64() as u8,
            1 => 1,
            _ => 0,
        };
        if let Some(string) = self.object(address).filter(|object| object.string.is_some()) {
            if string.address == address {
                self.text.restart();
            }
            byte = self.text.next(&self.vocabulary.dictionary, &mut self.random);
        }
        let (place, keeps) = (self.locate(address), self.keeps_next());
        if let Some((Position { edge, index }, size)) = place {
            let stream = self.case.stream(edge, Source::Bytes);
            stream.used = stream.used.max(size as usize);
            match stream.values.get(index) {
                Some(&value) if keeps => byte = value as u8,
                _ => set(&mut stream.values, index, byte.into()),
            }
        }
        self.positions.push(place.map(|(position, _)| position));
        self.bytes.push((address, byte));
        Some(byte)
    }

    fn address(&mut self, request: InputRequest, size: u64) -> Option<u64> {
        if self.allocations.len() < MAX_ALLOCATIONS {
            let (edge, mut string) = (request.edge, None);
            if let Op::Alloc { kind, .. } = self.vocabulary.program.edge(edge).op
                && kind.is_supplied()
            {
                let count = self.strings.entry(edge).or_default();
                string = Some(*count);
                *count += 1;
            }
            self.allocations.push(Allocation { edge, address: u64::MAX, size, string });
        }
        None
    }

    fn allocated(&mut self, _request: InputRequest, address: u64) {
        if let Some(object) = self.allocations.last_mut() {
            object.address = object.address.min(address);
        }
    }
}

/// Sets an element, after filling any gap before it with zeros.
fn set(values: &mut Vec<u64>, index: usize, value: u64) {
    values.resize(values.len().max(index + 1), 0);
    values[index] = value;
}

fn distribution(random: &mut Pcg64Mcg) -> Distribution {
    match random.random_range(0..16) {
        0..=3 => Distribution::Small,
        4 | 5 => Distribution::Bit,
        6 => Distribution::Medium,
        7..=11 => Distribution::Constant,
        12 | 13 => Distribution::Extreme,
        14 => Distribution::Any,
        _ if random.random_range(0..2) == 0 => Distribution::CountingDown,
        _ => Distribution::Counting,
    }
}

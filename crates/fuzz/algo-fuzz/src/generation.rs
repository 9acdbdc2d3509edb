// SPDX-License-Identifier: Apache-2.0
//! Random nondeterministic values, for the choices that a test case lacks.
//!
//! The values of one run are related, since a bug often needs the same value in each iteration of a
//! loop, or one that counts up. So each run has a *strategy*, which assigns distributions to its choices.

use std::collections::BTreeSet;

use cfa::{ExprKind, IntTy, Module, Op};
use concrete_libc::Generator;
use rand::prelude::*;
use rand_pcg::Pcg64Mcg;
use rustc_hash::{FxHashMap, FxHashSet};
use test_case::{Source, Stream, StreamId};

/// The maximum number of constants of each type that are taken from the program.
const MAX_CONSTANTS: usize = 2000;
/// Every `SWEEP`-th run gives all choices the same value, counting up from 0.
const SWEEP: u64 = 8;
/// The first runs inject no fault, since a counterexample without one is more convincing.
const RUNS_WITHOUT_FAULTS: u64 = 256;
/// Inverse fault probabilities of successive runs. Most inject none, as a fault ends a run early.
const FAULTS: [usize; 9] = [0, 2, 0, 0, 16, 0, 0, 256, 0];
/// The probabilities of an interrupt, in 128ths; each run uses one entry. With `None`, interrupts
/// are chosen like any other value. Frequent interrupts keep every buffer full, and so hide most
/// states, but only long bursts of interrupts let a timeout expire.
const INTERRUPTS: [Option<u32>; 7] = [None, Some(16), Some(4), Some(2), Some(1), None, Some(127)];
const SMALL_FLOATS: [f64; 8] = [-1.0, 0.0, 0.5, 1.0, 2.0, -0.5, 1.5, 10.0];
const EXTREME_FLOATS: [f64; 8] =
    [0.0, -0.0, f64::MAX, f64::MIN_POSITIVE, f64::INFINITY, f64::NEG_INFINITY, f64::NAN, 5e-324];

/// A distribution of values.
#[derive(Clone, Copy)]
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
    /// The number of the choice in its run, times this factor.
    Counting(i128),
}

/// The distributions of the first runs.
const OPENING: [Distribution; 15] = [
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
    Distribution::Counting(1),
    Distribution::Counting(-1),
    Distribution::Extreme,
    Distribution::Constant,
    Distribution::Any,
];

/// How distributions are assigned to the choices of a run.
#[derive(Clone, Copy, Default)]
enum Assignment {
    /// One distribution for all choices.
    Uniform(Distribution),
    /// One distribution for each stream.
    PerStream,
    /// A new distribution for each choice.
    #[default]
    Mixed,
}

/// How the values of one run are generated. By default, the values of the test case stay.
#[derive(Default)]
struct Strategy {
    assignment: Assignment,
    by_stream: FxHashMap<StreamId, Distribution>,
    /// The inverse probability of a [`Source::Fault`]; 0 for never.
    fault_one_in: usize,
    /// One of [`INTERRUPTS`].
    interrupt_rate: Option<u32>,
    /// The number of choices after which the test case is ignored.
    kept_prefix: Option<usize>,
    /// The inverse probability that a value of the test case is replaced; 0 for never.
    change_one_in: usize,
    /// The number of choices so far.
    choices: usize,
}

pub(crate) struct RandomValues {
    random: Pcg64Mcg,
    /// The constants in the conditions and in the assigned values of the program.
    integers: Vec<i128>,
    floats: Vec<f64>,
    strategy: Strategy,
    /// The number of runs that have ended.
    runs: u64,
}

impl RandomValues {
    /// The number of runs with a fixed strategy, which come first.
    pub(crate) const OPENING_RUNS: u64 = OPENING.len() as u64;

    pub(crate) fn new(module: &Module, random: Pcg64Mcg) -> Self {
        let (mut pending, mut conditions) = (Vec::new(), Vec::new());
        for edge in module.reachable_edges().into_iter().map(|at| &module.graph.edges[at]) {
            match edge.op {
                Op::Assume { cond, .. } => conditions.push(cond),
                Op::Assign { .. } | Op::Object(_) => pending.extend(edge.op.operands()),
                _ => {}
            }
        }
        // Conditions are on top of the stack: they take priority if there are too many constants.
        pending.append(&mut conditions);
        let (mut integers, mut floats) = (BTreeSet::new(), BTreeSet::new());
        let (exprs, mut seen) = (&module.exprs, FxHashSet::default());
        while let Some(id) = pending.pop() {
            match exprs.get(id).kind {
                ExprKind::Const(value) if integers.len() < MAX_CONSTANTS => {
                    integers.insert(value);
                }
                ExprKind::FloatCmp(_, format, ..) | ExprKind::Float(_, format, ..)
                    if floats.len() < MAX_CONSTANTS =>
                {
                    let constants = exprs.operands(id).filter_map(|it| exprs.as_const(it));
                    floats.extend(constants.map(|bits| format.decode(bits).to_bits()));
                }
                _ => {}
            }
            pending.extend(exprs.operands(id).filter(|&operand| seen.insert(operand)));
        }
        Self {
            random,
            integers: integers.into_iter().collect(),
            floats: floats.into_iter().map(f64::from_bits).collect(),
            strategy: Strategy::default(),
            runs: 0,
        }
    }

    /// Ends a run. Unless it is planned otherwise, the next one keeps the values of its test case.
    pub(crate) fn end_run(&mut self) {
        self.runs += 1;
        self.strategy = Strategy::default();
    }

    /// Chooses the strategy of the run with this `number` among those that start from nothing.
    pub(crate) fn plan_run(&mut self, number: u64) {
        let assignment = match OPENING.get(number as usize) {
            Some(&distribution) => Assignment::Uniform(distribution),
            None if number % SWEEP == SWEEP - 1 => {
                Assignment::Uniform(Distribution::Same((number / SWEEP).into()))
            }
            None => self.any_assignment(),
        };
        self.strategy = Strategy {
            assignment,
            fault_one_in: FAULTS[number as usize % FAULTS.len()],
            interrupt_rate: INTERRUPTS[number as usize % INTERRUPTS.len()],
            ..Strategy::default()
        };
    }

    /// Lets the next run replace a suffix, or some, of the `length` values of its test case.
    pub(crate) fn plan_mutant(&mut self, length: usize) {
        self.strategy = Strategy {
            assignment: self.any_assignment(),
            fault_one_in: self.one_of(FAULTS),
            interrupt_rate: self.one_of(INTERRUPTS),
            ..Strategy::default()
        };
        if self.random.random() {
            self.strategy.kept_prefix = Some(self.random.random_range(0..=length));
        } else {
            self.strategy.change_one_in = self.one_of([2, 4, 16, length.max(2)]);
        }
    }

    fn one_of<T: Copy, const N: usize>(&mut self, items: [T; N]) -> T {
        items[self.random.random_range(0..N)]
    }

    /// True with the probability `1 / count`, and never if `count` is 0.
    fn one_in(&mut self, count: usize) -> bool {
        count != 0 && self.random.random_range(0..count) == 0
    }

    fn any_assignment(&mut self) -> Assignment {
        match self.random.random_range(0..8) {
            0..2 => Assignment::Uniform(self.any_distribution()),
            2..5 => Assignment::PerStream,
            _ => Assignment::Mixed,
        }
    }

    fn any_distribution(&mut self) -> Distribution {
        match self.random.random_range(0..16) {
            0..4 => Distribution::Small,
            4..6 => Distribution::Bit,
            6 => Distribution::Medium,
            7..12 => Distribution::Constant,
            12..14 => Distribution::Extreme,
            14 => Distribution::Any,
            _ => Distribution::Counting(self.one_of([1, -1])),
        }
    }

    fn distribution_of(&mut self, stream: StreamId, ty: IntTy) -> Distribution {
        match (self.strategy.assignment, self.strategy.by_stream.get(&stream)) {
            (Assignment::Uniform(distribution), _) | (_, Some(&distribution)) => distribution,
            (Assignment::Mixed, None) => self.any_distribution(),
            (Assignment::PerStream, None) => {
                let distribution = match self.random.random_range(0..6) {
                    0..2 => Distribution::Same(self.integer(Distribution::Small, ty)),
                    // The worst case of a loop often needs the same value in every iteration.
                    2 => Distribution::Same(self.integer(Distribution::Constant, ty)),
                    _ => self.any_distribution(),
                };
                self.strategy.by_stream.insert(stream, distribution);
                distribution
            }
        }
    }

    fn integer(&mut self, distribution: Distribution, ty: IntTy) -> i128 {
        match distribution {
            Distribution::Same(value) => value,
            Distribution::Constant if let Some(&value) = self.integers.choose(&mut self.random) => {
                value + self.one_of([0, 0, 0, 1, -1])
            }
            Distribution::Small | Distribution::Constant => {
                self.random.random_range(-4..16i32).into()
            }
            Distribution::Bit => self.one_in(2).into(),
            Distribution::Medium => self.random.random_range(-128..1024i32).into(),
            Distribution::Rarely(count) => (!self.one_in(count)).into(),
            Distribution::Extreme => {
                self.one_of([ty.max() - 1, ty.min() + 1, ty.max(), ty.max(), ty.min(), ty.min()])
            }
            Distribution::Any => {
                let unused = self.random.random_range(0..2 * ty.bits).saturating_sub(ty.bits);
                (self.random.next_u64() >> (64 - ty.bits + unused)).into()
            }
            Distribution::Counting(factor) => factor * self.strategy.choices as i128,
        }
    }

    fn float(&mut self, distribution: Distribution) -> f64 {
        match distribution {
            Distribution::Constant if let Some(&value) = self.floats.choose(&mut self.random) => {
                self.one_of([value, value, value.next_up(), value.next_down(), -value])
            }
            Distribution::Small | Distribution::Bit => self.one_of(SMALL_FLOATS),
            Distribution::Medium => self.random.random_range(-100.0..100.0),
            Distribution::Extreme => self.one_of(EXTREME_FLOATS),
            Distribution::Any => f64::from_bits(self.random.next_u64()),
            _ => self.integer(distribution, IntTy::INT) as f64,
        }
    }
}

impl Generator for RandomValues {
    fn value(&mut self, stream: &Stream, ty: IntTy, planned: Option<u64>) -> u64 {
        self.strategy.choices += 1;
        if stream.source == Source::Fault && self.runs < RUNS_WITHOUT_FAULTS {
            return 0;
        }
        let Strategy { kept_prefix, change_one_in, fault_one_in, interrupt_rate, choices, .. } =
            self.strategy;
        if let Some(value) = planned
            && kept_prefix.is_none_or(|length| choices <= length)
            && !self.one_in(change_one_in)
        {
            return value;
        }
        let distribution = match (stream.source, interrupt_rate) {
            (Source::Fault, _) => return self.one_in(fault_one_in).into(),
            (Source::Assumed, _) => return 1,
            (Source::Interrupt, Some(rate)) => return self.random.random_ratio(rate, 128).into(),
            _ => self.distribution_of(stream.id, ty),
        };
        match stream.source {
            Source::Float if ty.bits == 32 => (self.float(distribution) as f32).to_bits().into(),
            Source::Float => self.float(distribution).to_bits(),
            Source::Truth | Source::Interrupt => match self.integer(distribution, ty) {
                bit @ 0..=1 => bit as u64,
                _ => self.one_in(2).into(),
            },
            _ => self.integer(distribution, ty) as u64,
        }
    }

    fn fill(&mut self, source: Source, contents: &mut [u8]) {
        match self.random.random_range(0..8) {
            0 => self.random.fill_bytes(contents),
            1 => contents.fill_with(|| self.one_of([0, 0, 0, 1])),
            2..6 if source == Source::Buffer => contents.fill(b'a'),
            _ => {}
        }
    }
}

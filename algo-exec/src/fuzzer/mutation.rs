// SPDX-License-Identifier: Apache-2.0
//! Input generation and mutation for the fuzzer.

use std::rc::Rc;
use std::sync::Arc;

use cfa::ir::{FloatTy, HavocOrigin, Op};
use cfa::{Choice, EdgeId, IntTy, MAX_ARGC, Program};
use cfa_interp::{InputRequest, Inputs};
use rand::prelude::*;
use rand_pcg::Pcg64Mcg;
use rustc_hash::FxHashMap;

use super::dictionary::{Dictionary, small};

/// The maximum number of inputs of a run.
const MAX_INPUTS: usize = 1 << 21;

/// Every `SWEEP`-th run gives all inputs the same value, counting up from 0.
const SWEEP: u64 = 8;
/// Inverse fault probabilities of successive runs. Most inject none, as a fault ends a run early.
const FAULTS: [usize; 9] = [0, 2, 0, 0, 16, 0, 0, 256, 0];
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
    /// One per input edge.
    PerEdge,
    /// A new one for each input.
    Mixed,
}

/// Generates and records the inputs of one run.
pub(crate) struct InputGenerator {
    program: Arc<Program>,
    dictionary: Rc<Dictionary>,
    random: Pcg64Mcg,
    strategy: Strategy,
    /// The inverse probability that a library call fails; 0 for never.
    fault_one_in: usize,
    by_edge: FxHashMap<EdgeId, Distribution>,
    /// The number of inputs read so far.
    count: i128,
    /// The test vector being mutated.
    parent: Rc<[(EdgeId, i128)]>,
    /// The length of its prefix that is reused, as long as the same edges read inputs.
    prefix: usize,
    /// The inverse mutation probability of each input in the prefix; 0 for none.
    change_one_in: usize,
    /// The generated test vector.
    pub(crate) values: Vec<(EdgeId, i128)>,
    /// The values generated for uninitialised memory, by address.
    pub(crate) bytes: Vec<(u64, u8)>,
}

impl InputGenerator {
    /// The generator for run `number`: a seed run, a sweep, or a random strategy.
    pub(crate) fn new(
        program: &Arc<Program>,
        dictionary: &Rc<Dictionary>,
        number: u64,
        mut random: Pcg64Mcg,
    ) -> Self {
        let strategy = match SEEDS.get(number as usize) {
            Some(distribution) => Strategy::Uniform(*distribution),
            None if Self::sweeps(number) => {
                Strategy::Uniform(Distribution::Same(i128::from(number / SWEEP)))
            }
            None => match random.random_range(0..8) {
                0 | 1 => Strategy::Uniform(distribution(&mut random)),
                2..=4 => Strategy::PerEdge,
                _ => Strategy::Mixed,
            },
        };
        InputGenerator {
            program: Arc::clone(program),
            dictionary: Rc::clone(dictionary),
            random,
            strategy,
            fault_one_in: if number < Self::SEEDS {
                0
            } else {
                FAULTS[number as usize % FAULTS.len()]
            },
            by_edge: FxHashMap::default(),
            count: 0,
            parent: Rc::from([]),
            prefix: 0,
            change_one_in: 0,
            values: Vec::new(),
            bytes: Vec::new(),
        }
    }

    /// The number of seed runs.
    pub(crate) const SEEDS: u64 = SEEDS.len() as u64;

    /// Whether run `number` is part of the sweep.
    pub(crate) fn sweeps(number: u64) -> bool {
        number % SWEEP == SWEEP - 1
    }

    /// Derives the inputs from a corpus entry.
    pub(crate) fn mutating(mut self, parent: &Rc<[(EdgeId, i128)]>) -> Self {
        if parent.is_empty() {
            return self;
        }
        // Either regenerate a suffix or mutate individual inputs.
        self.parent = Rc::clone(parent);
        if self.random.random_range(0..2) == 0 {
            self.prefix = self.random.random_range(0..parent.len() + 1);
        } else {
            self.prefix = parent.len();
            self.change_one_in =
                [2, 4, 16, parent.len().max(2)][self.random.random_range(0..4usize)];
        }
        self
    }

    /// Whether the run read any input.
    pub(crate) fn read_input(&self) -> bool {
        !self.values.is_empty() || !self.bytes.is_empty()
    }

    /// Whether the edge initialises `argc`.
    fn is_argument_count(&self, edge: EdgeId) -> bool {
        let Op::Havoc { var, origin: HavocOrigin::Uninitialised } = &self.program.edge(edge).op
        else {
            return false;
        };
        let main = self.program.func(self.program.main);
        &*main.name == "main" && main.params.first() == Some(var)
    }

    fn choose(&mut self, edge: EdgeId, ty: IntTy) -> i128 {
        let random = &mut self.random;
        if let Op::Havoc { origin: HavocOrigin::Nondet { function }, .. } =
            &self.program.edge(edge).op
            && Choice::of(function).is_some_and(Choice::is_fault)
        {
            return i128::from(
                self.fault_one_in != 0 && random.random_range(0..self.fault_one_in) == 0,
            );
        }
        let distribution = match self.strategy {
            Strategy::Uniform(distribution) => distribution,
            Strategy::Mixed => distribution(random),
            Strategy::PerEdge => {
                *self.by_edge.entry(edge).or_insert_with(|| match random.random_range(0..6) {
                    0 | 1 => Distribution::Same(small(random)),
                    // The worst case of a loop often needs the same input in every iteration.
                    2 => Distribution::Same(self.dictionary.integer(random)),
                    _ => distribution(random),
                })
            }
        };
        let float = match &self.program.edge(edge).op {
            Op::Havoc { var, .. } => self.program.var(*var).float,
            _ => None,
        };
        match float {
            Some(float) => self.float(distribution, float),
            None => self.integer(distribution, ty),
        }
    }

    fn integer(&mut self, distribution: Distribution, ty: IntTy) -> i128 {
        let random = &mut self.random;
        let value = match distribution {
            Distribution::Same(value) => value,
            Distribution::Small => small(random),
            Distribution::Bit => random.random_range(0..2usize) as i128,
            Distribution::Medium => random.random_range(0..1152usize) as i128 - 128,
            Distribution::Rarely(one_in) => i128::from(random.random_range(0..one_in) > 0),
            Distribution::Constant => self.dictionary.integer(random),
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
            Distribution::Counting => self.count,
            Distribution::CountingDown => -self.count,
        };
        ty.wrap(value)
    }

    fn float(&mut self, distribution: Distribution, ty: FloatTy) -> i128 {
        let random = &mut self.random;
        let value = match distribution {
            Distribution::Same(value) => value as f64,
            Distribution::Rarely(one_in) => f64::from(u8::from(random.random_range(0..one_in) > 0)),
            Distribution::Small | Distribution::Bit => {
                [-1.0, 0.0, 0.5, 1.0, 2.0, -0.5, 1.5, 10.0][random.random_range(0..8usize)]
            }
            Distribution::Medium => {
                (random.next_u64() >> 11) as f64 / (1u64 << 53) as f64 * 200.0 - 100.0
            }
            Distribution::Constant => match self.dictionary.doubles.len() {
                0 => small(random) as f64,
                n => {
                    let value = self.dictionary.doubles[random.random_range(0..n)];
                    [value, value, value.next_up(), value.next_down(), -value]
                        [random.random_range(0..5usize)]
                }
            },
            Distribution::Extreme => EXTREME_FLOATS[random.random_range(0..8usize)],
            Distribution::Any => f64::from_bits(random.next_u64()),
            Distribution::Counting => self.count as f64,
            Distribution::CountingDown => -self.count as f64,
        };
        match ty {
            FloatTy::F32 => i128::from((value as f32).to_bits()),
            FloatTy::F64 => i128::from(value.to_bits()),
        }
    }
}

impl Inputs for InputGenerator {
    fn value(&mut self, asked: InputRequest, ty: IntTy) -> Option<i128> {
        let at = self.values.len();
        if at >= MAX_INPUTS {
            return None;
        }
        self.count += 1;
        let kept = match self.parent[..self.prefix].get(at) {
            Some((edge, value)) if *edge == asked.edge => (self.change_one_in == 0
                || self.random.random_range(0..self.change_one_in) != 0)
                .then_some(*value),
            Some(_) => {
                // The run has left the recorded path.
                self.prefix = 0;
                None
            }
            None => None,
        };
        let value = match kept {
            Some(value) => value,
            None => {
                let op = &self.program.edge(asked.edge).op;
                let truth = matches!(op, Op::Havoc { var, .. } if self.program.var(*var).truth);
                let mut value = self.choose(asked.edge, ty);
                if self.is_argument_count(asked.edge) {
                    value = value.rem_euclid(MAX_ARGC as i128);
                }
                if truth && value != 0 && value != 1 {
                    i128::from(self.random.random_range(0..2usize) as u64)
                } else {
                    value
                }
            }
        };
        self.values.push((asked.edge, value));
        Some(value)
    }

    fn byte(&mut self, _asked: InputRequest, addr: u64) -> Option<u8> {
        if self.bytes.len() >= MAX_INPUTS {
            return None;
        }
        let byte = match self.random.random_range(0..4) {
            0 => self.random.next_u64() as u8,
            1 => 1,
            _ => 0,
        };
        self.bytes.push((addr, byte));
        Some(byte)
    }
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

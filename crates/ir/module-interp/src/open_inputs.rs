// SPDX-License-Identifier: Apache-2.0
//! Inputs whose values are chosen only as far as an execution depends on them.
//!
//! After `int status = input();` the variable holds an *open input*, which stands for any `int`. It may be
//! copied. The test `status == 503` cannot be decided, so it raises a [`Question`]; whoever runs the program
//! narrows the values of the input to one side, and the step is tried again. One execution thus stands for all
//! values that are left. `key % 16` splits them by their remainders. This is delayed choice (Gligoric, Gvero, Lauterburg, Marinov and Khurshid,
//! *Optimizing Generation of Object Graphs in Java PathFinder*, 2009), with intervals and congruences.

use std::rc::Rc;

use cfa::firmware::External;
use cfa::{CmpOp, HavocOrigin, IntTy};
use numeric::Interval;
use steps::Cost;

/// Copying an input of an execution with threads.
const COPIED_INPUT_COST: Cost = Cost::new(60);

/// Identifies an open input of one execution. Inputs are numbered in the order in which they are
/// read.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct InputId(pub(crate) u32);

/// Where an input comes from.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Source {
    /// The environment may give the input any value.
    Environment,
    /// The input is uninitialised storage. Any value is possible, but as a pointer the value has no
    /// object.
    Uninitialised,
    /// The input is 0 in the executions that count as violations; proofs must cover the other
    /// values too.
    Reference,
    /// No violation may depend on the input.
    Unmodelled,
}

impl Source {
    pub(crate) fn of(origin: &HavocOrigin) -> Self {
        match origin {
            HavocOrigin::External(External::Interrupt(_) | External::SignalArrives)
            | HavocOrigin::Placement
            | HavocOrigin::Derivation
            | HavocOrigin::EarlyOperand
            | HavocOrigin::ForeignTarget => Self::Reference,
            HavocOrigin::Uninitialised => Self::Uninitialised,
            _ if origin.unmodelled().is_some() => Self::Unmodelled,
            _ => Self::Environment,
        }
    }
}

/// The values that an open input may still have: `low`, `low + step`, and so on up to `high`.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Values {
    low: i128,
    high: i128,
    /// The distance between two consecutive values.
    step: i128,
}

impl Values {
    fn of(Interval { low, high }: Interval) -> Self {
        Self { low, high, step: 1 }
    }

    fn range(self) -> Interval {
        Interval::new(self.low, self.high)
    }

    /// The number of values in the set.
    pub fn count(self) -> i128 {
        (self.high - self.low) / self.step + 1
    }

    /// The position, from 0, of the least value that is not negative, or else of the greatest
    /// value.
    pub fn simplest_position(self) -> i128 {
        (self.step - 1 - self.low).div_euclid(self.step).clamp(0, self.count() - 1)
    }

    /// The least value that is not negative, or else the greatest value.
    pub(crate) fn simplest(self) -> i128 {
        self.low + self.simplest_position() * self.step
    }

    /// The set with only the value at `position`, or at the nearest valid position.
    pub fn only(self, position: i128) -> Self {
        let value = self.low + position.clamp(0, self.count() - 1) * self.step;
        Self::of(Interval::constant(value))
    }

    /// The set with only `value`, or with a member near it.
    pub(crate) fn nearest(self, value: i128) -> Self {
        self.only((value - self.low) / self.step)
    }

    /// Splits the set into the values up to `bound` and the values above it. Neither part may be
    /// empty.
    fn split_at(self, bound: i128) -> [Self; 2] {
        let last = bound - (bound - self.low) % self.step;
        [Self { high: last, ..self }, Self { low: last + self.step, ..self }]
    }

    /// Splits the set into parts whose values have the same remainder modulo `modulus`.
    fn split_by(self, modulus: i128) -> Vec<Self> {
        let step = num_integer::lcm(self.step, modulus);
        let lows = (0..self.count().min(step / self.step)).map(|position| self.only(position).low);
        lows.map(|low| Self { low, high: self.high - (self.high - low) % step, step }).collect()
    }
}

/// What an execution asks about an input.
#[derive(Clone, Copy, Debug)]
enum Asked {
    IsAtMost(i128),
    Remainder { modulus: i128 },
    Value,
}

/// What an execution must know about an input before it can go on.
#[derive(Clone, Copy, Debug)]
pub struct Question {
    pub(crate) input: InputId,
    asked: Asked,
    /// The index of the edge of the module that has read the input.
    pub edge: usize,
    /// The values that the input may still have.
    pub values: Values,
    /// Whether a violation counts only if the answer includes 0.
    pub(crate) prefers_zero: bool,
    /// Whether the input may be [generalised](crate::threads::World::generalise) in place of an answer.
    pub can_be_generalised: bool,
}

impl Question {
    /// Splits the input's values into a few subsets, each of which decides the question. Small
    /// non-negative values come first. `None` if the question asks for the exact value.
    pub fn answers(&self) -> Option<Vec<Values>> {
        let mut parts = match self.asked {
            Asked::IsAtMost(bound) => self.values.split_at(bound).into(),
            Asked::Remainder { modulus } => self.values.split_by(modulus),
            Asked::Value => return None,
        };
        parts.sort_by_key(|part| (part.simplest() < 0, part.simplest().abs()));
        Some(parts)
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct OpenInput {
    pub(crate) values: Values,
    pub(crate) source: Source,
    /// The index of the edge that has read the input.
    pub(crate) edge: usize,
    /// Whether a question about the input has been answered.
    pub(crate) is_narrowed: bool,
}

/// The inputs of one execution.
#[derive(Clone, Default)]
pub(crate) struct OpenInputs {
    all: Rc<Vec<OpenInput>>,
    /// The values of the first inputs, in a replay.
    given: Rc<[i128]>,
    /// The edge of the first input on which the execution depends although no violation may depend
    /// on it, such as an unmodelled value.
    pub(crate) doubt: Option<usize>,
}

impl OpenInputs {
    /// Creates the inputs for a replay, in which the n-th input that is read has the value
    /// `given[n]`. Unmodelled inputs stay open.
    pub(crate) fn fixed(given: &[i128]) -> Self {
        Self { given: given.into(), ..Self::default() }
    }

    /// The inputs, which are copied if another world has them too.
    fn all_mut(&mut self) -> &mut Vec<OpenInput> {
        if Rc::strong_count(&self.all) > 1 {
            steps::charge(COPIED_INPUT_COST, self.all.len());
        }
        Rc::make_mut(&mut self.all)
    }

    /// Creates the open input that `edge` reads. It may have any value of `ty`, unless a replay has
    /// fixed its value.
    pub(crate) fn read(&mut self, ty: IntTy, source: Source, edge: usize) -> InputId {
        let id = self.all.len();
        let range = match self.given.get(id) {
            // The replay must raise a question if it depends on such a value.
            Some(&value) if source != Source::Unmodelled => Interval::constant(value),
            _ => Interval::of_type(ty),
        };
        self.all_mut().push(OpenInput {
            values: Values::of(range),
            source,
            edge,
            is_narrowed: false,
        });
        InputId(id as u32)
    }

    pub(crate) fn get(&self, input: InputId) -> OpenInput {
        self.all[input.0 as usize]
    }

    /// Each input with a representative value: the least non-negative one that it may have, or else
    /// the greatest.
    pub(crate) fn values(&self) -> impl Iterator<Item = (OpenInput, i128)> {
        self.all.iter().map(|&input| (input, input.values.simplest()))
    }

    /// Restricts `input` to the subset `values`, to answer a question. If no violation may depend
    /// on that choice, records this in `doubt`.
    pub(crate) fn narrow(&mut self, input: InputId, values: Values) {
        let input = &mut self.all_mut()[input.0 as usize];
        (input.values, input.is_narrowed) = (values, true);
        if input.source == Source::Unmodelled
            || input.source == Source::Reference && values.simplest() != 0
        {
            let edge = input.edge;
            self.doubt.get_or_insert(edge);
        }
    }

    /// Treats `input` as an unmodelled value from now on, so that the execution no longer counts as
    /// a violation.
    pub(crate) fn generalise(&mut self, input: InputId) {
        let input = &mut self.all_mut()[input.0 as usize];
        input.source = Source::Unmodelled;
        let edge = input.edge;
        self.doubt.get_or_insert(edge);
    }

    fn question(&self, input: InputId, asked: Asked) -> Question {
        let OpenInput { values, source, edge, .. } = self.get(input);
        let (prefers_zero, can_be_generalised) =
            (source == Source::Reference, source == Source::Environment);
        Question { input, asked, edge, values, prefers_zero, can_be_generalised }
    }

    /// The value of `input` if only one is left; otherwise the question that must be answered
    /// first.
    pub(crate) fn exact(&self, input: InputId) -> Result<i128, Question> {
        self.get(input)
            .values
            .range()
            .as_constant()
            .ok_or_else(|| self.question(input, Asked::Value))
    }

    fn is_at_most(&self, input: InputId, bound: i128) -> Result<bool, Question> {
        let known = self.get(input).values.range().compare(CmpOp::Le, Interval::constant(bound));
        known.ok_or_else(|| self.question(input, Asked::IsAtMost(bound)))
    }

    /// Whether `input op value` holds, if the input's range decides that; otherwise the question
    /// that must be answered first.
    pub(crate) fn compare(&self, input: InputId, op: CmpOp, value: i128) -> Result<bool, Question> {
        if let Some(known) = self.get(input).values.range().compare(op, Interval::constant(value)) {
            return Ok(known);
        }
        // If the ranges do not decide it, then they do not decide one of these.
        if op != CmpOp::Le {
            self.is_at_most(input, value - 1)?;
        }
        Err(self.question(input, Asked::IsAtMost(value)))
    }

    /// A value of `input` that has the same remainder by `modulus` as all its other values and, if
    /// `needs_sign`, the same sign. If the values disagree, returns the question that splits them.
    pub(crate) fn representative(
        &self,
        input: InputId,
        modulus: i128,
        needs_sign: bool,
    ) -> Result<i128, Question> {
        if needs_sign {
            self.is_at_most(input, -1)?;
        }
        let values = self.get(input).values;
        if values.count() > 1 && values.step % modulus != 0 {
            return Err(self.question(input, Asked::Remainder { modulus }));
        }
        Ok(values.low)
    }

    /// Whether the value of `input` is representable in `ty`; a question if that holds for only
    /// some of its values.
    pub(crate) fn fits(&self, input: InputId, ty: IntTy) -> Result<bool, Question> {
        Ok(!self.is_at_most(input, ty.min() - 1)? && self.is_at_most(input, ty.max())?)
    }
}

// SPDX-License-Identifier: Apache-2.0
//! Compares signed quotients and remainders with constants, without the circuit of a divider.
//!
//! A comparison with a constant asks whether a term lies in an interval. The preimage of an interval
//! under a division by a constant, the addition of a constant, or a multiplication that does not
//! overflow is again an interval. So `x / 5 + 3 <= 10` becomes `x <= 39`. The bounds of a remainder
//! often decide its comparison. An if-then-else is compared branch by branch, since a block of a
//! state machine assigns hundreds of such terms to one variable.
//!
//! Terms without a signed division by a constant are left to the circuit, which knows unsigned
//! bounds.

use rustc_hash::FxHashMap;
use sat_circuit::{Circuit, Op, Word};
use smt::{BvBin, BvCmp, BvUn, Sort, Term, TermId, Terms};

/// The most comparisons that are moved into the branches of one if-then-else. Each needs one
/// multiplexer there, so that more would outgrow the bits of the word.
const MAX_COMPARISONS: u32 = 64;

/// The integers `low..=high`.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Interval {
    low: i128,
    high: i128,
}

impl Interval {
    /// All signed values of a width.
    fn of_width(width: u32) -> Self {
        Interval { low: -(1 << (width - 1)), high: (1 << (width - 1)) - 1 }
    }

    fn between(a: i128, b: i128) -> Self {
        Interval { low: a.min(b), high: a.max(b) }
    }

    fn is_empty(self) -> bool {
        self.low > self.high
    }

    fn includes(self, other: Self) -> bool {
        self.low <= other.low && other.high <= self.high
    }

    fn meet(self, other: Self) -> Self {
        Interval { low: self.low.max(other.low), high: self.high.min(other.high) }
    }

    fn negated_if(self, is_negated: bool) -> Self {
        if is_negated { Interval { low: -self.high, high: -self.low } } else { self }
    }
}

/// The condition that a signed value is inside an interval, or outside.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Test {
    interval: Interval,
    is_inside: bool,
}

impl Test {
    /// The test for the words `low..=high` modulo `2^width`. There must be at least one, and at most
    /// `2^width`.
    fn wrapped(low: i128, high: i128, width: u32) -> Self {
        let wrap = |value: i128| value << (128 - width) >> (128 - width);
        let (low, high) = (wrap(low), wrap(high));
        if low <= high {
            Test { interval: Interval { low, high }, is_inside: true }
        } else {
            Test { interval: Interval { low: high + 1, high: low - 1 }, is_inside: false }
        }
    }

    fn negated_if(self, is_negated: bool) -> Self {
        Test { is_inside: self.is_inside != is_negated, ..self }
    }
}

/// A signed operation with a constant.
#[derive(Clone, Copy)]
enum Operation {
    Add(i128),
    SubtractFrom(i128),
    Mul(i128),
    Div(i128),
    Rem(i128),
}

fn signed_constant(terms: &Terms, t: TermId) -> Option<i128> {
    terms.as_value(t)?.as_signed()
}

/// A term as an operation and its operand that is not constant.
fn operation(terms: &Terms, t: TermId) -> Option<(Operation, TermId)> {
    match *terms.get(t) {
        Term::BvUn(BvUn::Neg, operand) => Some((Operation::SubtractFrom(0), operand)),
        Term::BvBin(BvBin::Sub, constant, operand) => {
            Some((Operation::SubtractFrom(signed_constant(terms, constant)?), operand))
        }
        Term::BvBin(op, operand, constant) => match (op, signed_constant(terms, constant)?) {
            (BvBin::Add, summand) => Some((Operation::Add(summand), operand)),
            (_, 0) | (BvBin::Sdiv, -1) => None,
            (BvBin::Mul, factor) => Some((Operation::Mul(factor), operand)),
            (BvBin::Sdiv, divisor) => Some((Operation::Div(divisor), operand)),
            (BvBin::Srem, divisor) => Some((Operation::Rem(divisor), operand)),
            _ => None,
        },
        _ => None,
    }
}

impl Operation {
    /// The bounds of the result, if nothing wraps around.
    fn image(self, Interval { low, high }: Interval) -> Interval {
        match self {
            Operation::Add(summand) => Interval::between(low + summand, high + summand),
            Operation::SubtractFrom(minuend) => Interval::between(minuend - low, minuend - high),
            Operation::Mul(factor) => Interval::between(low * factor, high * factor),
            Operation::Div(divisor) => Interval::between(low / divisor, high / divisor),
            Operation::Rem(divisor) => {
                let most = divisor.abs() - 1;
                Interval { low: low.clamp(-most, 0), high: high.clamp(0, most) }
            }
        }
    }

    /// The test of the operand that is equivalent to `test` of the result, if there is one. The
    /// interval of `test` must not be empty, and the operand must be within `bounds`.
    fn preimage(self, test: Test, bounds: Interval, width: u32) -> Option<Test> {
        let interval = match self {
            Operation::Add(summand) => {
                let Interval { low, high } = test.interval;
                let moved = Test::wrapped(low - summand, high - summand, width);
                return Some(moved.negated_if(!test.is_inside));
            }
            Operation::SubtractFrom(minuend) => {
                let Interval { low, high } = test.interval;
                let mirrored = Test::wrapped(minuend - high, minuend - low, width);
                return Some(mirrored.negated_if(!test.is_inside));
            }
            Operation::Mul(factor) if Interval::of_width(width).includes(self.image(bounds)) => {
                let (Interval { low, high }, by) =
                    (test.interval.negated_if(factor < 0), factor.abs());
                Interval { low: -(-low).div_euclid(by), high: high.div_euclid(by) }
            }
            Operation::Div(divisor) => {
                let (Interval { low, high }, by) =
                    (test.interval.negated_if(divisor < 0), divisor.abs());
                // Division truncates towards zero.
                Interval {
                    low: if low > 0 { low * by } else { (low - 1) * by + 1 },
                    high: if high < 0 { high * by } else { (high + 1) * by - 1 },
                }
            }
            Operation::Mul(_) | Operation::Rem(_) => return None,
        };
        Some(Test { interval, ..test })
    }
}

/// The words of the terms that have been translated.
type Words = FxHashMap<TermId, Word>;

/// The terms of one circuit that are computed from signed quotients or remainders.
#[derive(Default)]
pub(crate) struct Quotients {
    /// The signed bounds of those terms.
    bounds: FxHashMap<TermId, Interval>,
    /// The number of tests that were moved into the branches of each if-then-else.
    moved: FxHashMap<TermId, u32>,
    tested: FxHashMap<(TermId, Test), Word>,
}

impl Quotients {
    /// Records the bounds of `t`, if it is such a term. Its operands must have been recorded.
    pub(crate) fn record(&mut self, terms: &Terms, t: TermId) {
        let Sort::Bv(width) = terms.sort(t) else { return };
        let is_recorded = |operand| self.bounds.contains_key(&operand);
        let bounds = match (terms.get(t), operation(terms, t)) {
            (&Term::Ite(_, yes, no), _) if is_recorded(yes) || is_recorded(no) => {
                let [yes, no] = [yes, no].map(|branch| self.bounds_of(terms, branch));
                Interval { low: yes.low.min(no.low), high: yes.high.max(no.high) }
            }
            (_, Some((op, operand)))
                if matches!(op, Operation::Div(_) | Operation::Rem(_)) || is_recorded(operand) =>
            {
                op.image(self.bounds_of(terms, operand))
            }
            _ => return,
        };
        let all = Interval::of_width(width);
        self.bounds.insert(t, if all.includes(bounds) { bounds } else { all });
    }

    fn bounds_of(&self, terms: &Terms, t: TermId) -> Interval {
        let constant = || signed_constant(terms, t).map(|value| Interval::between(value, value));
        let known = self.bounds.get(&t).copied().or_else(constant);
        known.unwrap_or_else(|| Interval::of_width(terms.width(t)))
    }

    /// The bit of `t`, if it compares a recorded term with a constant.
    pub(crate) fn comparison(
        &mut self,
        (terms, words): (&Terms, &Words),
        circuit: &mut Circuit,
        t: TermId,
    ) -> Option<Word> {
        let (Term::Eq(left, right) | Term::BvCmp(_, left, right)) = *terms.get(t) else {
            return None;
        };
        let is_swapped = !self.bounds.contains_key(&left);
        let (root, constant) = if is_swapped { (right, left) } else { (left, right) };
        self.bounds.get(&root)?;
        let width = terms.width(root);
        let test = match *terms.get(t) {
            Term::BvCmp(op, ..) => {
                let (least, value) = match op {
                    BvCmp::Slt | BvCmp::Sle => {
                        (Interval::of_width(width).low, signed_constant(terms, constant)?)
                    }
                    BvCmp::Ult | BvCmp::Ule => (0, terms.as_bv(constant)? as i128),
                };
                // `k <= x` is the negation of `x < k`.
                let is_strict = matches!(op, BvCmp::Ult | BvCmp::Slt) != is_swapped;
                let most = Some(value - i128::from(is_strict)).filter(|&most| most >= least)?;
                Test::wrapped(least, most, width).negated_if(is_swapped)
            }
            _ => {
                let value = signed_constant(terms, constant)?;
                Test::wrapped(value, value, width)
            }
        };
        let (root, test) = self.innermost(terms, root, test);
        Some(self.by_branches((terms, words), circuit, root, test))
    }

    /// The bit of `test` on `root`, computed for each branch of a tree of if-then-elses.
    fn by_branches(
        &mut self,
        (terms, words): (&Terms, &Words),
        circuit: &mut Circuit,
        root: TermId,
        test: Test,
    ) -> Word {
        let is_tested = |t| self.tested.contains_key(&(t, test));
        let branches = |t, visit: &mut dyn FnMut(TermId)| {
            if let Some([_, yes, no]) = self.choice(terms, t) {
                visit(yes);
                visit(no);
            }
        };
        for t in terms.post_order_by(&[root], is_tested, branches) {
            let bit = match self.choice(terms, t) {
                Some([cond, yes, no]) => {
                    *self.moved.entry(t).or_default() += 1;
                    circuit.ite(words[&cond], self.tested[&(yes, test)], self.tested[&(no, test)])
                }
                None => {
                    let (operand, test) = self.innermost(terms, t, test);
                    let bounds = self.bounds_of(terms, operand);
                    let is_inside = contains(circuit, test.interval, bounds, words[&operand]);
                    if test.is_inside { is_inside } else { circuit.not(is_inside) }
                }
            };
            self.tested.insert((t, test), bit);
        }
        self.tested[&(root, test)]
    }

    /// The operands of `t`, if it is an if-then-else into whose branches a test is to be moved.
    fn choice(&self, terms: &Terms, t: TermId) -> Option<[TermId; 3]> {
        let Term::Ite(cond, yes, no) = *terms.get(t) else { return None };
        let has_room = self.moved.get(&t).is_none_or(|&moved| moved < MAX_COMPARISONS);
        (has_room && self.bounds.contains_key(&t)).then_some([cond, yes, no])
    }

    /// The innermost operand of `t` that has a test equivalent to `test`, with that test. Its
    /// interval is within the bounds of the operand.
    fn innermost(&self, terms: &Terms, mut t: TermId, mut test: Test) -> (TermId, Test) {
        loop {
            let bounds = self.bounds_of(terms, t);
            test.interval = test.interval.meet(bounds);
            if test.interval.is_empty() || test.interval == bounds {
                return (t, test);
            }
            let Some((op, operand)) = operation(terms, t) else { return (t, test) };
            match op.preimage(test, self.bounds_of(terms, operand), terms.width(t)) {
                Some(preimage) => (t, test) = (operand, preimage),
                None => return (t, test),
            }
        }
    }
}

/// The bit that tells whether `word`, which is within `bounds`, is in a part of those bounds.
fn contains(circuit: &mut Circuit, part: Interval, bounds: Interval, word: Word) -> Word {
    if part.is_empty() {
        return Word::FALSE;
    }
    if part.low == part.high {
        return circuit.apply_constant(Op::Eq, word, part.low as u64);
    }
    let mut is_below = |limit: i128| {
        let limit = circuit.constant(limit as u64, circuit.width(word));
        circuit.apply_signed(Op::Ult, word, limit)
    };
    let too_low = if part.low == bounds.low { Word::FALSE } else { is_below(part.low) };
    let low_enough = if part.high == bounds.high { Word::TRUE } else { is_below(part.high + 1) };
    circuit.ite(too_low, Word::FALSE, low_enough)
}

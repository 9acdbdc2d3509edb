// SPDX-License-Identifier: Apache-2.0
//! Lazy bit-blasting (Kroening and Strichman, *Decision Procedures*, 2016, section 6.2).

use std::iter::repeat;

use crate::gates::{Bit, Gates, ONE, ZERO};
use crate::{Circuit, Kind, Literal, Model, Op, Sat, Word};

/// The result of a query.
#[derive(Debug)]
pub enum Answer {
    /// The queried one-bit words are all 1 in this model.
    Sat(Model),
    /// The queried one-bit words cannot all be 1.
    Unsat,
    /// The solver was stopped, or reached its conflict limit.
    Unknown,
}

/// Decides queries about one growing [`Circuit`], and keeps what it has learnt.
#[derive(Default)]
pub struct Solver {
    gates: Gates,
    /// The bits of each word, the lowest first; empty until they are needed.
    words: Vec<Vec<Bit>>,
    inputs: Vec<Word>,
    core: Vec<usize>,
}

fn constant(value: u64, width: usize) -> Vec<Bit> {
    (0..width).map(|at| if value >> at & 1 == 1 { ONE } else { ZERO }).collect()
}

fn complement(bits: &[Bit]) -> Vec<Bit> {
    bits.iter().map(|&bit| !bit).collect()
}

impl Solver {
    /// The underlying SAT solver.
    pub fn sat(&mut self) -> &mut Sat {
        &mut self.gates.sat
    }

    /// The number of SAT variables.
    pub fn variables(&self) -> usize {
        self.gates.sat.variables()
    }

    /// The number of gates, including those for which no query has needed clauses.
    pub fn gates(&self) -> usize {
        self.gates.count()
    }

    /// Requires a one-bit word to be 1 in all later queries; `None` if the solver is stopped.
    pub fn assert(&mut self, circuit: &Circuit, word: Word) -> Option<()> {
        let literal = self.literal(circuit, word)?;
        self.gates.sat.clause([literal]);
        Some(())
    }

    /// After [`Answer::Unsat`], the indices into the queried words of an unsatisfiable core: a
    /// subset that cannot all be 1.
    pub fn core(&self) -> &[usize] {
        &self.core
    }

    fn literal(&mut self, circuit: &Circuit, word: Word) -> Option<Literal> {
        self.blast(circuit, word)?;
        self.gates.encode(self.words[word.0 as usize][0])
    }

    /// Whether one-bit words can all be 1, within a number of conflicts.
    pub fn check(&mut self, circuit: &Circuit, words: &[Word], conflicts: Option<i32>) -> Answer {
        let literals = words.iter().map(|&word| self.literal(circuit, word));
        let Some(literals) = literals.collect::<Option<Vec<_>>>() else { return Answer::Unknown };
        match self.gates.sat.solve(&literals, conflicts) {
            Some(true) => {
                let value = |bits: &[Bit]| {
                    bits.iter()
                        .rfold(0, |value, &bit| value << 1 | u64::from(self.gates.value(bit)))
                };
                Answer::Sat(Model::new(
                    self.inputs.iter().map(|&input| (input, value(&self.words[input.0 as usize]))),
                ))
            }
            Some(false) => {
                let sat = &mut self.gates.sat;
                self.core = (0..literals.len()).filter(|&at| sat.failed(literals[at])).collect();
                sat.clause(self.core.iter().map(|&at| -literals[at]));
                Answer::Unsat
            }
            None => Answer::Unknown,
        }
    }

    /// Builds the gates of a word, but no clauses; `None` if the solver is stopped.
    pub fn blast(&mut self, circuit: &Circuit, root: Word) -> Option<()> {
        self.words.resize(circuit.size(), Vec::new());
        let mut stack = vec![root];
        while let Some(&word) = stack.last() {
            if !self.words[word.0 as usize].is_empty() {
                stack.pop();
                continue;
            }
            self.gates.sat.step()?;
            match self.translate(circuit, word) {
                Ok(mut bits) => {
                    // All values share the common prefix of their bounds.
                    let facts = circuit.facts(word);
                    let (free, known) = (
                        64 - (facts.low ^ facts.high).leading_zeros() as usize,
                        constant(facts.low, bits.len()),
                    );
                    bits[free..].copy_from_slice(&known[free..]);
                    self.words[word.0 as usize] = bits;
                }
                Err(missing) => stack.push(missing),
            }
        }
        Some(())
    }

    /// The bits of a word, or an operand that must be translated first.
    fn translate(&mut self, circuit: &Circuit, word: Word) -> Result<Vec<Bit>, Word> {
        let (gates, width) = (&mut self.gates, circuit.width(word) as usize);
        let of = |operand: Word| {
            Some(&self.words[operand.0 as usize][..]).filter(|bits| !bits.is_empty()).ok_or(operand)
        };
        Ok(match circuit.kind(word) {
            Kind::Const(value) => constant(value, width),
            Kind::Input(_) => {
                self.inputs.push(word);
                (0..width).map(|_| gates.free()).collect()
            }
            Kind::Address(base, offset) => gates.add(of(offset)?, &constant(base, width), ZERO).0,
            Kind::Not(a) => complement(of(a)?),
            Kind::Apply(op, a, b) => gates.apply(op, of(a)?, of(b)?),
            Kind::Ite(cond, yes, no) => gates.select(of(cond)?[0], of(yes)?, of(no)?),
            Kind::Extract(whole, from) => of(whole)?[from as usize..][..width].to_vec(),
            Kind::Concat(high, low) => [of(low)?, of(high)?].concat(),
            Kind::Extend(a, signed) => {
                let bits = of(a)?;
                bits.iter()
                    .copied()
                    .chain(repeat(if signed { bits[bits.len() - 1] } else { ZERO }))
                    .take(width)
                    .collect()
            }
        })
    }
}

impl Gates {
    fn apply(&mut self, op: Op, a: &[Bit], b: &[Bit]) -> Vec<Bit> {
        let pairs = a.iter().copied().zip(b.iter().copied());
        match op {
            Op::And => pairs.map(|(a, b)| self.and(a, b)).collect(),
            Op::Or => pairs.map(|(a, b)| self.or(a, b)).collect(),
            Op::Xor => pairs.map(|(a, b)| self.xor(a, b)).collect(),
            Op::Add => self.add(a, b, ZERO).0,
            Op::Sub => self.add(a, &complement(b), ONE).0,
            Op::Mul => self.multiply(a, b).0,
            Op::Umulo => vec![self.multiply(a, b).1],
            Op::Udiv => self.divide(a, b).0,
            Op::Urem => self.divide(a, b).1,
            Op::Shl | Op::Lshr | Op::Ashr => self.shift(op, a, b),
            // From the top, so that comparisons with small constants share most gates.
            Op::Eq => vec![pairs.rev().fold(ONE, |all, (a, b)| {
                let same = !self.xor(a, b);
                self.and(all, same)
            })],
            Op::Ult => {
                let used = b.iter().rposition(|&bit| bit != ZERO).map_or(0, |at| at + 1);
                let is_small = a[used..].iter().rfold(ONE, |all, &bit| self.and(all, !bit));
                let less = pairs.take(used).fold(ZERO, |less, (a, b)| self.majority([!a, b, less]));
                vec![self.and(is_small, less)]
            }
        }
    }

    fn select(&mut self, cond: Bit, yes: &[Bit], no: &[Bit]) -> Vec<Bit> {
        yes.iter().zip(no).map(|(&yes, &no)| self.mux(cond, yes, no)).collect()
    }

    /// A ripple-carry adder: the sum and the carry.
    fn add(&mut self, a: &[Bit], b: &[Bit], mut carry: Bit) -> (Vec<Bit>, Bit) {
        let sum = a.iter().zip(b).map(|(&a, &b)| {
            let (half, next) = (self.xor(a, b), self.majority([a, b, carry]));
            self.xor(half, std::mem::replace(&mut carry, next))
        });
        (sum.collect(), carry)
    }

    /// A shift-and-add multiplier: the product and whether it overflows.
    fn multiply(&mut self, a: &[Bit], b: &[Bit]) -> (Vec<Bit>, Bit) {
        let rows = |bits: &[Bit]| bits.iter().filter(|&&bit| bit != ZERO).count();
        let (a, b) = if rows(a) < rows(b) { (b, a) } else { (a, b) };
        let (mut product, mut overflows, mut shifted_out) = (vec![ZERO; a.len()], ZERO, ZERO);
        for (at, &factor) in b.iter().enumerate() {
            if factor != ZERO {
                let row =
                    Vec::from_iter(a[..a.len() - at].iter().map(|&bit| self.and(bit, factor)));
                let (sum, carry) = self.add(&product[at..], &row, ZERO);
                product[at..].copy_from_slice(&sum);
                overflows = [carry, self.and(factor, shifted_out)]
                    .into_iter()
                    .fold(overflows, |any, one| self.or(any, one));
            }
            shifted_out = self.or(shifted_out, a[a.len() - 1 - at]);
        }
        (product, overflows)
    }

    /// A restoring divider: the quotient and the remainder.
    fn divide(&mut self, a: &[Bit], b: &[Bit]) -> (Vec<Bit>, Vec<Bit>) {
        let (mut quotient, mut rest, subtrahend) = (a.to_vec(), vec![ZERO; a.len()], complement(b));
        // The remainder is shorter than a divisor that cannot be zero.
        let most = b
            .iter()
            .rposition(|&bit| bit != ZERO)
            .filter(|_| b.contains(&ONE))
            .map_or(a.len(), |at| at + 1);
        for at in (0..a.len()).rev() {
            rest.pop();
            rest.insert(0, a[at]);
            let used = rest.iter().rposition(|&bit| bit != ZERO).map_or(0, |at| at + 1);
            let (difference, fits) = self.add(&rest, &subtrahend, ONE);
            (quotient[at], rest) = (fits, self.select(fits, &difference, &rest));
            rest[used.min(most)..].fill(ZERO);
        }
        (quotient, rest)
    }

    /// A barrel shifter.
    fn shift(&mut self, op: Op, a: &[Bit], count: &[Bit]) -> Vec<Bit> {
        let fill = if op == Op::Ashr { a[a.len() - 1] } else { ZERO };
        let (low, high) = count.split_at(count.len().min(6));
        let is_large = high.iter().rfold(ZERO, |any, &bit| self.or(any, bit));
        low.iter().chain([&is_large]).enumerate().fold(a.to_vec(), |bits, (stage, &cond)| {
            let source = |at: usize| {
                if op == Op::Shl { at.wrapping_sub(1 << stage) } else { at + (1 << stage) }
            };
            let shifted = Vec::from_iter(
                (0..a.len()).map(|at| bits.get(source(at)).copied().unwrap_or(fill)),
            );
            self.select(cond, &shifted, &bits)
        })
    }
}
